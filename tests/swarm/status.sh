#!/bin/sh
# What a node says of itself and its neighbours: p2popt status, its JSON, and Prometheus text.
. "$SRCDIR/tests/lib/swarm_lib.sh"

"$P2POPT" init --nodes 3 --output s --topology path --method cold --compressor qinf:bits=2 --data sample:heart \
    --rounds 4000000 --tolerance 0 --round-timeout 60 >hints || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml

# node RANK [OPTION]...: start it; $pid is its process.
node() {
    rank=$1
    shift
    "$P2POPT" node --swarm swarm.yaml --rank "$rank" --allow-missing \
        --key "s/node-$rank.cert_secret" "$@" \
        >"$rank.out" 2>"$rank.err" &
    pid=$!
    started="$started $pid"
}
# table PATTERN: the status of node 1 matches, with repeated spaces squeezed. `told` waits until it does.
table() { "$P2POPT" status node-1 | tr -s ' ' | grep -q "$1"; }
told() { wait_for 60 table "$1" || { "$P2POPT" status node-1; return 1; }; }

mkdir saved
node 1 --control node-1 --metrics-listen 0 --checkpoint saved --checkpoint-every 1000
middle=$pid
check "no node is there: connecting" told "^node 1: connecting, round 0"
node 0
node 2
last=$pid
# The statistics below are available only after some rounds.
everyone() { told "^node 1: running, round [1-9][0-9][0-9]" && told "^0 live" && told "^2 live"; }
check "the neighbours are live" everyone

json_status() {
    "$P2POPT" status --json "ipc://$work/node-1" >status.json && is "$(json rank <status.json)" 1 rank &&
        is "$(json state <status.json)" running state && [ "$(json round <status.json)" -gt 0 ] &&
        [ "$(json bytes_received <status.json)" -gt 1000 ]
}
# The loss on the node's local data is ln 2 at the initial point, and soon falls.
objective() {
    told "^iterate: local objective 0\.[1-5][0-9]* after round [1-9]" && "$P2POPT" status --json node-1 >status.json &&
        [ "$(json objective_round <status.json)" -gt 0 ] && said 1.err "  local objective 0."
}
check "the same as JSON, and by an ipc endpoint" json_status
check "the value of the node's objective at its last report" objective
whole() {
    told "^swarm: 3 of 3 nodes reachable, no check, last checkpoint [0-9].* ago" &&
        told "^0 live [0-9]* [0-9.]* *[a-z]* [1-9][0-9]* [0-9.]* *[A-Za-z]*/s"
}
check "the reachable nodes, the checkpoint age, and the exchanges" whole

# Query as another machine would, with the configuration and any node's key pair. Node 0 is not adjacent to node 2.
abroad() {
    "$P2POPT" status --json --swarm swarm.yaml --key s/node-2.cert "ipc://$work/$(port 0)" >abroad.json &&
        is "$(json rank <abroad.json)" 0 rank && is "$(json state <abroad.json)" running state
}
port() { sed -n "s|.*endpoint:.*/\([0-9]*\)\"|\1|p" swarm.yaml | sed -n "$(($1 + 1))p"; }
check "a member can ask any node by its endpoint" abroad
all_sites() {
    "$P2POPT" status --all "$@" >all && is "$(grep -cE '^[0-2] +(running|waiting) +[1-9]' all)" 3 sites
}
check "one node shows all sites" all_sites node-1
check "also those that are not its neighbours, and to another machine" \
    all_sites --swarm swarm.yaml --key s/node-2.cert "ipc://$work/$(port 0)"
nobody_else() {
    "$P2POPT" keygen stranger.cert >stranger.key
    "$P2POPT" status --swarm swarm.yaml --key stranger.cert "ipc://$work/$(port 0)" 2>stranger.err
    is $? 1 status && said stranger.err "no node in the swarm configuration has this key"
}
check "nobody else can" nobody_else

# scrape PATH: print the response of node 1's HTTP server, using /dev/tcp of bash.
scrape() {
    port=$(sed -n 's|.*metrics at http://127.0.0.1:\([0-9]*\)/metrics.*|\1|p' 1.err)
    bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf "GET %s HTTP/1.0\r\n\r\n" "$1" >&3 && cat <&3' "$port" "$1"
}
metrics() {
    scrape /metrics >metrics && said metrics 'p2popt_neighbour_state{neighbour="2",state="live"} 1' \
        'p2popt_bytes_total{neighbour="0",direction="in"}' 'p2popt_seconds_total{in="encode"}' \
        'p2popt_reachable_nodes 3' 'p2popt_check_age_seconds NaN' 'p2popt_checkpoint_age_seconds ' \
        'p2popt_neighbour_exchanges_total{neighbour="0"}' \
        'p2popt_consensus_distance' 'p2popt_local_objective 0.' '# TYPE p2popt_rounds_total counter' && ! grep -v -e '^#' -e '^p2popt_' metrics |
        tr -d '\r' | grep -v -e '^HTTP/1.[01] 200 OK$' -e '^[A-Z][-A-Za-z]*: ' -e '^$'
}
elsewhere() { scrape / >nowhere && said nowhere "404" "GET /metrics"; }
if ! command -v bash >/dev/null; then
    echo "# no bash: metrics are not asked for"
else
    check "metrics for Prometheus" metrics
    check "any other page is not found" elsewhere
fi

# A neighbour's line ends with its data rate, its number of resynchronisations and, if it is absent, the reason.
lost() { kill -KILL $last && ends $last 60 && told "^2 absent .*/s [0-9]* [a-z]" && told "^0 live"; }
check "one that was killed is absent, and why" lost
back() { node 2 && last=$pid && told "^2 live .*/s [1-9][0-9]* $"; }
check "started again, it is live after a resync" back

taken() {
    node 0 --output second --control node-1 --listen "ipc://$work/other"
    ends $pid 60
    is "$status" 1 status && said 0.err "control socket node-1: the path already exists, or another node is listening"
}
check "a control socket in use is not taken over" taken
orderly() {
    "$P2POPT" stop node-1 || return 1
    ends $middle 60
    is "$status" 0 status && [ ! -e node-1 ]
}
check "p2popt stop ends the swarm in order, and the socket is gone" orderly
nobody() {
    "$P2POPT" status node-1 2>nobody.err
    is $? 1 status && said nobody.err "node-1: no node answers: No such file or directory"
}
check "without a node the exit status is 1" nobody
plan
