#!/bin/sh
# The tests of the Python package that are slow, or need a large package such as scipy.
exec "$SRCDIR/tests/python/python.sh" --suite=extras "$@"
