#!/bin/sh
# The build for arm64 in BUILDDIR runs under EMULATOR, together with the build for x86-64 in NATIVE.
arm64=$BUILDDIR
BUILDDIR=$NATIVE
P2POPT=$NATIVE/p2popt
. "$SRCDIR/tests/lib/swarm_lib.sh"

# The wrapper of libtool cannot start an emulator.
printf '#!/bin/sh\nLD_LIBRARY_PATH=%s exec %s %s "$@"\n' "$arm64/.libs" "$EMULATOR" "$arm64/.libs/p2popt" >arm64-tool
chmod +x arm64-tool

is_arm64() { readelf -h "$arm64/.libs/p2popt" | grep AArch64 && readelf -h "$NATIVE/.libs/p2popt" | grep X86-64; }
check "the two builds are for arm64 and x86-64" is_arm64

# ---- A sender and its neighbours keep equal references only if they decode a message to the same bytes.

decoded_equally() {
    "$@" encode >messages && "$NATIVE/decoded_messages" <messages >x86-64.txt &&
        $EMULATOR "$arm64/decoded_messages" <messages >arm64.txt && [ -s arm64.txt ] && diff x86-64.txt arm64.txt
}
check "both decode the messages of x86-64 to the same bytes, for every compressor" decoded_equally "$NATIVE/decoded_messages"
check "and also the messages of arm64" decoded_equally $EMULATOR "$arm64/decoded_messages"

replayed_equally() {
    "$@" record >trips && "$NATIVE/replayed_trips" <trips >x86-64.txt &&
        $EMULATOR "$arm64/replayed_trips" <trips >arm64.txt && [ -s arm64.txt ] && diff x86-64.txt arm64.txt
}
check "both compute the same L-BFGS steps from the messages of x86-64" replayed_equally "$NATIVE/replayed_trips"
check "and from those of arm64" replayed_equally $EMULATOR "$arm64/replayed_trips"

# ---- Swarms of four processes over TCP with CURVE.

# run_swarm FOLDER TOOL...: node i runs the i-th tool.
run_swarm() {
    folder=$1 rank=0 nodes=
    shift
    for tool; do
        "$tool" node --swarm swarm/swarm.yaml --key swarm/node-$rank.cert_secret --output "$folder" --force \
            >node-$rank.out 2>&1 &
        nodes="$nodes $!" started="$started $!" rank=$((rank + 1))
    done
    for pid in $nodes; do
        ends "$pid" 300
        is "$status" 0 "status of a node" || { tail -n 5 node-*.out; return 1; }
    done
}

entries() { tail -c $((13 * 8)) "$1" | od -A n -v -t f8 -w8; }
is_near_optimum() {
    entries "$1" >found && entries optimum.npy | paste found - |
        awk '{ print; far += !(($1 - $2) ^ 2 < 1e-16) } END { exit far > 0 || NR != 13 }'
}

# mixed_swarm PROBLEM OPTION...: every second node is arm64. Each node must reach the optimum of the central solver.
mixed_swarm() {
    problem="--problem $1 --data sample:heart --nodes 4"
    shift
    rm -rf swarm && "$P2POPT" reference $problem --output optimum.npy --force &&
        "$P2POPT" init $problem --output swarm --round-timeout 120 --connect-timeout 120 "$@" &&
        run_swarm mixed "$P2POPT" ./arm64-tool "$P2POPT" ./arm64-tool || return 1
    for rank in 0 1 2 3; do
        is_near_optimum mixed/node-$rank.npy || return 1
    done
}

# One different bit in a reference would change the later messages.
equals_pure_swarm() {
    run_swarm pure "$P2POPT" "$P2POPT" "$P2POPT" "$P2POPT" || return 1
    for rank in 0 1 2 3; do
        cmp mixed/node-$rank.npy pure/node-$rank.npy || return 1
    done
}

check "a mixed ring with 2 bits reaches the optimum" \
    mixed_swarm ridge:lambda=0.1 --topology ring --method cold --compressor qinf:bits=2 --rounds 500 --tolerance 0
check "its nodes have the bytes of a swarm without arm64" equals_pure_swarm
check "a mixed star with top-k and a logistic loss reaches the optimum" \
    mixed_swarm logistic:lambda=0.1 --topology star --method ef21 --compressor topk:k=30% --rounds 500 --tolerance 0
check "so does a method whose parameters come from the eigenvalues of LAPACK" \
    mixed_swarm ridge:lambda=0.1 --topology complete --method beer --compressor qsgd:levels=4 --rounds 1000 --tolerance 0
check "so does the method of Newton, which sums Hessians" \
    mixed_swarm logistic:lambda=0.1 --topology complete --method proximal-newton --rounds 30 --tolerance 0
stays_with_lbfgs() { mixed_swarm "$@" && ! grep -e acold -e 'different steps' node-*.out; }
check "so does the default method, without a hand-over" stays_with_lbfgs logistic:lambda=0.1 --tolerance 1e-19
plan
