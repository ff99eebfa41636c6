#!/bin/sh
# A site gets a new address during the rounds, on the emulated network of bench/wan. Its old connections stay open but
# are dead, so its new one must resume them. run.py succeeds only if every model minimises the objective of all sites.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if ! "$PYTHON" -c 'import scipy, sklearn' 2>/dev/null; then
    echo "1..0 # SKIP needs SciPy and scikit-learn"
    exit 0
fi
ln -s "$BUILDDIR/bench" .

# emulate NAME OPTION...: the latency alone keeps a run from ending before the change.
emulate() {
    name=$1
    shift
    "$PYTHON" "$SRCDIR/bench/wan/run.py" 2e7,0.1,0,0,750000 spam p2popt method=acold topology=complete \
        --keep "$name" --limit 300 "$@" >"$name.out" 2>&1 &
    started="$started $!"
}
emulate pair --sites 2 --event 4:move:1
emulate nat --sites 3 --nat 2:600 --event 4:move:2
emulate files --sites 3 --own-files --event 4:move:0

for pid in $started; do
    wait "$pid"
    statuses="${statuses-} $?"
done
started=
# shellcheck disable=SC2086 # one status per run
set -- $statuses
if [ "$1" = 77 ]; then
    echo "1..0 # SKIP needs root, network namespaces and /dev/net/tun"
    exit 0
fi

keeps_its_edges() { cat "$1.out" && is "$2" 0 "exit status" && ! grep "is absent" "$1"/?.log; }
check "one of two nodes changes its address, and no edge is dropped" keeps_its_edges pair "$1"
check "so does the router of a node behind NAT" keeps_its_edges nat "$2"
check "and a site with its own file" keeps_its_edges files "$3"
plan
