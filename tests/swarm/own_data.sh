#!/bin/sh
# Nodes with different data files. They train together with shard=own, and are refused by shard rules that expect
# identical copies.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# Node i has the labels 0, i + 1, .. 8 (i + 1), whose mean is 4 (i + 1); x is to become the mean of them all, 8.
for i in 0 1 2; do
    mkdir $i && awk -v by=$((i + 1)) 'BEGIN { for (j = 0; j < 9; j++) print j * by ",1" }' >$i/mine.csv
done

# swarm SHARD [OPTION]...: start its three nodes, each in its folder, and wait for them: $ends has their statuses.
swarm() {
    rm -rf s
    "$P2POPT" init --nodes 3 --output s --topology complete --security none --method nids --compressor identity \
        --data "${data:-mine.csv}" --shard "$@" >hints || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
    pids='' ends='' site="--limits none --allow-disclosure"
    for i in 0 1 2; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --output out $site) >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 30
        ends="$ends$status"
    done
}
minimiser() { tail -c 8 0/out/node-0.npy | od -An -t f8 | awk '{ printf "%.6f\n", $1 }'; }

whole() {
    swarm own --problem least-squares:intercept=no --rounds 100 --tolerance 0 && is "$ends" 000 statuses && is "$(minimiser)" 8.000000 "x"
}
check "each node's whole file counts" whole
average() {
    for i in 0 1 2; do printf '%s,-1\n' $((3 * i)) >$i/vector.csv; done
    data=vector.csv
    swarm own --problem consensus --method choco-gossip --rounds 100 --tolerance 0
    data=
    is "$ends" 000 statuses && grep -q '^Average  *3 -1$' 0.out
}
check "a node prints the average of short vectors" average
copies() {
    swarm contiguous --problem least-squares --rounds 100 --tolerance 0 --connect-timeout 5 && is "$ends" 111 statuses &&
        said 0.err "data differs: node " "if each node has its own data, use shard=own"
}
check "files that differ are no copies, and the sentence says what to do" copies
# Node 0 now has a single row. Each of the 19 rows must have the same weight, rather than each node.
votes() {
    printf '4,1\n' >0/mine.csv
    swarm own --problem least-squares:intercept=no --rounds 200 --tolerance 0 && is "$ends" 000 statuses &&
        is "$(minimiser)" 9.684211 "x" # (4 + 9 * 8 + 9 * 12) / 19
}
check "the weights use the number of all rows" votes

# agrees FILE: each node has these coefficients, to 1e-6.
agrees() {
    is "$ends" 000 statuses || { cat ?.err; return 1; }
    for i in 0 1 2; do
        tail -c +129 $i/out/node-$i.npy | od -An -v -w8 -t f8 | paste - "$1" |
            awk '{ print; bad += NF != 2 || ($1 - $2) ^ 2 > 1e-12 } END { exit bad }' || return 1
    done
}
raw_tables() {
    for i in 0 1 2; do cat "$SRCDIR/tests/swarm/sites/$i.csv" >$i/mine.csv; done
    data=csv:label=ill,missing=mean,scale=standard:mine.csv
    swarm own --topology "$1" --problem logistic:lambda=0.01 --rounds 2000 --tolerance 0 &&
        agrees "$SRCDIR/tests/swarm/sites/coefficients" && said 1.err "6 features, 60 rows in total" \
        '2 classes in column "ill" (first), 5 features from 3 columns, 20 rows, header, semicolon, decimal comma'
}
check "raw tables give the coefficients of scikit-learn on a path" raw_tables path
check "and on a complete graph" raw_tables complete
robust_sums() {
    swarm own --method dgd --aggregator trimmed-mean:f=1 --problem logistic:lambda=0.01,weights=samples --rounds 20 --tolerance 0 &&
        is "$ends" 000 statuses && said 1.err "5 features, with robust means and scaling" &&
        json columns <0/out/model.json >means && grep -q mean means && json columns <2/out/model.json | cmp - means
}
check "with a robust aggregator, all sites get the same means" robust_sums
misspelt() {
    data=csv:label=germ:mine.csv
    for i in 0 1 2; do printf 'x,germ\n0.5,none\n2.%s,viral\n' $i >$i/mine.csv; done
    sed -i s/viral/vi-ral/ 2/mine.csv
    swarm own --problem softmax --rounds 2 --tolerance 0 &&
        said 0.err 'the sites have 3 classes: "none", "vi-ral", "viral"' 'column "germ": node 2 has a level that differs'
}
check "each site is shown the classes of all sites" misspelt
# Each feature occurs in one of the three rows. Its loss has the slope 1 / (1 + exp |x|) / 3, which must balance that
# of the penalty, 0.1 |x|.
one_class() {
    data=libsvm:mine.csv
    echo '1 1:1' >0/mine.csv && echo '2 2:1' >1/mine.csv && echo '2 3:1' >2/mine.csv
    printf '%s\n' -0.93780985 0.93780985 0.93780985 >expected # 1 / (1 + exp x) = 0.3 x
    swarm own --problem logistic:lambda=0.1 --rounds 300 --tolerance 0 && agrees expected
}
check "sites with one class each and different widths" one_class

# table NODE HEADER: its file, with the same numbers at all nodes.
table() { printf "$2"'3,1,1\n5,2,1\n4,1,2\n7,3,1\n' >$1/mine.csv; }
data=mine.csv
missing_column() {
    table 0 'price,rooms,area\n' && table 1 'price,area,rooms\n' && table 2 'price,rooms,size\n'
    swarm "$@" --problem ridge --rounds 20 --tolerance 0 --connect-timeout 20 && is "$ends" 111 statuses &&
        said 1.err 'node 2 has no column "area", which node 0 has' && said 2.err 'node 2 has no column "area"'
}
check "a missing column is refused by name" missing_column own
robust() {
    table 0 'price,rooms,area\n' && table 1 'price,area,rooms\n' && table 2 "price,rooms,$1\n"
    swarm own --method dgd --aggregator trimmed-mean:f=1 --problem ridge --rounds 20 --tolerance 0 --connect-timeout 20 &&
        is "$ends" "$2" statuses && said 0.err "$3"
}
check "also with a robust aggregator" robust size 111 'node 2 has no column "area"'
check "which accepts another order" robust area 000 "2 features"

# Five sites with 100 rows. The last one has a row of 1e9, which must not decide the scaling. That site is also
# declared to have 200 rows, which gives it the weight 200 / 600 and a warning.
false_row() {
    pids=
    "$P2POPT" init --nodes 5 --output five --max-byzantine 1 --site-rows 100,100,100,100,200 --shard own --rounds 60 --tolerance 0 \
        --data csv:label=y,scale=standard:t.csv --problem logistic:lambda=0.01 >hints 2>init.err || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" five/swarm.yaml >swarm.yaml
    for i in 0 1 2 3 4; do
        mkdir -p $i && awk -v site=$i 'function draw() { seed = seed * 16807 % 2147483647; return 2 * seed / 2147483647 - 1 }
            BEGIN {
                seed = 12345 + 1000 * site; print "a,b,y"
                for (j = 0; j < 100; j++) {
                    a = draw(); b = draw(); false = site == 4 && j == 0
                    print (false ? 1e9 : 50 * a) "," (false ? 1e9 : b) "," (a - b > 0)
                }
            }' >$i/t.csv
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --key ../five/node-$i.cert_secret \
            --output five --allow-disclosure) >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 30
        is "$status" 0 status || return 1
    done
    said init.err "0.167 0.167 0.167 0.167 0.333" && said 4.err "trains on 100 rows, but its weight is based on the 200" &&
        said 0.err 'column "a": node 4 has values of a different magnitude' &&
        "$P2POPT" predict --model 0/five/model.json 1/t.csv 2>&1 >/dev/null | tee accuracy &&
        grep -E 'accuracy (0[.]9|1)' accuracy
}
check "one false row does not defeat a robust swarm" false_row
plan
