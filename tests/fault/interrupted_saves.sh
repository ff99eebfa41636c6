#!/bin/sh
# Kills each kind of save, and fills the disk, at every system call that changes a file; see interrupted_saves.py.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if [ "$PYTHON" = : ] || ! ${CC:-cc} -pthread -o fault_at_call "$SRCDIR/tests/fault/fault_at_call.c" ||
    ! ./fault_at_call kill 1 true; then
    echo "1..0 # SKIP needs Python, and seccomp notifications of Linux 5.5"
    exit 0
fi
export P2POPT_LIBRARY="$BUILDDIR/.libs/libp2popt.so" PYTHONPATH="$SRCDIR/python:$BUILDDIR/python"
export PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1
survives() { "$PYTHON" "$SRCDIR/tests/fault/interrupted_saves.py" "$1"; }
check_if() {
    if [ "$1" = 0 ]; then check "$2" survives "$3"; else skip "$2" "a program is missing"; fi
}

check "a network replaces a regression" survives network
check "a regression replaces a network" survives regression
check "a reference solution" survives reference
check "a node moves the earlier result aside" survives node
check "a checkpoint" survives checkpoint
check "predictions" survives predictions
check "init --force" survives init
check "keygen" survives keygen
check "keygen --force" survives keygen-force
check "keygen --rotate" survives keygen-rotate
command -v gnuplot >/dev/null
check_if $? "a plot and its script" plot
command -v neato >/dev/null
check_if $? "the picture of a graph" graph
"$PYTHON" -c 'import p2popt' 2>/dev/null
check_if $? "Model.save of Python" python
plan
