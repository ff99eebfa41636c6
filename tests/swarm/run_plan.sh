#!/bin/sh
# init and the nodes derive the same run plan (method, step size rule and stopping criterion) from the settings, so a
# swarm that init accepts reaches its first round. --max-nodes reserves ranks for members that join later.
. "$SRCDIR/tests/lib/swarm_lib.sh"

table="--data sample:heart --shard own"
game="--problem quadratic-game"

# The nodes listen on files, so no port can be in use.
init() {
    "$P2POPT" init --force --nodes 4 --report-every 1 --output s "$@" >/dev/null 2>init.log &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" s/swarm.yaml
}

is_decided() { grep -q '^round [1-9]' "$1.log" || has_ended "$2"; }

reaches_round_1() {
    consent=
    ! grep -q allow-disclosure init.log || consent=--allow-disclosure
    for rank in 0 1 2 3; do
        : >$rank.log
        "$P2POPT" node --swarm s/swarm.yaml $(data_of s/swarm.yaml) --key s/node-$rank.cert_secret $consent >>$rank.log 2>&1 &
        started="$started $!"
        [ $rank != 0 ] || pid0=$!
    done
    wait_for 120 is_decided 0 "$pid0"
    kill -9 $started
    wait
    started=
    rm -rf s
    grep -q '^round [1-9]' 0.log || { cat 0.log; return 1; }
}

# has_plan TEXT OPTION...: the swarm starts, and node 0 logs this text.
has_plan() {
    line=$1
    shift
    init "$@" || { cat init.log; return 1; }
    reaches_round_1 && said 0.log "$line"
}

check "seats and minibatches have a default method" has_plan "the method is acold," --max-nodes 8 $table --batch 16
check "so have seats and a game" has_plan "cold-vi, the step size is measured" --max-nodes 8 $game
check "seats measure the step size" has_plan "acold, the step size is measured, and the run ends when a convergence check passes" --max-nodes 8 $table
check "seats keep L for a step size that decays" has_plan "follows from a formula, and the run ends after a fixed number of rounds" \
    --max-nodes 8 $table --method cold:schedule=inv,slope=100 --rounds 50 --tolerance 0
check "a robust run waits for a plateau" has_plan "ends when the model has settled" --max-byzantine 1 $table
check "cold keeps its options on a game" has_plan "cold-vi, the step size is given, and the run never ends" \
    $game --method cold:step=0.01 --rounds unlimited
check "dyna-cold names its form for games" has_plan 'method "dyna-cold" runs as "dyna-cold-vi"' $game --method dyna-cold

# If two settings are incompatible for a data set, init also rejects them for a user-defined problem.
is_refused_or_runs() {
    case $* in *game*) problem= ;; *) problem=$table ;; esac
    init "$@" $problem
    case $? in
    0) init "$@" && init "$@" $problem && reaches_round_1 ;;
    2) refused=$((refused + 1)) && cat init.log && ! init "$@" ;;
    *) cat init.log && false ;;
    esac
}

refuses_batch() { ! init --batch 16 --problem "$1" && said init.log "expected a problem with samples"; }
check "init refuses a batch for a built-in problem without samples" refuses_batch quadratic

refused=0
set -- "--max-byzantine 1" "--straggler-timeout auto" "--max-nodes 6" "--rounds unlimited" "--min-nodes 3" "--round-duration 10ms" "--batch 16" \
    "--method cold:schedule=inv,slope=100" "$game"
for first; do
    shift
    for second; do
        check "$first $second is refused, or runs" is_refused_or_runs $first $second
    done
done
# The count is recorded so that a newly refused combination among the 36 does not pass unnoticed.
check "init refuses no further pairs" is $refused 10 "refused pairs"
plan
