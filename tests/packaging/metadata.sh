#!/bin/sh
# The files for the hosting service are valid. The environment FRAMEWORKS has the programs that check them.
. "$SRCDIR/tests/lib/swarm_lib.sh"
PATH=$PATH${FRAMEWORKS:+:$FRAMEWORKS/bin}

# with PROGRAM TITLE ARGUMENT...
with() {
    program=$1 title=$2
    shift 2
    if command -v "$program" >/dev/null; then check "$title" "$program" "$@"; else check "$title # SKIP no $program" true; fi
}
with actionlint "the workflows are valid" "$SRCDIR"/.github/workflows/*.yml
with cffconvert "CITATION.cff is valid" --validate --infile "$SRCDIR/CITATION.cff"
plan
