#!/bin/sh
# Four nodes on a ring receive 100 Mbit/s each, in a network namespace. Prints rows for run-bench.sh.
# Usage: peers-on-a-link.sh [ENTRIES], in the build folder. It takes 90 seconds for the default of 10000000 entries.
set -eu
entries=${1:-10000000}
exchange=$(awk "BEGIN { print 2 * $entries * 32 / 100e6 }")

# row NAME SLEEP
row() {
    seconds=$(unshare -rn sh -ec 'ip link set lo up mtu 9000
        tc qdisc add dev lo root handle 1: htb
        for host in 2 3 4 5; do
            tc class add dev lo parent 1: classid 1:$host htb rate 100mbit burst 128kb cburst 128kb quantum 65536
            tc filter add dev lo parent 1: protocol ip u32 match ip dst 127.0.0.$host flowid 1:$host
        done
        exec "$@"' - \
        bench/peers_ring 4 "$entries" 3 "$2" method dgd compressor identity)
    printf 'row\tlink\t%s\t%s f32\t%s\ts\t%s\n' "$1" "$entries" "$(echo "$seconds" | sort -g | tail -n 1)" "$exchange"
}

row dense-encrypted 0
row overlap "$exchange"
