#!/bin/sh
# The relative links in the Markdown documents lead to files and headings that exist.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# prose DOCUMENT: the document without its fenced code and its code spans.
prose() { sed '/^```/,/^```/d; s/`[^`]*`//g' "$1"; }
# anchors DOCUMENT: the anchors that GitHub derives from the headings.
anchors() { sed -n '/^```/,/^```/d; s/^##* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9_\n-'; }

# broken_links DOCUMENT
broken_links() {
    prose "$1" | grep -o ']([^) ]*)' | sed 's/^](//; s/)$//; /^https\{0,1\}:/d' | while IFS='#' read -r path anchor; do
        target=$(dirname "$1")/${path:-$(basename "$1")}
        if [ ! -e "$target" ]; then
            echo "no file $path"
        elif [ -n "$anchor" ] && ! anchors "$target" | grep -qxF -e "$anchor"; then
            echo "no heading $path#$anchor"
        fi
    done
}
links_work() { ! broken_links "$1" | grep .; }

printf '# A `title`, here\n[a](#a-title-here) [b](sample.md#other) [c](absent.md) `x[i](y)`\n' >sample.md
check "a missing heading and a missing file are found" \
    is "$(broken_links sample.md | xargs)" "no heading sample.md#other no file absent.md" findings
for document in $(cd "$SRCDIR" && find ./*.md bench doc examples tests -name '*.md' | sort); do
    check "the links in $document work" links_work "$SRCDIR/$document"
done
plan
