#!/bin/sh
# Every node reports a failed site, even if it is not a neighbour. The first swarm is the path 0-1-2-3.
. "$SRCDIR/tests/lib/swarm_lib.sh"

"$P2POPT" init --nodes 4 --method cold --output swarm --topology path --problem logistic:lambda=0.1 --data sample:heart \
    --rounds 100000000 --tolerance 0 --round-timeout 60 --connect-timeout 60 >hints || exit 99
sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml

# node RANK [OPTION]...: start a node. $pidRANK is its process.
node() {
    P2POPT_PROGRESS=0 "$P2POPT" node --swarm swarm/swarm.yaml --key swarm/node-$1.cert_secret --output site$1 \
        --control control-$1 --rank "$@" >$1.out 2>$1.err &
    track "$1"
}
# Start four nodes, of which node 3 dies after three rounds. Wait until node 0 has noticed and has done 100 rounds.
lose_last_node() {
    rm -f ./?.err
    node 0
    node 1 --allow-missing
    node 2 --json
    node 3 --kill-after 3
    wait_for 60 grep '; failed: 3' 0.err && wait_for 60 grep -E '^round [0-9]{3}' 0.err
}
# names RANK PID STATUS TEXT: the node's last line lists only node 3 as failed. sed removes the endpoint and the round
# numbers, which leaves "from round" for a site that stayed away, and "rounds" for one that returned.
names() {
    ends $2 60
    is "$status" $3 "status of node $1" &&
        is "$(tail -n 1 $1.out | sed 's/ at [^ ]*//; s/ [0-9]* to [0-9]*)/)/; s/ [0-9]*)/)/')" "failed sites: node 3 ($4)" "last line"
}
in_json() {
    ends $pid2 60
    json failed_sites <2.out >failed && is "$status" 1 status && is "$(json rank <failed)" 3 "failed rank"
}

lose_last_node || exit 99
"$P2POPT" stop control-0 >stop.out
check "stop names the node that it does not reach" said stop.out "control-0: the request may not reach node 3; stop each"
check "a node three edges away names the site, and exits with 1" names 0 $pid0 1 "from round"
check "--allow-missing changes only the status" names 1 $pid1 0 "from round"
check "the JSON object names the site" in_json

in_model() {
    is "$(json sites <site0/model.json | json contributed | xargs)" "true true true false" contributed &&
        is "$(json failed_sites <site0/model.json | json rank)" 3 "failed rank"
}
check "the model file names the site" in_model

# warnings COUNT FOLDER...: how often predict mentions failed sites for each model.
warnings() {
    wanted=$1
    shift
    for folder; do
        "$P2POPT" predict --model $folder sample:heart >predict.out 2>predict.err &&
            is "$(grep -c 'sites failed' predict.err)" $wanted "warnings for $folder" || return 1
    done
}
check "predict warns about a model that lacks a site" warnings 1 site0

# has_caught_up: node 3 has computed more than half of the rounds.
has_caught_up() {
    back=$(sed -n 's/.*is up from round \([0-9]*\).*/\1/p' 3.err | head -n 1)
    [ "$(sed -n 's/^round \([0-9]*\) .*/\1/p' 3.err | tail -n 1)" -gt $((2 * ${back:-1000000000} + 20)) ]
}
ends $pid3 60
lose_last_node && node 3 && wait_for 60 grep 'reachable again' 0.err && wait_for 120 has_caught_up || exit 99
"$P2POPT" stop control-0 >stop.out
check "a site that has rejoined is named with its rounds, and the status is 0" names 0 $pid0 0 rounds
check "this site names itself" names 3 $pid3 0 rounds
check "predict does not warn about a site that has rejoined" warnings 0 site0 site3

simulated() {
    "$P2POPT" run --nodes 6 --method cold --transport sim:latency=0.01,churn=2 --problem quadratic:dim=3 --rounds 5000 --tolerance 0 \
        --round-timeout 0.1 --quiet >run.out
    is $? 0 status && tail -n 1 run.out | grep '^failed sites: node '
}
check "p2popt run names the sites that have returned, and exits with 0" simulated

# leaf_is_lost STATUS OPTION...: the simulator disconnects node 3 after 200 ms.
leaf_is_lost() {
    wanted=$1
    shift
    "$P2POPT" run --nodes 4 --topology star --method cold --problem quadratic:dim=3 --round-timeout 0.1 --quiet \
        --transport sim:latency=10ms,cut=200ms "$@" >run.out
    is $? "$wanted" status && said run.out "partial after" "f - f* = " "the result includes 3 of 4 sites, and lacks node 3"
}
check "p2popt run names the site that its result lacks, and exits with 1" leaf_is_lost 1
check "p2popt run has --allow-missing" leaf_is_lost 0 --allow-missing

# cut_leaf FIRST LAST OPTION...: in separate runs, leaf 3 is cut off after FIRST, FIRST + 10, ... LAST milliseconds.
# The status must be 1 exactly if the result lacks its data. In at least one run, the other nodes must finish before
# they notice the cut, so that the leaf has contributed and only misses the end.
cut_leaf() {
    times=$(seq $1 10 $2) missed=0
    shift 2
    for time in $times; do
        "$P2POPT" run --nodes 4 --topology star --problem quadratic:dim=3 --round-timeout 0.1 --return-timeout 2 --quiet \
            --transport sim:latency=10ms,cut=${time}ms --output cut --force "$@" >cut.out 2>cut.err
        status=$?
        grep -q '^failed sites' cut.out || { is $status 0 status && continue; } || return 1
        lacks=$(grep -c '^the result includes 3 of 4 sites' cut.out)
        is $status "$lacks" status && tail -n 1 cut.out | grep -x 'failed sites: node 3 (from round [0-9]*)' &&
            ! grep 'not converged' cut.out && said cut.out 'f - f* = ' || return 1
        grep -q '^Failures *1 of 4 nodes missed the end' cut.out || continue
        missed=$((missed + 1))
        is "$(json sites <cut/model.json | json contributed | xargs)" "true true true true" contributed || return 1
    done
    [ $missed -gt 0 ]
}
check "a leaf misses the end of tree-lbfgs, and only it has failed" cut_leaf 155 205 --method tree-lbfgs --tolerance 1e-9
check "a leaf misses the last check of cold" cut_leaf 355 405 --method cold --chunk-size 1kB --tolerance 1e-9
check "a leaf misses the last round of cold" cut_leaf 2015 2065 --method cold --tolerance 0 --rounds 200

"$P2POPT" init --nodes 4 --method robust-gossip --aggregator trimmed-mean:f=1 --output robust --topology complete \
    --problem logistic:lambda=0.1 --data sample:heart --rounds 100000000 --tolerance 0 --round-timeout 60 >hints || exit 99
cp -f robust/* swarm/ && sed -i "s|tcp://127.0.0.1:|ipc://$work/robust-|" swarm/swarm.yaml
ends $pid1 60
ends $pid2 60
lose_last_node || exit 99
"$P2POPT" stop control-0 control-1 control-2 >stop.out
ends $pid0 60
tolerated() { is "$status" 0 status && said 0.out "partial" "the result includes 3 of 4 sites, and lacks node 3"; }
check "a robust aggregator names a failed site, and tolerates it" tolerated

# In the cube, only the nodes 1, 2 and 7 are neighbours of node 3. With f = 1, a node believes that an edge has failed
# only if one of its ends or two neighbours say so. Node 0 hears of the edge 3-7, and node 5 of the edge 2-3, only
# through node 4, so neither can conclude that node 3 is unreachable. They do receive a notice that it is missing, but
# an attacker could have forged that, so they list the site as "unconfirmed".
ends $pid1 60
ends $pid2 60
"$P2POPT" init --nodes 8 --method robust-gossip --aggregator trimmed-mean:f=1 --output cube --topology hypercube \
    --problem logistic:lambda=0.1 --data sample:heart --rounds 100000000 --tolerance 0 --round-timeout 60 >hints || exit 99
cp -f cube/* swarm/ && sed -i "s|tcp://127.0.0.1:|ipc://$work/cube-|" swarm/swarm.yaml && rm -f ./?.err
for rank in 0 1 2 3 4 6 7; do node $rank; done
node 5 --json
wait_for 60 grep '^round' 3.err && kill -KILL $pid3 || exit 99
unconfirmed_line() {
    wait_for 60 grep 'node 3 was missing' 0.err || return 1
    kill -TERM $pid0 || return 1
    ends $pid0 60
    is "$status" 143 status || return 1
    said 0.out "missing sites (unconfirmed): node 3 at "
}
unconfirmed_json() {
    wait_for 60 grep 'node 3 was missing' 5.err || return 1
    kill -TERM $pid5 || return 1
    ends $pid5 60
    json unconfirmed_sites <5.out | grep -w 3 || return 1
    json unconfirmed_sites <site5/model.json | grep -w 3
}
check "a distant node of a sparse robust swarm names the site as unconfirmed" unconfirmed_line
check "the JSON object and the model file name the unconfirmed site" unconfirmed_json
plan
