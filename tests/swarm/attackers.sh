#!/bin/sh
# Byzantine nodes. With a robust aggregator the honest nodes end near the optimum of their own data, and with the
# plain mean they do not. ATTACK@RANKS selects the attackers. The limits on f - f* are empirical.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# A short timeout would also exclude an honest process that stands still for a moment.
network="--transport tcp --round-timeout 10"

# The honest nodes of this swarm wait for four real timeouts, so it runs beside the other tests.
"$P2POPT" run --nodes 5 --data sample:breast-cancer --problem logistic:lambda=0.01 --shard shuffled --max-byzantine 1 \
    --rounds 100 --tolerance 0 $network --attack false-post:kind=silent@1 --quiet >silent.out 2>silent.err &
silent=$! started=$!

# run_with RULE ATTACK OUT: ten nodes, two of them attackers.
run_with() {
    "$P2POPT" run --nodes 10 --topology complete --method robust-choco:gossip=1,step=1 --compressor qinf:bits=4 \
        --aggregator "$1" --problem logistic:lambda=1e-2 --data sample:heart --shard shuffled --rounds 100 --tolerance 0 \
        $network --attack "$2@3,6" --json --quiet >"$3.json" 2>"$3.err"
}

# between LOW HIGH OUT: the honest nodes' final f - f* lies in this range.
between() {
    gap=$(json gap <"$3.json") || { cat "$3.err"; return 1; }
    echo "gap $gap"
    awk -v low="$1" -v high="$2" -v gap="$gap" 'BEGIN { exit !(gap >= low && gap <= high) }'
}

# breaks_the_mean ATTACK
breaks_the_mean() {
    run_with nna:f=2 "$1" rule && between 0 1e-2 rule || return 1
    run_with mean "$1" mean # its status is 1 if the model is worse than none
    between 0.1 1e9 mean
}
for attack in sign-flip:scale=5 equivocate:offset=20 shift:offset=20; do
    check "$attack breaks the mean, and not nna" breaks_the_mean $attack
done

# tolerates ATTACK
tolerates() {
    run_with nna:f=2 "$1" rule && between 0 1e-2 rule && is "$(json nodes_lost <rule.json)" 0 "nodes lost"
}
for attack in alie dissensus garbage-bytes; do
    check "$attack leaves the honest nodes near their optimum" tolerates $attack
done
# The honest nodes wait for these attackers until a timeout, so they use the virtual clock.
network="--transport sim --round-timeout 1"
for attack in nan silent replay; do
    check "$attack leaves the honest nodes near their optimum" tolerates $attack
done

# Two tiny steps cannot reach the tolerance, so the run succeeds only if the nodes refit the model at its end. Node 4
# sends false vectors and false final statistics, and must be excluded.
refits_under_attack() {
    mkdir refit && "$P2POPT" init --nodes 5 --output refit --max-byzantine 1 --data sample:heart --shard shuffled \
        --problem logistic:lambda=0.1 --method byz-ef21:step=1e-6 --rounds 2 --tolerance auto --round-timeout 10 \
        --port-base 28960 >refit/hints || return 1
    for rank in 0 1 2 3 4; do
        set -- --swarm refit/swarm.yaml --rank $rank --key refit/node-$rank.cert --output refit/$rank
        [ $rank != 4 ] || set -- "$@" --attack sign-flip+false-post:kind=nan
        "$P2POPT" node "$@" >refit/$rank.log 2>&1 &
        track "$rank"
    done
    for rank in 0 1 2 3; do
        ends "$(pid_of "$rank")" 120
        is "$status" 0 "status of node $rank" || { cat refit/$rank.log; return 1; }
        cmp refit/0/node-0.npy refit/$rank/node-$rank.npy || return 1
    done
    ends $! 120
    started=$silent
    is "$status" 1 "status of the excluded node" && said refit/4.log "cannot accept the model" || return 1
    json verdict <refit/0/model.json | tr -d ' \n' | grep -F '"included","excluded"]'
}
check "real nodes end a refit with identical models despite an attacker" refits_under_attack

torus_node() {
    rank=$1
    shift
    "$P2POPT" node "torus/$rank.csv" --swarm torus/swarm.yaml --rank "$rank" --allow-disclosure \
        --key "torus/node-$rank.cert" --output "torus/$rank" "$@" >"torus/$rank.log" 2>&1 &
    track "$rank"
}

# Each site has a table in raw units, whose labels have noise with an RMSE of 0.29. The attacker is a neighbour of node 1.
# check_robust_stop.c adds a restart and a stop on the virtual clock.
fits_raw_tables_on_a_torus() {
    mkdir torus && "$P2POPT" init --nodes 9 --output torus --topology torus --max-byzantine 1 --shard own \
        --data csv:label=y,scale=none:site.csv --problem least-squares --rounds 100 --tolerance 0.25 \
        --round-timeout 10 --port-base 28960 >torus/hints || return 1
    honest="0 1 2 3 5 6 7 8"
    for rank in $honest 4; do
        awk -v state=$((rank + 1)) 'function uniform() { return (state = state * 16807 % 2147483647) / 2147483647 }
            BEGIN { print "pressure,flow,y"
                for (i = 0; i < 100; i++) {
                    pressure = 1000 + 30 * uniform(); flow = uniform() / 100
                    print pressure "," flow "," pressure / 5 + 700 * flow + uniform() } }' >"torus/$rank.csv"
    done
    for rank in $honest; do torus_node "$rank"; done
    torus_node 4 --attack sign-flip
    attacker=$!
    for rank in $honest; do
        ends "$(pid_of "$rank")" 120
        is "$status" 0 "status of node $rank" || { tail -n 30 "torus/$rank.log"; return 1; }
        said "torus/$rank/model.json" '"certificate": "valid"' && cmp torus/0/node-0.npy "torus/$rank/node-$rank.npy" || return 1
    done
    ends "$attacker" 120
    started=$silent
    { head -n 1 torus/0.csv && for rank in $honest; do tail -n +2 "torus/$rank.csv"; done; } >torus/pooled.csv
    rmse=$("$P2POPT" predict --json --model torus/1/model.json --output torus/predictions.csv torus/pooled.csv | json rmse)
    # The normal equations of the centred columns give the least RMSE on the rows of the honest sites.
    awk -F, -v rmse="$rmse" 'function c(i, k) { return product[i, k] / n - sum[i] * sum[k] / n / n }
        NR > 1 { n++; for (i = 1; i <= 3; i++) { sum[i] += $i; for (k = 1; k <= 3; k++) product[i, k] += $i * $k } }
        END { explained = c(2, 2) * c(1, 3) ^ 2 - 2 * c(1, 2) * c(1, 3) * c(2, 3) + c(1, 1) * c(2, 3) ^ 2
            least = sqrt(c(3, 3) - explained / (c(1, 1) * c(2, 2) - c(1, 2) ^ 2))
            print rmse, least; exit !(rmse > 0.999 * least && rmse < 1.01 * least) }' torus/pooled.csv
}
check "real nodes fit raw tables on a torus despite an attacker" fits_raw_tables_on_a_torus

# Site 0 has a misspelt column, so its node refuses its file. check_sparse_certificate.c has the other faults. The
# labels are 2 a plus noise, so the other sites must find a coefficient near 2.
starts_without_a_misconfigured_site() {
    mkdir start || return 1
    for rank in 0 1 2 3; do
        awk -v rank=$rank 'BEGIN { print (rank ? "a,y" : "aa,y")
            for (i = 100 * rank; i < 100 * rank + 100; i++) print sin(i * i) "," 2 * sin(i * i) + cos(i) / 10 }' >start/$rank.csv
    done
    "$P2POPT" init start/1.csv --label y --nodes 4 --output start --max-byzantine 1 --return-timeout 10 \
        --port-base 28960 >start/hints || return 1
    for rank in 0 1 2 3; do
        "$P2POPT" node start/$rank.csv --swarm start/swarm.yaml --key start/node-$rank.cert_secret --allow-disclosure \
            --output start/$rank >start/$rank.log 2>&1 &
        track "$rank"
    done
    for rank in 0 1 2 3; do
        ends "$(pid_of "$rank")" 120
        [ $rank = 0 ] || is "$status" 0 "status of node $rank" || { cat start/$rank.log; return 1; }
    done
    started=$silent
    said start/1.log "lacks node 0" "could still tolerate: 0 of 1" || return 1
    json coefficients <start/1/model.json | tr -c '0-9.e-' ' ' | awk '{ print; exit !($1 > 1.95 && $1 < 2.05) }'
}
check "real nodes start without a site that has a wrong file" starts_without_a_misconfigured_site

# This is the run that was started at the top of the file. The other nodes certify their model without site 1.
is_silent_in_the_post() {
    ends $silent 300 && started='' && is "$status" 0 status || { cat silent.out silent.err; return 1; }
    tr '\n' ' ' <silent.out | grep 'the relative excess loss is at most .* excludes *site *1'
}
check "real nodes report an error bound if an attacker withholds its final statistics" is_silent_in_the_post
plan
