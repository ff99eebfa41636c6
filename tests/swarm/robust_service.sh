#!/bin/sh
# A Byzantine-robust service of four processes, as its operators see it. Site 3 is poisoned.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table RANK SLOPE WARDS: y depends on x with this slope. The rows have this many levels of the column "ward".
table() {
    mkdir -p "$1" && awk -v site="$1" -v slope="$2" -v wards="$3" '
        function draw() { seed = seed * 16807 % 2147483647; return 2 * seed / 2147483647 - 1 }
        BEGIN {
            seed = 12345 + 1000 * site; print "x,ward,y"
            for (j = 0; j < 300; j++) { x = draw(); print x "," substr("abc", 1 + j % wards, 1) "," slope * x + draw() }
        }' >"$1/t.csv"
}
node() { # RANK
    (cd "$1" && exec "$P2POPT" node t.csv --swarm ../swarm.yaml --key "../s/node-$1.cert_secret" --output out \
        --control control --log log --allow-disclosure >summary 2>errors) &
    track "$1"
}
models() { grep -c 'new model after' "$1/log"; }
has_more() { [ "$(models "$1")" -gt "$2" ]; }
all_have() { # TEXT: the honest sites have the same model, whose file contains this text.
    grep -q "$1" 0/out/model.json && cmp 0/out/node-0.npy 1/out/node-1.npy && cmp 0/out/node-0.npy 2/out/node-2.npy
}
show_logs() { tail -n 9 ./?/log ./?/errors; return 1; }

# The excess loss on the honest rows is within the certificate. Their least-squares fit has one mean for each ward.
is_certified() {
    cat 0/t.csv 1/t.csv 2/t.csv | awk 'NR == 1 || !/ward/' >honest.csv &&
        "$P2POPT" predict --model 0/out/model.json honest.csv >predictions.csv || return 1
    bound=$(sed -n '/"check"/,/}/s/.*"optimality": \([^,]*\).*/\1/p' 0/out/model.json)
    paste -d , honest.csv predictions.csv | awk -F , -v bound="$bound" '
        NR > 1 { n[$2]++; x[$2] += $1; y[$2] += $3; xx += $1 * $1; xy += $1 * $3; yy += $3 * $3; sum += $3; loss += ($3 - $4) ^ 2 }
        END {
            constant = yy - sum ^ 2 / (NR - 1)
            for (w in n) { xx -= x[w] ^ 2 / n[w]; xy -= x[w] * y[w] / n[w]; yy -= y[w] ^ 2 / n[w] }
            best = yy - xy ^ 2 / xx; excess = (loss - best) / (constant - best)
            print "excess", excess, "bound", bound; exit !(excess >= -1e-9 && excess <= bound + 1e-9)
        }'
}

for i in 0 1 2; do table $i 2 2; done
table 3 1 2
(cd 0 && "$P2POPT" init t.csv --label y --problem least-squares --nodes 4 --max-byzantine 1 --rounds unlimited \
    --output ../s) >hints 2>&1 || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
for i in 0 1 2 3; do node $i; done

first() {
    wait_for 60 all_have check || show_logs || return 1
    is_certified && "$P2POPT" status 0/control >status.out && said status.out "4 of 4 nodes reachable" "last converged model"
}
check "all honest sites publish the same certified model, and answer at rest" first

new_level() {
    table 0 2.1 3 && table 1 2.1 3 && kill -HUP "$pid0" "$pid1" || return 1
    wait_for 60 all_have 'ward=c' || show_logs || return 1
    is_certified
}
check "a reload gives a new model, with a feature for a new level" new_level

returns() {
    kill -9 "$pid2" && wait "$pid2"
    rm 2/out/model.json 2/out/node-2.npy && node 2
    wait_for 60 all_have check || show_logs
}
check "a killed site comes back by itself" returns

# Site 0 gets a broken file while a fit waits for a suspended site.
keeps_model() {
    : >0/log && kill -STOP "$pid3" && cp 0/out/node-0.npy before.npy && kill -HUP "$pid1" || return 1
    wait_for 60 grep -q 'waiting for node 3' 0/log || show_logs || return 1
    mv 0/t.csv good.csv && echo broken >0/t.csv && kill -HUP "$pid0" && wait_for 60 grep -q 'reload failed' 0/log &&
        grep -q 'refused to reload' 0/out/model.json && cmp before.npy 0/out/node-0.npy || return 1
    before=$(models 0)
    kill -CONT "$pid3" && wait_for 60 has_more 0 "$before" && mv good.csv 0/t.csv && wait_for 60 is_certified
}
check "a broken file changes neither the model nor the rows of the next fit" keeps_model

is_delayed() { kill -HUP "$pid3" && grep -q 'node 3 requests another fit, which must wait' 0/log; }
check "a member that keeps reloading has to wait" wait_for 60 is_delayed

stops() {
    for i in 0 1 2 3; do "$P2POPT" stop $i/control || return 1; done
    expect_exit 0 "$pid0" "$pid1" "$pid2" "$pid3" || show_logs || return 1
    is_certified
}
check "a stop succeeds, and keeps the model" stops
plan
