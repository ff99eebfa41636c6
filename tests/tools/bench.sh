#!/bin/sh
# Runs each benchmark at a tiny size and checks that it prints measurements, whatever their values.
# The arguments select benchmarks.
. "$SRCDIR/tests/lib/swarm_lib.sh"
bench=$SRCDIR/bench
export OPENBLAS_NUM_THREADS=1 PYTHONDONTWRITEBYTECODE=1
# The benchmarks run in a build folder, and write into it. This copy keeps the results of `make bench`.
mkdir bench && ln -s "$BUILDDIR"/bench/*_bench "$BUILDDIR/bench/peers_ring" "$BUILDDIR/bench/faulty_run" \
    "$BUILDDIR/bench/delay_line" bench &&
    ln -s "$P2POPT" "$BUILDDIR/.libs" "$BUILDDIR/python" "$BUILDDIR/Makefile" . || exit 99
number='[0-9][0-9.e+-]*'

part() { "$bench/harness/run-bench.sh" --quick "$1" >table && "$PYTHON" -c 'import json, sys
assert json.load(open("bench/results.json"))["results"]'; }

# prints PATTERN COMMAND...: the command succeeds, and a line matches.
prints() { pattern=$1 && shift && "$@" >out && grep -E "$pattern" out; }
# without_goal COMMAND...: the status 1 means that a goal is missed, unless the command also prints an error.
without_goal() { "$@" 2>errors || { [ $? = 1 ] && ! grep . errors >&2; }; }

# Exact data in the format of NIST.
like_nist() {
    printf 'b1 = 500 250 200 0\nb2 = 0.001 0.004 0.005 0\nData: y x\n'
    awk 'BEGIN { for (x = 50; x <= 600; x += 50) printf "%.15g %d\n", 200 * (1 - exp(-0.005 * x)), x }'
}

battery() { "$PYTHON" "$bench/releases/regressions.py" --battery "$BUILDDIR" "$BUILDDIR" 'easy/12x*' 'table/easy1*' "$@"; }

script() {
    case $1 in
    battery)
        prints '^solved: 3 of 3' battery 'vi-rows/30x*' --skip '*second-order=no' &&
            prints '^Marked: easy.*\(lost\), table.*\(lost\)$' without_goal battery --set-new rounds=5
        ;;
    footprint) prints "^/.*$number\$" env WAIT=0.5 "$bench/memory/footprint.sh" ;;
    loop_gain) prints "^1000 +0\.[0-9]+\$" "$PYTHON" "$bench/methods/loop_gain.py" ;;
    nist)
        like_nist >Misra1a.dat && prints "^acold: 1 of 1 solved" env P2POPT_LIBRARY=.libs/libp2popt.so \
            PYTHONPATH="$SRCDIR/python:python" "$PYTHON" "$bench/problems/nist.py" . acold
        ;;
    plan-on-a-link) prints "^sign( +$number){3}\$" without_goal "$bench/network/plan-on-a-link.sh" sign ;;
    public_vis)
        prints "^2 of 2 solved" env P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH="$SRCDIR/python:python" \
            "$PYTHON" -B "$bench/problems/public_vis.py" . josephy td-grid
        ;;
    feature_speed)
        prints "AdamW alone . $number" env SCALES=0.02 REPEATS=1 P2POPT_LIBRARY="$BUILDDIR/.libs/libp2popt.so" \
            PYTHONPATH="$SRCDIR/python:$BUILDDIR/python:$SRCDIR/python/tests" \
            "$PYTHON" -B "$bench/kernels/feature_speed.py" "$BUILDDIR"
        ;;
    fit_speed)
        prints "softmax.( . $number){5}" env P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH="$SRCDIR/python:python" \
            "$PYTHON" -B "$bench/kernels/fit_speed.py" "$P2POPT" 200x3
        ;;
    site_units) prints "partitions refused" "$PYTHON" -B "$bench/problems/site_units.py" "$P2POPT" 1 ;;
    predict_speed)
        prints "missing values . $number" env ROWS=500 P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH="$SRCDIR/python:python" \
            "$PYTHON" "$bench/kernels/predict_speed.py"
        ;;
    read_speed) prints "^sparse.svm .* scikit-learn $number" env ROWS=100 "$PYTHON" "$bench/kernels/read_speed.py" "$P2POPT" ;;
    regressions)
        prints "^long-vector +CPU seconds( +$number){3}" without_goal \
            "$PYTHON" "$bench/releases/regressions.py" --shrink 100 --repeats 1 "$BUILDDIR" "$BUILDDIR"
        ;;
    sparse)
        prints "^2 of 2 solved" env P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH="$SRCDIR/python:python" \
            "$PYTHON" "$bench/problems/sparse.py" obstacle:8 transport:4
        ;;
    train-digits) prints "^choco-adam +$number %" without_goal env ROUNDS=24 "$bench/training/train-digits.sh" ;;
    wan)
        prints "^\| dsl spam( \| $number / $number){8} \|\$" "$PYTHON" "$bench/wan/table.py" --rows 'dsl spam' --seeds 1 &&
            prints "^\| DDP( \| $number){3} \|\$" env P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH="$SRCDIR/python:python" \
                "$PYTHON" "$bench/wan/training_table.py" --profiles ocean --steps 16 --seeds 1
        ;;
    *) part "$1" ;;
    esac
}

parts=$(sed -n "s/^\(usual\|others\)='\(.*\)'\$/\2/p" "$bench/harness/run-bench.sh")
scripts='battery feature_speed fit_speed footprint loop_gain nist plan-on-a-link predict_speed public_vis read_speed regressions site_units sparse train-digits wan'
[ $# -gt 0 ] || set -- $parts $scripts
for name; do
    case $name in
    link | overhead | plan-on-a-link | torch)
        unshare -rn ip link set lo up 2>/dev/null || { check "$name # SKIP needs network namespaces" true && continue; }
        ;;
    wan) [ "$(id -u)" = 0 ] && [ -c /dev/net/tun ] || { check "$name # SKIP needs root and /dev/net/tun" true && continue; } ;;
    floods) "$PYTHON" -c 'import zmq' 2>/dev/null || { check "$name # SKIP needs pyzmq" true && continue; } ;;
    esac
    check "$name" script "$name"
done

# A file is used if this script or another script of bench/ names it.
all_are_used() {
    for file in "$bench"/*/*.py "$bench"/*/*.sh $(grep -l '^main(' "$bench"/*/*.c); do
        name=$(basename "${file%.*}")
        grep -lw -e "$name" "$SRCDIR/tests/tools/bench.sh" "$bench"/*/*.py "$bench"/*/*.sh | grep -qvxF "$file" || echo "$name never runs"
    done >unused
    ! grep . unused
}
check "no benchmark is left out" all_are_used
plan
