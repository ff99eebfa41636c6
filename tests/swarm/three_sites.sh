#!/bin/sh
# The README example "Three sites, one model, a prediction", compared with scikit-learn on the pooled tables.
. "$SRCDIR/tests/swarm_lib.sh"

mkdir examples && cp -R "$SRCDIR/examples/hospitals" examples && chmod -R u+w examples || exit 99
sed -n '/^## Three sites/,/^    p2popt predict/s/^    //p' "$SRCDIR/README.md" >commands

# Runs the tool for the README, on local sockets, so that no port can be in use.
p2popt() {
    timeout 120 "$P2POPT" "$@"
    echo "$1 $?" >>"$work/statuses"
    [ "$1" != init ] || sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml
}
readme() { . ./commands && is "$(xargs <"$work/statuses")" "init 0 node 0 node 0 node 0 predict 0" statuses; }
check "the commands of the README succeed" readme

coefficient() { json coefficients <ulm/model.json | json "$1"; }
model() { json "$1" <ulm/model.json; }
measure() { "$P2POPT" predict --model ulm/model.json --json new.csv 2>/dev/null | json "$1"; }
probability() { sed -n "$(($1 + 1))s/.*,//p" predictions.csv; }
agrees() {
    while read -r kind name expected; do
        echo "$kind $name $expected $($kind "$name")"
    done <reference.txt | awk 'NF != 4 || ($3 - $4) ^ 2 > 1e-12 { print; wrong = 1 } END { exit wrong || NR == 0 }'
}
check "coefficients, probabilities, accuracy and AUC agree with scikit-learn to 1e-6" agrees

identical() { cmp ulm/model.json bonn/model.json && cmp ulm/model.json hof/model.json; }
check "all sites have the same model" identical
described() {
    is "$(model sites | json rows | xargs)" "60 45 20" rows && is "$(model classes)" '["healthy","ill"]' classes &&
        is "$(model reached) $(model failed_sites) $(model f_is_estimate)" "true [] false" run &&
        is "$(model warnings)" "[]" warnings
}
check "the model names its sites and classes" described

train() { # SWARM FOLDER...
    swarm=$PWD/$1 rank=0
    shift
    for site; do
        (cd "$site" && p2popt node --swarm "$swarm/swarm.yaml" --rank $rank \
            --certificate "$swarm/node-$rank.cert_secret" --output held) &
        rank=$((rank + 1))
    done
    wait
}
task="--data csv:label=outcome,missing=mean,scale=standard:patients.csv --tolerance 1e-18
    --problem logistic:lambda=0.01"
tuned() {
    (cd ulm && p2popt tune --nodes 3 $task --shard own:validation=7 --trials 1 --json) >tuned.json &&
        p2popt init --tuned tuned.json --force --output swarm && train swarm ulm bonn hof &&
        cmp ulm/held/model.json hof/held/model.json &&
        [ "$(json validation_value <hof/held/node-2.jsonl | grep -c '^[0-9]')" -ge 5 ]
}
check "tuning at one site gives the sites a curve of the validation loss" tuned

# Three copies of a table have the same objective as one.
held_out() {
    cp -R ulm copy1 && cp -R ulm copy2 && train swarm ulm copy1 copy2 &&
        (cd ulm && p2popt run --nodes 2 --transport sim $task --shard contiguous:validation=7 --output one) || return 1
    for key in value validation_value validation_accuracy; do
        echo $key $(json $key <ulm/one/run.jsonl | tail -n 1) $(json $key <ulm/held/node-0.jsonl | tail -n 1)
    done | awk '!($2 + 0 > 0) || ($2 - $3) ^ 2 > 1e-12 { print; wrong = 1 } END { exit wrong }'
}
check "the rows for validation are not in the objective or in its weights" held_out
plan
