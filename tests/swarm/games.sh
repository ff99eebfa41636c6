#!/bin/sh
# Real nodes solve games from their own files, and resume cold-vi from a checkpoint.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# play PROBLEM: runs both nodes on their files game.csv. $ends has the statuses.
play() {
    pids='' ends=''
    "$P2POPT" init --nodes 2 --data game.csv --shard own --problem "$1" --output s --force &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml || return 1
    for i in 0 1; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --key ../s/node-$i.cert_secret --allow-disclosure \
            --limits none --output out --force) >$i.out 2>$i.err &
        pids="$pids $!" started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 100
        ends=$ends$status
    done
    cat 0.out 0.err
}
mkdir 0 1

# The mean of the files is (3 -1; -2 1), with the strategies (3/7, 4/7) and (2/7, 5/7), and the value 1/7.
matrix() {
    printf 'left,right\n4,0\n-5,1\n' >0/game.csv && printf 'left,right\n2,-2\n1,1\n' >1/game.csv
    play matrix-game && is "$ends" 00 statuses && ! grep -i 'warning\|label' 0.err &&
        said 1.out "converged" "duality gap" "1            0.42857" "right        0.71428" "row player: 0.14285"
}
check "own payoffs are averaged" matrix
discloses() {
    said 1.err "it learns the matrix of the game at any size" && said 1/out/sent.jsonl "its Jacobian" &&
        said 0.err "Newton restart" && said 1.out "Newton point" && said 1/out/model.json '"newton_restart": true'
}
check "the consent, both logs and the summary mention the Newton steps" discloses

shapes() {
    echo 7,7 >>1/game.csv
    play matrix-game && is "$ends" 22 statuses && said 0.err "expected matrices of the same shape"
}
check "own payoffs need one shape" shapes

# Two firms with the unit costs 10 and 40 sell at the price 100 - a - b. Each one has only its own row. The
# equilibrium solves 2 a + b = 90 and a + 2 b = 60, so a = 40 and b = 10.
affine() {
    printf 'a,b,q\n2,1,-90\n0,0,0\n' >0/game.csv && printf 'a,b,q\n0,0,0\n1,2,-60\n' >1/game.csv
    play affine-game:set=orthant && is "$ends" 00 statuses &&
        awk '$1 == "a" { a = $2 - 40 } $1 == "b" { b = $2 - 10; n++ } END { exit !(n && a * a + b * b < 1e-6) }' 0.out
}
check "firms find their equilibrium" affine

# solves OUTCOME OPTION...
solves() {
    outcome=$1
    shift
    "$P2POPT" run --quiet --json --topology ring "$@" >result.json && said result.json "\"$outcome\"" &&
        json gap <result.json | awk '{ print; gap = $1 } END { exit !(NR == 1 && gap < 1e-4) }'
}
for seed in 5 6 7 8; do
    check "restarts solve matrix game $seed" \
        solves converged --transport sim --nodes 10 --problem matrix-game --seed $seed --rounds 20000 --tolerance auto
done
while read -r outcome transport problem options; do
    check "epochs solve $problem over $transport $options" \
        solves "$outcome" --nodes 6 --seed 2 --transport "$transport" --problem "$problem" $options </dev/null
done <<END
unchecked sim matrix-game --rounds 2000 --tolerance 0
converged sim matrix-game --dtype f32
converged sim matrix-game --compressor topk:k=25%
converged sim matrix-game --method dyna-cold-vi
converged sim:compute=1ms,slow=10 matrix-game --method cold-vi --straggler-timeout auto
converged sim:latency=20ms,churn=6,churn-every=2,churn-for=2 matrix-game
unchecked sim:latency=20ms,churn=6,churn-every=2,churn-for=2 matrix-game --rounds 4000 --tolerance 0
converged sim bilinear-game:set=(simplex|ball:r=0.2)
END

# The matrix contains the optimality conditions of a linear program. Each of 60 stages passes on at most 90 % of its
# input, and the last output is maximised. The optimality measure stays near 1 for a long time.
plateau() {
    awk 'BEGIN { n = 60; m[n - 1, 2 * n] = -1; m[n, 2 * n] = 100
        for (k = 0; k < n; k++) { m[k, n + k] = 1; m[n + k, k] = -1 }
        for (k = 1; k < n; k++) { m[k - 1, n + k] = -0.9; m[n + k, k - 1] = 0.9 }
        for (i = 0; i < 2 * n; i++) for (k = 0; k <= 2 * n; k++) printf "%g%s", m[i, k], k < 2 * n ? "," : "\n" }' >chain.csv
    "$P2POPT" run --quiet --transport sim --nodes 2 --optimum none --problem affine-game:set=orthant --data chain.csv \
        --second-order no
}
check "the checks do not give up on the plateau of a linear program" plateau

# This skew-symmetric matrix has a condition number of 101, and needs about 22,000 rounds without Newton steps.
spiral() {
    printf '%s\n' 0,1.02,0,1,1 -1.02,0,-1,0,2 0,1,0,1.02,3 -1,0,-1.02,0,5 >skew.csv
    "$P2POPT" run --quiet --transport sim --nodes 2 --optimum none --problem affine-game --data skew.csv --second-order no
}
check "the checks do not give up on a slow spiral" spiral

# Four jobs should start near 900, 300, 1500 and 1200 s after the Unix time 1.8e9, but in order and 600 s apart. All
# three constraints are active, and the mean of 975 is kept, so the starts are 75, 675, 1275 and 1875. The last three
# variables are the multipliers. The run begins at 0, so errors of minutes are tiny relative to the distance
# travelled.
jobs_in_unix_seconds() {
    printf '%s\n' 1,0,0,0,1,0,0,-1800000900 0,1,0,0,-1,1,0,-1800000300 0,0,1,0,0,-1,1,-1800001500 \
        0,0,0,1,0,0,-1,-1800001200 -1,1,0,0,0,0,0,-600 0,-1,1,0,0,0,0,-600 0,0,-1,1,0,0,0,-600 >jobs.csv
    "$P2POPT" run --quiet --transport sim --nodes 2 --optimum none --problem affine-game:set=orthant --data jobs.csv \
        --output jobs >log || return 1
    tail -c 56 jobs/solution.npy | od -A n -v -t f8 | xargs -n 1 |
        awk 'NR <= 4 { print; if (($1 - 1800000075 - 600 * (NR - 1)) ^ 2 > 0.1 ^ 2) exit 1 } END { if (NR != 7) exit 1 }'
}
check "a game from a file has a true verdict far from 0" jobs_in_unix_seconds

# The checkpoints are taken before the first preconditioner, while it is being built, within a restart cycle, and
# during the waves of a convergence check.
resumes() {
    set -- --quiet --force --transport inproc --nodes 4 --topology ring --problem matrix-game --method cold-vi \
        --second-order no
    "$P2POPT" run "$@" --rounds 150 --tolerance 0 --output whole >log || return 1
    for round in 3 14 54 68 71 73; do
        "$P2POPT" run "$@" --rounds $round --tolerance 0 --checkpoint saved$round >log &&
            "$P2POPT" run "$@" --rounds 150 --tolerance 0 --checkpoint saved$round --resume --output rest >log &&
            cmp whole/solution.npy rest/solution.npy || return 1
    done
}
check "measured step sizes resume with the same bytes" resumes

# The checkpoints are taken during the first Newton attempt. No attempt runs near the round limit, so the final
# checkpoint is replaced by the one before it.
repeats_attempt() {
    set -- --quiet --force --transport sim --nodes 4 --topology ring --problem matrix-game --tolerance 0
    "$P2POPT" run "$@" --rounds 300 --output whole >log || return 1
    for round in 72 77 86; do
        "$P2POPT" run "$@" --rounds 140 --checkpoint-every $round --checkpoint attempt$round >log || return 1
        for file in "attempt$round"/*.previous; do
            mv "$file" "${file%.previous}" || return 1
        done
        "$P2POPT" run "$@" --rounds 300 --checkpoint attempt$round --resume --output rest >log || return 1
        for folder in whole rest; do
            tail -c +129 $folder/solution.npy | od -A n -v -t f8 | xargs -n 1 >$folder.txt
        done
        paste whole.txt rest.txt | awk '{ sum += ($1 - $2) ^ 2 } END { exit !(NR > 0 && sum < 1e-18) }' || return 1
    done
}
check "a resumed run reaches the same solution with Newton restart points" repeats_attempt

# Ten rounds are too few, so the run fails. A second call resumes with no round left, and must repeat that verdict.
on_its_way() {
    ! "$P2POPT" run --quiet --transport sim --nodes 2 --problem robust-ls --data sample:heart --batch 4 --rounds 10 \
        --tolerance auto --checkpoint short --resume=auto >log 2>&1 && said log "x is still moving steadily"
}
stays_on_its_way() { on_its_way && on_its_way && said log "nothing left to do"; }
check "a noisy game that ends on its way is no success when it resumes" stays_on_its_way

has_sampled_residual() {
    "$P2POPT" run --transport sim --nodes 2 --problem robust-ls --data sample:heart --batch 16 >log 2>&1 &&
        said log "unchecked: sampled residual" && grep -q 'z - z\*| = 0\.[0-4]' log
}
check "a game with minibatches needs no step size, and reports its sampled residual" has_sampled_residual
plan
