#!/bin/sh
# The tables of doc/PROTOCOL.md have exactly the phases, states and kinds of the code.
. "$SRCDIR/tests/lib/swarm_lib.sh"
page=$SRCDIR/doc/PROTOCOL.md

constants_of() { # TYPE
    awk -F '[ ,]+' -v end="} $1;" '
        /^typedef enum/ { names = "" }
        sub(/^P2PI_/, "", $2) { names = names $2 "\n" }
        $0 == end { printf "%s", names }' "$SRCDIR/src/core/node/common/node_state.h"
}
kinds() { grep '^KIND' "$SRCDIR/src/core/wire/kinds.def" | cut -d '"' -f 2; }
lists() { # HEADING COMMAND...
    sed -n "/^## $1/,/^## /p" "$page" | grep '^| `' | cut -d '`' -f 2 | sort >described
    shift
    [ -s described ] && "$@" | sort | diff - described
}
files_exist() {
    find "$SRCDIR/src" -type f | sed 's|.*/||' >files
    ! grep -oE '[a-z_]+\.(c|h|def)`' "$page" | tr -d '`' | grep -vxFf files
}
diagram_has_all_phases() {
    sed -n '/^### The life cycle/,/^## /p' "$SRCDIR/doc/ARCHITECTURE.md" | grep '^    ' | grep -oE '[A-Z]{2,}' | sort -u >drawn
    constants_of p2pi_phase | sort | diff - drawn
}

check "the diagram in ARCHITECTURE.md has each phase" diagram_has_all_phases
check "each phase has a row" lists "The phases" constants_of p2pi_phase
check "each state of an edge has a row" lists "The states" constants_of p2pi_edge_state
check "each kind of message has a row" lists "The kinds" kinds
check "the named files exist" files_exist
plan
