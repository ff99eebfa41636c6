# Reads C files in the format of .clang-format and reports long functions and cycles between the files of a module.
#
#     awk -f c-code.awk -f code-structure.awk EXCEPTIONS FILE...
#
# A file depends on another if it includes it, or if it uses a function or a table that the other defines.
# The format of EXCEPTIONS is described in src/layer-exceptions.
BEGIN { LONGEST = 80; SHORT = 25; SHORT_SHARE = 0.9; METHODS = "^(core/method|catalogue/methods)(/[^.]|$)" }

function complain(text) { print text; failed = 1 }
# A module is a program of apps/, or a folder of src/ at a depth of at most 2.
function module_of(path,    name, count) {
    count = split(path, name, "/")
    return name[1] == "src" && count > 3 ? name[2] "/" name[3] : name[2]
}

function depend(from, to, cause) {
    if (from != to && module_of(from) == module_of(to) && !((from, to) in edge)) {
        edge[from, to] = cause
        successor[from, ++degree[from]] = to
    }
}

function reach(start, at,    i) {
    for (i = 1; i <= degree[at]; i++)
        if (!((start, successor[at, i]) in reaches)) {
            reaches[start, successor[at, i]]
            reach(start, successor[at, i])
        }
}

function causes_of(members,    member, count, i, j, text) {
    count = split(members, member, " ")
    for (i = 1; i <= count; i++)
        for (j = 1; j <= count; j++)
            if ((member[i], member[j]) in edge)
                text = text "\n    " member[i] " -> " member[j] " (" edge[member[i], member[j]] ")"
    return text
}

# The cycle of the file `first` consists of all files that it reaches and that reach it.
function check_cycle(first,    i, members, count) {
    for (i = 1; i <= files; i++)
        if ((first, file[i]) in reaches && (file[i], first) in reaches) {
            members = members " " file[i]
            count++
            checked[file[i]]
        }
    complain("cycle of " count " files:" members causes_of(members))
}

FILENAME == ARGV[1] {
    if ($0 ~ /^include [^ ]+ [^ ]+: ./)
        private[$2, $3]
    else if ($0 !~ /^(#|$)/)
        complain(FILENAME ":" FNR ": expected \"include FILE HEADER: REASON\"")
    next
}

FNR == 1 { file[++files] = here = FILENAME }

/^#include ["<]/ {
    header = substr($2, 2, length($2) - 2)
    depend(here, (here ~ /^src/ ? "src" : "apps/" module_of(here)) "/" header, "#include")
    is_installed = $2 ~ /^<p2popt\// && header !~ /^p2popt\/internal\//
    if (module_of(here) ~ METHODS && $2 ~ /^"|\// && !is_installed && $2 !~ /^(<sys\/|"methods\.def)/ && header !~ METHODS &&
        !((FILENAME, header ":") in private))
        complain(FILENAME ": includes " header ": methods may include only installed headers and those of methods")
}

{ $0 = code_of($0) }

# A function is counted from the line of its name to its closing brace.
/^[A-Za-z_][A-Za-z0-9_]*\(/ { name = substr($0, 1, index($0, "(") - 1); begun = FNR; is_static = previous ~ /static|INLINE/ }
{ previous = $0 }
/^\{/ { in_function = 1 }
/^\{/ && !is_static { home[name] = here }
/^const [a-z0-9_]+ [a-z0-9_]+(\[.*\])? =/ { sub(/\[.*/, "", $3); home[$3] = here }
/^\}/ && in_function {
    in_function = 0
    lines = FNR - begun + 1
    functions++
    short += lines < SHORT
    if (lines > LONGEST)
        complain(FILENAME ":" begun ": " name " has " lines " lines, expected at most " LONGEST)
}

# A declaration in a header is no use.
FILENAME !~ /\.h$/ || in_function {
    for (i = split($0, word, /[^A-Za-z0-9_]+/); i > 0; i--)
        if (word[i] ~ /_/)
            uses[here, word[i]]
}

END {
    for (use in uses)
        if (split(use, pair, SUBSEP) && pair[2] in home)
            depend(pair[1], home[pair[2]], pair[2])
    for (i = 1; i <= files; i++)
        reach(file[i], file[i])
    for (i = 1; i <= files; i++)
        if ((file[i], file[i]) in reaches && !(file[i] in checked))
            check_cycle(file[i])
    if (short < SHORT_SHARE * functions)
        complain(short " of " functions " functions have fewer than " SHORT " lines, expected " 100 * SHORT_SHARE " %")
    exit failed
}
