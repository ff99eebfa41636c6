#!/bin/sh
# Members that change while the swarm runs: a node that is removed, and new keys. `p2popt admit` makes a running node
# read the keys in its configuration again. All tests after the first share one ring of four nodes.
. "$SRCDIR/tests/lib/swarm_lib.sh"

set -- --topology ring --method cold --compressor qinf:bits=4 --problem logistic:lambda=1e-2,weights=samples \
    --data sample:heart
"$P2POPT" init --nodes 4 --output s "$@" --rounds 4000000000 --tolerance 0 --report-every 0 --return-timeout 600 --round-timeout 60 \
    >hints || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >whole.yaml

# node RANK CERTIFICATE [OPTION]...: start it; $pid is its process.
node() {
    rank=$1 certificate=$2
    shift 2
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" --allow-missing \
        --key "$certificate" --output results "$@" \
        >"$rank.out" 2>"$rank.err" &
    pid=$!
    started="$started $pid"
}
# keys CERTIFICATE...: the configuration with only these keys, in rank order; "" deletes a key.
keys() {
    for certificate; do
        if [ -n "$certificate" ]; then
            sed -n 's/^ *public-key = "\(.*\)"$/\1/p' "$certificate" && "$P2POPT" keygen --signing "$certificate"
        else
            printf '\n\n'
        fi
    done >keys
    awk '/^    (signing-)?key:/ { getline key <"keys"; if (key != "") print "    " $1 " \"" key "\""; next }
        { print }' whole.yaml >swarm.new && mv swarm.new swarm.yaml
}
# table RANK PATTERN: the node's status matches, with repeated spaces squeezed. `told` waits until it does.
table() { "$P2POPT" status "node-$1" | tr -s ' ' | grep -q "$2"; }
told() { wait_for 60 table "$1" "$2" || { "$P2POPT" status "node-$1"; cat "$1.err"; return 1; }; }
round() { "$P2POPT" status --json node-1 | "$BUILDDIR/json_value" round; }
is_beyond() { [ "$(round)" -gt "$1" ]; }
goes_on() { before=$(round) && wait_for 60 is_beyond "$before"; }

# The first node to connect to its neighbours exits with this error. The others may then wait for it, so they are
# killed.
incomplete() {
    keys s/node-0.cert s/node-1.cert s/node-2.cert ""
    for rank in 0 1 2; do node $rank s/node-$rank.cert_secret; done
    wait_for 60 grep -q "node 3 has no key, and a run cannot begin without it" 0.err 1.err 2.err
    found=$?
    { kill -9 $started; wait; } 2>/dev/null
    [ $found = 0 ] && ! grep "the rounds begin" 0.err 1.err 2.err
}
check "a run does not begin with a node that has no key" incomplete

keys s/node-0.cert s/node-1.cert s/node-2.cert s/node-3.cert
node 0 s/node-0.cert_secret --control node-0
first=$pid
node 1 s/node-1.cert_secret --control node-1
second=$pid
node 2 s/node-2.cert_secret
third=$pid
node 3 s/node-3.cert_secret --control node-3
fourth=$pid
without_2() { keys s/node-0.cert s/node-1.cert "" s/node-3.cert && "$P2POPT" admit "$@" >admit.out; }

removed() {
    told 3 "^node 3: running" && told 1 "^node 1: running" && told 1 "^2 live" || return 1
    without_2 node-0 "ipc://$work/node-1" node-3 && said admit.out "node-0: 3 of 4 nodes have a key" || return 1
    told 1 "^2 absent .*its key was removed" && told 1 "^0 live" || return 1
    goes_on
}
check "a node whose key is taken out is absent, and the others go on" removed
let_back() {
    keys s/node-0.cert s/node-1.cert s/node-2.cert s/node-3.cert && "$P2POPT" admit node-0 node-1 node-3 >admit.out &&
        told 1 "^2 live" && without_2 node-0 node-1 node-3 && told 1 "^2 absent"
}
check "with the same key it is back at once, and can be removed again" let_back
restarts() {
    kill -KILL $fourth
    ends $fourth 60
    node 3 s/node-3.cert_secret --control node-3
    fourth=$pid
    told 3 "^node 3: running" && told 3 "^0 live"
}
check "a member rejoins with a configuration that lacks a key" restarts
returns() {
    kill -KILL $third
    keys s/node-0.cert s/node-1.cert s/node-2.cert s/node-3.cert
    node 2 s/node-2.cert_secret
    wait_for 60 grep -qF "does not contain this node's key" 2.err && table 1 "^2 absent" && kill -KILL $pid && ends $pid 60
}
check "the removed node is refused when it comes again" returns

own_key() {
    keys s/node-0.cert "" s/node-2.cert s/node-3.cert
    "$P2POPT" admit node-1 2>admit.err
    is $? 1 status && said admit.err "node 1: a node cannot change its own key while it is running"
}
check "a node does not give up its own key" own_key
broken() {
    echo "nodes: 3" >swarm.yaml
    "$P2POPT" admit node-1 2>admit.err
    is $? 1 status && said admit.err "swarm.yaml:1:"
}
check "an invalid configuration changes nothing" broken

has_run() { [ "$(round)" -gt "$1" ]; }
# The swarm runs 1500 more rounds with the new node 2, so that the last test finds it at the optimum.
replaced() {
    "$P2POPT" keygen new.cert >new.key && keys s/node-0.cert s/node-1.cert new.cert s/node-3.cert &&
        "$P2POPT" admit node-0 node-1 node-3 >admit.out || return 1
    node 2 new.cert_secret
    told 1 "^2 live" && told 3 "^2 live" && wait_for 120 has_run $(($(round) + 1500)) && "$P2POPT" stop node-0 || return 1
    for pid in $first $second $fourth $pid; do
        ends $pid 60
        is "$status" 0 "status of a node" || { tail -n 5 [0-3].err; return 1; }
    done
    said 2.err "joining a swarm that is already running"
}
check "a node with a new key is let in" replaced
nobody_accused() { ! grep -e quarantined -e "bad message" [0-3].err; }
check "nobody is accused while keys change" nobody_accused

# numbers FILE.npy: print the entries after the 128-byte header, one per line.
numbers() { od -An -v -tf8 -w8 -j128 "$1"; }
# near FILE FILE: the vectors differ by less than 1e-3.
near() {
    numbers "$1" >a && numbers "$2" >b &&
        paste a b | awk '{ s += ($1 - $2) ^ 2 } END { print "distance", sqrt(s); exit !(NR > 0 && s < 1e-6) }'
}
optimum() {
    "$P2POPT" run --nodes 4 "$@" --transport sim --rounds 3000 --tolerance 0 --output whole --force --quiet >whole.out &&
        for rank in 0 1 2 3; do near whole/solution.npy results/node-$rank.npy || return 1; done
}
check "at the optimum of all four" optimum "$@"
plan
