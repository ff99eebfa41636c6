#!/bin/sh
# Checks the manual pages: their syntax, their options and entries against the program, and their examples.
man=$SRCDIR/man
helpers=$SRCDIR/tests/page-checks
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-man-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 99
mkdir bin && ln -s "$P2POPT" "$P2POPT_LAB" bin
PATH=$work/bin:$PATH

n=0
result() { # STATUS TITLE: output of the check is in `out`
    n=$((n + 1))
    if [ "$1" = 0 ]; then
        echo "ok $n - $2"
    else
        echo "not ok $n - $2"
        sed 's/^/# /' out | head -30
    fi
}
skip() { n=$((n + 1)); echo "ok $n - $1 # SKIP $2"; }

for page in "$man"/*.[1357]; do
    name=$(basename "$page")
    if command -v mandoc >/dev/null 2>&1; then
        mandoc -Tlint -Wwarning "$page" >out 2>&1
        result $? "$name lints"
    else
        skip "$name lints" "no mandoc"
    fi
done

# doc/ARCHITECTURE.md has the standard terms for these words.
(cd "$SRCDIR" && ! grep -rIniwE 'liars?|bears?|borne|rooms?|anew|alike|owes?|owed|whoever|dealt' man include src apps doc) >out
result $? "the pages and the sources use no retired word"

for program in p2popt p2popt-lab; do
    for command in $($program --help | sed -n 's/^  \([a-z]*\) .*/\1/p'); do
        $program "$command" --help | "$helpers/check-options" "$man/$program-$command.1" >out 2>&1
        result $? "$program-$command(1) has the options of --help"
    done
done

for family in methods compressors topologies mixings problems aggregators transports attacks channels keys; do
    section=$(echo "$family" | tr a-z A-Z)
    grep -l "^\.Sh $section\$" "$man"/*.[157] | while read -r page; do cat "$page"; done >"$family"
    p2popt list --long "$family" | "$helpers/check-registry" "$family" "$section" >out 2>&1
    result $? "the pages have the $family of the registry"
done

form() { # FAMILY START...
    family=$1
    shift
    "$helpers/check-form" "$family" "$(echo "$family" | tr a-z A-Z)" "Use it" Example: "$@" >out 2>&1
    result $? "the entries of the $family have all parts"
}
form methods ".It Messages" ".It Compressor" ".It Topology" ".It Convergence" Source:
form compressors ".It Class" ".It Bits"
form aggregators ".It Needs" ".It Guarantee" ".It Cost" Source:
form problems ".It Constants" Source:
form topologies
p2popt list --long compressors | "$helpers/check-classes" compressors COMPRESSORS >out 2>&1
result $? "each compressor has the classes and the source of the registry"

sed -n 's/^    X(\(P2P_[A-Z]*\), *\(-\{0,1\}[0-9]*\), *"\(.*\)").*/.It Dv \1 Ta \2 Ta \3/p' \
    "$SRCDIR/include/p2popt/status.h" >statuses
sed -n '/^\.Sh ERRORS/,$p' "$man/libp2popt.3" | grep '^\.It Dv P2P_' | diff statuses - >out 2>&1
result $? "libp2popt(3) has the list of statuses"
for example in examples/embed.c examples/classify.c; do
    "$helpers/extract-code" "$man/libp2popt.3" $example | diff "$SRCDIR/$example" - >out 2>&1
    result $? "libp2popt(3) has $example, which is compiled and run by another test"
done
"$helpers/extract-code" "$man/p2popt-own-method.7" my_method.c >out && [ "$(wc -l <out)" -le 40 ]
result $? "the method of p2popt-own-method(7), which check_outside_methods runs, has at most 40 lines"

for page in "$man"/*.[157]; do
    name=$(basename "$page")
    "$helpers/extract-examples" "$page" >script
    [ -s script ] || continue
    rm -rf examples && mkdir examples
    (cd examples && sh -ex ../script) >log 2>&1 </dev/null
    status=$?
    tail -n 15 log >out
    result $status "the examples of $name run"
done
echo "1..$n"
