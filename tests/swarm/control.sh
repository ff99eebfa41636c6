#!/bin/sh
# One of five members, node 4, sends false control messages, under both `p2popt node` and `p2popt run`.
. "$SRCDIR/tests/lib/swarm_lib.sh"

swarm="--nodes 5 --topology complete --method robust-gossip --aggregator trimmed-mean:f=1
    --problem logistic:lambda=1e-2 --data sample:heart --rounds 120 --tolerance 0 --connect-timeout 60"
"$P2POPT" init $swarm --output s >hints || exit 99
sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml

# nodes_withstand ATTACK TEXT: the honest nodes do all rounds with a useful step size, and log the text.
nodes_withstand() {
    honest=
    for rank in 0 1 2 3 4; do
        "$P2POPT" node --swarm swarm.yaml --rank $rank --key s/node-$rank.cert_secret --attack "$1@4" \
            >$rank.log 2>&1 &
        started="$started $!"
        [ $rank = 4 ] || honest="$honest $!"
    done
    statuses=
    for pid in $honest; do
        ends $pid 120
        statuses=$statuses$status
    done
    ends $! 0
    for rank in 0 1 2 3; do
        said $rank.log "after 120 rounds" "step=1." "node 4 $2" &&
            ! grep -e "left out" -e "skipped" -e "step=[0-9.]*e-" $rank.log || return 1
    done
    is $statuses 0000 "exit statuses"
}
check "stop" nodes_withstand stop "reports the end of the run"
check "skip" nodes_withstand skip "reports a skip"
check "bye" nodes_withstand bye "is gone"
check "bye in the handshake" nodes_withstand bye:at=0 "is gone from round 0"
check "huge-smoothness" nodes_withstand huge-smoothness "reports the smoothness"
check "false-link-state" nodes_withstand false-link-state "reports a failure of edge"
# These two attacks look like failures of the site, which the swarm tolerates too.
check "flapping-link" nodes_withstand flapping-link "is absent"
check "bad-resync" nodes_withstand bad-resync "is absent"

# run_withstands TRANSPORT ATTACK: f - f* must fall to a tenth of its initial value of 0.3.
run_withstands() {
    "$P2POPT" run $swarm --transport "$1" --json >out.json 2>err \
        --attack "stop+skip+bye+huge-smoothness+false-link-state+flapping-link+bad-resync:at=14+$2@4" ||
        { cat err; return 1; }
    said err "node 4 reports" && is "$(json rounds <out.json)" 120 rounds &&
        json gap <out.json | awk '{ print; exit !($1 < 0.03) }'
}
check "all control attacks and label-flip, simulated" run_withstands sim label-flip
check "all control attacks and alie, in threads" run_withstands inproc alie
check "all control attacks and sign-flip, in processes" run_withstands tcp sign-flip:scale=5

# Node 4 names round 30 as its newest checkpoint. The other nodes have only round 50.
false_checkpoint() {
    for rounds in 30 50; do
        "$P2POPT" run $swarm --transport sim --quiet --rounds $rounds --tolerance 0 --checkpoint at-$rounds --checkpoint-every 0 || return 1
    done
    cp at-30/node-4.checkpoint at-50/ &&
        "$P2POPT" run $swarm --transport sim:latency=0.001 --json --checkpoint at-50 --resume --allow-missing >out.json &&
        is "$(json rounds <out.json)" 120 rounds
}
check "one member cannot prevent a resume" false_checkpoint
plan
