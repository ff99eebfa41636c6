#!/bin/sh
# The next minor release continues a run from the model and the round in this one's checkpoints. A preloaded
# p2p_version stands for that release.
. "$SRCDIR/tests/lib/swarm_lib.sh"
[ -e "$BUILDDIR/.libs/libp2popt.so" ] || { echo "1..0 # SKIP no shared library in this build" && exit 0; }
echo 'const char *p2p_version(void) { return "0.99.0"; }' | cc -shared -fPIC -x c -o next.so - || exit 99
export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"

run() { "$P2POPT" run --transport sim --nodes 4 --json --log-level notice --checkpoint saved "$@" >out 2>err; }
first() { rm -rf saved && run "$@"; [ -e saved/node-0.checkpoint ]; }
upgraded() { (export LD_PRELOAD="$work/next.so" && run "$@"); }
is_below() { echo "$1 against $2" && [ -n "$1" ] && awk -v a="$1" -v b="$2" 'BEGIN { exit !(a <= b) }'; }

heart="--data sample:heart --problem logistic:lambda=1e-3 --tolerance 1e-12"
keeps_model() {
    first $heart --rounds 10 "$@" && before=$(json gap <out) || return 1
    upgraded $heart --rounds 12 --resume "$@"
    said err "resuming from round 10; another release" && is "$(json rounds <out)" 12 rounds &&
        is_below "$(json gap <out)" "$before" && upgraded $heart --resume "$@" && is "$(outcome_in out)" converged outcome
}
check "the default method continues from its model" keeps_model
check "so does a preconditioned one" keeps_model --method acold

# These methods prepare their state in round 0, or count on the rounds for the range of their quantiser.
converges() {
    first --tolerance 0 --rounds 60 "$@" && upgraded --tolerance 0 --rounds 600 --resume "$@" &&
        said err "another release" && is_below "$(json gap <out)" 1e-9
}
for method in lead dyna-cold marina newton-tracking; do
    check "$method starts anew, and converges" converges --method $method --problem quadratic:dim=20
done
averages() {
    set -- --method choco-gossip --problem consensus --tolerance 0
    first "$@" --rounds 600 --output whole && first "$@" --rounds 3 && upgraded "$@" --rounds 600 --resume --output rest || return 1
    for folder in whole rest; do od -An -v -w8 -tf8 -j128 $folder/solution.npy >$folder.txt; done
    is_below "$(paste whole.txt rest.txt | awk '{ sum += ($1 - $2) ^ 2 } END { if (NR) print sum }')" 1e-20
}
check "an average keeps the sum of the nodes' models" averages

refuses() {
    message=$1
    shift
    cp -R saved before && ! upgraded "$@" && said err "$message" && diff -r before saved && rm -r before
}
other_problem() {
    first $heart --rounds 10 && refuses "written for another problem" --data sample:heart --problem svm --resume
}
check "a checkpoint of another problem is refused, and stays" other_problem

lost_file() {
    first $heart --rounds 10 && rm saved/node-2.* && upgraded $heart --resume=auto &&
        said err "node 2: notice: resuming from round 10" && is "$(outcome_in out)" converged outcome
}
check "a node without its checkpoint starts from the model too" lost_file
lost_root() {
    first $heart --rounds 10 && before=$(json gap <out) && rm saved/node-0.* || return 1
    upgraded $heart --rounds 12 --resume=auto
    is_below "$(json gap <out)" "$before"
}
check "so does the root" lost_root
# On the ring, node 2 is two hops from the root.
newest_model() {
    set -- $heart --method acold --topology ring
    first "$@" --rounds 3 && rm -rf early && mv saved early || return 1
    first "$@" --rounds 40 && rm saved/node-[013].* && cp early/node-[013].* saved || return 1
    upgraded "$@" --rounds 41 --resume
    said err "resuming from round 40" && is_below "$(json gap <out)" 1e-6
}
check "an upgrade takes the newest model" newest_model
plan
