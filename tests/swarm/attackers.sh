#!/bin/sh
# Attackers in a swarm: honest nodes end near their optimum by a rule, and by the mean they do not.
. "$SRCDIR/tests/swarm_lib.sh"

# A short timeout would also exclude an honest process that stands still for a moment.
network="--transport tcp --round-timeout 10"

# The honest nodes of this swarm wait for four real timeouts, so it runs beside the other tests.
"$P2POPT" run --nodes 5 --data sample:breast-cancer --problem logistic:lambda=0.01 --shard shuffled --max-byzantine 1 \
    --rounds 100 --tolerance 0 $network --byzantine false-post:kind=silent@1 --quiet >silent.out 2>silent.err &
silent=$! started=$!

# run_with RULE ATTACK OUT: ten nodes, two of them attackers.
run_with() {
    "$P2POPT" run --nodes 10 --topology complete --method robust-choco:gossip=1,step=1 --compressor qinf:bits=4 \
        --aggregator "$1" --problem logistic:lambda=1e-2 --data sample:heart --shard shuffled --rounds 100 --tolerance 0 \
        $network --byzantine "$2@3,6" --json --quiet >"$3.json" 2>"$3.err"
}

# between LOW HIGH OUT: the gap that honest nodes are left with.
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

# is_silent_in_the_post: the others prove their model without that site.
is_silent_in_the_post() {
    ends $silent 300 && started='' && is "$status" 0 status || { cat silent.out silent.err; return 1; }
    tr '\n' ' ' <silent.out | grep 'the relative excess loss is at most .* excludes *site *1'
}
check "real nodes end with a figure if an attacker is silent in the post" is_silent_in_the_post
plan
