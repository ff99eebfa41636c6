#!/bin/sh
# The short form of all claims. One of them also runs in full.
. "$SRCDIR/tests/lib/swarm_lib.sh"

claims=$SRCDIR/share/claims

# entries FILE: one line for each entry
entries() { awk '/^#/ { next } /^[ \t]/ { printf " %s", $0; next } { printf "\n%s", $0 } END { print "" }' "$1" | tr -s ' \t' ' '; }
has() { entries "$claims/$1.claim" | grep -qE "$2"; }

is_complete() {
    said "$SRCDIR/share/local.mk" "claims/$1.claim" || return
    has "$1" '^verdict ' || { echo "no verdict"; return 1; }
    has "$1" '^verdict (reproduced|only modelled)' || has "$1" '^reason ' || { echo "no reason"; return 1; }
    ! has "$1" '^verdict reproduced' || ! has "$1" ' --seed' || { echo "depends on the seeds"; return 1; }
    has "$1" '^verdict reproduced' || grep -qwF -e "$1" "$SRCDIR/man/research/p2popt-claims.7" || { echo "not in the manual"; return 1; }
}

# silence NAME: the claim with each control in the place of its case. It needs no new runs.
silence() {
    entries "$claims/$1.claim" >entries
    awk 'NR == FNR { if ($1 == "control") control[$2] = $0; next }
         $1 == "case" && $2 in control { $0 = control[$2]; $1 = "case" }
         $1 != "verdict" && $1 != "reason"' entries entries
}

# The status 3 is expected of the silenced claims. Single checks look at the verdicts.
all_run() { P2POPT_DATADIR=$PWD/chosen:$P2POPT_DATADIR "$P2POPT_LAB" claim --all --short --jobs 2 >lines || [ $? = 3 ]; }
is_not() { grep -e "^$1 " lines && ! grep -qE -e "^$1 +$2" lines; }
has_results() { said claims/table.md "| $1 |" && { ! command -v gnuplot || said "claims/$1.svg" '</svg>'; }; }

check "all files can be read" "$P2POPT_LAB" claim
mkdir -p chosen/claims && ln -s "$claims/inputs" chosen/claims
names=$(cd "$claims" && ls ./*.claim | sed 's|^\./||; s/\.claim$//')
for name in $names; do
    check "$name is installed, and its verdict is explained" is_complete "$name"
    ln -s "$claims/$name.claim" chosen/claims
    ! has "$name" '^control ' || silence "$name" >"chosen/claims/$name.silent.claim"
done

count() { grep -lE "^verdict +$1" "$claims"/*.claim | wc -l; }
check "the manual has the counts" said "$SRCDIR/man/research/p2popt-claims.7" "$(count .) claims: $(count reproduced) are reproduced, $(count not) are not"

check "the experiments run" all_run
for name in $names; do
    check "$name has a row and a plot" has_results "$name"
    ! has "$name" '^control ' || check "$name is not reproduced without communication" is_not "$name.silent" reproduced
    # Three seeds often leave a claim undecided, but they do not contradict it. Measured times depend on the machine.
    if has "$name" '^measure .*(_seconds|\.encode|\.decode)$|cpu='; then
        continue
    elif has "$name" '^verdict reproduced'; then
        check "$name does not fail" is_not "$name" NOT
    elif has "$name" '^verdict not reproduced'; then
        check "$name is not reproduced" is_not "$name" reproduced
    fi
done
draws_quietly() { "$P2POPT_LAB" claim --short --output bar plan-bottleneck >report 2>errors && ! grep -i warning errors; }
check "a plot with one bar causes no warning" draws_quietly
check "adacomp fails without communication" grep -E '^adacomp.silent +NOT reproduced' lines

# step_of CASE: the step size that the printed command of the claim cold has
step_of() {
    (set -f && "$P2POPT" $(sed -n "s/^$1: p2popt //p" report) --json --quiet --rounds 1) |
        sed -n 's/.*"parameters":.*step=\([0-9.e-]*\).*/\1/p'
}
steps_are_fair() { "$P2POPT_LAB" claim --short cold >report; awk "BEGIN { exit !($(step_of cold) < 1.1 * $(step_of nids)) }"; }
check "cold has no larger step size than nids" steps_are_fair

# as_recorded NAME: the full experiment gives the verdict of the file
as_recorded() {
    "$P2POPT_LAB" claim --jobs 2 "$1" >report && said report "$1: $(sed -n 's/^verdict *//p' "$claims/$1.claim")"
}
check "gof has its recorded verdict" as_recorded gof
check "no temporary file is left" rmdir tmp
plan
