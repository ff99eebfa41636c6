#!/bin/sh
# Real torchrun, with the torch of the system and that of FRAMEWORKS.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/launch/launch_lib.sh"

# torch 1.13 fails with Python 3.11 unless it redirects the output.
restarts() {
    rm -f done-?
    P2POPT_SECRET=0123456789abcdef timeout 600 "$PYTHON" -m torch.distributed.run --standalone --nproc_per_node 2 \
        --max_restarts 1 --monitor_interval 1 --redirects 1 --tee 1 "$SRCDIR/tests/launch/mean_of_ranks.py" >log 2>&1 ||
        { tail -n 30 log; return 1; }
    is "$(cat done-? | xargs)" "torchrun torchrun" launchers
}
for PYTHON in "$PYTHON" ${FRAMEWORKS:+"$FRAMEWORKS/bin/python"}; do
    title="two workers meet, and meet again after a restart: $PYTHON"
    if use_python && "$PYTHON" -c 'import importlib.util as u; exit(not u.find_spec("torch"))'; then
        check "$title" restarts
    else
        skip "$title" "no torch"
    fi
done
plan
