#!/bin/sh
# Real nodes on the emulated wide-area network of bench/wan survive an outage that is longer than their timeout. Its
# run.py succeeds only if every node's model minimises the objective of all sites' data, as SciPy computes it.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if ! "$PYTHON" -c 'import scipy, sklearn' 2>/dev/null; then
    echo "1..0 # SKIP needs SciPy and scikit-learn"
    exit 0
fi
ln -s "$BUILDDIR/bench" .

# The latency alone keeps a run from ending before the outage begins.
for method in auto tree-lbfgs; do
    "$PYTHON" "$SRCDIR/bench/wan/run.py" ocean digits p2popt method=$method round-timeout=10s \
        --event 3:down:2 --event 18:up:2 --limit 900 >$method.out 2>&1 &
    started="$started $!"
done

for pid in $started; do
    wait "$pid"
    statuses="${statuses-} $?"
done
started=
# shellcheck disable=SC2086 # one status per method
set -- $statuses
if [ "$1" = 77 ]; then
    echo "1..0 # SKIP needs root, network namespaces and /dev/net/tun"
    exit 0
fi

survives() { cat "$1.out" && is "$2" 0 "exit status" && grep -q '"cut": [1-9]' "$1.out"; }
check "the default method ends with the data of all sites after an outage" survives auto "$1"
check "tree-lbfgs ends with the data of all sites after an outage" survives tree-lbfgs "$2"
plan
