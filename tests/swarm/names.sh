#!/bin/sh
# Sites make their own keys. They have names, and their nodes find their ranks from the keys.
. "$SRCDIR/tests/lib/swarm_lib.sh"

for site in ulm bonn hof; do
    mkdir $site && "$P2POPT" keygen $site/$site.cert >$site.key || exit 99
done
# describe OPTION...: the sites are given as a certificate, as NAME=CERTIFICATE and as NAME=KEY. The last form has no
# signing key, so the configuration contains only two.
describe() {
    "$P2POPT" init --site ulm/ulm.cert --site Köln=bonn/bonn.cert --site "hof=$(cat hof.key)" --output s --force \
        --data sample:heart --problem logistic:lambda=0.1 --topology complete --method cold "$@" >hints &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
node() {
    site=$1
    shift
    "$P2POPT" node --swarm swarm.yaml --key $site/$site.cert --output $site "$@" >$site.out 2>$site.err &
    pid=$!
    started="$started $pid"
}

only_public() {
    describe --tolerance 1e-8 && is "$(ls s)" swarm.yaml files && is "$(grep -c signing-key: swarm.yaml)" 2 "signing keys" &&
        said swarm.yaml "$("$P2POPT" keygen --signing bonn/bonn.cert)" &&
        said hints "p2popt node --swarm s/swarm.yaml --key bonn.cert_secret    # Köln, tcp://127.0.0.1:5601"
}
check "init takes the public keys of the sites, and writes no secret" only_public

same_model() {
    for site in hof ulm bonn; do node $site; done
    for pid in $started; do
        ends $pid 60
        is "$status" 0 status || { cat ./*.err; return 1; }
    done
    test -f hof/node-2.npy && cmp ulm/model.json bonn/model.json && cmp ulm/model.json hof/model.json &&
        said ulm/model.json '"ulm"' '"Köln"' '"hof"' && said bonn.err "node 1 (Köln): notice:"
}
check "nodes find their ranks, and all write the same model with the names" same_model

neighbours() { tail -n 1 "$1"/node-*.jsonl | sed 's/.*"neighbours": *\([0-9]*\).*/\1/'; }
named_graph() {
    printf 'hof ulm\nhof Köln\n' >links.edges && describe --topology links.edges --rounds 20 --tolerance 0 && cp s/graph-0.edges . || return 1
    pids=
    for site in ulm bonn hof; do node $site --force && pids="$pids $pid"; done
    for pid in $pids; do ends $pid 60; done
    is "$(neighbours ulm) $(neighbours bonn) $(neighbours hof)" "1 1 2" neighbours && rm ulm/node-* bonn/node-* hof/node-* ./*/model.json
}
check "a name in a graph file means the site of that name" named_graph

table() { "$P2POPT" status control | tr -s ' ' >table && grep -q "$1" table; }
named_failure() {
    describe --rounds 4000000000 --tolerance 0 --report-every 0 --round-timeout 60 || return 1
    node ulm --control control
    first=$pid
    node bonn
    second=$pid
    node hof
    wait_for 60 table "^node 0 (ulm): running" && wait_for 60 table "^2 (hof) live" && kill -TERM $pid &&
        wait_for 60 grep -q "node 2 (hof) is .* from round" ulm.err && "$P2POPT" stop control || { cat table ulm.err; return 1; }
    # The next test needs the sockets and the folders of all three.
    for pid in $first $second $pid; do ends $pid 60; done
    said ulm.out "failed sites: node 2 (hof) at" && said bonn.err "node 0 (ulm) has asked the swarm to stop"
}
check "status, logs and the summary name the other sites" named_failure

# hof is suspended until ulm has spent at least half of its time waiting for it. The topology is a star, because on a
# complete graph hof could freeze between its two messages of a round, and ulm would then wait for bonn too.
slow_site() {
    describe --topology star --rounds 4000000000 --tolerance 0 --report-every 0 --round-timeout 300 || return 1
    node ulm --control control --force
    first=$pid
    node bonn --force
    second=$pid
    node hof --force
    wait_for 60 table "^node 0 (ulm): running" && wait_for 60 table "^2 (hof) live" && kill -STOP $pid &&
        wait_for 60 table "([5-9]. % waiting for node 2 (hof) alone"
    shown=$?
    kill -CONT $pid && "$P2POPT" stop control
    stopped=$?
    for pid in $first $second $pid; do ends $pid 60; done
    is $stopped 0 "status of stop" && is $shown 0 "line of status" &&
        said ulm.out "this node was idle" "waiting for node 2 (hof) alone" || { cat table ulm.err; return 1; }
}
check "status and the summary name the slow site" slow_site

# shows TEXT ARGUMENT...: p2popt status prints this, with any spaces between the words.
shows() {
    text=$1
    shift
    "$P2POPT" status "$@" >raw && tr -s ' ' <raw >table && grep -q "$text" table
}
will_show() { wait_for 60 shows "$@" || { cat raw; return 1; }; }
# On this path, hof is no neighbour of ulm.
missing_site() {
    describe --topology path --rounds 4000000000 --tolerance 0 --report-every 0 --round-timeout 4 --return-timeout 600 || return 1
    node ulm --control control --force
    first=$pid
    node bonn --force
    second=$pid
    will_show "^start: waiting for node 2 (hof)" control && will_show "^2 (hof) missing" --all control &&
        said table "0 (ulm) connecting 0 - 2 (hof)" "1 (Köln) live" "3 of 3 sites, as this node sees them"
}
check "status names a distant site that has not started" missing_site
by_name() {
    will_show "^node 1 (Köln): connecting" --swarm swarm.yaml --key ulm/ulm.cert Köln || return 1
    "$P2POPT" status --swarm swarm.yaml --key ulm/ulm.cert kiel 2>err
    is $? 2 status && said err "site kiel: expected a name or an endpoint listed in swarm.yaml"
}
check "status takes the name of a site" by_name
killed_site() {
    node hof --force
    will_show "^swarm: 3 of 3 nodes reachable" control || return 1
    will_show "since its first round, the node was idle" control && said table ", up for " || return 1
    kill -KILL $pid && ends $pid 60 || return 1
    will_show "^2 (hof) absent" --all control && said table "swarm: 2 of 3 nodes reachable"
}
check "an absent site is not counted as reachable, even during its grace period" killed_site
restarted_site() {
    node hof --force
    will_show "^2 (hof) running" --all control && said table "swarm: 3 of 3 nodes reachable"
    shown=$?
    "$P2POPT" stop control
    for pid in $first $second $pid; do ends $pid 60; done
    is $shown 0 "line of status" && said hof.out "not totals for the whole run" && ! grep "not totals" ulm.out bonn.out
}
check "only the restarted site warns that its statistics do not cover the whole run" restarted_site

robust_sites() {
    describe --method robust-gossip --aggregator median --rounds 4000000000 --tolerance 0 --report-every 0 --round-timeout 60 || return 1
    node ulm --control control --force
    first=$pid
    node bonn --force
    second=$pid
    node hof --force
    will_show "^node 0 (ulm): running" control && will_show "^2 (hof) live" --all control &&
        said table "sites in a robust swarm do not forward"
    shown=$?
    for pid in $first $second $pid; do kill -KILL $pid && ends $pid 60; done
    is $shown 0 "lines of status"
}
check "a robust swarm shows what one node knows, and says why" robust_sites

# refuses STATUS TEXT ARGUMENT...
refuses() {
    wanted=$1 text=$2
    shift 2
    "$P2POPT" "$@" 2>err
    is $? "$wanted" status && said err "$text"
}
mistakes() {
    "$P2POPT" keygen other.cert >/dev/null || return 1
    refuses 1 "other.cert: no node in swarm.yaml has the public key" node --swarm swarm.yaml --key other.cert || return 1
    refuses 2 "it contains a secret key" init --output t --site other.cert_secret || return 1
    refuses 2 "it contains no public key" init --output t --site ulm.key || return 1
    refuses 2 "expected a readable file" init --output t --site absent.cert || return 1
    refuses 2 "an earlier site has the same name" init --output t --site other.cert --site other=ulm/ulm.cert || return 1
    refuses 2 "already belongs to node 0" init --output t --site other.cert --site again=other.cert || return 1
    refuses 2 "expected 1, the number of --site options" init --output t --site other.cert --nodes 2 || return 1
    test ! -e t
}
check "wrong keys give one clear line" mistakes
plan
