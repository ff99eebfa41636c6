# Reports each name that two files give to a type: a typedef, or the tag of a struct, union or enum with its members.
#
#     awk -f c-code.awk -f type-names.awk FILE...
#
# "typedef struct NAME NAME;" only declares a type, so other files may repeat it. Macros may make the names of templates.

function define(name) {
    if (name in home && home[name] != FILENAME) {
        print FILENAME ":" FNR ": the type " name " is also in " home[name] ", expected another name"
        failed = 1
    }
    home[name] = FILENAME
}

function define_typedef(text,    word, count) {
    gsub(/__attribute__\(\(.*\)\)|\[[^]]*\]/, "", text)
    if (match(text, /\(\*[A-Za-z0-9_]+\)/))
        text = substr(text, RSTART, RLENGTH - 1)
    sub(/ *(\([^*].*|;.*)/, "", text)
    count = split(text, word, /[^A-Za-z0-9_]+/)
    if (word[count] ~ /[a-z]/ && !(count == 4 && word[2] ~ /^(struct|union)$/ && word[3] == word[4]))
        define(word[count])
}

{ $0 = code_of($0) }

match($0, /(struct|union|enum) [A-Za-z0-9_]+ \{/) {
    split(substr($0, RSTART), word, " ")
    define(word[2])
}

/^typedef / { in_typedef = 1 }
in_typedef && /^(typedef [^{]*[;,(]|typedef .*\} |\} )/ {
    in_typedef = 0
    sub(/.*\}/, "")
    define_typedef($0)
}

END { exit failed }
