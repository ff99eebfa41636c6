#!/bin/sh
# A sample of the problems of scaled_problems.py. The arguments FIRST COUNT select other seeds.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy' 2>/dev/null; then
    echo "1..0 # SKIP no Python with numpy"
    exit 0
fi
OPENBLAS_NUM_THREADS=1 exec "$PYTHON" "$SRCDIR/tests/campaigns/scaled_problems.py" "$@"
