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

# Three copies of a table have the same objective as one. Their rows are in different orders, or they would be refused.
copy() { mkdir "$1" && { head -n 1 ulm/machines.csv && tail -n +2 ulm/machines.csv | sort -t , -k "$2"; } >"$1/machines.csv"; }
copies() {
    copy copy1 1 && copy copy2 2 && train swarm ulm copy1 copy2 &&
        (cd ulm && p2popt run --nodes 2 --transport sim $task --output one) || return 1
    echo $(json objective <ulm/one/run.jsonl | tail -n 1) $(json local_objective <ulm/out/node-0.jsonl | tail -n 1) |
        awk '!($1 + 0 > 0) || ($1 - $2) ^ 2 > 1e-12 { print; exit 1 }'
}
check "their objective is the mean over all rows" copies
plan
