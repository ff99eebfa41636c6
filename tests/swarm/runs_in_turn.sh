#!/bin/sh
# Each site starts the tool several times with the same configuration. Each invocation is a separate run.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# site RANK
site() {
    for run in 1 2 3 4 5; do
        timeout 120 "$P2POPT" node --swarm swarm.yaml --rank "$1" --key "node-$1.cert_secret" \
            --output "$1-$run" >"$1-$run.log" 2>&1 || return 1
    done
}
in_turn() {
    "$P2POPT" init --nodes 4 --output . --force --topology path --method cold --problem quadratic:dim=8 "$@" >hints &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" swarm.yaml || return 1
    sites=
    for rank in 0 1 2 3; do
        site $rank &
        sites="$sites $!"
    done
    failed=0
    for pid in $sites; do
        wait "$pid" || failed=1
    done
    [ $failed = 0 ] && ! grep "joining a swarm" ./*.log || { tail -n 3 ./*.log; return 1; }
    for rank in 0 1 2 3; do
        cmp $rank-1/node-$rank.npy $rank-5/node-$rank.npy || return 1
    done
}
check "runs that do all their rounds" in_turn --rounds 30 --tolerance 0
check "runs that end at their tolerance" in_turn --tolerance 1e-6
plan
