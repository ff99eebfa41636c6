#!/bin/sh
# Installs the project, and runs the commands at the top of examples/train.py.
"$PYTHON" -c 'import importlib.util as u; assert u.find_spec("torch")' 2>/dev/null || { echo "1..0 # SKIP no torch" && exit 0; }
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/readme_lib.sh"

sed -n 's/^    \$ //p' "$SRCDIR/examples/train.py" >script
check "the example runs" runs
check "both nodes learn the whole plane" is "$(grep -c 'accuracy 0\.9[0-9]* on the whole plane' output)" 2 "nodes above 0.9"
plan
