#!/bin/sh
# Rare answers of the kernel to a node's sockets. The script runs in a network namespace of its own.
if [ -z "${has_own_network-}" ]; then
    unshare -rn ip link set lo up 2>/dev/null || { echo "1..0 # SKIP no network namespaces" && exit 0; }
    has_own_network=1 exec unshare -rn sh "$0"
fi
. "$SRCDIR/tests/lib/swarm_lib.sh"
ip link set lo up || exit 99

# describe FOLDER [OPTION]...: enter a new folder with the configuration of two nodes.
describe() {
    folder=$work/$1
    shift
    "$P2POPT" init --nodes 2 --data sample:heart --output "$folder" "$@" >/dev/null && cd "$folder" || return 1
}
# node RANK [OPTION]...
node() {
    rank=$1
    shift
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" "$@" >"$rank.log" 2>&1 &
    track "$rank"
}

source_ports() { echo "$1 $2" >/proc/sys/net/ipv4/ip_local_port_range; }
has_dialled_thrice() { awk '$1 == "Tcp:" { opens = $6 } END { exit opens < 3 }' /proc/net/snmp; }
# At first, the port of the absent node 1 is the only possible source port, so each attempt of node 0 reaches itself.
self_connection() {
    describe self --security none --port-base 41601 || return 1
    source_ports 41602 41602 || return 1
    node 0
    wait_for 20 has_dialled_thrice
    source_ports 50000 60000 || return 1
    node 1
    expect_exit 0 "$pid1" "$pid0" || { cat ./*.log && return 1; }
}
check "a node that connects to itself leaves the port to its neighbour" self_connection

accepted() { ss -Htn state established '( sport = :5600 or sport = :5601 )' | wc -l; }
has_accepted() { test "$(accepted)" "$@"; }
# libzmq would abort on a write after TCP's timeout, which is far away here. Only the servers' packets are rejected.
rejection() {
    describe rejection --host ::1,::1 --port-base 5600 --max-round-timeout 10min --rounds 1000000000 --tolerance 0 || return 1
    node 0 --key node-0.cert_secret
    node 1 --key node-1.cert_secret
    wait_for 60 grep -q '^round' 0.log && wait_for 60 has_accepted -eq 2 || return 1
    nft 'table ip6 wall { chain in { type filter hook input priority 0;
        tcp sport { 5600, 5601 } reject with icmpv6 admin-prohibited; }; }' || return 1
    wait_for 20 has_accepted -lt 2 || return 1
    nft delete table ip6 wall && wait_for 60 has_accepted -ge 2 || return 1
    ! has_ended "$pid0" && ! has_ended "$pid1" && kill -9 "$pid0" "$pid1"
}
if nft 'table ip6 trial { chain in { reject with icmpv6 admin-prohibited; }; }' 2>/dev/null; then
    check "a node ends a connection that an IPv6 firewall rejects, and connects again" rejection
else
    skip "an IPv6 firewall" "no nftables"
fi
plan
