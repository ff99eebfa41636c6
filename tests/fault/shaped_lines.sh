#!/bin/sh
# Healthy nodes on slow lines and during an outage. Each site has a network namespace, and one line to a common router.
. "$SRCDIR/tests/lib/swarm_lib.sh"

PATH=$PATH:/usr/sbin:/sbin
space=p2popt-lines-$$
if ! { ip netns add "$space-router" && tc -n "$space-router" qdisc add dev lo root tbf rate 1mbit burst 1600 limit 16000; } \
    2>/dev/null; then
    ip netns del "$space-router" 2>/dev/null
    echo "1..0 # SKIP needs root, network namespaces and tc with tbf"
    exit 0
fi
ip netns exec "$space-router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
ranks='0 1 2 3 4 5'
remove_network() {
    finish
    for host in router $ranks; do ip netns del "$space-$host"; done
}
trap remove_network EXIT

for rank in $ranks; do
    ip netns add "$space-$rank"
    ip link add line netns "$space-$rank" type veth peer name "to$rank" netns "$space-router"
    ip -n "$space-router" addr add "10.9.$rank.1/24" dev "to$rank"
    ip -n "$space-router" link set "to$rank" up
    ip -n "$space-$rank" addr add "10.9.$rank.2/24" dev line
    ip -n "$space-$rank" link set line up
    ip -n "$space-$rank" link set lo up
    ip -n "$space-$rank" route add default via "10.9.$rank.1" congctl cubic
done

# start_sites COUNT RATE OPTION...: give each line this rate in both directions, and start a swarm.
start_sites() {
    count=$1 rate=$2 hosts='' pids=''
    shift 2
    for rank in $(seq 0 $((count - 1))); do
        hosts="$hosts --host 10.9.$rank.2"
        tc -n "$space-router" qdisc replace dev "to$rank" root tbf rate "$rate" burst 1600 limit 16000 &&
            tc -n "$space-$rank" qdisc replace dev line root tbf rate "$rate" burst 1600 limit 16000 || return 1
    done
    rm -rf swarm ./*.log
    # shellcheck disable=SC2086 # several options
    "$P2POPT" init --nodes "$count" $hosts --report-every 1 --output swarm "$@" >/dev/null || return 1
    for rank in $(seq 0 $((count - 1))); do
        ip netns exec "$space-$rank" "$P2POPT" node --swarm swarm/swarm.yaml --key "swarm/node-$rank.cert_secret" \
            >"$rank.log" 2>&1 &
        pids="$pids $!" started="$started $!"
    done
}

all_converge_without_a_failure() {
    for pid in $pids; do
        wait_for 900 has_ended "$pid" && expect_exit 0 "$pid" || return 1
    done
    ! grep -e 'is absent from round' -e MTU ./*.log
}

outage() { for end in from to; do ip -n "$space-router" rule "$1" "$end" 10.9.2.2 blackhole; done; }

# TCP alone would retransmit 13 s and 26 s after the first loss, so it would stay silent beyond the timeout.
survives_an_outage() {
    start_sites 4 1mbit --data sample:digits --problem softmax:lambda=1e-5 --method tree-lbfgs --round-timeout 22 &&
        wait_for 120 grep -qs '"round":10,' swarm/result-2/node-2.jsonl.part || return 1
    outage add
    sleep 15
    # The outage has held up the run.
    ! grep -s '^Status' ./*.log || return 1
    outage del
    all_converge_without_a_failure
}

# In a convergence check, three sums of 15.7 kB share the root's line, and take 16 s together.
survives_slow_lines() {
    start_sites 6 24kbit --data sample:grants --problem logistic:lambda=0.01 "$@" && all_converge_without_a_failure
}

# The routes prescribe CUBIC, and the queues of the lines overflow.
sends_with_bbr() { ip netns exec "$space-0" ss -Hti state established | grep -qw bbr; }
switches_to_bbr() {
    start_sites 2 4mbit --problem quadratic:dim=50000 --compressor identity --rounds 10 --tolerance 0 &&
        wait_for 120 sends_with_bbr && all_converge_without_a_failure
}

title="long messages on a lossy line use BBR"
if grep -qw bbr /proc/sys/net/ipv4/tcp_available_congestion_control; then
    check "$title" switches_to_bbr
else
    skip "$title" "needs the module tcp_bbr"
fi

title="an outage that is shorter than round-timeout is no failure"
if [ -e /proc/sys/net/ipv4/tcp_rto_max_ms ]; then
    check "$title" survives_an_outage
else
    skip "$title" "needs Linux 6.15"
fi
title="lines of 24 kbit/s work with the default timeouts"
if [ "${FAULTS-}" = long ]; then
    check "$title" survives_slow_lines
    check "also if five neighbours share a line" survives_slow_lines --topology complete
else
    skip "$title" "part of make check-faults"
fi
plan
