#!/bin/sh
# Tickets over a relay: two sites are behind NAT, and one is behind a proxy that allows only port 443.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"
. "$SRCDIR/tests/lib/meeting_lib.sh"
. "$SRCDIR/tests/lib/outbound_lib.sh"

if ! make_internet 2>/dev/null; then
    echo "1..0 # SKIP needs network namespaces, and the packages of tools/setup check-all long"
    exit
fi
pooled_fit 4 write && start_proxies && start_relay || exit 99
serve public tcpdump -i wan -Z root --immediate-mode -U -n -w "$work/capture"
wait_for 60 grep -qa 'listening on' servers.log || exit 99

# at SITE ARGUMENT...: run the command in the folder of the site. $pidSITE is its process.
at() {
    rank=$1
    shift
    [ "$rank" = 2 ] && gate=$http_gate || gate=
    start "$rank" "$rank" env "https_proxy=$gate" ip netns exec "$space-$rank" p2popt "$@" --yes --allow-disclosure
}
# all_have_the_fit SITES
all_have_the_fit() {
    for rank in $(seq 0 $(($1 - 1))); do
        exits "$rank" 0 120 && pooled_fit "$1" check "$rank/mine-model/coefficients.csv" || return 1
    done
}

three_commands() {
    at 0 invite --nodes 3 mine.csv --label outcome --relay $relay --site-name ulm || return 1
    ticket 2 0.log || return 1
    at 1 join "$(ticket 1 0.log)" mine.csv --site-name bonn || return 1
    logs 0 "has agreed" || return 1
    stop_relay || return 1
    start_relay || return 1
    at 2 join "$(ticket 2 0.log)" mine.csv --site-name hof || return 1
    all_have_the_fit 3
}
check "three commands give the pooled fit, although the relay restarts" three_commands

# The later site meets the inviter at the relay, and its edges also pass the relay.
has_members() { grep -q '"check":' "$1/open/model.json" && is "$(grep -c '"contributed": true' "$1/open/model.json")" "$2" members; }
two_sites_start() {
    at 0 invite --max-nodes 3 --rounds unlimited mine.csv --label outcome --relay $relay --site-name ulm "$@" || return 1
    ticket 1 0.log || return 1
    at 1 join "$(ticket 1 0.log)" mine.csv --site-name bonn "$@" || return 1
    wait_for 120 has_members 1 2
}
third_site_joins() {
    start into 0 ip netns exec "$space-0" p2popt invite --into open --yes || return 1
    ticket 1 into.log || return 1
    at 3 join "$(ticket 1 into.log)" mine.csv --site-name kiel "$@" || return 1
    exits into 0 || return 1
    wait_for 120 has_members 3 3
}
all_sites_stop() {
    p2popt stop 0/open/control || return 1
    exits 0 0 && exits 1 0 && exits 3 0
}
later_site() {
    set -- --output open
    two_sites_start "$@" && third_site_joins "$@" && all_sites_stop || show_logs
}
check "a site behind NAT joins a running swarm" later_site

# The handshakes of the relay and of CURVE show that the traffic was captured. No word from the data or the settings
# may appear in it.
unreadable() { grep -qa 'please relay' capture && grep -qa INITIATE capture && ! grep -a 'outcome\|former\|logistic' capture; }
check "a capture at the relay has no name of a column" unreadable
plan
