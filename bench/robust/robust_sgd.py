"""Robust SGD against the default SGD, on held-out rows of four real data sets.

Usage: robust_sgd.py P2POPT [--quick | [--rounds=N] DATA...]

A quarter of the rows is held out. Of the others, 30 % are sorted by label before they are dealt to the sites, so the
sites differ moderately. Every run uses minibatches of 16 rows, and the default step size and number of rounds. The
plain run has 8 sites and no attacker. The robust runs have --max-byzantine 1, on a complete graph of 8 sites and on a
torus of 9. Site 3 attacks.

A score is the accuracy in percent, or 100 R^2, as the median and range of five seeds. The seed also decides the split.
A star marks a cell in which a run has exited with status 1. The harm of an attack is the median factor by which it
multiplies the held-out loss, and the last columns name the most harmful attack on each graph. The table
goes to standard error, and the rows for run-bench.sh to standard output.
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import sklearn.datasets

SORTED_SHARE, MAX_ROWS = 0.3, 3000
LEAST_PROBABILITY = 1e-15  # a prediction that was rounded to 0 must not make the loss infinite
GRAPHS = {"complete": 8, "torus": 9}
ATTACKS = {"sign-flip": "sign-flip", "alie": "alie", "step-rule": "step-rule", "evade": "step-rule:kind=evade"}


def sample(name):
    folder = os.environ["P2POPT_DATADIR"].split(":")[0]
    rows, labels = sklearn.datasets.load_svmlight_file(f"{folder}/data/{name}.svm.gz")
    return rows.toarray(), labels


NETWORK = "mlp:hidden=8,lambda=1e-3"
LOGISTIC = "logistic:lambda=1e-3,intercept=yes"
# The rows, the linear model and the neural network.
DATA = {
    "cancer": (lambda: sample("breast-cancer"), LOGISTIC, NETWORK),
    "spam": (lambda: sample("spam"), LOGISTIC, NETWORK),
    "wine": (lambda: sklearn.datasets.load_wine(return_X_y=True), "softmax:lambda=1e-3,intercept=yes", NETWORK),
    "diabetes": (
        lambda: sklearn.datasets.load_diabetes(return_X_y=True),
        "ridge:lambda=1e-3,intercept=yes",
        NETWORK + ",loss=squares",
    ),
}


def write_split(folder, rows, labels, seed):
    """Write test.csv, and a training file with a site column for each number of sites."""
    order = np.random.default_rng(seed).permutation(len(labels))[:MAX_ROWS]
    test, train = np.split(order, [len(order) // 4])
    table = np.c_[(rows - rows[train].mean(0)) / rows[train].std(0), labels]
    header = ",".join(f"x{k}" for k in range(rows.shape[1])) + ",y"
    np.savetxt(folder / "test.csv", table[test], "%.6g", ",", header=header, comments="")
    count = int(SORTED_SHARE * len(train))
    train[:count] = train[:count][np.argsort(labels[train[:count]], kind="stable")]
    for sites in GRAPHS.values():
        site = np.r_[np.arange(count) * sites // count, np.arange(len(train) - count) % sites]
        np.savetxt(
            folder / f"{sites}.csv", np.c_[table[train], site], "%.6g", ",", header=header + ",site", comments=""
        )


def held_out_loss(folder):
    """Return the mean squared error of a regression, or the cross-entropy of a classifier."""
    labels = np.loadtxt(folder / "test.csv", delimiter=",", skiprows=1)[:, -1]
    predicted = np.loadtxt(folder / "predictions.csv", delimiter=",", skiprows=1)
    if predicted.ndim == 1:
        return np.mean((predicted - labels) ** 2)
    classes = np.unique(labels, return_inverse=True)[1]
    return -np.log(np.maximum(predicted[np.arange(len(labels)), 1 + classes], LEAST_PROBABILITY)).mean()


def score(p2popt, folder, sites, options):
    """Return the score and the loss on the held-out rows, and the exit status of the run."""
    model = folder / "out" / "model.json"
    model.unlink(missing_ok=True)
    command = [p2popt, "run", "--transport=sim", "--quiet", "--force", "--optimum=none", "--report-every=0"]
    command += [f"--data=csv:label=y,scale=none:{folder}/{sites}.csv", "--shard=column:site", "--batch=16"]
    run = subprocess.run([*command, f"--output={model.parent}", *options], capture_output=True, text=True)
    if run.returncode > 1 or not model.exists():
        sys.exit(f"robust_sgd.py: {' '.join(run.args)}: {run.stderr}")
    command = [p2popt, "predict", "--force", "--json", f"--model={model}", f"--output={folder}/predictions.csv"]
    summary = json.loads(subprocess.run([*command, folder / "test.csv"], capture_output=True, check=True).stdout)
    quality = summary["r2"] if summary["accuracy"] is None else summary["accuracy"]
    return 100 * quality, held_out_loss(folder), run.returncode


def columns():
    """Yield the name, the number of sites and the options of each run."""
    yield "plain", GRAPHS["complete"], []
    for graph, sites in GRAPHS.items():
        robust = ["--max-byzantine=1", f"--topology={graph}"]
        yield f"{graph}, none", sites, robust
        for name, attack in ATTACKS.items():
            yield f"{graph}, {name}", sites, [*robust, f"--attack={attack}@3"]


def format_cell(runs):
    scores, _, statuses = zip(*runs)
    return f"{np.median(scores):.1f} ({min(scores):.1f} to {max(scores):.1f})" + (r"\*" if any(statuses) else "")


def format_harm(cells, graph):
    losses = {name: np.array([loss for _, loss, _ in cells[f"{graph}, {name}"]]) for name in ["none", *ATTACKS]}
    harm, name = max((np.median(losses[name] / losses["none"]), name) for name in ATTACKS)
    return f"{harm:.2f} ({name})"


def print_table_row(*cells):
    print("|", " | ".join(cells), "|", file=sys.stderr, flush=True)


def measure(p2popt, folder, name, seeds, more):
    load, *problems = DATA[name]
    rows, labels = load()
    results = {}
    for seed in seeds:
        write_split(folder, rows, labels, seed)
        for kind, problem in zip(("linear", "network"), problems):
            for column, sites, options in columns():
                result = score(p2popt, folder, sites, [f"--problem={problem}", f"--seed={seed}", *options, *more])
                results.setdefault(kind, {}).setdefault(column, []).append(result)
    for kind, cells in results.items():
        label = f"{name}, {kind}"
        print_table_row(label, *map(format_cell, cells.values()), *(format_harm(cells, graph) for graph in GRAPHS))
        medians = {column: f"{np.median(runs, 0)[0]:.4g}" for column, runs in cells.items()}
        for column, median in medians.items():
            print("row", "robust sgd", label, column, median, "%", medians["plain"], sep="\t")


def main(p2popt, *words):
    quick = words == ("--quick",)
    limit = ["--rounds=5"] if quick else [word for word in words if word.startswith("--rounds=")]
    chosen = [word for word in words if word not in limit]
    print_table_row("data, model", *(column for column, _, _ in columns()), *(f"{graph}, harm" for graph in GRAPHS))
    with tempfile.TemporaryDirectory() as folder:
        for name in ["diabetes"] if quick else chosen or DATA:
            measure(p2popt, Path(folder), name, [1] if quick else range(1, 6), limit)


if __name__ == "__main__":
    main(*sys.argv[1:])
