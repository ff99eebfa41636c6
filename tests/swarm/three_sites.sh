#!/bin/sh
# Tuning and validation with the three tables of examples/hospitals.
. "$SRCDIR/tests/swarm_lib.sh"

cp -R "$SRCDIR/examples/hospitals" . && chmod -R u+w hospitals && cd hospitals || exit 99

# Runs the tool on local sockets, so that no port can be in use.
p2popt() {
    timeout 120 "$P2POPT" "$@" || return
    [ "$1" != init ] || sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml
}

train() { # SWARM FOLDER...
    swarm=$PWD/$1 rank=0
    shift
    for site; do
        (cd "$site" && p2popt node --swarm "$swarm/swarm.yaml" --rank $rank \
            --certificate "$swarm/node-$rank.cert_secret" --output held --allow-unmasked --limits level-rows=1) &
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
