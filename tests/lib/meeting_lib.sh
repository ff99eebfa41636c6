# Sites that meet with tickets. Sourced after swarm_lib.sh and sites_lib.sh. Site RANK works in the folder RANK.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.

# pooled_fit SITES write: generate the table of each site.
# pooled_fit SITES check COEFFICIENTS.CSV: compare a result with an independent fit of the pooled rows.
pooled_fit() { SITES=$1 python3 "$SRCDIR/tests/swarm/sites/pooled_fit.py" "$2" "${3-}"; }
# Each suite has its own loopback address. Another suite could otherwise take the port of a site that restarts.
loopback=127.254.$(($$ / 256 % 256)).$(($$ % 256))
here="--host $loopback"
free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])'; }

# Print the end of each log, and fail. Use it as `STEP || show_logs`.
show_logs() {
    for log in ./*.log; do grep -v '^round\|^ ' "$log" | tail -n 6 | sed "s|^|$log: |"; done
    return 1
}
# scene NAME: end the sites that a failed test has left, and enter a new folder with copies of the tables.
scene() {
    [ -z "$started" ] || { kill -9 $started; wait; } 2>/dev/null
    started=
    mkdir "$work/$1" && cd "$work/$1" && cp -R ../[0-9] . && : >tickets
}
# start NAME FOLDER COMMAND...: run it in the background as $pidNAME. NAME.log gets its output and every progress report.
start() {
    name=$1 folder=$2
    shift 2
    : >"$name.log"
    (cd "$folder" && P2POPT_PROGRESS=0 && exec "$@") >>"$name.log" 2>&1 </dev/null &
    track "$name"
}
# exits NAME STATUS [SECONDS]: assert that the process exits with this status.
exits() { ends "$(pid_of "$1")" "${3:-60}" && is "$status" "$2" "status of $1" || show_logs; }

# ticket NUMBER [FILE]: wait for this ticket, and print it.
ticket() { wait_for 60 printed_ticket "$@" && printed_ticket "$@"; }
printed_ticket() { grep '^p2popt1[a-z2-7]*$' "${2:-tickets}" | sed -n "$1p" | grep .; }

# check_with_relay TITLE COMMAND...: the command calls local_relay, which sets $port.
check_with_relay() {
    if command -v twist3 >/dev/null; then check "$@"; else skip "$1" "needs magic-wormhole-transit-relay"; fi
}
local_relay() {
    port=$(free_port) || return 1
    start relay . twist3 transitrelay --port="tcp:$port:interface=127.0.0.1"
    logs relay "starting on"
}

mkdir bin && ln -s "$P2POPT" bin && PATH=$work/bin:$PATH || exit 99
