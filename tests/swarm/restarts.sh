#!/bin/sh
# All nodes restart one after the other. The result includes all sites, so each node ends with status 0.
. "$SRCDIR/tests/lib/swarm_lib.sh"

"$P2POPT" init --nodes 4 --output . --topology ring --method cold --data sample:heart --shard by-label \
    --problem logistic:lambda=1e-3 --tolerance 1e-10 --rounds 1000000 >hints || exit 99
sed -i 's|tcp://127.0.0.1:|ipc://|' swarm.yaml

# node RANK OPTION...: start a node. $pidRANK is its process.
node() {
    : >"$1.log"
    "$P2POPT" node --swarm swarm.yaml --key "node-$1.cert" --output "site$1" --force --json --rank "$@" \
        >"$1.json" 2>"$1.log" &
    track "$1"
}
logs() { wait_for 120 grep -q -e "$2" "$1.log" || { echo "node $1 does not log: $2" && tail ./*.log && false; }; }
crash() { kill -KILL "$(pid_of "$1")" && ends "$(pid_of "$1")" 60; }

# Node 3 stays away until the others have restarted, so that the run cannot end too early.
rolling_restart() {
    node 0
    node 1
    node 2
    node 3 --kill-after 5
    ends $pid3 120
    for rank in 0 1 2; do
        crash $rank && node $rank && logs $rank 'is up from round' || return 1
    done
    node 3
}
# converges RANK
converges() {
    ends "$(pid_of "$1")" 200
    is "$status" 0 status && is "$(json verdict <"$1.json" | json outcome)" converged outcome &&
        is "$(json sites <"site$1/model.json" | json contributed | xargs)" "true true true true" contributed &&
        cmp "site$1/node-$1.npy" site0/node-0.npy && return 0
    tail "$1.log"
    return 1
}
check "all nodes restart" rolling_restart
for rank in 0 1 2 3; do
    check "node $rank has the model of all sites, and ends with status 0" converges $rank
done
# If a link of node 3 is still down at the end, the result reaches it by a longer path, and so one round later.
same_models() { for rank in 1 2 3; do diff -I '^ *"rounds":' site0/model.json site$rank/model.json || return 1; done; }
check "the model files are identical, although each node has seen different outages" same_models
plan
