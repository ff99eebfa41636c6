#!/bin/sh
# Nodes that accept no connections, with real proxies and a real relay. Sites 0, 1 and 3 are behind NAT, and rN is the
# router of site N. Site 2 can get out only through $http_gate, which allows only port 443, or $socks_gate.
#
# `describe` configures a new swarm of three sites, and a test without it continues with the running one. `together`
# waits until all three exchange messages, and `succeeds` stops them and compares their results with a run without
# faults.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"
. "$SRCDIR/tests/lib/outbound_lib.sh"

relay_needs_curve() {
    ! describe plain --host relay://$relay --security none 2>"$work/err" && said "$work/err" "expected security curve"
}
check "a relay carries no plain text" relay_needs_curve

invalid_variable() {
    describe variable --host nat,192.0.2.1,192.0.2.2 || return 1
    site 0 env https_proxy=ftp://me:secret@gate
    ends $pid0 60
    is "$status" 2 status || return 1
    said 0.log "https_proxy=ftp://...@gate: expected http://HOST:PORT"
}
check "an invalid variable ends the node" invalid_variable

if ! make_internet 2>/dev/null; then
    skip "proxies and relay" "needs network namespaces, and the packages of tools/setup check-all long"
    plan
    exit
fi
start_proxies

behind_nat() { site "$1" ip netns exec "$space-$1"; }
# behind VARIABLE=VALUE: start site 2 with this proxy setting.
behind() { site 2 ip netns exec "$space-2" env "$@"; }
# logs_once RANK TEXT: the node logs this warning only once, even if several of its links are affected.
logs_once() { logs "$1" "$2" && is "$(grep -c "warning: .*$2" "$1.log")" 1 "warnings with $2"; }

dead_relay() {
    describe relay --host relay://$relay || return 1
    behind_nat 0
    behind_nat 1
    behind https_proxy=$http_gate
    logs_once 0 "the relay $relay cannot be reached: Connection refused" || return 1
    logs_once 2 "the proxy 192.168.1.1:3128 (https_proxy) did not connect to $relay: 500"
}
check "a dead relay gives one line" dead_relay

relay_starts() { start_relay && together; }
check "two sites behind NAT and one behind a proxy meet at the relay" relay_starts

# All edges pass through the relay, so site 0 loses both neighbours. The sites must reconnect by themselves.
relay_restarts() { stop_relay && logs 0 'no neighbour is left' && start_relay && together; }
check "the swarm survives a restart of the relay" relay_restarts

node_restarts() { kill -9 $pid2 && ends $pid2 60 && behind all_proxy=$socks_gate && together; }
check "a killed site returns through SOCKS5" node_restarts

check "the result is the optimum" succeeds

# Site 0 listens on a port that the proxy does not allow.
direct_edges() {
    describe direct --topology star --host 198.51.100.1,nat,nat || return 1
    site 0 ip netns exec "$space-public"
    behind_nat 1
    behind https_proxy=$http_gate
    logs_once 2 "did not connect to 198.51.100.1:5600: 403" || return 1
    kill -9 $pid2 && ends $pid2 60 && behind all_proxy=socks5://site:wrong@192.168.1.1 &&
        logs_once 2 "wrong user or password" || return 1
    kill -9 $pid2 || return 1
    ends $pid2 60
    behind all_proxy=$socks_gate
    together || return 1
    inside 2 env all_proxy=$socks_gate "$P2POPT" status --swarm swarm.yaml --key node-2.cert \
            tcp://198.51.100.1:5600 || return 1
    kill -9 $pid1 || return 1
    ends $pid1 60
    site 1 ip netns exec "$space-1" env https_proxy=http://192.0.2.1 no_proxy=198.51.0.0/16
    together || return 1
    succeeds
}
check "direct edges and status follow the variables, and a refusal gives one line" direct_edges

# Replacing the relay's namespace drops its connections without any packet that would tell the proxy.
relay_reboots() {
    describe reboot --host relay://$relay || return 1
    for rank in 0 1 2; do site $rank ip netns exec "$space-2" env https_proxy=$http_gate; done
    together || return 1
    ip -n "$space-net" link del topublic || return 1
    stop_relay || return 1
    ip netns del "$space-public" || return 1
    ip netns add "$space-public" || return 1
    plug public 1 || return 1
    start_relay || return 1
    for router in r0 r1 r2; do ip -n "$space-$router" neigh flush dev wan; done
    together
}
check "sites behind a proxy survive a reboot of the machine of the relay" relay_reboots

# slow_end PLACE DEVICE DIM OPTION...: configure a run of one round, and limit this device to 1 Mbit/s, so that some
# sites finish long before their vectors have arrived. Two vectors of 165000 doubles take 21 s, which is more than
# three timeouts. With less, even a sender that exits too early could deliver them.
slow_end() {
    where=$1 device=$2 dim=$3
    shift 3
    describe "slow-$where" --problem "consensus:dim=$dim" --method dgd:step=0.5 --compressor identity --search no \
        --rounds 1 --tolerance 0 --round-timeout 6 "$@" &&
        inside "$where" tc qdisc replace dev "$device" root tbf rate 1mbit burst 16k limit 100k
}
all_hear_all() {
    for rank in 0 1 2; do
        ends "$(pid_of "$rank")" 120 && is "$status" 0 "status of site $rank" && said $rank.log "2 of 2 neighbours" || return 1
    done
    sites='' started=''
}
# The relay buffers the rest of a vector after its sender has exited. It does not always deliver a whole megabyte, so
# these vectors are shorter.
slow_receiver() {
    slow_end r1 lan 55000 --host relay://$relay || return 1
    behind_nat 0
    behind_nat 1
    behind https_proxy=$http_gate
    all_hear_all
}
slow_sender() {
    slow_end r0 wan 165000 --host 198.51.100.10,198.51.100.12,198.51.100.13 || return 1
    site 0 ip netns exec "$space-r0"
    site 1 ip netns exec "$space-r2"
    site 2 ip netns exec "$space-r3"
    all_hear_all
}
# Site 0 accepts no connections, so the heartbeats of the others use the connections that its vectors congest.
slow_behind_nat() {
    slow_end 3 eth 165000 --host nat,198.51.100.12,198.51.100.13 || return 1
    site 0 ip netns exec "$space-3"
    site 1 ip netns exec "$space-r2"
    site 2 ip netns exec "$space-r3"
    all_hear_all
}
# The vectors would need 12 minutes.
interrupted() {
    describe interrupted --problem consensus:dim=550000 --method dgd:step=0.5 --compressor identity --search no --rounds 1 --tolerance 0 \
        --host 198.51.100.10,198.51.100.12,198.51.100.13 || return 1
    inside r0 tc qdisc replace dev wan root tbf rate 100kbit burst 16k limit 30k || return 1
    site 0 ip netns exec "$space-r0"
    site 1 ip netns exec "$space-r2"
    site 2 ip netns exec "$space-r3"
    logs 1 "waiting in round 0" || return 1
    kill -TERM $pid0 || return 1
    ends $pid0 60
    [ "$status" != none ]
}
check "the last messages reach a slow site through the relay" slow_receiver
check "the last messages leave a slow site" slow_sender
check "the last messages leave a slow site behind NAT" slow_behind_nat
check "a signal ends the wait for the last messages" interrupted

plan
