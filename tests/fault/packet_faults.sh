#!/bin/sh
# Faults that need real connections, which the simulator does not have. Each case runs in its own network namespace.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if [ "${FAULTS-}" != long ]; then
    echo "1..0 # SKIP part of make check-faults"
    exit 0
fi
PATH=$PATH:/usr/sbin:/sbin
if ! unshare -rn sh -c 'ip link set lo up && nft add table ip probe' 2>/dev/null; then
    echo "1..0 # SKIP needs network namespaces, ip and nft"
    exit 0
fi

isolated() { unshare -rn python3 -B "$SRCDIR/tests/fault/packet_faults.py" "$@"; }
check "a node that wakes up in the last rounds gets the result" isolated woken
check "a link that drops large packets counts as failed, and the log suggests checking the MTU" isolated black-hole
if unshare -rn tc qdisc add dev lo root handle 1: htb 2>/dev/null; then
    check "a slow link recovers from an outage" isolated slow
else
    n=$((n + 1))
    echo "ok $n # SKIP a slow link needs tc with htb"
fi
plan
