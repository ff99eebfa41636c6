#!/bin/sh
# Sites with tables of unequal size: the result refers to the rows of the sites that took part.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table RANK ROWS [SCALE [LEVEL]]: write the table of a site. Each site has another relation of x and y.
table() {
    mkdir -p site$1 && awk -v site=$1 -v rows=$2 -v scale=${3:-1} -v level=${4:-b} 'BEGIN {
        print "u,v,kind,y"
        for (i = 0; i < rows; i++) {
            u = sin(7 * i + site); v = cos(3 * i * i + site)
            printf "%.4f,%.4f,%s,%d\n", scale * u, v, i % 2 ? "a" : level, (u + (site - 1) * v + sin(5 * i) > 0 ? 1 : -1)
        }
    }' >site$1/t.csv
}
# describe [OPTION]...: make a swarm of four sites for $problem.
describe() {
    rm -rf swarm site?/model.json site?/log
    "$P2POPT" init --nodes 4 --output swarm --shard own --data csv:label=y,scale=none:t.csv --problem $problem --search no \
        --rounds 100000 --tolerance 1e-8 --round-timeout 60 "$@" >hints &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/$n-|" swarm/swarm.yaml
}
# node RANK [OPTION]...: start a site. $pidRANK is its process.
node() {
    (cd site$1 && exec "$P2POPT" node --swarm ../swarm/swarm.yaml $(data_of ../swarm/swarm.yaml) --key ../swarm/node-$1.cert_secret --output . --force \
        --allow-disclosure \
        --allow-missing --rank "$@" >log 2>&1) &
    track "$1"
}
# finishes RANK...: these sites end with status 0, and the last one has the optimum of their rows.
finishes() {
    echo u,v,kind,y >pooled.csv
    for rank; do
        ends "$(pid_of "$rank")" 60
        is "$status" 0 "status of site $rank" || { tail site$rank/log; return 1; }
        tail -n +2 site$rank/t.csv >>pooled.csv
    done
    "$P2POPT" reference --data csv:label=y,scale=none:pooled.csv --problem $problem --output pooled --force >solved &&
        is "$(json end <site$rank/model.json)" tolerance end &&
        echo "$(json objective <site$rank/model.json) $(json objective <pooled/model.json)" | awk '{ print; exit ($1 - $2) ^ 2 > 1e-16 }'
}
contributed() { is "$(json sites <site$1/model.json | json contributed | xargs)" "$2" contributed; }

table 0 600 && table 1 30 && table 2 40 && table 3 50 || exit 99
large_site_fails() {
    problem=$1
    describe --topology complete --method $2 --return-timeout 0 || return 1
    node 0 --kill-after 3
    for rank in 1 2 3; do node $rank; done
    finishes 1 2 3 && contributed 3 "false true true true"
}
check "f and the bound are those of the remaining rows" large_site_fails logistic:lambda=0.5,weights=samples cold
check "a 1-norm keeps its weight" large_site_fails elastic-net:l1=0.05,l2=0.1,weights=samples diana

# Node 0 has 600 of the 720 rows, but is a silent attacker. Both f and f* must refer to the other 120 rows.
attacker_is_left_out() {
    echo site,u,v,kind,y >all.csv && echo u,v,kind,y >pooled.csv || return 1
    for rank in 0 1 2 3; do tail -n +2 site$rank/t.csv | sed "s/^/s$rank,/" >>all.csv; done
    tail -q -n +2 site[123]/t.csv >>pooled.csv
    set -- --problem logistic:lambda=0.5,weights=samples
    "$P2POPT" reference "$@" --data csv:label=y,scale=none:pooled.csv --output pooled --force >solved &&
        "$P2POPT" run "$@" --data csv:label=y,scale=none:all.csv --shard column:name=site --topology complete --method cold \
            --attack silent@0 --transport sim --rounds 2000 --tolerance 0 --output . --force --json >run.json || return 1
    is "$(json sites <model.json | json contributed | xargs)" "false true true true" contributed &&
        echo "$(json objective <model.json) $(json optimum <run.json) $(json objective <pooled/model.json)" |
        awk '{ print; exit ($1 - $3) ^ 2 + ($2 - $3) ^ 2 > 1e-16 }'
}
check "p2popt run measures the rows of the honest nodes" attacker_is_left_out

# The labels of site 0 are shifted by 1000, so it is never among the four vectors that Multi-Krum selects.
may_be_discarded() {
    awk 'BEGIN { print "site,u,y"; for (i = 0; i < 50; i++) print "s" i % 5 "," i % 7 "," i % 7 + (i % 5 ? 0 : 1000) }' >far.csv
    "$P2POPT" run --problem ridge --data csv:label=y:far.csv --shard column:name=site --topology complete --method gd \
        --aggregator multi-krum:f=1 --transport sim --rounds 100 --tolerance 0 --output robust >robust.out &&
        is "$(json sites <robust/model.json | json contributed | xargs)" "false true true true true" contributed
}
check "a site that a robust rule leaves out has not contributed" may_be_discarded

# A site's share measures how much the aggregator has used its vectors. On a ring, node 1 receives none from node 3,
# hence "null". The second start resumes the finished run, whose checkpoint must have kept the shares.
sees_its_neighbours() {
    describe --topology ring --method dgd --aggregator nna:f=0 --rounds 30 --tolerance 0 || return
    for start in first second; do
        for rank in 0 1 2 3; do node $rank --checkpoint saved --resume=auto; done
        for rank in 0 1 2 3; do ends "$(pid_of "$rank")" 60; done
        cp site1/model.json $start.json || return
    done
    cmp first.json second.json && is "$(json shares_seen_by <first.json)" 1 observer &&
        is "$(json sites <first.json | json contributed | xargs)" "true true true null" contributed
}
check "a node reports only the shares that it has seen" sees_its_neighbours

# Node 1 comes when the others are in their rounds. They begin after one round-timeout.
# If it also expires for a slow node, the swarm waits for the return of that node.
problem=elastic-net:l1=0.05,l2=0.1,weights=samples
begins_without_one() {
    describe --min-nodes 3 --return-timeout 600 --round-timeout 2 --max-round-timeout 2 "$@" || return 1
    for rank in 0 2 3; do node $rank; done
    wait_for 60 grep -q 'the rounds begin' site0/log && node 1
}
latecomer_joins() {
    begins_without_one "$@" && finishes 0 1 2 3 && contributed 0 "true true true true"
}
table 0 60 || exit 99
check "a latecomer joins a star" latecomer_joins --topology star --method diana
check "a latecomer joins a complete graph" latecomer_joins --topology complete --method diana
problem=logistic:lambda=0.5,weights=samples
check "a latecomer joins a ring" latecomer_joins --topology ring --method cold

# latecomer_refuses TEXT [METHOD]: node 1 arrives late with unsuitable data, and fails with this text. The others keep
# running, and it joins once its data are corrected.
latecomer_refuses() {
    begins_without_one --topology ring --method "${2:-cold}" || return 1
    ends $pid1 60
    is "$status" 1 status || return 1
    said site1/log "$1" || return 1
    ! has_ended $pid0 || return 1
    table 1 30 || return 1
    node 1
    finishes 0 1 2 3
}
# A column that is ten times larger raises the smoothness constant L, on which the step size of nids depends.
table 1 30 10 && check "a latecomer with a much larger L does not join" latecomer_refuses "node 1 cannot join" nids
table 1 30 1 c && check "a latecomer with a new level does not join" latecomer_refuses '"c"'
plan
