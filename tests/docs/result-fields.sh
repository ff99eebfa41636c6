#!/bin/sh
# p2popt-results(5) has exactly the fields that real runs write.
. "$SRCDIR/tests/lib/swarm_lib.sh"
python3 -B "$SRCDIR/tests/docs/result_fields.py"
