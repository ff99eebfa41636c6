#!/bin/sh
# Changing addresses, partitions and NAT. Three sites run in network namespaces, at 10.9.RANK.2. `together` waits
# until all exchange messages, and `succeeds` stops them and compares their results with a run without faults.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"

# by_name RANK: start a site with the file "names" as its /etc/hosts.
by_name() { site "$1" ip netns exec "$space-$1" sh -c 'mount --bind names /etc/hosts && exec "$@"' sh; }
names() { printf '10.9.0.2 a\n10.9.1.2 b\n10.9.2.%s c\n' "$1" >names; }
is_connected_to_new_address() { ip netns exec "$space-0" ss -Htn state established | grep 10.9.2.9:5600; }
# The old address vanishes first, so that the neighbours get no FIN.
new_address() {
    describe address --host a --host b --host c || return 1
    names 2 || return 1
    by_name 0
    by_name 1
    by_name 2
    together || return 1
    set_address 2 9 || return 1
    kill -9 $pid2 || return 1
    ends $pid2 60
    names 9 || return 1
    by_name 2
    together || return 1
    wait_for 60 is_connected_to_new_address || return 1
    succeeds
}
listen=tcp://0.0.0.0:5600
check_as_root "a node restarts with a new address under its name" new_address
listen=

# The hub of the star is cut off for a while, which leaves every site without a neighbour.
partition() {
    describe "$@" --topology star || return 1
    site_on_host 0
    site_on_host 1
    site_on_host 2
    together || return 1
    cut_off 0 add && sleep "$(scaled 5 70)" && logs 1 "node 0 is absent" && cut_off 0 del || return 1
    together && succeeds
}
check_as_root "the rounds continue after a partition" partition partition $hosts

# hide HOST: put it behind NAT. The router translates its address and drops incoming connections.
hide() {
    ip netns exec "$space-r" nft "table ip nat$1 {
        chain out { type nat hook postrouting priority 100; iifname to$1 masquerade; }
        chain in { type filter hook forward priority 0; oifname to$1 ct state new drop; }
    }"
}
behind_nat() {
    describe "nat-$1" --topology star --host 10.9.0.2 --host "$1" --host "$2" || return 1
    hide 1 || return 1
    hide 2 || return 1
    site_on_host 0
    site_on_host 1
    site_on_host 2
    together || return 1
    kill -9 $pid2 && ends $pid2 60 && site_on_host 2 && succeeds
}
# Both workers have the address of the router, and connect again at the same time.
hidden_partition() { hide 1 && hide 2 && partition hidden-partition --host 10.9.0.2,nat,nat; }
hidden_neighbours() {
    describe hidden $hosts || return 1
    hide 1 || return 1
    hide 2 || return 1
    site_on_host 0
    site_on_host 1
    ip netns exec "$space-2" "$P2POPT" probe --swarm swarm.yaml --rank 2 --key node-2.cert 2>2.log &
    sites="$sites $!" started="$started $!"
    logs 1 "node 2 .*both behind NAT" 20 && logs 2 "node 1 .*both behind NAT" 20
}
if { make_network && hide 1; } 2>/dev/null; then
    check_as_root "nodes with the endpoint nat take part, and rejoin" behind_nat nat nat
    check_as_root "nodes behind NAT participate despite their configured addresses" behind_nat 10.9.1.2 10.9.2.2
    check_as_root "nodes behind one NAT continue after a partition" hidden_partition
    check_as_root "the handshake and probe report neighbours that cannot connect" hidden_neighbours
else
    skip "NAT" "needs network namespaces and nft"
fi

declared_neighbours() {
    text="nodes 1 and 2 are both behind NAT"
    ! describe refused --host 127.0.0.1 --host nat --host nat 2>"$work/err" && said "$work/err" "$text" &&
        describe edited && sed -i 's|tcp://127.0.0.1:560[12]|nat|' swarm.yaml || return 1
    for command in node probe; do
        timeout 60 "$P2POPT" $command --swarm swarm.yaml --rank 0 --key node-0.cert 2>err
        is $? 2 status && said err "swarm.yaml:" "$text" || return 1
    done
}
check "init, node and probe refuse two neighbours with the endpoint nat" declared_neighbours

# There is no warning if the two private hosts share a network, or if they are leaves of a star and need no link.
private_neighbours() {
    describe private --host 192.0.2.1,192.168.1.5,10.0.0.7 2>"$work/err" || return 1
    said "$work/err" "nodes 1 (" "both behind NAT" || return 1
    describe half --host 192.0.2.1,nat,172.16.0.7 2>"$work/err" || return 1
    said "$work/err" "both behind NAT" || return 1
    describe lan --host 192.0.2.1,10.0.0.5,10.0.0.7 2>"$work/err" || return 1
    ! grep NAT "$work/err" || return 1
    describe star --topology star --host 192.0.2.1,192.168.1.5,10.0.0.7 2>"$work/err" || return 1
    ! grep NAT "$work/err"
}
check "init warns of neighbours in different private networks" private_neighbours
plan
