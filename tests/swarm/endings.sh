#!/bin/sh
# Ways in which the run of a site ends, and the results that it leaves.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"

local_swarm() { describe "$@" && use_local_sockets; }
all_sites() { site 0 && site 1 && site 2 && together; }

# reboots SIGNAL
reboots() {
    local_swarm "reboot-$1" --return-timeout 600 && all_sites && kill -"$1" $pid2 && ends $pid2 60 &&
        is "$status" 0 status && said 2.out "left the swarm after round" && test -s results/node-2.npy &&
        logs 0 "node 2 is gone from round [0-9]*: it has left" && site 2 && logs 2 "continues from its state" &&
        succeeds && for rank in 0 1 2; do logs $rank "node 0 has asked the swarm to stop" || return 1; done
}
check "SIGTERM makes one site leave, and it resumes after its reboot" reboots TERM
check "so does Ctrl-C" reboots INT

last_site() {
    local_swarm last && all_sites && kill -TERM $pid1 $pid2 && ends $pid1 60 && ends $pid2 60 &&
        logs 0 "no neighbour is left" && site 1 && site 2 && succeeds
}
check "a site waits if all its neighbours have left" last_site

# neighbours_die COMMAND...: the neighbours stand still before the request, and die after it.
neighbours_die() {
    local_swarm "die-$1" --round-timeout 60 && all_sites && kill -STOP $pid1 $pid2 && eval "$@" &&
        kill -KILL $pid1 $pid2 && ends $pid0 60 && is "$status" 0 status && test -s results/model.json
}
check "a site that leaves ends although its last neighbours die" neighbours_die kill -TERM '$pid0'
stop_first() { "$P2POPT" stop control-0 && logs 0 "has asked the swarm to stop"; }
check "so does a site that was stopped" neighbours_die stop_first

nobody() {
    "$P2POPT" stop nowhere 2>stop.err
    is $? 1 status && said stop.err "nowhere: no node answers"
}
check "p2popt stop fails without a node" nobody
plan
