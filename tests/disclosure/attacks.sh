#!/bin/sh
# The attacks of attacks.py. The argument TABLES repeats them on more tables.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy' 2>/dev/null; then
    echo "1..0 # SKIP no Python with numpy"
    exit 0
fi
OPENBLAS_NUM_THREADS=1 exec "$PYTHON" -B "$SRCDIR/tests/disclosure/attacks.py" "$@"
