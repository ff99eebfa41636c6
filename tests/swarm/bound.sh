#!/bin/sh
# Random problems: the bound that ends a run is never below f - f*. The run does not know f*; p2popt reference computes it.
# BOUND_COUNT sets the number of problems, and BOUND_SEED the first seed.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# draw SEED: write random data to t.svm, and print the number of nodes, the problem, the tolerance and other options.
draw() {
    awk -v seed="$1" '
    function uniform() { state = state * 48271 % 2147483647; return state / 2147483647 }
    function one_of(text, words, count) { count = split(text, words, " "); return words[1 + int(uniform() * count)] }
    BEGIN {
        state = seed * seed * 7919 % 2147483647; uniform(); uniform()
        largest = one_of("0 0 0.5 1 3 6")
        for (j = 1; j <= 4; j++) scale[j] = 10 ^ (largest * (j - 1) / 3)
        for (i = 0; i < 72; i++) {
            row = ""; sum = 4 * uniform() - 2
            for (j = 1; j <= 4; j++) { a = 2 * uniform() - 1; sum += a; row = row " " j ":" a * scale[j] }
            print (sum > 0.3 ? 1 : -1) row >"t.svm"
        }
        method = one_of("cold dyna-cold lead nids beer diana")
        if (method == "cold" && seed % 2) method = "acold"
        model = one_of("logistic logistic ridge huber svm softmax" ((method == "diana" || method == "acold") && largest < 3 ? " lasso lasso" : ""))
        printf "%d %s:lambda=%g", one_of("3 4 6"), model, 10 ^ (-6 * uniform())
        intercept = model == "softmax" ? "" : ",intercept=" one_of("yes no")
        if (method == "dyna-cold" && intercept ~ /yes/) method = method ":decay=0.99"
        printf "%s %s", intercept, one_of("1e-2 1e-4 1e-7 1e-10")
        printf " --method %s --batch %d --dtype %s", method, one_of(method == "acold" ? "0" : "0 0 0 6"), one_of("f64 f64 f32")
        print " --topology " one_of(method == "diana" ? "star complete" : "ring path star complete")
    }'
}

# holds SEED [TOLERANCE]: a run that claims convergence must have f - f* <= bound <= tolerance, where the bound is its
# optimality measure. A run that reports a missed tolerance passes too. The file "reached" gets a line for each success.
holds() {
    given=${2-}
    set -- $(draw "$1")
    echo "$*"
    task="--nodes $1 --problem $2 --data t.svm --shard contiguous --json" tolerance=${given:-$3}
    shift 3
    "$P2POPT" run $task "$@" --tolerance "$tolerance" --rounds 1500 --transport sim --optimum none --quiet >run.json
    case $?,$(json verdict <run.json | json success) in
    0,true) echo >>reached ;;
    1,false) return 0 ;;
    *) return 1 ;;
    esac
    "$P2POPT" reference $task >solve.json || return 1
    echo "$(json objective <run.json) $(json objective <solve.json) $(json verdict <run.json | json optimality) $tolerance" |
        awk '{ print "f - f* =", $1 - $2, "bound", $3; exit !(NF == 4 && $1 - $2 <= $3 + 1e-15 && $3 <= $4) }'
}

count=${BOUND_COUNT:-40} first=${BOUND_SEED:-1}
for seed in $(seq "$first" $((first + count - 1))); do
    check "problem $seed" holds "$seed"
done
stays_finite() { holds 150 1e-30 && is "$(json end <run.json)" rounds end; }
check "the range of dyna-cold does not grow if 1 - decay is below the precision of floats" stays_finite
echo "# $(wc -l <reached) of $count runs have reached their tolerance"
check "at least a quarter of the runs reach their tolerance" test "$(wc -l <reached)" -ge $((count / 4))

# A checkpoint includes the convergence check in progress, so the interruptions are timed to hit its waves. A run
# can continue without checks only if it has no preconditioner, for example because its step size is given.
resumes() {
    set -- --nodes 6 --topology ring --method cold --problem quadratic:dim=129 --transport sim --quiet --tolerance 1e-9
    "$P2POPT" run "$@" --rounds 2000 --output whole --force || return 1
    for rounds in 8 12 16 20 24 2000; do
        "$P2POPT" run "$@" --rounds $rounds --checkpoint saved --resume=auto --output pieces
    done
    cmp whole/solution.npy pieces/solution.npy &&
        "$P2POPT" run "$@" --tolerance 1e-13 --rounds 2000 --checkpoint saved --resume &&
        "$P2POPT" run "$@" --step 0.1 --rounds 2000 --checkpoint given &&
        "$P2POPT" run "$@" --step 0.1 --tolerance 0 --rounds 2000 --checkpoint given --resume
}
check "a resumed run returns the same point, and can have another tolerance" resumes

small() { "$P2POPT" run --nodes 4 --method cold --problem quadratic --transport sim --quiet --resume=auto "$@" 2>small.err; }
# The first run saves a checkpoint with a preconditioner, and fails only because 30 rounds are too few. Tolerance 0
# switches off the convergence checks, and with them the preconditioner.
keeps_its_kind() {
    ! small --checkpoint precond --rounds 30 --tolerance auto || return 1
    ! small --checkpoint precond --rounds 60 --tolerance 0 || return 1
    said small.err "contains a preconditioner, which requires convergence checks" || return 1
    small --checkpoint precond || return 1
    small --checkpoint plain --rounds 30 --tolerance 0 || return 1
    ! small --checkpoint plain && said small.err "a run without a preconditioner"
}
check "a small problem resumes as it was saved, with or without a preconditioner" keeps_its_kind
plan
