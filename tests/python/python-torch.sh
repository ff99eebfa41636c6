#!/bin/sh
# The tests of the Python package that need torch.
exec "$SRCDIR/tests/python/python.sh" --suite=torch "$@"
