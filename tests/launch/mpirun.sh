#!/bin/sh
# Real Open MPI: the tool, the C example and Python.
mpirun --version 2>/dev/null | grep -q 'Open MPI' || { echo "1..0 # SKIP no Open MPI" && exit 0; }
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/launch/launch_lib.sh"

# ranks NUMBER COMMAND...: the output is in the file log.
ranks() {
    timeout 180 mpirun --allow-run-as-root --oversubscribe --bind-to none -n "$@" </dev/null >log 2>&1 ||
        { tail -n 20 log; return 1; }
}

own_tables() {
    enter own && ranks 3 p2popt node 'site-{rank}.csv' --label outcome --allow-disclosure &&
        is_optimal model/model.json &&
        is "$(grep -c '^Status ' log)" 1 "summaries" && is "$(find . -name '*.cert*' -o -name '*.yaml')" "" "files"
}
check "three ranks find the optimum of their tables, without a file" own_tables

common_table() {
    enter common && mv site-0.csv all.csv && ranks 5 p2popt node all.csv --label outcome &&
        said log "splitting the rows of all.csv among 5 ranks" &&
        p2popt reference all.csv --label outcome --output central.json || return 1
    echo $(json intercept <all-model/model.json) $(json intercept <central.json) |
        awk '{ print; exit NF != 2 || ($1 - $2) ^ 2 > 1e-12 }'
}
check "five ranks share the rows of one table" common_table

missing_rank() {
    ! ranks 1 p2popt node --data sample:heart --connect-timeout 1s : -n 1 sleep 170 &&
        said log "not all of the 2 ranks started within 1 s"
}
check "a rank that does not take part ends the job" missing_rank

# These are the variables that MPICH gives its first rank. Only the number of ranks differs from that in PMIx.
inner_launcher() {
    ! ranks 1 env PMI_RANK=0 PMI_SIZE=3 p2popt node --data sample:heart &&
        said log "PMI_RANK is set, but P2POPT_MEET is not"
}
check "rank 0 of an inner launcher does not run alone" inner_launcher

outer_launchers() {
    ranks 2 env PMI_RANK=0 PMI_SIZE=1 p2popt node --data sample:heart --force &&
        ranks 2 env -u OMPI_COMM_WORLD_RANK SLURM_PROCID=1 SLURM_STEP_NUM_TASKS=4 p2popt node --data sample:heart --force
}
check "the variables of outer launchers do no harm" outer_launchers

c_example() {
    ranks 3 "$BUILDDIR/ranks" && is "$(grep -c '^rank [012] of 3: ' log)" 3 "lines" &&
        is "$(sed 's/.*= //' log | sort -u | wc -l)" 1 "different results"
}
check "the C example runs" c_example

# python LAUNCHER [VARIABLE]...
python() {
    launcher=$1
    shift
    ranks 3 env "$@" "$PYTHON" "$SRCDIR/tests/launch/mean_of_ranks.py" &&
        is "$(cat done-? | xargs)" "$launcher $launcher $launcher" launchers
}
if use_python; then
    check "Python starts two swarms in turn" python PMIx
    check "and also with a meeting address" python P2POPT_MEET P2POPT_MEET=localhost:$((20000 + $$ % 8000)) \
        P2POPT_SECRET=0123456789abcdef
else
    skip "Python" "no package"
fi
plan
