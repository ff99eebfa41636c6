#!/bin/sh
# The scripts in reference/ reproduce the recorded golden cases, and the library agrees with their output, also for
# sizes, graphs and a seed that are not recorded.
: "${PYTHON:=/usr/bin/python3}"
if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import numpy' 2>/dev/null; then
    echo "1..0 # SKIP no Python with numpy"
    exit 0
fi
. "$SRCDIR/tests/lib/swarm_lib.sh"
export OPENBLAS_NUM_THREADS=1 PYTHONDONTWRITEBYTECODE=1
golden=$SRCDIR/tests/golden

# library_agrees FAMILY SEED. golden-run skips a case that it does not recognise, which must not count as agreement.
library_agrees() {
    "$PYTHON" "$golden/reference/$1.py" "$1-$2" "$2" || return
    "$BUILDDIR/tests/golden/golden-run" "$1-$2" >report
    result=$?
    grep -v '^pass' report
    [ $result = 0 ] && ! grep -q '^skipped' report
}
reproduces() { "$PYTHON" "$golden/compare_cases.py" "$@"; }

for family in gossip byzantine vi; do
    check "$family: the library agrees with the regenerated cases" library_agrees $family 1
    check "$family: they match the recorded files" reproduces $family-1 "$golden/$family"/*.json
    check "$family: the library agrees for other sizes" library_agrees $family 23
done
check "the robust methods in other-sizes are reproduced" reproduces byzantine-23 "$golden"/other-sizes/method-*.json
plan
