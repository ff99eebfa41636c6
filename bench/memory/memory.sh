#!/bin/sh
# The peak resident memory of the largest node, in vectors. It includes x, g and the messages in transit.
# Usage: memory.sh [DIM], in the build folder. The output has rows for run-bench.sh, with the goals as yardsticks.
# A goal is 6 vectors, plus the references and the dual vectors of the method.
set -e
dim=${1:-10000000}

kilobytes() {
    "${PYTHON:-python3}" -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' bench/peers_ring "$@" security none
}

empty=$(kilobytes 3 100 1 0 method dgd)
while read -r goal nodes topology method compressor; do
    peak=$(kilobytes "$nodes" "$dim" 1 0 topology "$topology" method "$method" compressor "$compressor")
    printf 'row\tmemory\t%s\t%s\t%s\tvectors\t%s\n' "$method $compressor" "$topology of $nodes" \
        "$(awk "BEGIN { print ($peak - $empty) * 1024 / (4 * $dim) }")" "$goal"
done <<EOF
6 4 ring dgd identity
6 6 complete dgd identity
6 4 ring sgd identity
6 6 complete sgd identity
6 6 complete sgd topk:k=1%
9 4 ring choco topk:k=1%
12 6 complete choco sign
12 4 ring cold qinf:bits=4
18 6 complete cold qinf:bits=4
EOF
