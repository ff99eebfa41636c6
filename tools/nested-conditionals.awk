# Reports each ?: that is in an operand of another one, and each one whose condition contains another one.
#
#     awk -f c-code.awk -f nested-conditionals.awk FILE...
#
# Each open bracket is a level. A level has these facts about its current expression:
#   asks       it has a "?" outside of brackets
#   unpaired   number of these "?" that still wait for their ":"
#   contains   a closed bracket in it has a "?"
# `had` says that an earlier expression of the level had a "?", such as an earlier argument of a call.

function begin_level() { asks[level] = unpaired[level] = contains[level] = had[level] = 0 }

function end_expression() {
    had[level] += asks[level] + contains[level]
    asks[level] = unpaired[level] = contains[level] = 0
}

function is_nested(    i) {
    for (i = 0; i <= level; i++)
        if (asks[i])
            return 1
    return contains[level]
}

function take(token) {
    if (token == "?") {
        if (is_nested()) {
            print FILENAME ":" FNR ": nested ?:, expected if and else, or a named value"
            failed = 1
        }
        asks[level] = 1
        unpaired[level]++
    } else if (token == ":") {
        unpaired[level] -= unpaired[level] > 0
    } else if (token ~ /[[({]$/) {
        level++
        begin_level()
        is_statement[level] = token ~ /^[a-z]/
    } else if (token ~ /[])}]/ && level > 0) {
        end_expression()
        level--
        contains[level] += had[level + 1] && !is_statement[level + 1]
    } else if (token == ";") {
        begin_level()
    } else if ((token == "," || token ~ /^(<<|>>)?=$/) && !unpaired[level]) {
        end_expression()
    }
}

FNR == 1 { level = 0; begin_level() }

{
    rest = code_of($0)
    in_macro = in_macro || rest ~ /^#[ \t]*define/
    while (match(rest, /(if|for|while|switch) \(|(<<|>>|[<>=!])?=|[][(){}?:;,]/)) {
        take(substr(rest, RSTART, RLENGTH))
        rest = substr(rest, RSTART + RLENGTH)
    }
    if (in_macro && !(in_macro = /\\$/))
        take(";")
}

END { exit failed }
