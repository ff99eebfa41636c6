#!/bin/sh
# Tickets over a relay: two sites are behind NAT, and one is behind a proxy that allows only port 443.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"
. "$SRCDIR/tests/outbound_lib.sh"

if ! make_internet 2>/dev/null; then
    echo "1..0 # SKIP needs network namespaces, and the packages of tools/setup check"
    exit
fi
pooled_fit() { SITES=$1 python3 "$SRCDIR/tests/swarm/sites/pooled_fit.py" "$2" "${3-}"; }
pooled_fit 4 write && start_proxies && start_relay || exit 99
serve public tcpdump -i wan -Z root --immediate-mode -U -n -w "$work/capture"
wait_for 60 grep -qa 'listening on' servers.log || exit 99

# at SITE ARGUMENT...: run the command in the folder of the site. $pidSITE is its process.
at() {
    rank=$1
    shift
    [ "$rank" = 2 ] && gate=$http_gate || gate=
    : >"$rank.log"
    https_proxy=$gate ip netns exec "$space-$rank" env -C "$rank" "$P2POPT" "$@" --yes >>"$rank.log" 2>&1 </dev/null &
    eval "pid$rank=$!"
    started="$started $!"
}
ticket() { grep '^p2popt1' 0.log | sed -n "$1p" | grep .; }
# all_have_the_fit SITES
all_have_the_fit() {
    for rank in $(seq 0 $(($1 - 1))); do
        eval "ends \$pid$rank 120" && is "$status" 0 "status of site $rank" || show_logs || return 1
        pooled_fit "$1" check "$rank/mine-model/coefficients.csv" || return 1
    done
}

three_commands() {
    at 0 invite --nodes 3 mine.csv --label outcome --relay $relay --name ulm && wait_for 60 ticket 2 &&
        at 1 join "$(ticket 1)" mine.csv --name bonn && logs 0 "has agreed" &&
        stop_relay && start_relay && at 2 join "$(ticket 2)" mine.csv --name hof && all_have_the_fit 3
}
check "three commands give the pooled fit, although the relay restarts" three_commands

fourth_site() {
    at 0 invite --into mine-model && wait_for 60 ticket 1 && at 1 join --into mine-model && at 2 join --into mine-model &&
        at 3 join "$(ticket 1)" mine.csv --name kiel --allow-unmasked && all_have_the_fit 4
}
check "a fourth site joins later, and the fit is that of all four" fourth_site

unreadable() { grep -qa 'please relay' capture && grep -qa INITIATE capture && ! grep -a 'outcome\|healthy\|logistic' capture; }
check "a capture at the relay has no name of a column" unreadable
plan
