#!/bin/sh
# The quick tests of the Python package, which need no large package; see python/tests/conftest.py.
# Arguments go to pytest, in python/tests. Its report goes to standard error.
# `python.sh --record VERSION` instead records the stored files of this release.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy, pytest' 2>/dev/null; then
    echo "1..0 # SKIP no Python with cffi, numpy and pytest"
    exit 0
fi
if grep -q __asan_init "$BUILDDIR/.libs/libp2popt.so"; then
    echo "1..0 # SKIP Python cannot load a library with sanitizers"
    exit 0
fi
. "$SRCDIR/tests/lib/fixed_kernels.sh"
export P2POPT_LIBRARY="$BUILDDIR/.libs/libp2popt.so" PYTHONPATH="$SRCDIR/python:$BUILDDIR/python:$SRCDIR/tests:$SRCDIR/tests/lib"
export PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1 OMP_NUM_THREADS=1
[ "$1" != --record ] || exec "$PYTHON" "$SRCDIR/python/tests/stored.py" "$SRCDIR/tests/compatibility/stored/$2"
cd "$SRCDIR/python/tests" && exec "$PYTHON" -m pytest -q -p no:cacheprovider -p pytest_tap --tap-fd=3 --suite=quick "$@" 3>&1 >&2
