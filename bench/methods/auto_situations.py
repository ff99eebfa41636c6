#!/usr/bin/python3
"""auto_situations.py [NUMBER]...: --method auto against the best known choice, in 13 situations.

Each cell is the simulated time to an error of 1e-6, or to an accuracy. It includes the measured CPU time. The rivals are
the candidates of p2popt tune, which has BUDGET seconds [10], and settings that were the best in earlier comparisons.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile

import numpy as np

P2POPT = os.path.abspath(os.environ.get("P2POPT", "p2popt"))
BUDGET = os.environ.get("BUDGET", "10")
TOPOLOGIES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../topologies")

BITS = "--compressor qinf:bits=4"
CONVEX = [f"acold {BITS}", f"acold:step=auto*3 {BITS}", "tree-lbfgs"]
SMALL = [*CONVEX, "newton-tracking --compressor identity"]
NETWORK = [f"acold:local=4 {BITS}", f"acold:local=64 {BITS}", f"choco:local=80,gossip=auto*2 {BITS}"]
GAME = [f"cold-vi:step=auto*1.5 {BITS}"]
MLP = "--problem mlp:hidden=32 --data sample:digits --dtype f32 --nodes 8 --shard"
LOGISTIC, SOFTMAX = "--problem logistic:lambda=1e-2 --data", "--problem softmax:lambda=1e-2 --data"
LASSO = "--problem lasso:lambda=1e-2 --data 40x2.npy --shard by-label"

# name, options, graph, links, rivals
SITUATIONS = [
    ("logistic 8, 4 nodes", f"{LOGISTIC} 8x2.npy --nodes 4", "", "10mbit", [*SMALL, "newton-bag:p=1"]),
    ("logistic 190, 16 nodes", f"{LOGISTIC} 190x2.npy --nodes 16", "", "1mbit", CONVEX),
    ("logistic 190, ring of 8", f"{LOGISTIC} 190x2.npy --nodes 8", "ring", "64kbit", CONVEX),
    ("logistic 300, GEANT", f"{LOGISTIC} 300x2.npy", f"file:{TOPOLOGIES}/geant2012.edges", "10mbit", CONVEX),
    ("logistic 300, ring of 8", f"{LOGISTIC} 300x2.npy --nodes 8", "ring", "64kbit", CONVEX),
    ("lasso, Abilene", LASSO, f"file:{TOPOLOGIES}/abilene.edges", "10mbit", CONVEX),
    ("lasso, 8 nodes", f"{LASSO} --nodes 8", "", "1gbit,200us", CONVEX),
    ("softmax 56, karate", f"{SOFTMAX} 8x7.npy", f"file:{TOPOLOGIES}/karate.edges", "1mbit", SMALL),
    ("softmax 490, 64 nodes", f"{SOFTMAX} 49x10.npy --nodes 64", "", "100mbit", CONVEX),
    ("mlp, 8 nodes", f"{MLP} shuffled:validation=20% --goal accuracy=0.9", "", "10mbit", NETWORK),
    (
        "mlp, ring, Dirichlet",
        f"{MLP} dirichlet:alpha=0.3,validation=20% --goal accuracy=0.93",
        "ring",
        "1mbit",
        NETWORK,
    ),
    ("quadratic game, torus", "--problem quadratic-game --nodes 16", "torus", "10mbit", GAME),
    ("bilinear game, 6 nodes", "--problem bilinear-game --nodes 6", "", "64kbit", GAME),
]


def write_table(columns, classes, rows=640):
    """The columns are correlated and have different scales, as in real tables."""
    rng = np.random.default_rng(columns)
    X = rng.normal(size=(rows, columns)) / np.sqrt(np.arange(1, columns + 1)) + 0.2 * rng.normal(size=(rows, 1))
    labels = np.argmax(X @ rng.normal(size=(columns, classes)) + rng.normal(size=(rows, classes)), axis=1)
    np.save(f"{columns}x{classes}.npy", np.c_[labels if classes > 2 else 2 * labels - 1, X])


def tune(options):
    """Return the seconds and the setting of the best trial."""
    done = subprocess.run([P2POPT, "tune", "--quiet", "--json", *options.split()], capture_output=True, text=True)
    best = json.loads(done.stdout or "{}").get("best")
    if best is None:
        return float("inf"), "none"
    return best["seconds"], f"{best['method']} {best['compressor']} {os.path.basename(best['topology'])}"


def compare(name, options, graph, links, rivals):
    options += f" --links {links}" + ("" if "--goal" in options else " --goal gap=1e-6")
    given = f"{options} --topology {graph}" if graph else options
    seconds, choice = tune(f"{given} --trials 1")
    on_its_graph = f"{options} --topology {graph or choice.split()[-1]} --trials 1 --method"
    others = [tune(f"{on_its_graph} {rival}") for rival in rivals]
    least, best = min((seconds, choice), tune(f"{given} --seconds {BUDGET}"), *others)
    print(f"| {name}, {links} | {choice} | {seconds:.3g} | {best} | {seconds / least:.1f} |", flush=True)
    return seconds / least


def main():
    chosen = [SITUATIONS[int(number) - 1] for number in sys.argv[1:]] or SITUATIONS
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for shape in (8, 2), (40, 2), (190, 2), (300, 2), (8, 7), (49, 10):
            write_table(*shape)
        print("| situation | auto | seconds | best known choice | ratio |\n" + "|-" * 5 + "|")
        ratios = [compare(*situation) for situation in chosen]
    print(f"median {statistics.median(ratios):.2f}, maximum {max(ratios):.2f}")


if __name__ == "__main__":
    main()
