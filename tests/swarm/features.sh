#!/bin/sh
# Runs every cell of the table in p2popt-features(7).
. "$SRCDIR/tests/lib/swarm_lib.sh"

features() { python3 "$SRCDIR/tests/swarm/features.py" "$@" </dev/null; }

features --list >cells || exit 99
while IFS=: read -r problem feature stated; do
    check "$problem with $feature: $stated" features "$problem" "$feature"
done <cells
plan
