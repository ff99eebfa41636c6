# For tests of launchers. Sourced after swarm_lib.sh.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.

# The tests may themselves run under a launcher, whose variables must not reach the nodes.
unset $(env | sed -n 's/^\(\(SLURM\|PMIX\|PMI\|OMPI\|MASTER\)_[A-Z_0-9]*\|RANK\|WORLD_SIZE\|JOB_COMPLETION_INDEX\)=.*/\1/p')
mkdir bin && ln -s "$P2POPT" bin && export PATH="$work/bin:$PATH" || exit 99

# enter FOLDER: a new folder with the tables site-0.csv to site-2.csv, which differ in size and content.
enter() {
    mkdir "$work/$1" && cd "$work/$1" && set -- "$SRCDIR/examples/plants" || return 1
    cp "$1/ulm/machines.csv" site-0.csv && cp "$1/bonn/machines.csv" site-1.csv && cp "$1/hof/machines.csv" site-2.csv
}

# is_optimal MODEL: its coefficients are within 1e-6 of those that an independent solver found for the pooled rows.
is_optimal() {
    sed -n 's/^coefficient //p' "$SRCDIR/examples/plants/reference.txt" | while read -r name expected; do
        echo "$name $expected $(json coefficients <"$1" | json "$name")"
    done | awk 'NF != 3 || ($2 - $3) ^ 2 > 1e-12 { print; wrong = 1 } END { exit wrong || NR == 0 }'
}

# These options make a run that never converges, so that its result shows each lost or repeated round.
crawl="--method dgd:step=1e-6 --topology complete --report-every 20 --allow-disclosure"
endless="--rounds 4000000000 --tolerance 0"
# rounds_in LOG PATTERN: the round in the last line that has this text before it.
rounds_in() { grep -o -e "$2 [0-9]*" "$1" | sed -n '$s/.* //p'; }
# same_results FOLDER FOLDER: each rank has written the same solution to both, byte for byte.
same_results() { for rank in 0 1 2; do cmp "$1/node-$rank.npy" "$2/node-$rank.npy" || return 1; done; }

# use_python: let Python find the package. Returns 1 if it cannot load it.
use_python() {
    export P2POPT_LIBRARY="$BUILDDIR/.libs/libp2popt.so" PYTHONPATH="$SRCDIR/python:$BUILDDIR/python"
    export PYTHONDONTWRITEBYTECODE=1 OPENBLAS_NUM_THREADS=1 OMP_NUM_THREADS=1
    [ "$PYTHON" != : ] && "$PYTHON" -c 'import p2popt' 2>/dev/null
}
# from_manual NAME: a block of p2popt-deploy(7).
from_manual() { "$SRCDIR/tests/docs/page-checks/extract-code" "$SRCDIR/man/p2popt-deploy.7" "$1"; }
