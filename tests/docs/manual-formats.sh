#!/bin/sh
# `make html` and `make pdf`: all pages are there, all links have a target, and the search works in a browser.
if ! command -v mandoc >/dev/null || ! command -v gnuplot >/dev/null; then
    echo "1..0 # SKIP needs mandoc and gnuplot"
    exit 0
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-manual-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
cd "$BUILDDIR" || exit 99

n=0
check() { # TITLE PROGRAM COMMAND...: the command needs the program
    n=$((n + 1)) title=$1 program=$2
    shift 2
    if ! command -v "$program" >/dev/null; then
        echo "ok $n - $title # SKIP no $program"
    elif "$@" >"$work/out" 2>&1; then
        echo "ok $n - $title"
    else
        echo "not ok $n - $title"
        sed 's/^/# /' "$work/out" | head -20
    fi
}

names_all_pages() { # FILE
    for page in "$SRCDIR"/man/*.[1357] "$SRCDIR"/man/research/*.[1357]; do
        name=${page##*/}
        grep -qF "$(echo "${name%.*}(${name##*.})" | tr a-z A-Z)" "$1" || { echo "man/html/index.html lacks $name" && return 1; }
    done
}
index_is_complete() { tr a-z A-Z <manual/index.html >"$work/index" && names_all_pages "$work/index"; }
pdf_is_complete() { pdftotext p2popt.pdf "$work/text" && names_all_pages "$work/text"; }

links_have_targets() (
    cd manual || exit
    { ls && grep -o ' id="[^"]*' -- *.html | sed 's/: id="/#/'; } >"$work/targets"
    ! grep -oE ' (href|src)="[^":]*"' -- *.html | sed 's/"$//; s/: href="#/#/; s/.*="//' | grep -vxFf "$work/targets"
)

has_all_functions() {
    for page in man3/*.3; do [ -s "manual/${page#man3/}.html" ] || { echo "manual lacks $page" && return 1; }; done
    grep -F 'href="p2popt-node.h.3.html"' manual/index.html && grep -F 'href="p2p_node_new.3.html"' manual/p2popt-node.h.3.html
}

begins_with_tutorial() { grep -m 1 '<a href' manual/index.html | grep -F p2popt-tutorial.7.html; }
each_idea_has_a_figure() {
    [ "$(grep -c '<figure>' manual/p2popt-tutorial.7.html)" = "$(grep -c '^Example:' "$SRCDIR/man/p2popt-tutorial.7")" ]
}

finds_first() { # QUERY LINK
    timeout 300 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --user-data-dir="$work/browser" \
        --dump-dom "file://$PWD/manual/index.html?q=$1" | grep -F "<dl id=\"results\"><dt><a href=\"$2\""
}

check "the manuals are built" make make -s html pdf
check "the index names all pages" mandoc index_is_complete
check "the index begins with the tutorial" mandoc begins_with_tutorial
check "each experiment of the tutorial has its figure" mandoc each_idea_has_a_figure
check "each function has its page, and the index leads to it" mandoc has_all_functions
check "a long page has a table of contents" mandoc grep -F '<dd><a href="#qinf">' manual/p2popt-compressors.7.html
check "all links have a target" mandoc links_have_targets
check "the PDF has the text of all pages" pdftotext pdf_is_complete
check "a name finds its entry first" chromium finds_first cold p2popt-methods-gossip.7.html#cold
check "a function finds its page first" chromium finds_first p2p_node_new p2p_node_new.3.html#NAME
check "the search reads the text" chromium finds_first WEISZFELD+outlier p2popt-aggregators.7.html#geomed
echo "1..$n"
