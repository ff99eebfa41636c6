#!/bin/sh
# Real nodes with a named method end by the same rule as with --method auto, and say how they have ended.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# Two columns are nearly equal, so cold needs more than 1000 rounds. The labels are 2 height - 1.5 span without noise.
for i in 0 1; do
    mkdir $i && awk -v site=$i 'function draw() { seed = seed * 16807 % 2147483647; return seed / 2147483647 }
        BEGIN {
            seed = 12345 + 1000 * site; OFS = ","; print "height,span,y"
            for (j = 0; j < 60; j++) { h = 150 + int(40 * draw()); s = h + int(4 * draw()); print h, s, 2 * h - 1.5 * s }
        }' >$i/t.csv
done

# fit OPTION...: runs both nodes. Node 1 prints JSON, and $ends has the statuses.
fit() {
    pids='' ends='' json=''
    "$P2POPT" init --nodes 2 --data t.csv --label y --shard own --problem least-squares --method cold --output s \
        --force "$@" && sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml || return 1
    for i in 0 1; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --key ../s/node-$i.cert_secret --allow-disclosure \
            --output out --force $json) >$i.out 2>$i.err &
        pids="$pids $!" started="$started $!" json=--json
    done
    for pid in $pids; do
        ends "$pid" 100
        ends=$ends$status
    done
}

# The prediction must be 2 * 100 - 1.5 * 0. This row is far from the data, so it exposes errors in the coefficients
# that cancel on the training rows.
converges() {
    printf 'height,span\n100,0\n' >row.csv
    fit && is "$ends" 00 statuses && said 0.out "Status          converged" && said 1.out '"outcome": "converged"' &&
        "$P2POPT" predict --model 0/out/model.json row.csv |
        awk 'END { print; exit !($NF > 199.999 && $NF < 200.001) }'
}
check "a named method finds the coefficients" converges

misses() {
    rm -r 0/out && fit --rounds 25 --tolerance auto && is "$ends" 11 statuses &&
        said 0.out "not converged: f - f* is at most" && said 1.out '"outcome": "not converged"' '"success": false' &&
        is "$(outcome_in 0/out/model.json)" "not converged" outcome
}
check "a run that hits its limit first reports the optimality measure and the model, with status 1" misses

counts() {
    fit --rounds 100 --tolerance 0 && is "$ends" 00 statuses && said 0.out "after 100 rounds" "; unchecked" && ! grep warning 0.err
}
check "a number of rounds gives these rounds" counts

game() {
    "$P2POPT" run --transport sim --quiet --nodes 4 --problem bilinear-game:set=simplex --method extragradient \
        --topology star >run.out
}
solves() { game && said run.out "converged: relative residual" "(not an error bound)" "duality gap"; }
check "a game ends by its relative residual, and shows its duality gap" solves
plan
