#!/bin/sh
# Failures in a study of three processes. tests/simulation/check_masks.c examines the frames.
. "$SRCDIR/tests/swarm_lib.sh"

for rank in 0 1 2; do
    mkdir $rank && awk -v site=$rank -v rows=$((240 - 40 * rank)) -f "$SRCDIR/tests/study/patients.awk" >$rank/mine.csv || exit 99
done
export XDG_STATE_HOME="$work/state"

# describe [OPTION]...
describe() {
    rm -rf s ./?/out
    "$P2POPT" init --nodes 3 --output s --shard own --topology complete --data csv:label=status:mine.csv \
        "$@" >init.out 2>&1 || { cat init.out; return 1; }
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|; s|^data: .*|data: mine.csv|" s/swarm.yaml >swarm.yaml
    { echo "study: |" && sed 's/^/  /' "$SRCDIR/tests/study/features.yaml"; } >>swarm.yaml
}
# start RANK [OPTION]...
start() {
    rank=$1
    shift
    (cd "$rank" && exec "$P2POPT" node --swarm ../swarm.yaml --output out --key "../s/node-$rank.cert_secret" "$@") \
        >"$rank.out" 2>"$rank.err" &
    eval "pid$rank=$!"
    started="$started $!"
}
all_end_with() {
    for pid in $pid0 $pid1 $pid2; do
        ends "$pid" 60
        is "$status" "$1" status || { cat ?.err; return 1; }
    done
}
have_calm_results() { all_end_with 0 && cmp calm.json 0/out/study.json && cmp calm.json 2/out/study.json; }
records() { cat state/p2popt/records/*/record; }
# Site 2 is killed after some sums.
interrupt() { describe "$@" && start 0 && start 1 && start 2 --kill-after 7 && ends "$pid2" 60; }

calm() {
    describe && start 0 && start 1 && start 2 && all_end_with 0 && said 2.err "using secure aggregation over all 3 sites" &&
        cp 1/out/study.json calm.json && records >calm.records && is "$(ls state/p2popt/pins)" "" pins &&
        said 1/out/sent.jsonl '"masked":true' '"first","to":0,"message":"data","from_rows":true' '"total","to":2,"message":"data"'
}
check "three nodes run the configured study and log what they send" calm

ask() {
    "$P2POPT" status --json --swarm swarm.yaml --key s/node-0.cert_secret \
        "$(grep -o "ipc://[^\" ]*" swarm.yaml | sed -n "$(($1 + 1))p")" >"status-$1.json"
}
returns() {
    interrupt && wait_for 60 said 0.err "the study restarts" "2 of 3 nodes are reachable" && ask 1 &&
        said status-1.json '"value": null' '"accuracy": null' && start 2 && have_calm_results && records | cmp - calm.records
}
check "the sites wait for a killed one, show no values, and get the same results without a new sum" returns
check "their log promises no fit without that site, and names no internal method" eval '! grep "their own data\|channel" 0.err'

other_table() {
    interrupt && cp 2/mine.csv whole.csv && sed -i 2d 2/mine.csv && start 2 --allow-unmasked && ends "$pid2" 60 &&
        mv whole.csv 2/mine.csv && is "$status" 1 status && said 2.err "the data set has changed since this study began" &&
        wait_for 60 said 0.err "its data set has changed" && start 2 && have_calm_results && records | cmp - calm.records
}
check "a site cannot return with another table" other_table

suspended() {
    interrupt && wait_for 60 said 1.err "the study restarts" && kill "$pid1" && ends "$pid1" 60 && is "$status" 1 status &&
        said 1.err "stopped before the study was complete" && start 1 && start 2 && have_calm_results
}
check "a site that is stopped says that it has no results, and may return" suspended

stays_away() {
    interrupt --connect-timeout 8 || return 1
    for pid in $pid0 $pid1; do
        ends "$pid" 60
        is "$status" 1 status || return 1
    done
    cat 0.err 1.err >both.err && said both.err "the study timed out after 8 s (connect-timeout)" "node 2 is missing" && [ ! -e 0/out/study.json ]
}
check "without it, they end without results" stays_away

plan
