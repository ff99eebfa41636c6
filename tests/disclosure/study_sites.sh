#!/bin/sh
# The tests of sites.py. An argument selects those with this text in their names.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy' 2>/dev/null; then
    echo "1..0 # SKIP no Python with numpy"
    exit 0
fi
export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"
OPENBLAS_NUM_THREADS=1 exec "$PYTHON" -B "$SRCDIR/tests/disclosure/sites.py" "$@"
