#!/bin/sh
# Runs the bench programs of a build folder, prints a table and writes results.json beside them.
# Usage: run-bench.sh [--quick] [PART...], in the build folder. With --quick, the sizes are tiny and the numbers useless.
usual='engine sim overlap compressors alternatives memory aggregators gradients kernels'
others='advice calls convergence faults floods gossip language large link networks overhead peers poisoned restart robust robust-cost robust-sgd sgd sizes smooth strangers torch worst'
tree=$(cd "$(dirname "$0")/../.." && pwd)
quick=
[ "${1-}" != --quick ] || { quick=$1 && shift; }
rows=bench/rows.tsv
result=bench/results.json
# As nodes run: a pool of waiting threads would take turns from what is measured.
export OPENBLAS_NUM_THREADS=1
# Sample data of the source tree. The path is absolute, because some benchmarks change directory.
export P2POPT_DATADIR="${P2POPT_DATADIR-$tree/share}"

python_bench() {
    script=$1
    shift
    P2POPT_LIBRARY=.libs/libp2popt.so PYTHONPATH=$tree/python:$tree/python/tests:python OMP_NUM_THREADS=1 \
        "${PYTHON:-python3}" -B "$tree/bench/$script" "$@"
}

measure() {
    case $1 in
    advice) python_bench methods/compressor_advice.py ./p2popt $quick ;;
    aggregators) bench/aggregator_bench ${quick:+20 1000} ;;
    alternatives) python_bench kernels/alternatives.py ${quick:+64} ;;
    calls) python_bench problems/calls.py ${quick:+mean/3x4 logistic/20x8} ;;
    compressors)
        dims=${quick:+1000}
        for dim in ${dims:-10000000 1000000 10000}; do
            for type in f32 f64; do bench/compressor_bench ${quick:+-s 0} -d "$dim" -t $type || return; done
        done
        ;;
    convergence) bench/convergence_bench ${quick:+sample:heart} ;;
    engine) bench/engine_bench ${quick:+-s 0.02 -t 1} ./p2popt ${quick:+100} ;;
    faults)
        if [ -n "$quick" ]; then
            bench/fault_cost_bench sample:heart 1 16 && bench/fault_bench 6 1 12
        else
            for seed in 1 2 3 4 5; do bench/fault_cost_bench sample:spam $seed 32 256 || return; done
            bench/fault_cost_bench --mixed sample:spam 1 1024 && bench/fault_bench 64 5 1024 10000
        fi
        ;;
    floods) python_bench memory/floods.py ./p2popt ${quick:+1} ;;
    gossip) python_bench methods/gossip.py ./p2popt $quick ;;
    gradients) bench/gradient_bench ${quick:+20 5} && { [ -z "$quick" ] || bench/gradient_bench 2; } ;;
    kernels) bench/kernel_bench ${quick:+10000} ;;
    language) python_bench training/language_model.py $quick ;;
    large) python_bench problems/large.py ./p2popt ${quick:+100 a9a text dense softmax lasso clicks uncentred exponentials} ;;
    link) "$tree/bench/network/peers-on-a-link.sh" ${quick:+10000} ;;
    memory) "$tree/bench/memory/memory.sh" ${quick:+1000} ;;
    overhead) python_bench network/overhead.py ./p2popt ${quick:+1} ;;
    networks) (export SRCDIR="${SRCDIR-$tree}" && python_bench training/torch_gossip.py $quick) ;;
    overlap) bench/overlap_bench ;;
    peers) python_bench network/peers.py ${quick:+--entries 1000 --turns 1 --rounds 2} && bench/cipher_bench ;;
    restart) python_bench problems/sizes_restart.py ${quick:+300} ;;
    poisoned) python_bench robust/poisoned_sites.py ./p2popt $quick ;;
    robust) python_bench robust/robust_rules.py $quick ;;
    robust-cost) python_bench robust/robust_rules.py --cost $quick ;;
    robust-sgd) python_bench robust/robust_sgd.py ./p2popt $quick ;;
    sgd) python_bench training/sgd.py ./p2popt $quick ;;
    sim) bench/sim_bench ./p2popt ${quick:+20 10 5} ;;
    sizes) python_bench problems/sizes.py ${quick:+20} ;;
    smooth) python_bench problems/smooth.py ${quick:+logistic} ;;
    strangers) python_bench memory/strangers.py ./p2popt ${quick:+2} ;;
    torch) python_bench training/torch_bench.py ${quick:+--quick link size slow-node adam adam-costs ten-million costs compressors} ;;
    worst) python_bench robust/worst_attack.py $quick ;;
    *)
        echo "run-bench.sh: no part $1, expected one of: $usual $others" >&2
        exit 2
        ;;
    esac
}

{
    printf 'note\tCPU\t%s\n' "$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | sort -u | head -n 1)"
    printf 'note\tcores\t%s\n' "$(getconf _NPROCESSORS_ONLN)"
    printf 'note\tload before\t%s\n' "$(cut -d' ' -f1 /proc/loadavg)"
    bench/kernel_bench -v
} >"$rows" || exit 1
[ $# -gt 0 ] || set -- $usual
for part; do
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
section == "fault costs" && $5 ~ /inf/ { printf "\n%-44s %-20s %10s", $3, $4, "no verdict"; next }
{ printf "\n%-44s %-20s %10.4g %-9s", $3, $4, $5, $6 }
$7 > 0 { printf " %10.4g%s", $7, ratio($7, 7) }
END { printf "\n" }' "$rows" "$rows"

awk -F'\t' '
# JSON has no infinity, which a run without a verdict costs.
function number(text) { return text ~ /inf|nan/ ? "null" : text }
function quotient(a, b) { return a ~ /inf|nan/ ? "null" : number(sprintf("%.4g", a / b)) }
$1 == "note" { head = head sprintf("  \"%s\": \"%s\",\n", $2, $3) }
$1 == "row" {
    body = body (body == "" ? "" : ",\n") sprintf("    {\"section\": \"%s\", \"name\": \"%s\", \"size\": \"%s\", " \
        "\"value\": %s, \"unit\": \"%s\"", $2, $3, $4, number($5), $6)
    if ($7 > 0) body = body sprintf(", \"yardstick\": %s, \"ratio\": %s", number($7), quotient($5, $7))
    if ($8 > 0) body = body sprintf(", \"limit\": %s, \"of_limit\": %s", $8, quotient($5, $8))
    body = body "}"
}
END { printf "{\n%s  \"results\": [\n%s\n  ]\n}\n", head, body }' "$rows" >"$result"
echo "written: $result" >&2
