#!/bin/sh
# Validation across the three sites of examples/hospitals. sites/validation.py has the numbers of scikit-learn.
. "$SRCDIR/tests/swarm_lib.sh"

cp -R "$SRCDIR/examples/hospitals" . && chmod -R u+w hospitals && cd hospitals || exit 99

describe() { # SHARD [OPTION]...
    (cd ulm && "$P2POPT" init patients.csv --label ${label:-outcome} --nodes 3 --output ../swarm --force --shard "$@") >hints &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml
}
train() { # [OPTION]...
    rank=0 pids=
    rm -f ./*/out/sent.jsonl
    for site in ulm bonn hof; do
        (cd $site && exec "$P2POPT" node --swarm ../swarm/swarm.yaml --rank $rank --output out --force \
            --certificate ../swarm/node-$rank.cert_secret "$@") >$site.out 2>$site.err &
        pids="$pids $!" started="$started $!" rank=$((rank + 1))
    done
    for pid in $pids; do
        ends "$pid" 100
        is "$status" 0 status || { cat ./*.err; return 1; }
    done
}
folds() { json cross_validation <hof/out/model.json | json "$1"; }
held_out() { json validation <hof/out/model.json | json "$1"; }
bins() { held_out calibration | json "$1" | grep -v null; }
# agrees NAME TOLERANCE NUMBER...
agrees() {
    name=$1 tolerance=$2
    shift 2
    echo "$@" $(sed -n "s/^$name //p" "$SRCDIR/tests/swarm/sites/validation.txt") | awk -v n=$# -v most=$tolerance '{
        for (i = 1; i <= n; i++) wrong += ($i - $(n + i)) ^ 2 > most ^ 2
        if (wrong || NF != 2 * n) { print; exit 1 }
    }'
}
chooses() {
    agrees lambda 0 $(folds lambda) && agrees trials 1e-9 $(folds trials | json loss) &&
        agrees loss "$1" $(held_out loss) && said hof/out/model.json '"logistic:lambda=0.0'
}

exact() {
    describe own:validation=25%,folds=5 && train --limits level-rows=1 && said hof.err "the run is masked" &&
        cmp ulm/out/model.json hof/out/model.json && chooses 1e-9
}
check "the losses of all penalties, the choice, and the held-out loss agree with scikit-learn" exact
histogram() {
    agrees auc 5e-4 $(held_out auc) && agrees rows 0 $(bins rows) && agrees events 0 $(bins events) &&
        agrees predicted 1e-9 $(bins predicted)
}
check "so do the AUC and the calibration" histogram
check "each site prints them" said bonn.out "cross-validation with 5 folds: lambda=" "165 held-out rows of all sites" "AUC 0."
plots() {
    "$P2POPT" plot --calibration ulm/out --script script --output calibration.svg
    said script "165 held-out rows, AUC" "Observed frequency" && { ! command -v gnuplot || said calibration.svg "</svg>"; }
}
check "plot draws the calibration" plots

limited() {
    train && agrees auc 0.01 $(held_out auc) && agrees lambda 0.03 $(folds lambda) &&
        bins events >events && bins rows | paste - events | awk '$2 ~ /^[12]$/ || ($1 - $2) ~ /^[12]$/ { exit 1 }'
}
check "with the default limits, no bin has one or two rows of a class, and the AUC is near" limited
unmasked() {
    describe own:validation=25%,folds=5 --topology path --method nids --compressor identity --tolerance 1e-18 --rounds 9000 &&
        train --limits level-rows=1,parameters=50% --allow-unmasked && chooses 1e-6
}
check "sites without masks get the same numbers" unmasked

ridge() {
    label=age && describe own:folds=3 && train --limits level-rows=1 && agrees ridge 1e-8 $(folds trials | json loss)
}
check "for a label of numbers, the losses are those of Ridge" ridge
softmax() { label=smoker && describe own:folds=3 && train && said hof/out/model.json '"softmax:lambda='; }
check "softmax regression gets a penalty, too" softmax
label=

refused() { # TEXT OPTION...
    text=$1
    shift
    describe "$@" 2>err
    is $? 2 status && said err "$text"
}
check "the folds refuse a given penalty" refused "the folds choose it" own:folds=5 --problem logistic:lambda=0.1
check "and a robust aggregator" refused "no robust aggregator" own:folds=5 --method dgd --aggregator median
too_small() {
    describe own:folds=20 && (cd hof && "$P2POPT" node --swarm ../swarm/swarm.yaml --rank 2 --dry-run --limits level-rows=8) 2>err
    is $? 2 status && said err "too small for 20 folds"
}
check "a site refuses folds that it cannot fill" too_small
plan
