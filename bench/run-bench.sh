#!/bin/sh
# Runs the bench programs of a build folder, prints a table and writes results.json beside them.
# Usage: run-bench.sh [PART...], in the build folder.
# Parts: engine sim overlap compressors alternatives memory aggregators gradients kernels
# (default: all of these), convergence, gossip, peers, link, regression, robust, strangers, language and torch
rows=bench/rows.tsv
result=bench/results.json
# As nodes run: a pool of waiting threads would take turns from what is measured.
export OPENBLAS_NUM_THREADS=1
# Sample data of the source tree.
export P2POPT_DATADIR="${P2POPT_DATADIR-$(dirname "$0")/../share}"

python_bench() {
    tree=$(dirname "$0")/..
    P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH=$tree/python:$tree/python/tests:python OMP_NUM_THREADS=1 \
        "${PYTHON:-python3}" -B "$tree/bench/$1"
}

measure() {
    case $1 in
    engine) bench/engine_bench ./p2popt ;;
    sim) bench/sim_bench ./p2popt ;;
    overlap) bench/overlap_bench ;;
    masks) bench/mask_bench ;;
    peers) python_bench peers.py && bench/cipher_bench ;;
    link) "$(dirname "$0")/peers-on-a-link.sh" ;;
    compressors)
        for size in "10000000 f32" "10000000 f64" "1000000 f32" "1000000 f64" "10000 f32" "10000 f64"; do
            bench/compressor_bench -d "${size% *}" -t "${size#* }" || return
        done ;;
    alternatives) python_bench alternatives.py ;;
    memory) "$(dirname "$0")/memory.sh" ;;
    strangers) "${PYTHON:-python3}" "$(dirname "$0")/strangers.py" ;;
    aggregators) bench/aggregator_bench ;;
    convergence) bench/convergence_bench ;;
    robust) python_bench robust_rules.py ;;
    gossip) "${PYTHON:-python3}" "$(dirname "$0")/gossip.py" ./p2popt ;;
    gradients) bench/gradient_bench ;;
    torch) python_bench torch_bench.py ;;
    language) python_bench language_model.py ;;
    regression) "${PYTHON:-python3}" "$(dirname "$0")/large_regression.py" ./p2popt ;;
    kernels) bench/kernel_bench ;;
    *)
        echo "run-bench.sh: $1: expected engine, sim, overlap, peers, link, compressors, alternatives, memory, strangers, aggregators, convergence, gossip, gradients, kernels, regression, robust, language or torch" >&2
        return 2 ;;
    esac
}

{
    printf 'note\tCPU\t%s\n' "$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | sort -u | head -n 1)"
    printf 'note\tcores\t%s\n' "$(getconf _NPROCESSORS_ONLN)"
    printf 'note\tload before\t%s\n' "$(cut -d' ' -f1 /proc/loadavg)"
    bench/kernel_bench -v
} >"$rows" || exit 1
for part in ${*:-engine sim overlap compressors alternatives memory aggregators gradients kernels}; do
    echo "measuring: $part" >&2
    measure "$part" >>"$rows" || exit 1
done

# Notes first; then a table a part. What is measured of one compressor is one line.
awk -F'\t' '
function ratio(yardstick, width) {
    return yardstick > 0 ? sprintf(" %" width ".2f", $5 / yardstick) : sprintf(" %" width "s", "")
}
NR == FNR { if ($1 == "note") printf "%s: %s\n", $2, $3; next }
$1 != "row" { next }
$2 != section {
    printf section == "" ? "\n" : "\n\n"
    section = $2
    if (section == "compressors") {
        printf "%-43s", "compressors, GB/s"
        for (i = 1; i <= 3; i++) printf " %10s %6s %6s", i == 1 ? "encode" : i == 2 ? "decode" : "decode_add", "memcpy", "limit"
    } else
        printf "%-44s %-20s %10s %-9s %10s %7s", section, "size", "value", "", "yardstick", "ratio"
}
section == "compressors" {
    spec = $3
    sub(/ (encode|decode|decode_add)$/, "", spec)
    if (spec != last || $4 != size) printf "\n%-30s %12s", spec, $4
    last = spec
    size = $4
    printf " %10.4g%s%s", $5, ratio($7, 6), ratio($8, 6)
    next
}
{ printf "\n%-44s %-20s %10.4g %-9s", $3, $4, $5, $6 }
$7 > 0 { printf " %10.4g%s", $7, ratio($7, 7) }
END { printf "\n" }' "$rows" "$rows"

awk -F'\t' '
$1 == "note" { head = head sprintf("  \"%s\": \"%s\",\n", $2, $3) }
$1 == "row" {
    body = body (body == "" ? "" : ",\n") sprintf("    {\"section\": \"%s\", \"name\": \"%s\", \"size\": \"%s\", " \
        "\"value\": %s, \"unit\": \"%s\"", $2, $3, $4, $5, $6)
    if ($7 > 0) body = body sprintf(", \"yardstick\": %s, \"ratio\": %.4g", $7, $5 / $7)
    if ($8 > 0) body = body sprintf(", \"limit\": %s, \"of_limit\": %.4g", $8, $5 / $8)
    body = body "}"
}
END { printf "{\n%s  \"results\": [\n%s\n  ]\n}\n", head, body }' "$rows" >"$result"
echo "written: $result" >&2
