#!/bin/sh
# The same seed gives the same bytes. Each line of results.txt is a short simulated run:
#
#     DIGEST BITS BYTES METHOD TOPOLOGY PROBLEM [OPTION]...
#
# DIGEST is the checksum of solution.npy, BITS and BYTES are sent per node. A refused run has "status N -" instead.
# `results.sh --record` prints the table with the present results. The commit gives the reason for each changed line.
# messages.txt has digests of the messages, as message_digests.c prints them.
table=$SRCDIR/tests/recorded/results.txt
if [ "$(uname -m)" != x86_64 ]; then
    echo "1..0 # SKIP the results of BLAS are recorded for x86_64"
    exit 0
fi
# The kernels of OpenBLAS differ in their rounding errors.
export OPENBLAS_CORETYPE=Nehalem OPENBLAS_NUM_THREADS=1
. "$SRCDIR/tests/lib/swarm_lib.sh"
set -f

result() {
    "$P2POPT" run --transport sim --nodes 5 --rounds 12 --tolerance 0 --optimum none --quiet --allow-missing --search no \
        --output out --force "$@" >/dev/null 2>&1 ||
        { echo "status $? -"; return; }
    cksum <out/solution.npy | awk -F '[ ,:}]+' '
        NR == 1 { digest = $1 }
        { for (i = 1; i < NF; i++) value[$i] = $(i + 1) }
        END { printf "%s %.1f %.1f\n", digest, value["\"bits_per_node\""], value["\"bytes_per_node\""] }' - out/run.jsonl
}

record() {
    while read -r _ _ _ method topology problem options; do
        echo $(result --method "$method" --topology "$topology" --problem "$problem" $options) \
            "$method" "$topology" "$problem" $options
    done <"$table"
}

lists_every_method() {
    "$P2POPT" list methods --json | sed -n 's/.*"name": *"\([^"]*\)".*/\1/p' |
        grep -vx admm >names # it solves only user-defined problems
    cut -d ' ' -f 4 "$table" >recorded
    [ -s names ] && ! grep -vxFf recorded names
}

if [ "$1" = --record ]; then
    record
    exit
fi
record >results.txt
check "solutions, bits and bytes are the recorded ones" diff "$table" results.txt
"$BUILDDIR/message_digests" <"$SRCDIR/tests/recorded/messages.txt" >messages.txt
check "the messages are the recorded ones" diff "$SRCDIR/tests/recorded/messages.txt" messages.txt
check "every method has a recorded result" lists_every_method
plan
