#!/bin/sh
# The size of a build, the libraries that it loads, and the memory of a node. p2popt-build(7) has the results.
#
#     footprint.sh              measures the build in the current folder
#     footprint.sh OPTIONS...   configures, builds and measures the current folder, once for each argument
#
# The node is one of three processes with encrypted sockets, and has 30 entries. The tool runs it if the build has
# one, unless WITHOUT_TOOL is set. It runs for WAIT seconds (5) before its memory is read.
set -eu
tree=$(cd "$(dirname "$0")/../.." && pwd) build=$PWD work=$(mktemp -d) nodes=
trap 'kill $nodes 2>/dev/null || :; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
export LD_LIBRARY_PATH="$build/.libs"
settings="method=cold compressor=qinf:bits=4 problem=quadratic:dim=30 rounds=1000000000 tolerance=0"

stripped_kb() { for file; do strip -o stripped "$file" && cat stripped; done | wc -c | awk '{ printf "%.0f", $1 / 1e3 }'; }

# loaded PROGRAM: the number and the MB of the other libraries.
loaded() {
    ldd "$1" | awk '$3 ~ /^\// && !/libp2popt/ { print $3 }' | xargs stat -L -c %s |
        awk '{ bytes += $1 } END { printf "%d\t%.1f", NR, bytes / 1e6 }'
}

# print_memory: the resident MB of the first of $nodes at its peak, and the part that no other process can share.
print_memory() {
    sleep "${WAIT:-5}"
    set -- $nodes
    awk '$1 == "VmHWM:" || $1 == "RssAnon:" { printf "\t%.1f", $2 * 1024 / 1e6; n++ } END { print ""; exit n != 2 }' "/proc/$1/status"
    kill $nodes
    wait
    nodes=
}

measure_libzmq() (
    printf '#include <unistd.h>\n#include <zmq.h>\nint main(void) { zmq_socket(zmq_ctx_new(), ZMQ_ROUTER); pause(); }\n' >idle.c
    cc idle.c -o idle $(pkg-config --cflags --libs libzmq)
    ./idle &
    nodes=$!
    printf 'one idle socket of libzmq\t0\t0\t%s' "$(loaded idle)"
    print_memory
)

start_program() {
    cc -I"$tree/include" "$tree/tests/small/gossip_swarm.c" -o gossip_swarm -L"$build/.libs" -lp2popt
    program=./gossip_swarm tool_kb=0
    $program 3 keys >keys
    for rank in 0 1 2; do
        $program 3 $rank $settings >/dev/null &
        nodes="$nodes $!"
    done
}

start_tool() {
    program=$build/.libs/p2popt tool_kb=$(stripped_kb "$build/.libs/p2popt" "$build/.libs/p2popt-lab")
    rm -rf swarm
    "$program" init --nodes 3 --output swarm $(printf ' --%s' $settings) >/dev/null 2>&1
    sed -i "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" swarm/swarm.yaml
    for rank in 0 1 2; do
        "$program" node --swarm swarm/swarm.yaml --key swarm/node-$rank.cert_secret >/dev/null 2>&1 &
        nodes="$nodes $!"
    done
}

measure() {
    if grep -q '^am__EXEEXT_[0-9]* = p2popt' "$build/Makefile" && [ -z "${WITHOUT_TOOL-}" ]; then start_tool; else start_program; fi
    printf '%s\t%s\t%s\t%s' "$1" "$(stripped_kb "$build/.libs/libp2popt.so")" "$tool_kb" "$(loaded "$program")"
    print_memory
}

cd "$work"
printf 'build\tlibrary kB\ttool kB\tother libraries\ttheir MB\tresident MB\tprivate MB\n'
measure_libzmq
[ $# -gt 0 ] || measure "$build"
for options; do
    (cd "$build" && "$tree/configure" -q --disable-static $options && make -s V=0) >build.log 2>&1 || { tail build.log; exit 1; }
    measure "$options"
done
