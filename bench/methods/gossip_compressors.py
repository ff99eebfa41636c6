"""The automatic method with ten common compressors, on three problems and three graphs, against another build.

Usage: gossip_compressors.py P2POPT [--baseline P2POPT] [--seeds N] [--quick]

Six simulated nodes solve a logistic regression with full gradients, the same regression with minibatches on data sorted
by label, and a strongly monotone variational inequality. A cell is the median over the seeds. It shows the rounds and
the kB per node until convergence, or, with minibatches, the final suboptimality and the kB per node. The last lines
list every cell in which one of these numbers is more than 10 % worse than with the baseline.
The table goes to standard error, and the rows for run-bench.sh to standard output.
--quick runs one cell per problem. It only shows that the benchmark runs.
"""

import argparse
import gzip
import itertools
import json
import math
import pathlib
import statistics
import subprocess
import sys
import tempfile

COMPRESSORS = [
    "qinf:bits=4",
    "identity",
    "fp",
    "qinf:bits=2",
    "qsgd:levels=4",
    "terngrad",
    "sign",
    "topk:k=10%",
    "topk:k=1%",
    "randk:k=10%",
]
GRAPHS = {"path": ["--topology", "path"], "torus": ["--topology", "torus"], "default": []}
ROWS = 180  # of the data set a9a, which gives a model with about 120 parameters
LIMIT = ["--rounds", "1500", "--tolerance", "auto", "--optimum", "none"]
WORSE = 1.1


def problems(data):
    logistic = ["--data", data, "--problem", "logistic:lambda=0.01"]
    return {
        "minimisation": logistic + LIMIT,
        "sgd": logistic + ["--shard", "by-label", "--batch", "2"],
        "vi": ["--problem", "quadratic-game:dim=100,L=2"] + LIMIT,
    }


def write_data(folder):
    path = pathlib.Path(folder, "a9a.svm")
    with gzip.open(pathlib.Path(__file__).resolve().parents[2] / "share/data/a9a.svm.gz", "rt") as rows:
        path.write_text("".join(itertools.islice(rows, ROWS)))
    return str(path)


def simulate(program, options):
    """Returns (rounds or suboptimality, kB per node). Both are infinite if the run is refused or does not converge."""
    command = [program, "run", "--transport", "sim", "--nodes", "6", "--report-every", "100000", "--quiet", "--json"]
    process = subprocess.run(command + options, capture_output=True, text=True)
    if process.returncode != 0:
        return math.inf, math.inf
    result = json.loads(process.stdout)
    return result["gap" if "--batch" in options else "rounds"], result["bytes_per_node"] / 1e3


def cell(program, options, seeds):
    runs = [simulate(program, options + ["--seed", str(seed)]) for seed in range(1, seeds + 1)]
    return [statistics.median(values) for values in zip(*runs)]


def text(values):
    return "failed" if math.isinf(values[0]) else f"{values[0]:.4g} / {values[1]:.0f}"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--baseline")
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("--quick", action="store_true")
    args = parser.parse_args()
    graphs, compressors, seeds = (["default"], ["sign"], 1) if args.quick else (GRAPHS, COMPRESSORS, args.seeds)
    worse = []
    with tempfile.TemporaryDirectory() as folder:
        tasks = problems(write_data(folder))
        for graph, problem, compressor in itertools.product(graphs, tasks, compressors):
            options = tasks[problem] + GRAPHS[graph] + ["--compressor", compressor]
            now = cell(args.program, options, seeds)
            line = f"{problem:13} {graph:8} {compressor:14} {text(now):>18}"
            if args.baseline:
                before = cell(args.baseline, options, seeds)
                line += f"   baseline {text(before):>18}"
                if any(new > WORSE * old for new, old in zip(now, before)):
                    worse.append(line)
            print(line, file=sys.stderr, flush=True)
            print("row", "coarse compressors", f"{problem}, {compressor}", graph, now[1], "kB", 0, 0, sep="\t")
    if args.baseline:
        print(f"\ncells that are more than 10 % worse: {len(worse)}", *worse, sep="\n", file=sys.stderr)


main()
