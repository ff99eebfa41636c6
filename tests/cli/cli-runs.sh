#!/bin/sh
# The cases of the tool that optimise; see cli.sh.
exec "$SRCDIR/tests/cli/cli.sh" runs
