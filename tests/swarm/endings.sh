#!/bin/sh
# Ways in which the run of a site ends, and the results that it leaves. The statuses 130 and 143 are 128 + SIGINT and
# 128 + SIGTERM. `together` waits until all three sites exchange messages, and `succeeds` stops them and compares
# their results with a run without faults.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"

# No test needs a timeout. A short one would drop a site that stands still for a moment.
local_swarm() { folder=$1 && shift && describe "$folder" --round-timeout 60 "$@" && use_local_sockets; }
all_sites() { site 0 && site 1 && site 2 && together; }

# site_leaves SIGNAL STATUS
site_leaves() {
    kill -"$1" $pid2 && ends $pid2 60 || return 1
    is "$status" "$2" status || return 1
    said 2.out "left the swarm after" "not converged" || return 1
    test -s results/node-2.npy || return 1
    logs 0 "node 2 is gone from round [0-9]*: it has left"
}
site_resumes() {
    site 2 || return 1
    logs 2 "continuing from the saved state"
}
# reboots SIGNAL STATUS: site 2 exits with this status after the signal, and is then started again.
reboots() {
    local_swarm "reboot-$1" --return-timeout 600 && all_sites || return 1
    site_leaves "$1" "$2" || return 1
    site_resumes || return 1
    succeeds || return 1
    for rank in 0 1 2; do logs $rank "node 0 has asked the swarm to stop" || return 1; done
}
check "SIGTERM makes one site leave, and it resumes after its reboot" reboots TERM 143
check "so does Ctrl-C" reboots INT 130

leaves_while_waiting() {
    local_swarm waiting || return 1
    site 0 && wait_for 60 test -S control-0 || return 1
    kill -TERM $pid0 && ends $pid0 60 || return 1
    said 0.out "left before the end of the run" && ! grep -e "^Objective" -e "set the tolerance" 0.out
}
check "a site that leaves before the first round reports no objective" leaves_while_waiting

stopped_while_waiting() {
    local_swarm "unstarted$1" --data sample:heart --problem logistic --batch 4 "$@" || return 1
    site 0 && wait_for 60 test -S control-0 && "$P2POPT" stop control-0 || return 1
    expect_exit 1 $pid0 || return 1
    said 0.out "stopped after 0 rounds" "not converged" "before its first round" && ! grep "set the tolerance" 0.out
}
check "a training run that is stopped before the first round fails" stopped_while_waiting --tolerance auto
check "also if its rounds are fixed" stopped_while_waiting --rounds 100

printed_stop() {
    local_swarm printed 2>"$work/notes" || return 1
    all_sites || return 1
    "$P2POPT" $(sed -n 's/.*early: p2popt //p' "$work/notes") >stop.out || return 1
    said stop.out "node 0 is stopping the swarm" || return 1
    ends $pid1 60
    is "$status" 0 status || return 1
    logs 1 "node 0 has asked the swarm to stop"
}
check "the command that init prints stops the swarm" printed_stop

last_site() {
    local_swarm last || return 1
    all_sites || return 1
    kill -TERM $pid1 $pid2 || return 1
    ends $pid1 60
    ends $pid2 60
    logs 0 "no neighbour is left" || return 1
    site 1
    site 2
    succeeds
}
check "a site waits if all its neighbours have left" last_site

# neighbours_die STATUS COMMAND...: the command asks site 0 to end while its neighbours are suspended. They are then
# killed, and site 0 must still write its model.
neighbours_die() {
    expected=$1 && shift
    local_swarm "die-$1" || return 1
    all_sites || return 1
    kill -STOP $pid1 $pid2 || return 1
    "$@" || return 1
    kill -KILL $pid1 $pid2 || return 1
    ends $pid0 60
    is "$status" "$expected" status || return 1
    test -s results/model.json
}
end_first() { kill -TERM $pid0; }
check "a site that leaves ends although its last neighbours die" neighbours_die 143 end_first

stop_first() { "$P2POPT" stop control-0 && logs 0 "has asked the swarm to stop"; }
check "so does a site that was stopped" neighbours_die 0 stop_first

# stopped STATUS VERDICT OPTION...: the steps are so short that the run is far from its end.
stopped() {
    expected=$1 verdict=$2
    shift 2
    local_swarm "stopped-$n" --method cold:step=1e-7 "$@" && all_sites &&
        "$P2POPT" stop control-0 || return 1
    for rank in 0 1 2; do
        ends "$(pid_of "$rank")" 60
        is "$status" "$expected" "status of site $rank" && said $rank.out "stopped after" "$verdict" || return 1
    done
    is "$(json end <results/model.json)" stopped end
}
check "a stop before the tolerance auto keeps the model, and has status 1" stopped 1 "not converged" --tolerance auto
check "so has a stop before a given tolerance" stopped 1 "not converged" --tolerance 1e-9
check "a run without a tolerance misses none" stopped 0 unchecked
check "nor does a run with minibatches" stopped 0 unchecked --tolerance auto --data sample:heart --problem logistic --batch 4

# The iterates of SGD differ in every round, so the files are equal only if they hold the average.
stopped_training() {
    local_swarm training --method auto --tolerance auto --data sample:heart --problem logistic --batch 4 || return 1
    all_sites && "$P2POPT" stop control-0 || return 1
    expect_exit 0 $pid0 $pid1 $pid2 || return 1
    cmp results/node-0.npy results/node-1.npy && cmp results/node-0.npy results/node-2.npy
}
check "after a stop, all sites of a training run write the averaged model" stopped_training

# leaves OPTION...
leaves() {
    local_swarm "leaves-$n" --method cold:step=1e-7 --tolerance auto "$@" || return 1
    all_sites || return 1
    kill -TERM $pid2 || return 1
    ends $pid2 60
    is "$status" 143 status || return 1
    is "$(outcome_in results/model.json)" "not converged" outcome
}
check "SIGTERM before the tolerance auto leaves a model that is marked as not converged" leaves
check "so it does with minibatches" leaves --data sample:heart --problem logistic --batch 4

service_leaves() {
    local_swarm service --rounds unlimited || return 1
    all_sites || return 1
    kill -TERM $pid2 || return 1
    ends $pid2 60
    is "$status" 0 status
}
check "in continuous mode, SIGTERM is a normal end" service_leaves

service_restarts_alone() {
    local_swarm alone --rounds unlimited --method auto --tolerance auto --data sample:heart --problem logistic || return 1
    site 0 && site 1 && site 2 && wait_for 120 test -s results/node-2.npy || return 1
    "$P2POPT" stop control-0 && expect_exit 0 $pid0 $pid1 $pid2 || return 1
    site 2 && logs 2 "no neighbour is connected" || return 1
    "$P2POPT" stop control-2 && expect_exit 1 $pid2 || return 1
    said 2.out "includes 1 of 3 sites, and lacks nodes 0, 1" "failed sites: node 0" "latest converged model" || return 1
    ! grep "node 2 at" 2.out
}
check "a site that restarts alone lists the others as absent" service_restarts_alone

# The step size is far too large, so the only node diverges.
service_fails() {
    local_swarm failing --nodes 1 --rounds unlimited --method dgd:step=1e6 || return 1
    timeout 60 "$P2POPT" node --swarm swarm.yaml --key node-0.cert --json >node.json
    is $? 1 status || return 1
    said node.json '"outcome": "none"' '"reason": "error"' '"success": false'
}
check "in continuous mode, a node that fails reports an error" service_fails

# run_stopped SIGNAL OPTION...
run_stopped() {
    signal=$1 && shift
    "$P2POPT" run --problem quadratic:dim=8 --rounds 4000000000 --tolerance auto --report-every 2 --quiet --json \
        --output "run-$signal" "$@" >run.json &
    pid=$! started="$started $!"
    wait_for 60 test -s "run-$signal/run.jsonl.part" || return 1
    kill -"$signal" $pid || return 1
    ends $pid 60
    is "$status" 1 status || return 1
    is "$(json end <"run-$signal/model.json")" stopped end || return 1
    said run.json '"outcome": "not converged"' '"suspect_entries": []' &&
        grep -E '"reason": "(stopped|stalled)"' run.json # the tiny step stalls unless the signal comes first
}
check "Ctrl-C ends p2popt run with status 1 before its tolerance" run_stopped INT --nodes 3 --method cold:step=1e-7 --transport ipc
check "so does SIGTERM before a robust model has settled" run_stopped TERM --nodes 4 --topology complete --transport sim \
    --method robust-gossip:step=1e-7 --aggregator trimmed-mean:f=1

# ---- runs that fail

heart="--data sample:heart --problem logistic:lambda=0.01"
# has_failed_model FOLDER: it can predict, and says that its run has failed.
has_failed_model() {
    is "$(json end <"$1/model.json")" failed end && [ "$(json rounds <"$1/model.json")" -gt 0 ] &&
        "$P2POPT" predict --model "$1/model.json" sample:heart >predicted 2>notices && said notices "training ended in failure"
}

dead_root() {
    local_swarm root $heart --method fedcomgate --topology star --round-timeout 10 --return-timeout 2 || return 1
    all_sites || return 1
    wait_for 60 test -s saved-1/node-1.checkpoint.previous || return 1
    kill -KILL $pid0 || return 1
    logs 1 "no neighbour is connected; waiting for node 0, for up to" || return 1
    ends $pid1 60
    is "$status" 1 status || return 1
    logs 1 "the others may have finished" || return 1
    test -s saved-1/node-1.checkpoint || return 1
    ends $pid2 60
    has_failed_model results || return 1
    test -s results/node-1.npy -a -s results/node-2.npy || return 1
    json failed_sites <results/model.json | json rank | grep -x 0
}
check "the workers of a star write their model if the root never returns" dead_root

diverges() {
    local_swarm diverges $heart --problem ridge --method dgd:step=10 || return 1
    site 0
    site 1
    site 2
    ends $pid0 60
    is "$status" 1 status || return 1
    ends $pid1 60
    ends $pid2 60
    has_failed_model results
}
check "a site writes its last finite model after a divergence" diverges

# run_diverges TRANSPORT
run_diverges() {
    "$P2POPT" run --nodes 3 $heart --problem ridge --method dgd:step=10 --transport "$1" --output "run-$1" --quiet
    is $? 1 status && has_failed_model "run-$1"
}
check "so does p2popt run" run_diverges ipc
check "so does a simulated run" run_diverges sim

# ---- the name of this host

# late_name HOSTS: the sites run in their own namespaces. /etc/hosts gets this text when they wait for their names.
late_name() {
    : >hosts && unshare -rmn sh -c '
        ip link set lo up && mount --bind hosts /etc/hosts || exit
        for rank in 0 1 2; do
            timeout -s KILL 90 "$P2POPT" node --swarm swarm.yaml --rank $rank --key node-$rank.cert 2>$rank.log &
        done
        until grep -qs "waiting for this node.s host name" 2.log || ! kill -0 $!; do sleep 0.1; done
        printf "$1" >>hosts
        wait $!
        status=$?
        wait
        exit $status' - "$1"
}
appears() {
    describe appears --host pod-0,pod-1,pod-2 --rounds 20 --tolerance 0 &&
        late_name '127.0.0.10 pod-0\n127.0.0.11 pod-1\n127.0.0.12 pod-2\n' || show_logs
}
never_appears() {
    describe never --host pod-0,pod-1,pod-2 --connect-timeout 3 && late_name '\n'
    is $? 1 status && tail -n 1 2.log | grep "tcp://pod-2:[0-9]* cannot be bound"
}
if unshare -rmn ip link set lo up 2>/dev/null; then
    check "a node waits for its own host name" appears
    check "after connect-timeout, the error has that name" never_appears
else
    skip "late host names" "needs user namespaces"
fi

nobody() {
    "$P2POPT" stop nowhere 2>stop.err
    is $? 1 status && said stop.err "nowhere: no node answers"
}
check "p2popt stop fails without a node" nobody
plan
