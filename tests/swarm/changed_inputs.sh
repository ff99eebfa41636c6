#!/bin/sh
# A checkpoint is refused if the data or settings that determine the result have changed. A finished run that is
# resumed must pass a new convergence check.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table SEED ROWS
table() {
    awk -v s="$1" -v rows="$2" 'function draw() { s = s * 16807 % 2147483647; return s % 200 / 100 - 1 }
        BEGIN { print "a,b,y,z"; while (rows--) { a = draw(); b = draw(); print a "," b "," (a + b > draw()) "," (a > 0) } }'
}
# edit FILE AWK-PROGRAM
edit() { awk -F, -v OFS=, "$2" "$1" >edited && mv edited "$1"; }

# ---- p2popt run

run() {
    "$P2POPT" run --nodes 3 --transport sim --quiet --data csv:label=y:t.csv --problem logistic:lambda=0.1 --method cold \
        --rounds 10 --tolerance 0 --checkpoint saved "$@" >out 2>err
}
first_run() { rm -rf saved && table 1 30 >t.csv && run; }
refused() {
    reason=$1
    shift
    run --rounds 20 --tolerance 0 --resume "$@"
    is $? 1 status && said err "$reason"
}
other_table() { first_run && edit t.csv "$1" && refused "the rows or columns have changed"; }
check "a changed cell is refused" other_table 'NR == 30 { $1 += 1 } 1'
check "a changed label is refused" other_table 'NR == 2 { $3 = 1 - $3 } 1'
check "a further row is refused" other_table '1; END { print }'
check "rows in another order are refused" other_table 'NR == 2 { first = $0; next } 1; NR == 3 { print first }'
check "columns in another order are refused" other_table '{ print $2, $1, $3, $4 }'
check "exchanged names of columns are refused" other_table 'NR == 1 { $1 = "b"; $2 = "a" } 1'
other_data() { first_run && refused "the rows or columns have changed" --data "$1"; }
check "another label column is refused" other_data csv:label=z:t.csv
check "another scaling is refused" other_data csv:label=y,scale=standard:t.csv
other_settings() { first_run && refused "written by a run with other settings" "$@"; }
for options in "--problem logistic:lambda=0.2" "--method choco" "--compressor sign" "--seed 2" "--shard shuffled" \
    "--topology path" "--search no"; do
    check "$options is refused" other_settings $options
done
other_weights() {
    first_run && rm -r saved && run --problem logistic:lambda=0.1,weights=nodes &&
        refused "written by a run with other settings" --problem logistic:lambda=0.1,weights=samples
}
check "other weights are refused" other_weights
same_result() {
    first_run && tr , ';' <t.csv >copy.csv &&
        run --resume --rounds 20 --tolerance 0 --data csv:label=y:copy.csv --transport ipc --round-timeout 99 --connect-timeout 99 \
            --report-every 3 && said out "20 rounds"
}
check "another file name, separator, transport, timeout, report interval and limit are accepted" same_result

# ---- p2popt node

describe() {
    "$P2POPT" init --nodes 3 --output swarm --force --shard own --data csv:label=y,scale=standard:t.csv --method cold \
        --problem logistic:lambda=0.01,intercept=yes,weights=samples "$@" >hints 2>&1 &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml
}
# sites STATUS [RANKS]: start the sites with --resume=auto, as the systemd unit does. Each must exit with this
# status.
sites() {
    rm -f ./?/model.json
    pids=
    for rank in ${2:-0 1 2}; do
        (cd $rank && exec "$P2POPT" node --swarm ../swarm/swarm.yaml $(data_of ../swarm/swarm.yaml) --rank $rank --output . --allow-disclosure --checkpoint saved \
            --key ../swarm/node-$rank.cert_secret --resume=auto --allow-missing >log 2>&1) &
        pids="$pids $!" started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 120
        is "$status" "$1" status || { cat ./?/log; return 1; }
    done
    started=
}
new_sites() {
    rm -rf 0 1 2 && mkdir 0 1 2 || return 1
    table 1 60 >0/t.csv || return 1
    table 2 30 >1/t.csv || return 1
    table 3 16 >2/t.csv || return 1
    describe "$@" && sites 0
}
all_have() { cmp "$1" 0/model.json && cmp "$1" 1/model.json && cmp "$1" 2/model.json; }
model() { json "$1" <0/model.json; }

restarted() {
    new_sites --tolerance 1e-10 || return 1
    rounds=$(model rounds) || return 1
    coefficients=$(model coefficients) || return 1
    sites 0 || return 1
    is "$(outcome_in 0/model.json) $(model coefficients)" "converged $coefficients" result || return 1
    [ "$(model rounds)" -gt "$rounds" ] || return 1
    cp 0/model.json second.json || return 1
    for _ in 1 2 3 4 5; do
        sites 0 && all_have second.json || return 1
    done
}
check "a finished run checks its solution again, and each restart gives the same model at all sites" restarted
new_keys() {
    describe --tolerance 1e-10 --port-base 7100 --round-timeout 77 && sites 0 && said 0/log "resuming from round" &&
        is "$(model coefficients)" "$coefficients" coefficients && cp 0/model.json second.json
}
check "other keys, endpoints and timeouts are accepted" new_keys

# changed_at RANK AWK: after this edit of one site's data, all sites fail. They succeed again once it is undone.
changed_at() {
    cp "$1/t.csv" original.csv && edit "$1/t.csv" "$2" && sites 1 || return 1
    for rank in 0 1 2; do
        said $rank/log "node $1: the rows or columns have changed" && [ ! -e $rank/model.json ] || return 1
    done
    cp original.csv "$1/t.csv" && sites 0 && all_have second.json
}
check "all sites learn that site 0 has other labels, and resume with its old table" changed_at 0 'NR > 1 { $3 = 1 - $3 } 1'
check "all sites learn that site 2 has other numbers" changed_at 2 'NR == 2 { $1 += 1 } 1'
# The run ends with the model of a new run on the present tables.
is_like_new_run() {
    for rank in 1 2; do is "$(json coefficients <$rank/model.json)" "$(model coefficients)" "site $rank" || return 1; done
    cp 0/model.json joined.json && rm -r ./?/saved && sites 0 || return 1
    for name in a b z; do
        echo "$(json coefficients <joined.json | json $name) $(model coefficients | json $name)"
    done | awk 'NF != 2 || ($1 - $2) ^ 2 > 1e-8 { print; exit 1 }'
}
# lost_at RANK: the site loses its checkpoints.
lost_at() {
    rm -r "$1/saved" && sites 0 && said 1/log "resuming from round" &&
        said "$1/log" "this node has no checkpoint" && is_like_new_run
}
check "site 0 has lost its checkpoint of a finished run, and gets the model" lost_at 0
other_labels() {
    edit 2/t.csv 'NR > 1 { $3 = 1 - $3 } 1' && rm -r 2/saved && sites 1 && said 0/log "node 2: the rows or columns have changed"
}
check "a site without a checkpoint cannot bring other labels either" other_labels

all_rounds() {
    new_sites --rounds 30 --tolerance 0 && mkdir first && for rank in 0 1 2; do cp $rank/model.json first/$rank.json; done
    for _ in 1 2 3 4 5; do
        sites 0 && for rank in 0 1 2; do diff first/$rank.json $rank/model.json || return 1; done || return 1
    done
}
check "a run that has done all its rounds writes the same files again" all_rounds
no_round_is_left() {
    mv 2/saved kept || return 1
    (cd 2 && exec "$P2POPT" node --swarm ../swarm/swarm.yaml $(data_of ../swarm/swarm.yaml) --output . --allow-disclosure --checkpoint saved --resume=auto \
        --key ../swarm/node-2.cert_secret >log 2>&1) &
    late=$! started="$started $!"
    sites 0 "0 1" && ends $late 60 && is "$status" 1 status && test -s 0/model.json && rm -rf 2/saved && mv kept 2/saved
}
check "a site without a checkpoint has no success if no round is left" no_round_is_left

# The awk program deletes the keys of site 2. The others must keep the column statistics of all three sites, because
# pooling them again would change the scaling and the weights in the middle of the run.
without_a_site() {
    scaling=$(model columns) || return 1
    describe --rounds 60 --tolerance 0 --min-nodes 2 || return 1
    awk '/^    (signing-)?key:/ && ++seen[$1] == 3 { next } 1' swarm/swarm.yaml >edited || return 1
    mv edited swarm/swarm.yaml || return 1
    sites 0 "0 1" && said 1/log "resuming from round 30" && is "$(model columns)" "$scaling" columns
}
check "sites keep their pooled sums if the key of another site is removed" without_a_site

# Without a return timeout, the others do not wait for the site that has lost its checkpoint, so their result is partial.
keeps_complete_model() {
    new_sites --batch 12 --rounds 30 --return-timeout 0 && cp 0/model.json complete.json && rm -r 2/saved || return 1
    for _ in 1 2; do
        for rank in 0 1 2; do
            (cd $rank && exec "$P2POPT" node --swarm ../swarm/swarm.yaml $(data_of ../swarm/swarm.yaml) --output . --allow-disclosure --checkpoint saved \
                --resume=auto --key ../swarm/node-$rank.cert_secret >log 2>&1) &
            started="$started $!"
        done
        for pid in $started; do ends "$pid" 60 || return 1; done
        started=
    done
    ! cmp complete.json 0/model.json && cmp complete.json 0/earlier-1/model.json &&
        cmp complete.json 1/earlier-1/model.json && [ ! -e 0/earlier-2 ]
}
check "a partial result does not destroy a complete one" keeps_complete_model
plan
