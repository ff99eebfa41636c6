#!/bin/sh
# How near p2popt-lab plan comes to what rounds take: from a run on this machine it plans for a link of 10 Mbit/s, over which
# two encrypted processes then train, with one compressor after the other. A line for each has the milliseconds of a
# round, planned and in the quickest of three runs, and the second as a share of the first.
#
#     plan-on-a-link.sh [COMPRESSOR]...
#
# The link is the loopback interface of a network namespace, which needs no rights where users may have their own. The
# status is 1 if a round without a compressor is more than a tenth off, 77 where there can be no such link.
set -e
p2popt=${P2POPT:-p2popt}

run() {
    "$p2popt" run --nodes 2 --topology path --method choco-opt:step=0.1,gossip=0.4 --problem mlp:hidden=1024 \
        --data sample:digits --batch 32 --dtype f32 --rounds 8 --report-every 0 --optimum none --quiet "$@"
}

number() { # KEY, of JSON with a key a line
    sed -n "s/^ *\"$1\": \([0-9.e+-]*\),*$/\1/p"
}

if [ "$1" = --inside ]; then
    shift
    ip link set lo up mtu 1500
    tc qdisc add dev lo root tbf rate 10mbit burst 5kb latency 4s
    for compressor; do
        for _ in 1 2 3; do
            run --compressor "$compressor" --json | number rounds_per_second
        done | sort -n | tail -n 1
    done
    exit
fi

unshare -rn sh "$0" --inside || exit 77
[ $# -gt 0 ] || set -- sign topk:k=1% topk:k=10% fp:type=f16
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-link-XXXXXX")
trap 'rm -rf "$work"' EXIT
run --compressor identity --profile "$work/round" >/dev/null
unshare -rn sh "$0" --inside identity "$@" >"$work/measured"
# Both nodes' vectors share the interface. Ethernet and TCP leave 94 % of its rate.
for compressor in identity "$@"; do
    "$p2popt-lab" plan --model "$work/round" --bandwidth 4.71mbit --latency 0.3ms "$compressor" |
        awk -v name="$compressor" '$1 == name { print name, $3 * ($4 == "s" ? 1000 : $4 == "us" ? 0.001 : 1); exit }'
done | paste -d ' ' - "$work/measured" | awk '
    BEGIN { printf "%-16s %8s %8s %6s\n", "compressor", "planned", "measured", "ratio" }
    { ms = 1000 / $3; ratio = ms / $2; printf "%-16s %8.2f %8.2f %6.2f\n", $1, $2, ms, ratio }
    $1 == "identity" { off = ratio < 0.9 || ratio > 1.1 }
    END { exit off }'
