#!/bin/sh
# A star continues without a worker that dies. If its hub dies and does not return, the workers exit with a clear
# message, and the run can resume from its checkpoints with a hub elsewhere.
. "$SRCDIR/tests/lib/swarm_lib.sh"

describe() {
    "$P2POPT" init --nodes 4 --output "$1" --topology star --method heavy-ball:up=topk:k=20% --rounds 4000000 --tolerance 0 \
        --problem logistic:lambda=1e-2 --data sample:heart --round-timeout 60 --connect-timeout 10 >"$1.hints" || exit 99
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/$1-\1|" "$1/swarm.yaml" >"$1.yaml"
}
# node SWARM RANK [OPTION]...
node() {
    swarm_file=$1 rank=$2
    shift 2
    "$P2POPT" node --swarm "$swarm_file" --rank "$rank" --allow-missing \
        --key "first/node-$rank.cert_secret" \
        --checkpoint saved --checkpoint-every 20 --output results "$@" >"node-$rank.out" 2>"node-$rank.err" &
    pid=$!
    started="$started $pid"
}
describe first

node first.yaml 0
hub=$pid
node first.yaml 1 --control worker
workers=$pid
node first.yaml 2
workers="$workers $pid"
node first.yaml 3

round() { "$P2POPT" status --json worker | json round; }
later() { [ "$(round)" -gt "$1" ]; }
worker_dies() {
    wait_for 60 test -s saved/node-3.checkpoint.previous || return 1
    kill -KILL $pid
    wait_for 60 said node-1.err "3 of 4 nodes are reachable" || return 1
    wait_for 60 later $(($(round) + 100))
}
check "a star goes on without a worker" worker_dies

hub_dies() {
    kill -KILL $hub
    for pid in $workers; do
        ends $pid 60
        is "$status" 1 "status of a worker" || return 1
    done
    for rank in 1 2; do
        said node-$rank.err "the root, node 0, has failed" "newest checkpoint is from round" || return 1
    done
}
check "workers end without their hub, and say what to go on from" hub_dies

# round_of CHECKPOINT: print its round, which is stored at offset 24.
round_of() { od -An -tu4 -j24 -N4 "$1" | tr -d ' '; }
# The new hub has a different address and key, which the others learn from a new configuration. Without the checkpoints
# that lack node 3, all four nodes resume from a common round, so the result must equal that of an uninterrupted run.
goes_on() {
    rm saved/*.checkpoint.partial* || return 1
    "$P2POPT" keygen other.cert >other.key && mv other.cert_secret first/node-0.cert_secret || return 1
    last=$((($(round_of saved/node-0.checkpoint) + 100)))
    awk -v key="$(cat other.key)" -v work="$work" -v last="$last" '
        /endpoint:/ && !hub++ { print "  - endpoint: \"ipc://" work "/elsewhere\""; next }
        / key:/ && !keys++ { print "    key: \"" key "\""; next }
        /^rounds:/ { print "rounds: " last; next }
        { print }' first.yaml >second.yaml
    for rank in 0 1 2 3; do
        node second.yaml $rank --resume
        all="$all $pid"
    done
    for pid in $all; do
        ends $pid 60
        is "$status" 0 "status of a node" || { cat node-*.err; return 1; }
    done
    "$P2POPT" run --nodes 4 --topology star --method heavy-ball:up=topk:k=20% --problem logistic:lambda=1e-2 \
        --data sample:heart --rounds "$last" --tolerance 0 --transport sim --quiet --output whole --force >whole.out || return 1
    cmp results/node-2.npy whole/solution.npy
}
check "with another hub the run is the one that would have been" goes_on
plan
