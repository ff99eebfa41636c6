# The lexer of the other awk programs that read C.

# The line without comments and literals.
function code_of(line,    code, token) {
    if (in_comment)
        line = "/*" line
    in_comment = 0
    while (match(line, /\/\*|"([^"\\]|\\.)*"|'([^'\\]|\\.)*'/)) {
        code = code substr(line, 1, RSTART - 1)
        token = substr(line, RSTART, RLENGTH)
        line = substr(line, RSTART + RLENGTH)
        if (token == "/*") {
            in_comment = !index(line, "*/")
            line = in_comment ? "" : substr(line, index(line, "*/") + 2)
        }
    }
    return code line
}
