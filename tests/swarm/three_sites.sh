#!/bin/sh
# Tuning with the three tables of examples/plants.
. "$SRCDIR/tests/lib/swarm_lib.sh"

cp -R "$SRCDIR/examples/plants" . && chmod -R u+w plants && cd plants || exit 99

# Runs the tool on local sockets, so that no port can be in use.
p2popt() {
    timeout 120 "$P2POPT" "$@" || return
    [ "$1" != init ] || sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm/swarm.yaml
}

train() { # SWARM FOLDER...
    swarm=$PWD/$1 rank=0
    shift
    for site; do
        (cd "$site" && p2popt node --swarm "$swarm/swarm.yaml" $(data_of "$swarm/swarm.yaml") --rank $rank \
            --key "$swarm/node-$rank.cert_secret" --output out --allow-disclosure) &
        rank=$((rank + 1))
    done
    wait
}
task="--data csv:label=outcome,missing=mean,scale=standard:machines.csv --tolerance 1e-18
    --problem logistic:lambda=0.01"
tuned() {
    (cd ulm && p2popt tune --nodes 3 $task --shard own --trials 1 --json) >tuned.json &&
        p2popt init --tuned tuned.json --force --output swarm && train swarm ulm bonn hof &&
        cmp ulm/out/model.json hof/out/model.json
}
check "tuning at one site produces a configuration with which all sites find the same model" tuned

third() { mkdir "part$1" && awk -v part="$1" 'NR == 1 || NR % 3 == part' ulm/machines.csv >"part$1/machines.csv"; }
thirds() {
    third 0 && third 1 && third 2 && train swarm part0 part1 part2 &&
        (cd ulm && p2popt run --nodes 2 --transport sim $task --output one) || return 1
    echo $(json objective <ulm/one/run.jsonl | tail -n 1) $(json local_objective <part0/out/node-0.jsonl | tail -n 1) \
        $(json local_objective <part1/out/node-1.jsonl | tail -n 1) $(json local_objective <part2/out/node-2.jsonl | tail -n 1) |
        awk '!($1 + 0 > 0) || ($1 - ($2 + $3 + $4) / 3) ^ 2 > 1e-12 { print; exit 1 }'
}
check "their objective is the mean over all rows" thirds
plan
