#!/bin/sh
# Eight encrypted sites solve breast-cancer to 1e-10. Each site has one line of 9600 bit/s in each direction, which also
# carries the headers of Ethernet, IP and TCP. The goal is 600 s. The script needs root, for network namespaces.
#
# Usage: [P2POPT=PATH] [RATE=9.6kbit] bench/network/slow-links.sh [OPTION OF INIT]...
set -eu
p2popt=${P2POPT:-p2popt} rate=${RATE:-9.6kbit} space=p2popt-slow-$$ work=$(mktemp -d)
ranks="0 1 2 3 4 5 6 7" hosts='' pids='' status=0

finish() {
    kill $pids 2>/dev/null || :
    for host in router $ranks; do ip netns del "$space-$host" 2>/dev/null || :; done
    rm -rf "$work"
}
trap finish EXIT
trap 'exit 1' INT TERM

limit() { tc -n "$space-$1" qdisc add dev "$2" root tbf rate "$rate" burst 1600 limit 16000; }
ip netns add "$space-router"
ip netns exec "$space-router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
for rank in $ranks; do
    ip netns add "$space-$rank"
    ip link add line netns "$space-$rank" type veth peer name "to$rank" netns "$space-router"
    ip -n "$space-router" addr add "10.9.$rank.1/24" dev "to$rank"
    ip -n "$space-router" link set "to$rank" up
    ip -n "$space-$rank" addr add "10.9.$rank.2/24" dev line
    ip -n "$space-$rank" link set line up
    ip -n "$space-$rank" route add default via "10.9.$rank.1"
    limit router "to$rank"
    limit "$rank" line
    hosts="$hosts --host 10.9.$rank.2"
done

# Only the automatic choice uses the speed of the links.
case " $* " in *" --method "*) ;; *) set -- --links "$rate,10ms" "$@" ;; esac
"$p2popt" init --nodes 8 --output "$work" $hosts --topology ring --rounds 100000 --tolerance 1e-10 \
    --problem logistic:lambda=1e-3,weights=samples --data sample:breast-cancer "$@" >/dev/null
began=$(date +%s)
for rank in $ranks; do
    ip netns exec "$space-$rank" timeout -k 10 600 "$p2popt" node --swarm "$work/swarm.yaml" --rank "$rank" \
        --key "$work/node-$rank.cert_secret" >"$work/$rank.log" 2>&1 &
    pids="$pids $!"
done
for pid in $pids; do wait "$pid" || status=1; done
pids=
tail -n 20 "$work/0.log"
tc -n "$space-0" -s qdisc show dev line | grep Sent
echo "$(($(date +%s) - began)) s, status $status"
exit $status
