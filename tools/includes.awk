# Checks each #include of src/, include/ and apps/.
#
#     awk -v platform=REGEX -f includes.awk LAYERS PORTABLE_HEADERS FILE...
#
# src/layers describes the format of LAYERS. A file whose path matches `platform` may include any system header.
function complain(text) { print text; failed = 1 }
function refuse(why) { complain(FILENAME ":" FNR ": includes " header ", " why) }

# Returns "" for a path without a folder.
function parent_of(path) { return sub(/\/[^\/]*$/, "", path) ? path : "" }

function read_layer(    layer, folder, i) {
    layer = substr($1, 1, length($1) - 1)
    if ($1 !~ /^[a-z_]+(\/[a-z_]+)*:$/)
        complain(FILENAME ":" FNR ": expected \"FOLDER: FOLDER...\"")
    for (i = 2; i <= NF; i++) {
        if (!($i in layers))
            complain(FILENAME ":" FNR ": " layer " names " $i ", expected a folder of an earlier line")
        allowed[layer, $i]
    }
    layers[layer]
    allowed[layer, layer]
    for (folder = parent_of(layer); folder != ""; folder = parent_of(folder))
        divided[folder]
}

# The folder whose line governs a file below src/. If one subfolder of a folder has a line, all of them need one.
function layer_of(path,    name, count, layer, i) {
    count = split(path, name, "/")
    layer = count > 1 ? name[1] : ""
    for (i = 2; i < count && layer in divided; i++)
        layer = layer "/" name[i]
    return layer
}

function is_allowed(from, to) {
    for (; to != ""; to = parent_of(to))
        if ((from, to) in allowed)
            return 1
    return 0
}

function check_library(path) {
    if (!(("src/" header) in files))
        return refuse("expected the path of a file below src/")
    if (header ~ /^[a-z_]+\.def$/)
        return
    if (path ~ /^core\// && header !~ /^core\//)
        refuse("which is outside the core")
    else if (!is_allowed(layer_of(path), layer_of(header)))
        refuse("but src/layers does not allow " layer_of(header) " in " layer_of(path))
}

BEGIN {
    for (i = 3; i < ARGC; i++) {
        files[ARGV[i]]
        name = ARGV[i]
        if (sub(/^apps\/[^\/]+\//, "", name) || sub(/^src\/core\/base\/(dense|os|json)\//, "", name))
            for_programs[name]
    }
}

FILENAME == ARGV[1] { if (!/^(#|$)/) read_layer(); next }
FILENAME == ARGV[2] { for (i = 1; !/^#/ && i <= NF; i++) portable[$i]; next }

match($0, /^[ \t]*#[ \t]*include[ \t]*["<]/) {
    quoted = substr($0, RLENGTH, 1) == "\""
    header = substr($0, RLENGTH + 1)
    sub(/[">].*/, "", header)
    if (header ~ /^p2popt\/internal\// && FILENAME ~ /^include\// && FILENAME !~ /^include\/p2popt\/internal\//)
        refuse("which is not installed, expected a stable or unstable header")
    if (("include/" header) in files || header == "config.h")
        next
    if (!quoted && !(header in portable) && FILENAME !~ platform)
        refuse("which is not in tools/portable-headers: put the call into src/core/base/os/")
    else if (quoted && FILENAME ~ /^src\//)
        check_library(substr(FILENAME, 5))
    else if (quoted && !(FILENAME ~ /^apps\// && header in for_programs))
        refuse("which is private: expected a public header, or in a program also one of apps/, or of dense/, os/ or json/ in src/core/base/")
}

END {
    for (file in files)
        if (sub(/^src\//, "", file) && file !~ /^[a-z_]+\.def$/)
            used[layer_of(file)]
    for (layer in used)
        if (!(layer in layers))
            complain(ARGV[1] ": no line for src/" layer)
    for (layer in layers)
        if (!(layer in used) && !(layer in divided))
            complain(ARGV[1] ": no folder src/" layer)
    exit failed
}
