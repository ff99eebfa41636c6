#!/bin/sh
# The files, folders and C names that the guides for contributors quote exist in the tree.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# quoted DOCUMENT: the words in backquotes, except for those with a placeholder such as NAME or a pattern.
quoted() {
    grep -o '`[^`]*`' "$SRCDIR/$1" | tr -d '`' | tr ' (' '\n\n' | grep -vE 'NAME|ROLE|PATTERN|FOLDER|VERSION[^_]*$|[*$=<]' | sort -u
}

(cd "$SRCDIR" && find . -name .git -prune -o -path ./build -prune -o -print) | sed 's|$|/|' >tree
# A path may omit its leading folders. Those that begin with a dot or name a product of the build are not checked.
paths_exist() {
    quoted "$1" | grep -E '^[a-z].*(/|\.(c|h|def|inc|mk|m4|awk|py|sh|txt|md|[1357])$)' |
        grep -vE '^(build|coverage|manual|compress/topk)(/|$)|\.so\.|\.log$' | sed 's|/$||' >paths
    while read -r path; do grep -qF "/$path/" tree || echo "no such path: $path"; done <paths >missing
    [ -s paths ] && ! grep . missing
}

(cd "$SRCDIR" && grep -rIhoiE 'p2pi?_[a-z0-9_]+' src include apps configure.ac) | sort -u >defined
names_exist() { ! quoted "$1" | grep -oiE '^p2pi?_[a-z0-9_]+$' | grep -vxFf defined; }

for document in CONTRIBUTING.md doc/ARCHITECTURE.md tests/README.md; do
    check "the paths in $document exist" paths_exist $document
    check "the C names in $document exist" names_exist $document
done
plan
