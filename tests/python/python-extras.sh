#!/bin/sh
# The tests of the Python package that are slow, or need torch, scipy or another large package.
exec "$SRCDIR/tests/python/python.sh" --extras=only "$@"
