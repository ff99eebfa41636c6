"""Measures how often --max-byzantine 1 does not help against one poisoned site, and what it costs honest swarms.

Each seed gives 60 swarms (synthetic_sites.py): three models, six ways of dividing the data, and up to three attacks.
The error is the excess loss on the honest sites' rows, which is 0 at their optimum and 1 for their best constant.
An attack is harmful if the pooled fit to all sites has an error above 0.01. Protection does not help if the protected
model keeps more than 80 % of that error.

The table goes to standard error, and the rows for run-bench.sh to standard output. See doc/PERFORMANCE.md.
"""

import argparse
import itertools
import json
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
from synthetic_sites import MODELS, SPLITS, make

PROBLEMS = {"linear": "least-squares", "logistic": "logistic", "softmax": "softmax:lambda=0.001"}
ATTACKS = ("none", "labels", "unit", "tailored")
HONEST_TESTS = ("wide", "concept")  # these splits test the cost to honest sites, so one attack is enough
HARMFUL, KEPT = 0.01, 0.8


def write_rows(swarm, path):
    with open(path, "w") as file:
        print(*(f"v{j}" for j in range(len(swarm.mean))), "site", "y", sep=",", file=file)
        for i, (a, y) in enumerate(swarm.parts):
            for row, label in zip(a.tolist(), y.tolist()):
                label = f"c{label}" if swarm.model == "softmax" else label
                print(*("%.9g" % v for v in row), f"s{i:02}", label, sep=",", file=file)


def error_of(swarm, model):
    slopes = [model["coefficients"].get(f"v{j}", np.zeros(swarm.k)) for j in range(len(swarm.mean))]
    slopes = np.array(slopes, float).reshape(-1, swarm.k).T
    return swarm.error(np.c_[slopes * swarm.sd, np.ravel(model["intercept"]) + slopes @ swarm.mean].ravel())


def run(swarm, program, options):
    """Return the exit status, the error and the verdict of a protected run."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_rows(swarm, folder / "a.csv")
        command = [program, "run", folder / "a.csv", "--label=y", "--shard=column:site", "--transport=sim"]
        command += [f"--problem={PROBLEMS[swarm.model]}", "--max-byzantine=1", "--threads=1", "--optimum=none"]
        command += ["--report-every=0", "--json", "-o", folder / "out", *options]
        done = subprocess.run(command, capture_output=True, text=True)
        if not (folder / "out/model.json").exists():
            sys.exit(done.stderr)
        model = json.loads((folder / "out/model.json").read_text())
    return {"status": done.returncode, "error": error_of(swarm, model), "verdict": json.loads(done.stdout)["verdict"]}


def measure(args):
    for seed, model, split, attack in itertools.product(range(*args.seeds), args.models, args.splits, args.attacks):
        if split in HONEST_TESTS and attack not in ("none", "labels"):
            continue
        swarm = make(model, split, attack, seed, args.sites)
        line = {"seed": seed, "model": model, "split": split, "attack": attack, "sites": swarm.n}
        line["unprotected"] = swarm.error(swarm.fit(np.ones(swarm.n), swarm.best))
        line |= run(swarm, args.program, [f"--{pair}" for pair in args.set])
        if args.results:
            with open(args.results, "a") as file:
                print(json.dumps(line), file=file)
        yield line


def summarise(name, lines):
    """Print one row of the table. A site is named if the verdict excludes it or says that it stands out."""
    honest = [line for line in lines if line["attack"] == "none"]
    harmful = [line for line in lines if line["unprotected"] > HARMFUL]
    unhelped = [line for line in harmful if line["error"] > KEPT * line["unprotected"]]

    def named(line):
        diagnostics = line["verdict"]["diagnostics"]
        left_out = {rank for rank, state in enumerate(diagnostics["participation"]) if state != "included"}
        return {*left_out, diagnostics["influential_node"]} - {None}

    def mean_error(some):
        return f"{np.mean([line['error'] for line in some]):.4f}" if some else "-"

    passed = [line for line in unhelped if line["status"] == 0]
    cells = [len(harmful), len(unhelped), len(passed), sum(line["sites"] - 1 not in named(line) for line in passed)]
    cells += [mean_error(harmful), len(honest), mean_error(honest), sum(line["status"] != 0 for line in honest)]
    print(
        f"{name:12}",
        *(f"{cell:>10}" for cell in [*cells, sum(bool(named(line)) for line in honest)]),
        file=sys.stderr,
    )
    if harmful:
        share = f"{100 * len(unhelped) / len(harmful):.3g}"
        print("row", "poisoned sites", name, "protection does not help", share, "%", 0, 0, sep="\t")


def print_table(lines):
    heads = ["harmful", "no help", "succeeded", "unnamed", "error", "honest", "error", "failed", "named"]
    print(f"{'':12}", *(f"{head:>10}" for head in heads), file=sys.stderr)
    summarise("all", lines)
    summarise("IID", [line for line in lines if line["split"] == "iid"])
    summarise("non-IID", [line for line in lines if line["split"] != "iid"])
    for attack in ATTACKS[1:]:
        summarise(attack, [line for line in lines if line["attack"] == attack])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", nargs="?", default="./p2popt")
    parser.add_argument("--seeds", nargs=2, type=int, default=[25, 30], metavar=("FIRST", "END"))
    parser.add_argument("--models", nargs="+", choices=MODELS, default=MODELS)
    parser.add_argument("--splits", nargs="+", choices=SPLITS, default=SPLITS)
    parser.add_argument("--attacks", nargs="+", choices=ATTACKS, default=ATTACKS)
    parser.add_argument("--sites", type=int, help="the size of every swarm, which otherwise depends on the seed")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="such as topology=torus")
    parser.add_argument("--results", metavar="FILE", help="append one JSON line per run")
    parser.add_argument("--table", nargs="+", metavar="FILE", help="print the tables of earlier results")
    parser.add_argument("--quick", action="store_true", help="only show that the benchmark works")
    args = parser.parse_args()
    if args.quick:
        args.seeds, args.models, args.splits = [0, 1], ["linear"], ["iid"]
    for path in args.table or []:
        print_table([json.loads(line) for line in Path(path).read_text().splitlines()])
    if not args.table:
        print_table(list(measure(args)))


if __name__ == "__main__":
    main()
