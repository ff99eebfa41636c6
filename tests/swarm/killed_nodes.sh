#!/bin/sh
# A swarm refuses nodes with a wrong key or setting, and survives killed nodes, with a clear message and no hang.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# A swarm of eight on local sockets, so that no port can be taken by someone else.
"$P2POPT" init --nodes 8 --output swarm --topology ring --method cold --compressor qinf:bits=2 \
    --problem logistic:lambda=1e-2,weights=samples --data sample:heart --rounds 400 --tolerance 0 --round-timeout 60 \
    --connect-timeout 60 >hints || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" swarm/swarm.yaml >swarm.yaml

# node NAME SWARM RANK CERTIFICATE [OPTION]...: start it; $pid is its process.
node() {
    name=$1 swarm_file=$2 rank=$3 certificate=$4
    shift 4
    "$P2POPT" node --swarm "$swarm_file" --rank "$rank" --key "$certificate" "$@" \
        >"$name.out" 2>"$name.err" &
    pid=$!
    started="$started $pid"
}

# Seven nodes wait for the eighth. An impostor takes its place, with the same configuration but a different key.
members=
for rank in 0 1 2 3 4 5 6; do
    node node-$rank swarm.yaml $rank swarm/node-$rank.cert_secret --output results
    members="$members $pid"
done
"$P2POPT" keygen stranger.cert >stranger.key
awk -v key="$(cat stranger.key)" '/^    key:/ && ++count == 8 { print "    key: \"" key "\""; next } { print }' \
    swarm.yaml >stranger.yaml
# Anyone on the path could forge the refusal, so the node reports it and keeps waiting.
stranger() {
    node stranger stranger.yaml 7 stranger.cert_secret --listen "ipc://$work/stranger"
    wait_for 60 said stranger.err "refuses this node" "does not contain this node's key" &&
        wait_for 60 said node-0.err "is not in the swarm"
    result=$?
    kill -9 $pid && ends $pid 60 && return $result
}
check "a node with a key that is not in the swarm is refused" stranger

sed 's|qinf:bits=2|qinf:bits=3|' swarm.yaml >misfit.yaml
misfit() {
    node misfit misfit.yaml 7 swarm/node-7.cert_secret
    ends $pid 60
    is "$status" 1 status && said misfit.err "compressor"
}
check "a node with another compressor option is refused, and told which field" misfit

borrowed() {
    node borrowed swarm.yaml 7 swarm/node-6.cert_secret
    ends $pid 60
    is "$status" 1 status && said borrowed.err "key"
}
check "a node with another's certificate is told so" borrowed

undisturbed() {
    node node-7 swarm.yaml 7 swarm/node-7.cert_secret --output results
    for pid in $members $pid; do
        ends $pid 120
        is "$status" 0 "status of a node" || { tail -n 3 node-*.err; return 1; }
    done
    is "$(ls results/*.npy | wc -l)" 8 "results"
}
check "the eight nodes do not notice" undisturbed
plan_lines() { for i in 0 1 2 3 4 5 6 7; do json optimality <results/node-$i.jsonl >/dev/null || return 1; done; }
check "each has left its metrics" plan_lines

# lacks_most_rounds FOLDER NODES: far more reports lack a node than have all nodes. Without convergence checks, the
# result includes a site only if it has computed at least half of the rounds. A run that is stopped after this point
# therefore has a partial result, and exits with status 1.
lacks_most_rounds() {
    whole=$(grep -c "\"nodes\":$2" "$1/run.jsonl.part")
    [ "$(wc -l <"$1/run.jsonl.part")" -gt $((2 * whole + 4)) ]
}

# A node of a run dies in the middle.
death() {
    "$P2POPT" run --nodes 8 --method cold --compressor qinf:bits=2 --problem logistic:lambda=1e-2,weights=samples \
        --data sample:heart --rounds 100000000 --tolerance 0 --report-every 20 --round-timeout 60 --output death --json \
        >death.json 2>death.err &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s death/run.jsonl.part || return 1
    kill -KILL "$(cut -d ' ' -f 4 /proc/$pid/task/$pid/children)"
    # The others go on to the optimum of what they hold together.
    wait_for 120 at_optimum && wait_for 120 lacks_most_rounds death 8 || { tail -n 3 death/run.jsonl.part; cat death.err; return 1; }
    kill -INT $pid
    ends $pid 60
    is "$status" 1 status && said death.err "failed: killed by signal 9" && is "$(json nodes_lost <death.json)" 1 lost &&
        is "$(json end <death.json)" stopped end && test -s death/solution.npy
}
# The latest report covers seven nodes, and f - f* is below 1e-7 in magnitude.
at_optimum() {
    tail -n 1 death/run.jsonl.part | grep -Eq '"nodes":7.*"gap":(0\.0,|[-0-9.]*e-(0?[89],|[1-9][0-9]))'
}
check "the others reach their own optimum when a node is killed" death

# Every node but one is killed: the last one must not wait for ever. The run is stopped at once, so the killed sites
# have computed enough of its rounds to count, and the status is 0.
last_one() {
    "$P2POPT" run --nodes 4 --method cold --problem logistic:lambda=1e-2 --data sample:heart --rounds 100000000 --tolerance 0 \
        --report-every 20 --round-timeout 60 --output last >last.out 2>last.err &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s last/run.jsonl.part || return 1
    victims=$(cut -d ' ' -f 1-3 /proc/$pid/task/$pid/children)
    kill -KILL $victims
    for victim in $victims; do wait_for 60 has_ended $victim || return 1; done
    kill -INT $pid
    ends $pid 60
    is "$status" 0 status && said last.out "3 of 4 nodes failed"
}
check "the last node left ends, too, with the rounds of all sites" last_one

# star_loses NUMBER: start a star, and kill the child process with this number. The hub is number 1.
star_loses() {
    "$P2POPT" run --nodes 5 --topology star --method ef21 --compressor topk:k=30% --problem logistic:lambda=1e-2 \
        --data sample:heart --rounds 100000000 --tolerance 0 --report-every 20 --round-timeout 60 --connect-timeout 10 \
        --output star$1 >star.out 2>star.err &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s star$1/run.jsonl.part || return 1
    kill -KILL "$(cut -d ' ' -f $1 /proc/$pid/task/$pid/children)"
}
# The rounds continue without the worker. The run writes a solution, but its status is 1 because it lacks that site.
without_worker() {
    star_loses 4 || return 1
    wait_for 120 lacks_most_rounds star4 5 || return 1
    kill -INT $pid
    ends $pid 60
    is "$status" 1 status && test -s star4/solution.npy
}
without_hub() {
    star_loses 1 || return 1
    ends $pid 60
    is "$status" 1 status && said star.err "the root, node 0, has failed"
}
check "a star goes on without a worker" without_worker
check "a star ends without its hub, and says so" without_hub

# --kill restarts a node whoever has killed it. The new process finds its only neighbour frozen.
patient_restart() {
    "$P2POPT" run --nodes 2 --method cold --problem logistic:lambda=1e-2 --data sample:heart --rounds 100000000 --tolerance 0 \
        --report-every 20 --connect-timeout 60 --return-timeout 2d --kill 1:99999999 --log-level notice --output patient \
        >patient.out 2>patient.err &
    pid=$!
    started="$started $pid"
    wait_for 60 test -s patient/run.jsonl.part || return 1
    read -r frozen victim _ </proc/$pid/task/$pid/children
    kill -STOP "$frozen" && kill -KILL "$victim"
    wait_for 60 grep -q '^node 1: .*waiting for node 0.*for up to 2 d' patient.err
    result=$?
    kill -CONT "$frozen"
    [ $result = 0 ] && wait_for 60 grep -q 'is back from round' patient.err || { cat patient.err; result=1; }
    kill -INT $pid
    ends $pid 60 && return $result
}
check "a restarted process waits for its swarm as long as the swarm waits for it" patient_restart

no_leftovers() { is "$(ls tmp)" "" "left in TMPDIR"; }
check "private folders are removed" no_leftovers
plan
