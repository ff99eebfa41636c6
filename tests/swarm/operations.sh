#!/bin/sh
# Faults in a node's surroundings: a silent name server, output that nobody reads, and a restart after the end of the run.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# With this resolver, the file far.test lists the addresses of the host of that name. Without the file, the host is
# unknown. If it is empty, a look-up creates the file "pending" and hangs.
cc -shared -fPIC -o resolver.so "$SRCDIR/tests/swarm/fake_resolver.c" -ldl || exit 99
export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"
free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])'; }

# scene OPTION...: end any nodes of the last test, and create a swarm on local sockets in a new folder.
scene() {
    for pid in $started; do has_ended "$pid" || kill -9 "$pid"; done
    started=
    mkdir "$work/$n" || return 1
    cd "$work/$n" || return 1
    awk 'BEGIN { print "a,b,y"; for (i = 0; i < 200; i++) print sin(i) "," cos(3 * i) "," sin(7 * i) }' >rows.csv || return 1
    "$P2POPT" init --output s --port-base 7000 "$@" >/dev/null || return 1
    sed -i "s|tcp://127.0.0.1:700|ipc://$PWD/|" s/swarm.yaml
}
endless() { scene --data sample:heart --tolerance 0 --rounds 100000000 --round-duration 10ms --report-every 1 "$@"; }
set_endpoint() { sed -i "s|ipc://$PWD/$1|$2|" s/swarm.yaml; }
# launch NUMBER ARGUMENT...
launch() {
    number=$1
    shift
    LD_PRELOAD=$work/resolver.so "$P2POPT" "$@" >"$number.out" 2>"$number.log" 3<&- &
    track "$number"
}
# node RANK OPTION...
node() {
    rank=$1
    shift
    launch "$rank" node $(data_of s/swarm.yaml) --swarm s/swarm.yaml --key "s/node-$rank.cert_secret" --checkpoint "saved-$rank" --resume=auto \
        --allow-disclosure "$@"
}
exits() { ends "$1" 60 && is "$status" "$2" "exit status"; }
logs() { wait_for 60 grep -qF "$2" "$1" || said "$@"; }
rounds() { cat "s/result-$1"/*.jsonl* "s/result-$1"/.*.jsonl* 2>/dev/null | wc -l; }
has_rounds() { [ "$(rounds "$1")" -gt "$2" ]; }
advances() { wait_for 60 has_rounds "$1" $(($(rounds "$1") + 20)) || { echo "node $1 is stuck" && false; }; }

# ---- name look-ups

silent_name_server() {
    endless --nodes 3 --topology complete --round-timeout 2 && set_endpoint 2 "tcp://far.test:$(free_port)" || return 1
    echo 127.0.0.1 >far.test
    node 0
    node 1
    node 2
    advances 2 || return 1
    : >far.test || return 1
    kill -9 "$pid2" || return 1
    logs 0.log "cannot resolve the host name far.test" || return 1
    advances 0 || return 1
    advances 1 || return 1
    ! grep 'node [01] is absent' 0.log 1.log || return 1
    kill "$pid0" || return 1
    exits "$pid0" 143
}
check "a look-up that hangs delays neither the other links nor the shutdown" silent_name_server

# After its move, node 1 cannot reach node 0, so it is node 0 that must find the new address.
moves_to() {
    endless --nodes 2 && set_endpoint 1 "tcp://far.test:$(free_port)" || return 1
    node 0 && logs 0.log "cannot resolve the host name far.test" && echo 127.0.0.1 >far.test || return 1
    node 1
    advances 1 || return 1
    kill -9 "$pid1" || return 1
    exits "$pid1" 137 || return 1
    rm -r s/result-1 || return 1
    echo "$1" >far.test || return 1
    sed -i "s|ipc://$PWD/0|ipc://$PWD/nowhere|" s/swarm.yaml
    node 1 && advances 1
}
check "a neighbour is found when its name appears, and again at a new address" moves_to 127.0.0.2
if python3 -c 'import socket; socket.create_server(("::1", 0), family=socket.AF_INET6)' 2>/dev/null; then
    check "the new address may be IPv6" moves_to ::1
else
    skip "the new address may be IPv6" "no IPv6 loopback"
fi

# pending_look_up ENDPOINT ENDPOINT
pending_look_up() {
    endless --nodes 2 && set_endpoint 0 "$1" && set_endpoint 1 "$2" && : >far.test || return 1
    node 0
    logs 0.log "waiting for" || return 1
    wait_for 60 test -e pending || return 1
    kill "$pid0" || return 1
    exits "$pid0" 143
}
check "a node ends while its own name is being looked up" pending_look_up tcp://far.test:7000 nat
check "a node ends while its relay is being looked up" pending_look_up relay://far.test:7000 relay://far.test:7000

meet() { sed "$(($1 + 2))d" rows.csv >"rows$1.csv" && launch "$@" "rows$1.csv" --site-name "site$1" --output "site$1" --yes --allow-disclosure; }
ticket() { grep '^p2popt1[a-z2-7]*$' 0.out; }
guest_stops() {
    rm -f pending || return 1
    meet 1 join "$(ticket)" "$@" || return 1
    wait_for 60 test -e pending || return 1
    kill "$pid1" || return 1
    exits "$pid1" 1 || return 1
    said 1.log "stopped before"
}
named_inviter() {
    endless --nodes 2 && echo 127.0.0.1 >far.test || return 1
    meet 0 invite --nodes 2 --label y --host "far.test:$(free_port)" && wait_for 60 ticket && : >far.test || return 1
    guest_stops && guest_stops --host 127.0.0.1 && echo 127.0.0.1 >far.test || return 1
    meet 1 join "$(ticket)" --host 127.0.0.1 && exits "$pid1" 0 && exits "$pid0" 0
}
check "a guest ends while its inviter is being looked up, and joins once the name resolves" named_inviter

# ---- hosts with several addresses

accepts() { python3 -c 'import socket, sys; socket.create_connection(sys.argv[1:])' "$@" 2>/dev/null; }

# 192.0.2.1 belongs to no machine, and nobody connects to it.
all_own_addresses() {
    port=$(free_port) && endless --nodes 2 && set_endpoint 1 "tcp://far.test:$port" || return 1
    echo 192.0.2.1 127.0.2.1 127.0.3.1 127.0.2.1 >far.test
    node 1 && wait_for 60 accepts 127.0.3.1 "$port" && accepts 127.0.2.1 "$port" && ! accepts 127.0.0.1 "$port"
}
check "a node listens on all local addresses of its name, and on no other" all_own_addresses

second_address() {
    port=$(free_port) && endless --nodes 2 && set_endpoint 1 "tcp://far.test:$port" && echo 127.0.2.1 127.0.3.1 >far.test || return 1
    node 0 && logs 0.log "tried 127.0.2.1:$port, 127.0.3.1:$port" || return 1
    sed -i "s|ipc://$PWD/0|ipc://$PWD/nowhere|" s/swarm.yaml
    node 1 --listen "tcp://127.0.3.1:$port" && advances 1 && ! accepts 127.0.2.1 "$port"
}
check "the addresses of a neighbour are tried in turn, and logged" second_address

inviter_with_two_addresses() {
    port=$(free_port) && endless --nodes 2 && echo 127.0.2.1 127.0.3.1 >far.test || return 1
    meet 0 invite --nodes 2 --label y --host "far.test:$port" && wait_for 60 ticket || return 1
    mkdir guest && cp rows.csv 0.out guest && cd guest && echo 127.0.4.1 127.0.3.1 >far.test || return 1
    meet 1 join "$(ticket)" --host nat && exits "$pid1" 0 && exits "$pid0" 0
}
check "a guest reaches the inviter and its node at their second address" inviter_with_two_addresses

relay_with_two_addresses() {
    endless --nodes 2 && set_endpoint 0 relay://far.test:1 && set_endpoint 1 relay://far.test:1 || return 1
    echo 127.0.2.1 127.0.3.1 >far.test && node 0 && logs 0.log "tried 127.0.2.1, 127.0.3.1"
}
check "the addresses of an unreachable relay are logged" relay_with_two_addresses

# ---- blocked output

# block FILE: make it a full pipe, which descriptor 3 keeps open.
block() { mkfifo "$1" && exec 3<>"$1" && ! dd if=/dev/zero of="$1" bs=4096 oflag=nonblock 2>/dev/null; }
has_files() { [ -s s/result-1/model.json ] && [ -s saved-1/node-1.checkpoint ]; }

blocked_log() {
    endless --nodes 2 || return 1
    block 1.log || return 1
    node 0
    node 1
    advances 1 || return 1
    kill "$pid1" && exits "$pid1" 143 && has_files && said 1.out "Result files"
}
check "a node with a blocked log takes part, and ends after SIGTERM with its results" blocked_log

collect() {
    cat <&3 >collected &
    started="$started $!"
}
# is_diverted PID: the process has redirected its standard error to an internal pipe.
is_diverted() { readlink "/proc/$1/fd/2" | grep -q '^pipe:'; }

# 2000 lines are written to the node's standard error while its log is blocked, which is more than it can buffer.
log_recovers() {
    endless --nodes 2 || return 1
    block 1.log || return 1
    node 0
    node 1
    advances 1 || return 1
    wait_for 60 is_diverted "$pid1" || return 1
    seq -f 'line %060g' 2000 >"/proc/$pid1/fd/2" && collect || return 1
    logs collected 0000002000 && grep -aq 'dropped [1-9][0-9]* lines while' collected && kill "$pid0" && logs collected "node 0"
}
check "a log that recovers gets the latest lines, and the number of the others" log_recovers

late_error() {
    endless --nodes 2 || return 1
    rm s/swarm.yaml || return 1
    block 1.log || return 1
    node 1
    wait_for 60 is_diverted "$pid1" || return 1
    collect && exits "$pid1" 1 && logs collected s/swarm.yaml
}
check "a fatal error waits for a blocked log" late_error

blocked_run() {
    endless --nodes 2 && block 1.log || return 1
    launch 1 run --nodes 2 --data sample:heart --tolerance 0 --rounds 100000000 --round-duration 10ms --report-every 1 \
        --transport "$1" --log-level debug --output s/result-1
    advances 1 && kill "$pid1" && exits "$pid1" 0 && [ -s s/result-1/model.json ]
}
check "a run of processes with a blocked log ends after SIGTERM with its results" blocked_run tcp
check "so does a run of threads" blocked_run inproc

blocked_results() {
    endless --nodes 2 || return 1
    block 1.out || return 1
    node 0
    node 1
    advances 1 || return 1
    kill "$pid1" && exits "$pid1" 1 && has_files && said 1.log "standard output was blocked"
}
check "a summary that cannot be printed after SIGTERM is an error" blocked_results
exec 3<&-

# ---- restarts after the end

both_exit() { node 0 && node 1 && exits "$pid0" "$1" && exits "$pid1" "$1"; }
# Print the inodes and checksums of node 0's files. The checksum of sent.jsonl is omitted, as each start appends to
# it.
listing() { ls -Ai s/result-0 saved-0 && cksum s/result-0/* saved-0/* | grep -v sent.jsonl; }

converged() {
    scene --nodes 2 --data sample:heart --tolerance 1e-2 && both_exit 0 && listing >before || return 1
    node 0
    exits "$pid0" 0 || return 1
    said 0.out "already finished" s/result-0/model.json || return 1
    listing | cmp - before || return 1
    ! grep -E "for up to|check that|ask one" 0.log || return 1
    is "$(grep -c "already finished" 0.log)" 1 notices || return 1
    cp s/result-0/node-0.npy rough.npy && sed -i 's/^tolerance:.*/tolerance: 1e-15/' s/swarm.yaml
    node 0
    logs 0.log "for up to" || return 1
    node 1
    exits "$pid0" 0 || return 1
    exits "$pid1" 0 || return 1
    ! cmp rough.npy s/result-0/node-0.npy
}
check "a converged node points to its result, and continues with a smaller tolerance" converged

out_of_rounds() {
    scene --nodes 2 --data sample:heart --rounds 3 && both_exit 1 || return 1
    node 0 --json && exits "$pid0" 1 && is "$(json end <0.out)" finished end || return 1
    sed -i 's/^rounds:.*/rounds: 10000/' s/swarm.yaml && both_exit 0
}
check "a node that ran out of rounds repeats its status, and continues with more rounds" out_of_rounds

changed_data() {
    scene --nodes 2 --data rows.csv --problem least-squares && both_exit 0 && listing >before || return 1
    sed -i '2s/^0,/0.5,/' rows.csv
    node 0
    exits "$pid0" 1 || return 1
    said 0.log "the data have changed" || return 1
    [ ! -s 0.out ] || return 1
    listing | cmp - before
}
check "changed data are not answered with the old result" changed_data
plan
