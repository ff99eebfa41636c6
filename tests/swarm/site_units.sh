#!/bin/sh
# A site whose units contradict those of the others fails the run, or counts as a fault in a robust swarm.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# tables REAL RECORDED: the glucose of site 1 really is larger by the first factor, and is recorded larger by the second.
tables() {
    for i in 0 1 2 3 4; do
        mkdir -p $i && awk -v site=$i -v real="$1" -v recorded="$2" '
            function draw() { seed = seed * 16807 % 2147483647; return 2 * seed / 2147483647 - 1 }
            BEGIN {
                seed = 12345 + 1000 * site; print "glucose,age,rare,risk"
                for (j = 0; j < 100; j++) {
                    glucose = (6 + 2 * draw()) * (site == 1 ? real : 1); age = 55 + 15 * draw()
                    print glucose * (site == 1 ? recorded : 1) "," age "," (j < 2) "," 2 * glucose + age / 10 + draw()
                }
            }' >$i/t.csv
    done
}
configure() {
    rm -rf s ./?/out
    (cd 0 && "$P2POPT" init t.csv --label risk --nodes 5 --output ../s "$@") >hints || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
node() { # RANK WORD...
    cd "$1" && rank=$1 && shift &&
        exec "$P2POPT" node --swarm ../swarm.yaml --key "../s/node-$rank.cert_secret" --output out --allow-disclosure "$@"
}
# swarm FILE: run all nodes until $ends has their statuses. Site 1 reads this file.
swarm() {
    pids='' ends=''
    for i in 0 1 2 3 4; do
        node $i "$([ $i = 1 ] && echo "$1" || echo t.csv)" >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 100
        ends="$ends$status"
    done
}
all_said() {
    for i in 0 1 2 3 4; do
        said $i.err "$@" || return 1
    done
}
finding='column "glucose": node 1 fits the other sites only in other units'

fails() {
    tables 1 18 && configure "$@" && swarm t.csv && is "$ends" 11111 statuses &&
        all_said "$finding" differs=glucose && ! ls ./?/out/model.json
}
check "other units fail all nodes, which name the site and the column" fails
check "also those that are not its neighbours" fails --topology ring --method acold

# edit_tables AWK: rewrite the rows of all sites with this program.
edit_tables() {
    for i in 0 1 2 3 4; do
        awk -F, -v OFS=, -v site=$i "NR > 1 { $1 } 1" $i/t.csv >edited && mv edited $i/t.csv || return 1
    done
}
text_label() {
    tables 1 18 && edit_tables '$4 = $4 > 17.5 ? "yes" : "no"' && configure && swarm t.csv && is "$ends" 11111 statuses &&
        all_said "$finding"
}
check "also if the label is text" text_label

# words SWAP: the column "rare" becomes two words with an effect. The sites start with different ones.
words() {
    tables 1 1 && edit_tables '$4 += 3 * (k = (NR + site) % 2); $3 = k != (site == 1 && '"$1"') ? "male" : "female"' &&
        configure && swarm t.csv
}
swapped_words() {
    words 0 && is "$ends" 00000 statuses && words 1 && is "$ends" 11111 statuses &&
        all_said 'column "rare": node 1 fits the other sites only with its codes swapped'
}
check "two swapped words fail the run" swapped_words

confirmed() {
    tables 1 18 && configure && swarm csv:differs=glucose:t.csv && is "$ends" 00000 statuses && ! grep magnitude ./?.err
}
check "the site can confirm the difference" confirmed

real() { tables 18 1 && configure && swarm t.csv && is "$ends" 00000 statuses; }
check "values that really are larger succeed" real

robust() {
    tables 1 18 && configure --max-byzantine 1 && swarm t.csv && is "$ends" 01000 statuses && all_said "$finding" &&
        said 0/out/model.json "counts as a faulty site" &&
        json coefficients <0/out/model.json | grep -E '"glucose": *(1\.9|2\.0)'
}
check "in a robust swarm, only that site fails" robust

# restart FILE: start site 1 again, in a robust run that has no end.
restart() {
    node 1 "$1" >1.out 2>1.err &
    pid=$! pids="$pids $!" started="$started $!"
}
stays_out() {
    tables 1 18 && configure --max-byzantine 1 --rounds 1000000000 --tolerance 0 || return 1
    pids=''
    for i in 0 2 3 4; do
        node $i t.csv >$i.out 2>$i.err &
        pids="$pids $!" started="$started $!"
    done
    restart t.csv && ends "$pid" 100 && wait_for 100 said 0.err "local objective" &&
        restart t.csv && ends "$pid" 30 && is "$status" 1 status && said 1.err "has excluded these rows" &&
        restart csv:differs=glucose:t.csv && wait_for 100 said 1.err "agreed on their columns"
    result=$?
    # shellcheck disable=SC2086 # It is a list.
    kill -9 $pids 2>/dev/null
    return $result
}
check "and a restart does not get it in without a confirmation" stays_out

# appends OPTION...: site 1 returns to a run without an end, with 50 further rows in other units and then in the right ones.
appends() {
    tables 1 18 && tail -n 50 1/t.csv >wrong.csv && tables 1 1 && tail -n 50 1/t.csv >right.csv &&
        head -n 51 1/t.csv >1/first.csv && cat 1/first.csv wrong.csv >1/wrong.csv && cat 1/first.csv right.csv >1/right.csv &&
        configure --rounds 1000000000 --tolerance 0 "$@" || return 1
    pids=''
    for i in 0 2 3 4; do
        node $i t.csv >$i.out 2>$i.err &
        pids="$pids $!" started="$started $!"
    done
    restart first.csv && wait_for 100 said 1.err "local objective" && kill -9 "$pid" && ends "$pid" 30 &&
        restart wrong.csv && ends "$pid" 30 && is "$status" 1 status && said 1.err "50 appended rows" "$finding" &&
        restart right.csv && wait_for 100 said 1.err "their columns"
    result=$?
    # shellcheck disable=SC2086 # It is a list.
    kill -9 $pids 2>/dev/null
    return $result
}
check "rows that are appended in other units are refused" appends --method acold
check "also in a robust run" appends --max-byzantine 1

copied() {
    tables 1 1 && { head -n 1 0/t.csv && tail -n +2 0/t.csv | sort; } >1/t.csv && configure && swarm t.csv &&
        is "$ends" 11111 statuses && all_said "nodes 0 and 1 have identical rows"
}
check "a sorted copy of another site's file is refused" copied

disclosure() {
    tables 1 1 && configure && (node 0 t.csv --dry-run) >sent && grep '"glucose".*slope' sent && ! grep '"rare".*slope' sent &&
        (node 0 t.csv --dry-run --limits level-rows=1) | grep '"rare".*slope'
}
check "the dry run lists the slopes, and two rows have none" disclosure

rare_label() {
    tables 1 1 && awk -F, -v OFS=, 'NR > 1 { $4 = NR == 2 ? 1.5 : 0 } 1' 0/t.csv >rare.csv && cp rare.csv 0/t.csv &&
        configure --problem least-squares && (node 0 t.csv --dry-run) >sent && grep '"glucose"' sent && ! grep '"glucose".*slope' sent
}
check "nor does a label that differs in one row" rare_label

# pooled HEADER ROW [OPTION]: fit three sites, whose rows this awk expression gives from u, e and odd (the last site).
pooled() {
    awk 'function draw() { seed = seed * 16807 % 2147483647; return 2 * seed / 2147483647 - 1 }
        BEGIN {
            seed = 777; OFS = ";"; print "'"$1"';y;site"
            for (j = 0; j < 450; j++) { u = draw(); e = draw(); odd = j % 3 == 2; print '"$2"', j % 3 }
        }' >pooled.csv
    "$P2POPT" run --data "csv:label=y$3:pooled.csv" --shard column:site --nodes 3 --problem least-squares --transport sim \
        2>pooled.err
}
check "a site may cover other years" pooled year '2010 + 8 * odd + 2 * u, 5 + u + e'
check "its prices may be twice as high if its flats are larger" \
    pooled area '(100 + 50 * u) * (1 + odd), 2 * (100 + 50 * u) * (1 + odd) * (1 + e / 5)'
currency() {
    ! pooled area "$1" && said pooled.err 'column "y": node 2' differs=y && pooled area "$1" ,differs=y
}
check "otherwise they look like another currency, and need a confirmation" \
    currency '100 + 50 * u, (2 + 2 * odd) * (100 + 50 * u) * (1 + e / 5)'
check "a text column may explain its labels" \
    pooled 'fuel;heat' 'odd ? "gas" : "oil", 100 + 50 * odd + 5 * u * (1 + odd), 30 + 1.5 * u * (1 + odd) + e'

kelvin() {
    ! pooled t,x '20 + 273.15 * odd + 5 * u, 5 + 3 * u + e' && said pooled.err 'differs=(t,x)' &&
        pooled t,x '20 + 273.15 * odd + 5 * u, 5 + 3 * u + e' ',differs=(t,x)'
}
check "kelvin is refused, with a remedy that works for a name with a comma" kelvin

plan
