"""All aggregators against all attacks, on equal and unequal sites with similar and different data.

Usage: robust_rules.py [--quick | RULE...], in the build folder. --quick takes a few rounds with two rules.
       robust_rules.py --cost [--quick | NODES,PARAMETERS...] measures instead what --max-byzantine 1 costs in traffic
       and accuracy, with default settings.

Each figure is f - f* of a logistic regression on the pooled rows of the honest sites. This script computes it.
The table goes to standard error, the rows for run-bench.sh to standard output, and each run to bench/robust.tsv.
"""

import itertools
import json
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np

import p2popt
from p2popt._library import array_of, ffi, lib, sized, text

COLUMNS, LAMBDA, ROUNDS, TABLES = 5, 0.01, 200, 3
ATTACKER = 2  # has a tenth to a seventh of the rows

# The weight of the largest of the unequal sites is above one half.
SIZES = {
    "complete": {"equal": [100] * 7, "unequal": [400, 120, 70, 40, 30, 20, 20]},
    "torus": {"equal": [80] * 9, "unequal": [380, 110, 70, 40, 30, 30, 20, 20, 20]},
}
DATA = [(sizes, kind) for sizes in ("equal", "unequal") for kind in ("similar", "different")]

# Each family has a graph, and a method that sends compressed models or compressed gradients.
FAMILIES = {
    "gradients": ("complete", "byz-ef21"),
    "models": ("complete", "robust-choco"),
    "torus": ("torus", "robust-choco"),
}
CHAINS = {"nnm": "nnm|trimmed-mean", "bucketing": "bucketing|median", "clip": "clip|mean", "arc": "arc|trimmed-mean"}
TOLERATE = "--max-byzantine 1"

DRIFTS = [f"drift:strength={strength}" for strength in (0.5, 0.8, 1, 3, 100)]
CONTROL = ["stop+skip+huge-smoothness+false-link-state+flapping-link", "bad-resync+bye:at=200"]
OF_THE_LARGEST = ["label-flip", "drift:strength=0.8", "drift:strength=100"]

# For --cost. The sites hold different data, and each run has its options and its attack.
COST_SIZES, COST_ROWS = ["9,20", "9,100", "25,20"], 200
COST_RUNS = {
    "unprotected": ("", None),
    "protected": (TOLERATE, None),
    "protected, sign-flip": (TOLERATE, "sign-flip"),
    "protected, noise": (TOLERATE, "noise"),
    "protected, dissensus": (TOLERATE, "dissensus"),
    "protected, false-post": (TOLERATE, "false-post:kind=split"),
    "SGD, unprotected": ("--batch 16", None),
    "SGD, protected": (f"{TOLERATE} --batch 16", None),
}


class Table:
    """The rows of all sites. Different sites have their own means, coefficients and intercepts."""

    def __init__(self, sizes, different, seed, path, columns=COLUMNS):
        random, scale = np.random.default_rng(seed), (COLUMNS / columns) ** 0.5
        common, parts = random.normal(size=columns) * 0.8, []
        for site, size in enumerate(sizes):
            x = np.round(random.normal(size=(size, columns)) + different * 0.7 * random.normal(size=columns), 4)
            coefficients = scale * (common + different * 0.2 * random.normal(size=columns))
            score = x @ coefficients + different * 0.5 * random.normal()
            y = np.where(random.random(size) < 1 / (1 + np.exp(-score)), 1, -1)
            parts.append(np.c_[x, np.full(size, site), y])
        rows = np.vstack(parts)
        names = [f"x{k}" for k in range(columns)] + ["site", "y"]
        np.savetxt(path, rows, "%.10g", ",", header=",".join(names), comments="")
        self.path, self.site = path, rows[:, columns]
        self.signed = np.c_[rows[:, :columns], np.ones(len(rows))] * rows[:, -1:]
        self.minimum = {}

    def value(self, w, chosen):
        return np.logaddexp(0, -self.signed[chosen] @ w).mean() + LAMBDA / 2 * w[:-1] @ w[:-1]

    def optimum(self, chosen):
        a = self.signed[chosen]
        w, ridge = np.zeros(a.shape[1]), np.diag([LAMBDA] * (a.shape[1] - 1) + [0])
        for _ in range(20):
            p = 1 / (1 + np.exp(a @ w))
            w -= np.linalg.solve((a.T * p * (1 - p)) @ a / len(a) + ridge, ridge @ w - a.T @ p / len(a))
        return w

    def gap(self, w, attacker):
        honest = self.site != attacker
        if attacker not in self.minimum:
            self.minimum[attacker] = self.value(self.optimum(honest), honest)
        return self.value(w, honest) - self.minimum[attacker]

    def gap_alone(self, site, attacker):
        return self.gap(self.optimum(self.site == site), attacker)


def names(family):
    entries = (lib.p2p_family_entry(family, i) for i in itertools.count())
    return [text(entry.name) for entry in itertools.takewhile(bool, entries)]


def train(family, rule, table, attack, attacker):
    """Return the mean model of the honest nodes, an infinite one if the run fails, or None if the rule is refused."""
    graph, method = FAMILIES[family]
    settings = dict(max_byzantine=1) if rule == TOLERATE else dict(method=method, aggregator=rule)
    settings.update(data=f"csv:label=y,scale=none:{table.path}", shard="column:site")
    settings.update(rounds=ROUNDS, tolerance=0, report_every=ROUNDS)
    swarm = p2popt.Swarm(int(table.site[-1]) + 1, topology=graph, problem=f"logistic:lambda={LAMBDA}", **settings)
    models = []

    @ffi.callback("void(void *, p2p_report *)")
    def on_report(_user, report):
        if report.end == lib.P2P_END_ROUNDS and report.rank != attacker:
            models.append(array_of(report.x).copy())

    byzantine = ffi.new("char[]", f"{attack}@{attacker}".encode()) if attack else ffi.NULL
    details = ffi.new("p2p_node_details *", {"byzantine": byzantine})
    config = sized("p2p_node_config", swarm=swarm.handle, on_report=on_report)
    status = lib.p2p_swarm_run_detailed(config, details, b"sim", ffi.NULL, ffi.NULL)
    if status in (lib.P2P_EINVAL, lib.P2P_ENOTSUP) and not attack:
        return None
    return np.mean(models, 0) if status == lib.P2P_OK and models else np.full(COLUMNS + 1, np.inf)


class Bench:
    def __init__(self, folder, log):
        self.log = log
        self.tables = {
            (graph, (sizes, kind)): [
                Table(SIZES[graph][sizes], kind == "different", seed, folder / f"{graph}-{sizes}-{kind}-{seed}")
                for seed in range(TABLES)
            ]
            for graph in SIZES
            for sizes, kind in DATA
        }
        control = {name.split(":")[0] for attack in CONTROL for name in attack.split("+")}
        self.fixed = [name for name in names(lib.P2P_FAMILY_ATTACK) if name not in control | {"drift", "worst"}]
        self.fixed += ["sign-flip:scale=10"] + CONTROL

    def gap(self, family, rule, data, attack, attacker, tables):
        """Return the maximum over some tables, or None."""
        gaps = []
        for table in self.tables[FAMILIES[family][0], data][:tables]:
            w = train(family, rule, table, attack, attacker)
            if w is None:
                return None
            gaps.append(table.gap(w, attacker) if np.isfinite(w).all() else np.inf)
        print(family, rule, *data, attack or "none", attacker, *(f"{g:.3g}" for g in gaps), sep="\t", file=self.log)
        return max(gaps)

    def worst(self, family, rule, data, attacks, attacker, tables):
        return max((self.gap(family, rule, data, attack, attacker, tables), attack) for attack in attacks)

    def measure(self, family, rule):
        """Print one line. To save time, the attacks with a fixed form run on only one table."""
        line, worst = "", (0, "")
        for data in DATA:
            if (cost := self.gap(family, rule, data, None, -1, TABLES)) is None:
                return
            fixed = self.worst(family, rule, data, self.fixed, ATTACKER, 1)
            drift = self.worst(family, rule, data, DRIFTS, ATTACKER, TABLES)
            line += f" |{cost:8.2g}{fixed[0]:8.2g}{drift[0]:8.2g}"
            worst = max(worst, fixed, drift)
        largest = self.worst(family, rule, DATA[-1], OF_THE_LARGEST, 0, 1)
        print(f"{rule:18}{line} |{largest[0]:8.2g} | {worst[1]}", file=sys.stderr)
        print("row", f"robust, {family}", rule, worst[1], f"{min(worst[0], 1e300):.3g}", "f - f*", 0, 0, sep="\t")

    def print_heading(self, family):
        graph, method = FAMILIES[family]
        alone = (max(table.gap_alone(0, -1) for table in self.tables[graph, data]) for data in DATA)
        print(f"\n{method} on topology {graph}", file=sys.stderr)
        print(" " * 18, *(f"|{', '.join(data):>24}" for data in DATA), file=sys.stderr)
        print(f"{'':18}{' |    none   fixed   drift' * len(DATA)} | largest | worst attack", file=sys.stderr)
        print(f"{'site 0 alone':18}", *(f"|{gap:8.2g}{'':16}" for gap in alone), file=sys.stderr)


def run_default(table, graph, options, attack=None):
    """Return the bytes per node, the rounds, the excess loss relative to that of x = 0, and the exit status."""
    output, attacker = table.path.with_suffix(".out"), ATTACKER if attack else -1
    command = f"./p2popt run --transport sim --nodes {int(table.site[-1]) + 1} --topology {graph} --shard column:site"
    command += f" --data csv:label=y,scale=none:{table.path} --problem logistic:lambda={LAMBDA} {options}"
    command += f" --optimum none --json --quiet --force --output {output}"
    command += f" --attack {attack}@{attacker}" if attack else ""
    done = subprocess.run(command.split(), capture_output=True, text=True)
    result, w = json.loads(done.stdout), np.load(output / "solution.npy").ravel()
    error = max(table.gap(w, attacker), 0) / table.gap(0 * w, attacker)
    return result["bytes_per_node"], result["rounds"], error, done.returncode


def measure_cost(*sizes):
    """Print the kB per node, the rounds and the error of each run. A star marks a run that has reported a failure."""
    with tempfile.TemporaryDirectory() as folder:
        for size in sizes or COST_SIZES:
            nodes, parameters = map(int, size.split(","))
            table = Table([COST_ROWS] * nodes, True, 0, Path(folder) / "table.csv", parameters - 1)
            print(f"{f'{nodes} nodes, {parameters} parameters':32}{'complete':>23}{'torus':>23}", file=sys.stderr)
            for name, (options, attack) in COST_RUNS.items():
                line = f"  {name:30}"
                for graph in SIZES:
                    sent, rounds, error, status = run_default(table, graph, options, attack)
                    line += f"{sent / 1e3:7.0f}{rounds:6}{error:9.1e}{'*' if status else ' '}"
                    print("row", f"robust-cost, {size}", graph, name, f"{sent / 1e3:.0f}", "kB", 0, 0, sep="\t")
                print(line, file=sys.stderr, flush=True)


def main(*chosen):
    with tempfile.TemporaryDirectory() as folder, open("bench/robust.tsv", "w") as log:
        bench = Bench(Path(folder), log)
        rules = chosen or [TOLERATE] + [CHAINS.get(name, name) for name in names(lib.P2P_FAMILY_AGGREGATOR)]
        for family in FAMILIES:
            bench.print_heading(family)
            for rule in rules:
                if (family, rule) != ("models", TOLERATE):
                    bench.measure(family, rule)


if __name__ == "__main__":
    if sys.argv[1:] == ["--cost", "--quick"]:
        COST_RUNS = {"protected": (f"{TOLERATE} --rounds 5", "sign-flip")}
        measure_cost("9,3")
    elif sys.argv[1:2] == ["--cost"]:
        measure_cost(*sys.argv[2:])
    elif sys.argv[1:] == ["--quick"]:
        ROUNDS, TABLES = 5, 1
        main(TOLERATE, "median")
    else:
        main(*sys.argv[1:])
