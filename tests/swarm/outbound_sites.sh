#!/bin/sh
# Tickets over a relay: two sites are behind NAT, and one is behind a proxy that allows only port 443.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"
. "$SRCDIR/tests/meeting_lib.sh"
. "$SRCDIR/tests/outbound_lib.sh"

if ! make_internet 2>/dev/null; then
    echo "1..0 # SKIP needs network namespaces, and the packages of tools/setup check-all long"
    exit
fi
export XDG_STATE_HOME="$work/records"
pooled_fit 4 write && fix_noise [0-3]/mine.csv && start_proxies && start_relay || exit 99
serve public tcpdump -i wan -Z root --immediate-mode -U -n -w "$work/capture"
wait_for 60 grep -qa 'listening on' servers.log || exit 99

# at SITE ARGUMENT...: run the command in the folder of the site. $pidSITE is its process.
at() {
    rank=$1
    shift
    [ "$rank" = 2 ] && gate=$http_gate || gate=
    start "$rank" "$rank" env "https_proxy=$gate" ip netns exec "$space-$rank" p2popt "$@" --yes
}
# all_have_the_fit SITES
all_have_the_fit() {
    for rank in $(seq 0 $(($1 - 1))); do
        exits "$rank" 0 120 && pooled_fit "$1" check "$rank/mine-model/coefficients.csv" || return 1
    done
}

three_commands() {
    at 0 invite --nodes 3 mine.csv --label outcome --relay $relay --name ulm && ticket 2 0.log &&
        at 1 join "$(ticket 1 0.log)" mine.csv --name bonn && logs 0 "has agreed" &&
        stop_relay && start_relay && at 2 join "$(ticket 2 0.log)" mine.csv --name hof && all_have_the_fit 3
}
check "three commands give the pooled fit, although the relay restarts" three_commands

fourth_site() {
    at 0 invite --into mine-model && ticket 1 0.log && at 1 join --into mine-model && at 2 join --into mine-model &&
        at 3 join "$(ticket 1 0.log)" mine.csv --name kiel --allow-unmasked && all_have_the_fit 4
}
check "a fourth site joins later, and the fit is that of all four" fourth_site

unreadable() { grep -qa 'please relay' capture && grep -qa INITIATE capture && ! grep -a 'outcome\|former\|logistic' capture; }
check "a capture at the relay has no name of a column" unreadable
plan
