#!/bin/sh
# A sample of the problems of transformed_problems.py. TRANSFORMED_SEEDS="FIRST COUNT" selects other seeds.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import cffi, scipy' 2>/dev/null; then
    echo "1..0 # SKIP no Python with cffi and scipy"
    exit 0
fi
if grep -q __asan_init "$BUILDDIR/.libs/libp2popt.so"; then
    echo "1..0 # SKIP Python cannot load a library with sanitizers"
    exit 0
fi
. "$SRCDIR/tests/lib/fixed_kernels.sh"
export P2POPT_LIBRARY="$BUILDDIR/.libs/libp2popt.so" PYTHONPATH="$SRCDIR/python:$BUILDDIR/python"
export PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1
# shellcheck disable=SC2086 # It is a list.
exec "$PYTHON" "$SRCDIR/tests/campaigns/transformed_problems.py" $TRANSFORMED_SEEDS
