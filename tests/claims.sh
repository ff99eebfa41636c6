#!/bin/sh
# The short form of the claims. To save time, a claim is only parsed if it is known to fail or if it measures speed.
. "$SRCDIR/tests/swarm_lib.sh"

all_run() {
    P2POPT_DATADIR=$PWD/chosen:$P2POPT_DATADIR "$P2POPT_LAB" claim --all --short >lines || [ $? = 3 ]
}
is_reproduced() { grep -e "^$1 " lines && grep -q -e "^$1  *reproduced" lines; }
has_results() { said claims/table.md "| $1 |" && { ! command -v gnuplot || said "claims/$1.svg" '</svg>'; }; }
at_most_four() { echo "not reproduced: $*"; [ $# -le 4 ]; }

check "all files can be read" "$P2POPT_LAB" claim
mkdir -p chosen/claims && ln -s "$SRCDIR/share/claims/inputs" chosen/claims
for claim in "$SRCDIR"/share/claims/*.claim; do
    name=$(basename "$claim" .claim)
    check "$name is installed" said "$SRCDIR/share/local.mk" "claims/$name.claim"
    if grep -q '^reason' "$claim"; then
        check "the manual explains $name" grep -xF ".Ss $name" "$SRCDIR/man/p2popt-claims.7"
    elif ! grep -qE '^measure .*(_seconds|\.encode)$' "$claim"; then
        ln -s "$claim" chosen/claims
    fi
done

check "the experiments run" all_run
missed=
for claim in chosen/claims/*.claim; do
    name=$(basename "$claim" .claim)
    check "$name has a row and a plot" has_results "$name"
    # One seed of a nonconvex problem can miss its margin, and the rounding of BLAS depends on the processor.
    if grep -q '^command run' "$claim" && grep -qE 'mlp|logistic-nc' "$claim"; then
        is_reproduced "$name" >/dev/null || missed="$missed $name"
    else
        check "$name is reproduced" is_reproduced "$name"
    fi
done
check "at most four claims on nonconvex problems miss with one seed" at_most_four $missed
check "no temporary file is left" rmdir tmp
plan
