#!/bin/sh
# p2popt invite and p2popt join as processes. Site RANK works in the folder RANK, and has the log RANK.log.
#
# A ticket is a single-use invitation. `ticket N` waits for the Nth one that the inviter prints. The inviter replaces
# the ticket of a guest that drops out, so N can exceed the number of guests. `scene` starts afresh in a new folder,
# and a test without it continues the previous meeting. `together` waits until all three sites exchange messages.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/sites_lib.sh"
. "$SRCDIR/tests/lib/meeting_lib.sh"
pidflood='' pidweb='' # `start` sets them

pooled_fit 3 write || exit 99
via=
agrees="--yes --allow-disclosure"

invite() { start 0 0 sh -c 'exec "$@" >../tickets' sh $via p2popt invite mine.csv --label outcome $agrees --site-name ulm "$@"; }
# join RANK NUMBER-OF-THE-TICKET [OPTION]...
join() {
    rank=$1 line=$(ticket "$2") || show_logs || return 1
    shift 2
    start "$rank" "$rank" $via p2popt join "$line" mine.csv $agrees "$@"
}
# refused STATUS TEXT TICKET [ARGUMENT]...: the last line has the text, and the folder has no swarm.
refused() {
    expected=$1 text=$2
    shift 2
    timeout 60 p2popt join "$@" --yes --output stranger 2>refusal
    is $? "$expected" "status" || return 1
    tail -n 1 refusal >last || return 1
    said last "$text" || return 1
    [ ! -e stranger/swarm.yaml ] || return 1
    rm -rf stranger
}
# code_in RANK pair|swarm: print the last such verification code in the site's log.
code_in() { sed -n "s/.*$2 code \([a-z2-7-]\{19,\}\).*/\1/p" "$1.log" | tail -n 1; }
# All three sites succeed with the same swarm code and model, which matches an independent fit of all their rows.
has_pooled_fit() {
    exits 0 0 && exits 1 0 && exits 2 0 && pooled_fit 3 check 0/mine-model/coefficients.csv || return 1
    for rank in 1 2; do
        cmp 0/mine-model/model.json $rank/mine-model/model.json && [ -n "$(code_in 0 swarm)" ] &&
            is "$(code_in $rank swarm)" "$(code_in 0 swarm)" "swarm code" || return 1
    done
}

# talk NAME FOLDER ANSWERS COMMAND: run a shell command in a terminal. Its log appears at its end.
talk() {
    start "$1" "$2" sh -c 'printf "$1" | PROMPT="[y/n]" python3 "$SRCDIR/tests/lib/in_terminal.py" 300 sh -c "$2"' sh "$3" "$4"
}
# example COMMAND NUMBER: print this example from the command's help.
example() { p2popt "$1" --help | awk '{ printf "%s", sub(/\\$/, "") ? $0 : $0 "\n" }' | sed -n '/^Usage:/q; s/^    \$ //p' | sed -n "$2p"; }

# The inviter consents, and refuses the first guest.
# A notice about one guest repeats the open question about another, so the inviter has spare answers.
dialogue() {
    scene dialogue && talk 0 0 'y\nn\ny\ny\ny\ny\ny\ny\ny\ny\ny\ny\ny\ny\n' "$(example invite 1) $here >../tickets" &&
        refused 1 "the inviter has not approved this guest" "$(ticket 1)" 1/mine.csv || return 1
    ticket 2 >2/ticket.txt || return 1
    talk no 2 'n\n' "p2popt join - mine.csv <ticket.txt" || return 1
    exits no 1 || return 1
    said no.log "problem: logistic" "may be able to reconstruct" "no data have left it" || return 1
    [ ! -e 2/mine-model/swarm.yaml ] || return 1
    talk 1 1 'what\nyes\ny\ny\ny\ny\n' "TICKET=$(ticket 3); $(example join 1)"
    ticket 4 >2/ticket.txt || return 1
    start 2 2 sh -c "$(example join 2)" || return 1
    has_pooled_fit || return 1
    said 0.log "Approve bonn? Its operator must see the pair code $(code_in 2 pair)." "is refused" \
            "has not accepted the settings" || return 1
    said 0/mine-model/model.json '"bonn"'
}
check "the examples of the help and their questions give the pooled fit, after a no of each side" dialogue

secrets_stay() {
    for rank in 0 1 2; do
        secret=$(sed -n 's/.*secret-key = "\(.*\)"/\1/p' $rank/mine-model/site.cert_secret)
        is "$(grep -rlF -e "$secret" .)" ./$rank/mine-model/site.cert_secret "files with the key" &&
            is "$(stat -c %a $rank/mine-model/site.cert_secret)" 600 mode || return 1
    done
}
check "each secret key is in one private file" secrets_stay

folder_is_kept() {
    cp -R 1/mine-model before || return 1
    ! p2popt join "$(ticket 1)" 1/mine.csv --yes --output 1/mine-model 2>err || return 1
    said err "swarm.yaml already exists" || return 1
    ! p2popt join p2popt1 1/mine.csv --yes --output 1/mine-model --force || return 1
    diff -r before 1/mine-model
}
check "a failed meeting keeps the folder of an earlier swarm, also with --force" folder_is_kept

mistakes() {
    scene mistakes && ! p2popt invite --nodes 3 0/mine.csv --label outcome 2>err </dev/null &&
        is "$(wc -l <err)" 1 lines && said err "cannot ask for confirmation without a terminal" || return 1
    ! p2popt invite --nodes 3 0/mine.csv --label outcome $agrees --relay 127.0.0.1:1 >tickets 2>err &&
        said err "the relay 127.0.0.1:1 cannot be reached" && [ ! -s tickets ] && [ ! -e mine-model ] || return 1
    p2popt invite --nodes 3 0/mine.csv --label outcome --dry-run >tickets 2>err && said err 'levels "east", "west"' &&
        [ ! -s tickets ] && [ ! -e mine-model ] || return 1
    invite --nodes 3 $here || return 1
    line=$(ticket 1) || return 1
    refused 2 "this is not a ticket" 1/mine.csv || return 1
    refused 2 "incomplete or altered" "${line%?}" 1/mine.csv || return 1
    refused 2 "incomplete or altered" "$(echo "$line" | sed 's/./&a/30; s/.$//')" 1/mine.csv || return 1
    refused 2 "for a site with a data set" "$line" || return 1
    refused 1 "absent.csv: cannot be read" "$line" absent.csv || return 1
    refused 2 "--web has no effect without a data file" "$line" --web || return 1
    ! p2popt join "$line" 1/mine.csv --yes --output 0/mine-model 2>err || return 1
    said err "another site is using" || return 1
    refused 2 "--log-level" "$line" 1/mine.csv --log-level loud || return 1
    refused 1 "is not an address of this machine" "$line" 1/mine.csv --host 203.0.113.9 || return 1
    ! p2popt join "$line" 1/mine.csv 2>err </dev/null || return 1
    said err "without a terminal" || return 1
    join 1 1 || return 1
    logs 0 "node 1 .* has agreed"
}
check "a mistake gives one line, and does not cost the ticket" mistakes

used_ticket() { refused 1 "the ticket has been used" "$(ticket 1)" 2/mine.csv && logs 0 "was refused: the ticket has been used"; }
check "a ticket works once" used_ticket

wrong_table() {
    sed 's/outcome/result/' 2/mine.csv >other.csv && refused 2 outcome "$(ticket 2)" other.csv &&
        logs 0 "node 2 .* has not accepted the settings"
}
check "a table without the label fails before the swarm starts" wrong_table

vanishing() {
    kill $pid1 || return 1
    exits 1 1 || return 1
    logs 0 "node 1 .* has left" || return 1
    rm -r 1/mine-model || return 1
    join 1 4 --site-name lost || return 1
    logs 0 "(lost) has agreed" || return 1
    kill -9 $pid1 || return 1
    logs 0 "(lost) does not answer" || return 1
    rm -r 1/mine-model
}
check "a guest that leaves or vanishes frees its place" vanishing

# port_of TICKET: after the prefix "p2popt1", a ticket is base 32, with the inviter's HOST:PORT near its end.
port_of() { python3 -c 'import base64, sys; t = sys.argv[1][7:].upper()
print(base64.b32decode(t + "=" * (-len(t) % 8))[54:-4].split(b":")[1].decode())' "$1"; }
flood() {
    start flood . python3 -c '
import socket, sys, time
held = []
while True:
    held = held[-200:] + [socket.create_connection(tuple(sys.argv[1:]), source_address=("127.0.0.2", 0))]
    if held[-1].fileno() % 2:
        held[-1].send(b"GET / HTTP/1.0\r\n\r\n")
    time.sleep(0.02)' $loopback "$(port_of "$(ticket 1)")"
    logs 0 "unknown clients are flooding" || return 1
    join 2 3 || return 1
    join 1 5 || return 1
    has_pooled_fit || return 1
    is "$(grep -c flood 0.log)" 1 warnings
}
check "the invitation goes on during a flood, and gives the pooled fit" flood
kill $pidflood 2>/dev/null

expiry() {
    scene expiry || return 1
    invite --nodes 3 $here --expires 1 || return 1
    logs 0 "the ticket for node 1 has expired" || return 1
    refused 1 "expired" "$(ticket 1)" 1/mine.csv || return 1
    ticket 3 || return 1
    kill -INT $pid0 || return 1
    exits 0 1 || return 1
    [ ! -e 0/mine-model ]
}
check "an expired ticket is refused and replaced" expiry

# The calendar of the inviter leaps by two days while its monotonic clock stands still. The guest's does not.
long_sleep() {
    scene suspend && echo +0 >offset || return 1
    via="env LD_PRELOAD=$1 FAKETIME_TIMESTAMP_FILE=../offset FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1"
    invite --nodes 2 $here --expires 1d
    via=
    first=$(ticket 1) && echo +2d >new && mv new offset && ticket 2 || return 1
    refused 1 "expired" "$first" 1/mine.csv
}
set -- "a ticket expires during a suspend" long_sleep /usr/lib/*/faketime/libfaketimeMT.so.1
if [ -e "$3" ]; then check "$@"; else skip "$1" "needs libfaketime"; fi

farewell() {
    scene farewell || return 1
    invite --nodes 3 $here || return 1
    join 1 1 || return 1
    logs 0 "has agreed" || return 1
    kill -INT $pid0 || return 1
    exits 0 1 || return 1
    exits 1 1 || return 1
    said 1.log "the meeting has ended without a swarm"
}
check "a guest learns that the inviter has stopped" farewell

# The graph of the file is a path with site 0, ulm, in its middle. The run lasts until it is stopped.
restart() {
    scene restart || return 1
    printf 'hof ulm\nulm bonn\n' >0/net.edges || return 1
    invite --nodes 3 $here --topology net.edges --method cold --problem logistic:lambda=0.1 --rounds 4000000000 --tolerance 0 \
            --report-every 50 --round-timeout 60 --allow-missing --control control || return 1
    join 1 1 --site-name bonn --allow-missing || return 1
    join 2 2 --site-name hof --allow-missing $here || return 1
    together || return 1
    said 1/mine-model/swarm.yaml edges:0-1/0-2 || return 1
    refused 1 "is already running" "$(ticket 1)" 1/mine.csv || return 1
    kill -9 $pid2 || return 1
    ends $pid2 60 || return 1
    start 2 2 sh -c "exec $(sed -n 's/.*to restart this site: //p' 2.log)" || return 1
    together || return 1
    p2popt stop 0/control || return 1
    exits 0 0 || return 1
    exits 1 0 || return 1
    exits 2 0
}
check "a graph travels inline, and a crashed site restarts with the printed command" restart

# --yes approves the settings and the members, but a script that has always passed it must not start to disclose data.
consent() {
    scene consent || return 1
    p2popt invite --nodes 3 0/mine.csv --label outcome $here --yes >tickets 2>err
    is $? 2 status && said err "--allow-disclosure agrees to this, but --yes does not" && [ ! -s tickets ] || return 1
    talk 0 0 'y\ny\ny\ny\ny\ny\ny\ny\n' "p2popt invite --nodes 2 mine.csv --label outcome $here >../tickets"
    timeout 60 p2popt join "$(ticket 1)" 1/mine.csv --yes --output stranger 2>err
    is $? 2 status && said err "--allow-disclosure agrees to this, but --yes does not" || return 1
    talk 1 1 'y\ny\ny\n' "p2popt join $(ticket 2) mine.csv" && exits 0 0 && exits 1 0 || return 1
    for log in 0.log 1.log; do
        said $log "although other sites may be able to reconstruct this site's records" "--output mine-model --allow-disclosure" ||
            return 1
    done
}
check "the inviter and the guests consent on the terminal, and --yes is no consent" consent

typed_ahead() {
    scene ahead && start 0 0 python3 -c '
import os, pty, sys
keyboard, terminal = pty.openpty()
os.write(keyboard, b"y\n")
os.set_inheritable(keyboard, True)
os.dup2(terminal, 0)
os.dup2(os.open("../tickets", os.O_WRONLY), 1)
os.execvp("p2popt", sys.argv[1:])' p2popt invite --nodes 3 mine.csv --label outcome --allow-disclosure $here || return 1
    join 1 1 || return 1
    logs 0 "Approve" || return 1
    kill -INT $pid0 || return 1
    exits 0 1 || return 1
    exits 1 1 || return 1
    ! grep "Settings (most" 1.log
}
check "a y that was typed before a question approves nobody" typed_ahead

hangup() {
    set -- --allow-missing
    scene hangup || return 1
    via='nohup' || return 1
    invite --nodes 3 $here --method cold --problem logistic:lambda=0.1 --rounds 4000000000 --tolerance 0 \
        --report-every 50 "$@" || return 1
    join 1 1 "$@" || return 1
    join 2 2 "$@" || return 1
    together || return 1
    kill -HUP $pid1 $pid2 || return 1
    together 3 || return 1
    p2popt stop 0/mine-model/control || return 1
    exits 0 0 || return 1
    exits 1 0 || return 1
    exits 2 0 || return 1
    is "$(grep -ho '^Status *stopped after [0-9]*' tickets 1.log 2.log | uniq -c | awk '{ print $1 }')" 3 "equal ends"
}
check "after nohup, a site outlasts a hangup" hangup
via=

late_start() {
    scene late || return 1
    invite --nodes 3 $here || return 1
    join 1 1 || return 1
    join 2 2 --dry-run $here || return 1
    exits 2 0 || return 1
    [ ! -s 2/mine-model/sent.jsonl ] || return 1
    mv 2.log dry.log || return 1
    start 2 2 sh -c "exec $(sed -n 's/.*to start this site: //p' dry.log)" || return 1
    exits 2 0 || return 1
    exits 0 0 || return 1
    pooled_fit 3 check 2/mine-model/coefficients.csv
}
check "after a dry run, the printed command starts the site" late_start

hidden_guests() {
    scene hidden || return 1
    invite --nodes 3 $here || return 1
    join 1 1 --host nat || return 1
    join 2 2 --host nat || return 1
    has_pooled_fit || return 1
    said 2/mine-model/swarm.yaml 'topology: "star"'
}
check "guests that cannot reach each other form a star around the inviter" hidden_guests

# A topology that the inviter has named is not replaced.
named_topology() {
    scene named || return 1
    invite --nodes 3 $here --topology complete || return 1
    join 1 1 --host nat || return 1
    join 2 2 --host nat || return 1
    first=$(ticket 1) || return 1
    second=$(ticket 2) || return 1
    logs 0 "cannot reach each other" || return 1
    logs 2 "cannot reach each other" || return 1
    kill $pid0 || return 1
    exits 0 1 || return 1
    kill $pid1 $pid2 || return 1
    exits 1 1 || return 1
    exits 2 1 || return 1
    invite --nodes 3 $here --topology star || return 1
    start 1 1 p2popt join "$first" mine.csv $agrees --host nat || return 1
    start 2 2 p2popt join "$second" mine.csv $agrees --host nat || return 1
    has_pooled_fit
}
check "the tickets stay valid if the inviter starts again with another topology" named_topology

no_relay() {
    scene other || return 1
    port=$(free_port) || return 1
    start web . python3 -c '
import socket, sys, time
server, held = socket.create_server(("127.0.0.1", int(sys.argv[1]))), []
print("listens", flush=True)
while True:
    held.append(server.accept()[0])
    time.sleep(0.2)
    held[-1].send(b"HTTP/1.1 400 Bad Request\r\n")' "$port" || return 1
    logs web listens || return 1
    invite --nodes 3 --relay "127.0.0.1:$port" || return 1
    exits 0 1 || return 1
    said 0.log "expected a magic-wormhole-transit-relay" || return 1
    [ ! -s tickets ] || return 1
    kill $pidweb
}
check "no ticket names a server that is no relay" no_relay

at_relay() {
    scene relay || return 1
    local_relay || return 1
    invite --nodes 3 --relay "127.0.0.1:$port" || return 1
    join 1 1 || return 1
    logs 0 "has agreed" || return 1
    refused 1 "it has been used" "$(ticket 1)" 2/mine.csv || return 1
    join 2 2 $here || return 1
    has_pooled_fit || return 1
    said 2.log "node 0 (ulm) at relay://127.0.0.1:$port" || return 1
    grep "member: node 1 .* at relay://" 2.log || return 1
    grep "member: node 2 .* at tcp://" 2.log
}
check_with_relay "sites meet at a relay, and use it unless they name a host" at_relay

# Site 2 has no default route.
one_network() {
    scene network || return 1
    ip -n "$space-2" route del default || return 1
    ip -n "$space-2" route add 10.9.0.0/16 via 10.9.2.1 || return 1
    via="ip netns exec $space-0" || return 1
    invite --nodes 3 || return 1
    via="ip netns exec $space-1" || return 1
    join 1 1 || return 1
    via="ip netns exec $space-2" || return 1
    join 2 2 || return 1
    has_pooled_fit || return 1
    said 2.log "guessing that the others reach this site at tcp://10.9.2.2:5600" "at tcp://10.9.0.2:5600" || return 1
    ! unshare -n p2popt invite --nodes 2 --yes 2>err || return 1
    said err "this machine has no network address"
}
check_as_root "in one network, the sites find their addresses" one_network
plan
