#!/bin/sh
# Built-in problems whose columns differ much in size: the methods scale them, and all results keep the units of the data.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ]; then
    echo "1..0 # SKIP the rows need Python"
    exit 0
fi
. "$SRCDIR/tests/lib/swarm_lib.sh"

run() { "$P2POPT" run --transport sim --quiet --json --force "$@" >run.json; }
# near VALUE EXPECTED TOLERANCE: the tolerance is relative.
near() { awk -v a="$1" -v b="$2" -v t="$3" 'BEGIN { print a, b; exit !(a != "" && (a / b - 1) ^ 2 < t ^ 2) }'; }
converges_to() { said run.json '"outcome": "converged"' '"measure": "suboptimality-bound"' && near "$(json objective <run.json)" "$@"; }
entries() { tail -c +129 "$1" | od -An -v -w8 -t f8; }

# ---- sparse words, and three numbers. The minimum is that of `liblinear-train -s 0 -c 1 -e 1e-10`.

"$PYTHON" "$SRCDIR/tests/swarm/word_rows.py" 2000 2000 20 >words.svm
minimum=0.553255575
words() { run --nodes 4 --data words.svm --problem logistic:lambda=5e-4 --optimum none "$@"; }

solves_words() { words --rounds 2000 --tolerance 1e-6 "$@" && converges_to $minimum 2e-6; }
check "the default method solves words with numbers in their own units" solves_words --output words
check "so does the default for fast links" solves_words --links 10gbit,0.05ms
check "so does cold" solves_words --method cold
check "so does dyna-cold" solves_words --method dyna-cold
check "so does acold with floats" solves_words --method acold --dtype f32

# predicts MODEL: the accuracy on the unscaled rows is about 0.85, an empirical value for the converged fit.
predicts() {
    "$P2POPT" predict --model "$1" words.svm 2>&1 >/dev/null | tee accuracy && grep -E 'accuracy 0[.]8(49|5)' accuracy
}
check "the model predicts from the raw columns" predicts words/model.json
warm_start() { words --method cold --rounds 1 --tolerance 0 --warm-start words/model.json && near "$(json objective <run.json)" $minimum 0.1; }
check "a run begins at such a model" warm_start
resumes() {
    words --rounds 40 --tolerance 0 --output whole && words --rounds 17 --tolerance 0 --checkpoint saved &&
        words --rounds 40 --tolerance 0 --checkpoint saved --resume --output resumed && cmp whole/solution.npy resumed/solution.npy
}
check "a resumed run has the same bytes" resumes
given_step() { words --method cold:step=1e-4 --rounds 1 --tolerance 0 --compressor identity --output given && first_step given 1e-4; }
# first_step FOLDER STEP: entry 2002 is the coefficient of the price. At x = 0 its gradient is the mean of -label *
# price / 2, and one round must move it by -STEP times that.
first_step() {
    near "$(entries "$1/solution.npy" | sed -n 2002p)" \
        "$(awk -v step="$2" '{ split($(NF - 1), p, ":"); sum += $1 * p[2] } END { printf "%.12g", step * sum / NR / 2 }' words.svm)" 1e-6
}
check "a given step size refers to the units of the data" given_step

# ---- sites with their own files

# describe DATA OPTION...
describe() {
    rm -rf s
    "$P2POPT" init --nodes 4 --output s --security none --shard own --data "$@" >hints &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
site() {
    rank=$1
    shift
    cd "$rank" && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank "$rank" --limits none --allow-disclosure "$@"
}
run_sites() {
    pids=''
    for i in 0 1 2 3; do
        rm -rf $i/out
        (site $i --output out) >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 120
        is "$status" 0 status || { cat ./?.err; return 1; }
    done
}
# same_entries FILE FILE TOLERANCE: each entry agrees to this relative tolerance, or to 1e-9.
same_entries() {
    entries "$1" >first && entries "$2" | paste first - |
        awk -v t="$3" 'NF != 2 || ($1 - $2) ^ 2 > (t * $2) ^ 2 + 1e-18 { print; bad = 1 } END { exit bad || NR == 0 }'
}
deal() { for i in 0 1 2 3; do mkdir -p $i && awk -v i=$i 'NR % 4 == i' "$1" >"$i/$2"; done; }

deal words.svm mine.svm
# Each site has a quarter of the rows, and so measures different column sizes. With common scales, the sites solve the
# same problem as above, and must reach the same accuracy.
own_words() {
    describe mine.svm --problem logistic:lambda=5e-4 --method acold --rounds 2000 --tolerance 1e-8 && run_sites &&
        predicts 3/out/model.json
}
check "sites with their own LIBSVM files agree on the scales" own_words
# discloses METHOD COUNT: the dry run has this many lines about statistics that are sent for each feature.
discloses() {
    describe mine.svm --problem logistic:lambda=5e-4 --method "$1" && (site 1 --dry-run) >dry && said dry "number of features"
    is "$?,$(grep -c "for each feature" dry)" "0,$2" "lines about the sizes"
}
check "their dry run names the sizes of the features" discloses acold 1
names_means() { discloses acold 1 && said dry "the mean and the variance of"; }
check "and the means of the frequent ones" names_means
hides_single_values() {
    awk 'BEGIN { for (j = 0; j < 16; j++) print j % 2, "1:" 10 + j, (j == 3 ? "2:47.11" : "") }' >few.svm &&
        describe few.svm --problem logistic:lambda=5e-4 --method acold && cp few.svm 1/ &&
        (site 1 --dry-run --limits level-rows=3) >dry &&
        said dry "the mean and the variance of 1 feature"
}
check "but not the mean of a feature of one row" hides_single_values
check "another method sends no sizes" discloses nids 0

# Each site has its own years, and 200 rare levels. Without centring, 3,000 rounds are not enough.
for i in 0 1 2 3; do
    awk -v site=$i 'BEGIN { for (j = 0; j < 300; j++) {
        year = 2000 + 3 * site + j % 7; level = (7 * j + 31 * site) % 200
        print year / 2 + level % 11 + sin(j * j), "1:" year, level + 2 ":1" } }' >$i/years.svm
done
own_years() {
    problem=ridge:lambda=1e-3,intercept=yes
    cat ./?/years.svm >years.svm && "$P2POPT" reference --data years.svm --problem $problem --output all_years >solve.out &&
        describe years.svm --problem $problem --rounds 400 --tolerance 1e-12 && run_sites &&
        same_entries 2/out/node-2.npy all_years/solution.npy 1e-2
}
check "they pool these means, so a column of years costs few rounds" own_years

# ---- dense columns from 1e-3 to 1e5

# table CLASSES: the label is a number, or one of these classes.
table() {
    awk -v classes="$1" 'function uniform() { state = state * 48271 % 2147483647; return 2 * state / 2147483647 - 1 }
    BEGIN {
        state = 4711
        for (i = 0; i < 120; i++) {
            row = ""; sum = 1 + uniform(); common = uniform()
            for (j = 0; j < 5; j++) { a = uniform() + common / 2 + 0.3; sum += (j - 1.5) * a; row = row "," a * 10 ^ (2 * j - 3) }
            print (classes ? (sum > 0.5) + (classes > 2 && sum > 3) : sum) row
        }
    }'
}
table 0 >numbers.csv
table 2 >two.csv
table 3 >three.csv

# agrees FILE PROBLEM [TOLERANCE]: acold has the solution of the solver for one machine.
agrees() {
    "$P2POPT" reference --data "$1" --problem "$2" --output solved --force >solve.out &&
        run --nodes 4 --data "$1" --problem "$2" --method acold --optimum none --rounds 1500 --tolerance 0 --output got &&
        same_entries got/solution.npy solved/solution.npy "${3:-1e-4}"
}
for problem in ridge:lambda=0.01 ridge:lambda=0.01,intercept=no huber; do
    check "$problem has the solution of one machine" agrees numbers.csv $problem
done
check "logistic has the solution of one machine" agrees two.csv logistic:lambda=0.01
# Only the penalty determines the sum of a column's weights over the classes. The error in that sum is 3e-5 to 3e-4,
# depending on the seed.
check "softmax has the solution of one machine" agrees three.csv softmax:lambda=0.01 5e-4
# The minima and the intercepts come from a coordinate descent with NumPy.
has_solution() {
    agrees numbers.csv "$1" && near "$(json objective <run.json)" "$2" 1e-12 &&
        near "$(entries got/solution.npy | tail -n 1)" "$3" 1e-7
}
check "both solve the lasso" has_solution lasso:lambda=0.05 0.5668340038202114 0.720762382
check "both solve the elastic net" has_solution elastic-net:l1=0.05,l2=0.01 0.5668344861196241 0.7207677549

# Without bounds, the first two entries are negative, and the third one is above 0.01. The bounds -2^-13 and 2^-7 are
# exact in binary, so the third entry must equal the upper one.
bounded() {
    run --nodes 4 --data numbers.csv --problem ridge:lambda=0.01,intercept=no --optimum none --rounds 500 --tolerance 0 --output got \
        --method 'acold:prox=(box:lo=-0.0001220703125,hi=0.0078125)' &&
        entries got/solution.npy | awk '{ print; bad += $1 < -0.0001220703125 || $1 > 0.0078125 }
            NR == 3 { bad += $1 != 0.0078125 } END { exit bad || NR != 5 }'
}
check "bounds keep their units" bounded
own_tables() {
    deal numbers.csv mine.csv && describe mine.csv --problem lasso:lambda=0.05 --method acold --rounds 1500 --tolerance 0 &&
        run_sites && agrees numbers.csv lasso:lambda=0.05 && same_entries 2/out/node-2.npy solved/solution.npy 1e-4
}
check "sites with their own tables have that solution too" own_tables

# ---- the verdict on raw columns. Source of the rows: Longley, JASA 62, 1967

cat >longley.csv <<EOF
y,x1,x2,x3,x4,x5,x6
60323,83.0,234289,2356,1590,107608,1947
61122,88.5,259426,2325,1456,108632,1948
60171,88.2,258054,3682,1616,109773,1949
61187,89.5,284599,3351,1650,110929,1950
63221,96.2,328975,2099,3099,112075,1951
63639,98.1,346999,1932,3594,113270,1952
64989,99.0,365385,1870,3547,115094,1953
63761,100.0,363112,3578,3350,116219,1954
66019,101.2,397469,2904,3048,117388,1955
67857,104.6,419180,2822,2857,118734,1956
68169,108.4,442769,2936,2798,120445,1957
66513,110.8,444546,4681,2637,121950,1958
68655,112.6,482704,3813,2552,123366,1959
69564,114.2,502601,3931,2514,125368,1960
69331,115.7,518173,4806,2572,127852,1961
70551,116.9,554894,4007,2827,130081,1962
EOF
# The minimum comes from rational arithmetic.
longley() {
    run --nodes "$1" --topology ring --data csv:label=y:longley.csv --problem ridge:lambda=0.001 --optimum none \
        --method newton-tracking && converges_to 27753.544515270645 1e-8
}
for nodes in 1 2 4; do
    check "a ridge regression with an intercept ends by a bound, with $nodes nodes" longley $nodes
done
# With floats, the bound of this problem stalls at a value that proves nothing.
no_false_success() {
    run --nodes 2 --data csv:label=y:longley.csv --problem ridge:lambda=0.001,intercept=no --optimum none --dtype f32 \
        --method newton-tracking
    said run.json '"outcome": "not converged"' '"measure": "suboptimality-bound"'
}
check "a bound that stalls far above the rounding error of f is no success" no_false_success
plan
