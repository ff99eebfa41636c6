#!/bin/sh
# The files of python/tests that use torch or Ray, or are about pandas or scikit-learn, run in the environment FRAMEWORKS,
# which has their newest versions.
[ -n "${FRAMEWORKS-}" ] || { echo "1..0 # SKIP FRAMEWORKS is not set" && exit 0; }
cd "$SRCDIR/python/tests" || exit 99
PATH=$PATH:$FRAMEWORKS/bin PYTHON=$FRAMEWORKS/bin/python exec "$SRCDIR/tests/python/python.sh" --suite=all \
    $(grep -lE -e 'importorskip."(torch|ray)' -e '^[^ ].*importorskip."(pandas|sklearn)' test_*.py)
