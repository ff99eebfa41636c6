#!/bin/sh
# Under a memory limit, a program works or fails at once. OpenBLAS would spin, which the limit on CPU time then ends.
# shellcheck disable=SC3045 # dash, bash and BusyBox all have these options of ulimit.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if grep -q __asan_init "$BUILDDIR/.libs/libp2popt.so"; then
    echo "1..0 # SKIP the sanitizers reserve terabytes of addresses"
    exit 0
fi
unset OPENBLAS_NUM_THREADS

# limited OPTION KIBIBYTES COMMAND...
limited() { (ulimit "$1" "$2" && ulimit -t 30 && shift 2 && exec timeout 120 "$@") >out 2>&1; }
small_run() {
    limited "$@" "$P2POPT" --version && limited "$@" "$P2POPT" reference --problem logistic --data sample:heart &&
        limited "$@" "$P2POPT" run --nodes 8 --topology complete --data sample:heart --method acold
    status=$?
    cat out
    [ $status = 0 ] && said out "converged after"
}
check "real nodes converge within 64 MB of data" small_run -d 62500
check "and within 200 MB of addresses" small_run -v 200000

application() {
    cc -I"$SRCDIR/include" -I"$BUILDDIR/include" "$SRCDIR/tests/swarm/limited_application.c" -o application \
        -L"$BUILDDIR/.libs" -lp2popt -lm || return 1
    LD_LIBRARY_PATH=$BUILDDIR/.libs limited -d 62500 ./application || { cat out && false; }
}
check "an application that needs a dense Hessian works within 64 MB of data" application

# fails_with TEXT OPTION...
fails_with() {
    text=$1 && shift
    limited -d 62500 "$P2POPT" run --transport sim --nodes 3 --rounds 2 --tolerance 0 "$@"
    is $? 1 "exit status" && said out "no memory" "$text"
}
check "a large problem fails with the size that it needs" fails_with "80000000 bytes" --problem quadratic:dim=10000000
check "a compressor that needs LAPACK names its size" \
    fails_with "OpenBLAS needs 302 MB" --data sample:digits --problem mlp --method dgd:step=0.1 --compressor lowrank

# Somewhere in this range, each of a node's threads is the first that cannot start. ZeroMQ aborts if an allocation
# of its own fails, and the other node then rightly waits, as after any crash.
never_hangs() {
    for kibibytes in $(seq 8000 1000 18000); do
        limited -d "$kibibytes" timeout 20 "$P2POPT" run --nodes 2 --data sample:heart
        [ $? -le 1 ] || grep -q "FATAL ERROR: OUT OF MEMORY" out || { echo "with $kibibytes KiB:" && cat out && return 1; }
    done
}
check "under a tiny limit, real nodes end by themselves" never_hangs

has_room() { limited -d 500000 "$P2POPT" doctor; said out "OpenBLAS"; }
check "OpenBLAS is used if it fits" has_room
plan
