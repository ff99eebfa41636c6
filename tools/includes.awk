# Checks each #include of src/, include/ and apps/.
#
#     awk -v platform=REGEX -f includes.awk LAYERS PORTABLE_HEADERS FILE...
#
# src/layers describes the format of LAYERS. A file whose path matches `platform` may include any system header.
function complain(text) { print text; failed = 1 }
function refuse(why) { complain(FILENAME ":" FNR ": includes " header ", " why) }

# The first `depth` folders of a path below src/, or "" if it has fewer.
function folder_of(path, depth,    part) {
    if (split(path, part, "/") <= depth)
        return ""
    return depth == 1 ? part[1] : part[1] "/" part[2]
}

function read_layer(    layer, i) {
    layer = substr($1, 1, length($1) - 1)
    if ($1 !~ /^[a-z_]+(\/[a-z_]+)?:$/)
        complain(FILENAME ":" FNR ": expected \"FOLDER: FOLDER...\"")
    for (i = 2; i <= NF; i++) {
        if (!($i in layers))
            complain(FILENAME ":" FNR ": " layer " names " $i ", expected a folder of an earlier line")
        allowed[layer, $i]
    }
    layers[layer]
    allowed[layer, layer]
    if (layer ~ /\//)
        ordered[folder_of(layer, 1)]
}

# The line of LAYERS that governs the includes of a file, in addition to the line of its module.
function layer_of(path) {
    return folder_of(path, 1) in ordered && folder_of(path, 2) != "" ? folder_of(path, 2) : folder_of(path, 1)
}

function check_library(path,    from, to) {
    from = folder_of(path, 1)
    to = folder_of(header, 1)
    if (!(("src/" header) in files))
        return refuse("expected the path of a file below src/")
    if ((from, to) in allowed && layer_of(path) != from) {
        if (from == to)
            to = layer_of(header)
        from = layer_of(path)
    }
    if (!((from, to) in allowed))
        refuse("but src/layers does not allow " to " in " from)
}

BEGIN {
    for (i = 3; i < ARGC; i++) {
        files[ARGV[i]]
        name = ARGV[i]
        if (sub(/^apps\/[^\/]+\//, "", name) || sub(/^src\/base\/(dense|os|json)\//, "", name))
            for_programs[name]
    }
}

FILENAME == ARGV[1] { if (!/^(#|$)/) read_layer(); next }
FILENAME == ARGV[2] { for (i = 1; !/^#/ && i <= NF; i++) portable[$i]; next }

match($0, /^[ \t]*#[ \t]*include[ \t]*["<]/) {
    quoted = substr($0, RLENGTH, 1) == "\""
    header = substr($0, RLENGTH + 1)
    sub(/[">].*/, "", header)
    if (("include/" header) in files || header == "config.h")
        next
    if (!quoted && !(header in portable) && FILENAME !~ platform)
        refuse("which is not in tools/portable-headers: put the call into src/base/os/")
    else if (quoted && FILENAME ~ /^src\//)
        check_library(substr(FILENAME, 5))
    else if (quoted && !(FILENAME ~ /^apps\// && header in for_programs))
        refuse("which is private: expected a public header, or in a program also one of apps/, src/base/dense/, src/base/os/ or src/base/json/")
}

END {
    for (file in files)
        if (sub(/^src\//, "", file))
            used[layer_of(file)] = used[folder_of(file, 1)] = 1
    for (layer in used)
        if (!(layer in layers))
            complain(ARGV[1] ": no line for src/" layer)
    for (layer in layers)
        if (!(layer in used))
            complain(ARGV[1] ": no folder src/" layer)
    exit failed
}
