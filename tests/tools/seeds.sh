#!/bin/sh
# compressor_seeds writes the fuzzing seeds of one compressor, and leaves the rest of the corpus alone.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# The name of powersgd is a prefix of powersgd+, and that of topk occurs inside the specs of other compressors.
writes_only() { mkdir "$1" && "$BUILDDIR/compressor_seeds" "$1" "$1" && is "$(ls "$1")" "$1" folders && [ -s "$1/$1/$1" ]; }
check "the seeds of topk are written alone" writes_only topk
if "$P2POPT" list compressors | grep -q '^powersgd '; then
    check "the seeds of powersgd are written alone" writes_only powersgd
fi

refuses() { mkdir empty && ! "$BUILDDIR/compressor_seeds" empty tpok && ! "$BUILDDIR/compressor_seeds" empty && rmdir empty; }
check "an unknown or missing name writes nothing" refuses
plan
