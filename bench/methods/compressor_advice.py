"""The basis of the advice in p2popt-compressors(7): the fastest compressor for each model size and link rate.

Usage: compressor_advice.py P2POPT [--cache FILE] [--complete] [--quick]

Four simulated nodes on a ring run acold. With full gradients, they solve a sparse softmax regression to the default
tolerance. With SGD, they train a neural network to the loss that the default compressor reaches in 100 rounds.
One measurement serves all links, because the time is computed as CPU time + rounds * latency + bytes / rate.

The sizes above COMPLETE_UP_TO are extrapolated, and marked with an asterisk. They take the rounds and the bytes per
parameter from the largest complete run, and scale its CPU time by the ratio between short runs at the two sizes.

The tables go to standard error, and the rows for run-bench.sh to standard output. The largest runs need several GB.
--cache keeps the runs in FILE, so that an interrupted benchmark can continue. Delete it when the program changes.
--complete extrapolates nothing, which takes hours.
--quick uses tiny sizes. It only shows that the benchmark runs.
"""

import argparse
import collections
import json
import math
import pathlib
import subprocess
import sys
import tempfile

import numpy as np

DEFAULT = "qinf:bits=4"
COMPRESSORS = [DEFAULT, "identity", "fp:type=bf16", "qinf:bits=2", "sign"]
SPARSIFIER = "topk:k=10%+qinf:bits=4"
SMALL = 10**4  # parameters up to which runs are cheap enough for three seeds, and for the sparsifier
COMPLETE_UP_TO = {"full": 10**6, "sgd": 10**5}
# The data and the hidden layers of a neural network with about this many parameters.
NETWORKS = {
    10**2: ("breast-cancer", "3"),
    10**3: ("digits", "13"),
    10**4: ("digits", "69/69"),
    10**5: ("digits", "280/280"),
    10**6: ("digits", "963/963"),
    10**7: ("digits", "3124/3124"),
}
# A node's uplink in bit/s, and the latency in seconds.
LINKS = {
    "100 kbit/s": (1e5, 0.02),
    "1 Mbit/s": (1e6, 0.02),
    "10 Mbit/s": (1e7, 0.02),
    "100 Mbit/s": (1e8, 0.001),
    "1 Gbit/s": (1e9, 0.001),
}
CLASSES = 10
SGD_ROUNDS = 100
WORTHWHILE = 0.8  # another compressor is recommended only if it needs at most this fraction of the default's time

Cost = collections.namedtuple("Cost", "rounds bytes cpu loss")  # per node
NOT_REACHED = Cost(math.inf, math.inf, math.inf, math.inf)


def write_documents(path, features):
    """Writes rows of words with Zipf frequencies. Every word occurs, as unused parameters compress too well."""
    random = np.random.default_rng(1)
    rows = max(2000, features // 10)
    weights = random.normal(size=(features, CLASSES))
    cumulative = np.cumsum(1 / (np.arange(features) + 10.0))
    with path.open("w") as file:
        for row in range(rows):
            drawn = np.searchsorted(cumulative, cumulative[-1] * random.random(min(20, features // 2)))
            words = np.union1d(drawn, np.arange(row, features, rows))
            value = len(words) ** -0.5
            label = np.argmax(3 * value * weights[words].sum(0) + random.gumbel(size=CLASSES))
            print(label, *(f"{word + 1}:{value:.3f}" for word in words), file=file)


class Simulator:
    def __init__(self, program, folder, cache):
        self.program, self.folder = program, folder
        self.cache = cache or folder / "cache.json"
        self.runs = json.loads(self.cache.read_text()) if self.cache.exists() else {}

    def problem(self, kind, size):
        if kind == "sgd":
            data, hidden = NETWORKS[size]
            network = ["--data", f"sample:{data}", "--problem", f"mlp:hidden={hidden},lambda=1e-3"]
            return network + ["--method", "acold:local=4", "--batch", "16"]
        path = self.folder / f"{size}.svm"
        if not path.exists():
            write_documents(path, size // CLASSES)
        return ["--data", str(path), "--problem", "softmax:lambda=1e-4", "--method", "acold"]

    def reports(self, kind, size, compressor, options, must_succeed=True):
        """Returns the progress reports of a run. Only CPU time advances their clock, so load hardly matters."""
        key = f"{kind} {size} {compressor} {options}"
        if key not in self.runs:
            with tempfile.TemporaryDirectory(dir=self.folder) as output:
                command = [
                    self.program,
                    "run",
                    "--transport",
                    "sim:cpu=1",
                    "--topology",
                    "ring",
                    "--shard",
                    "shuffled",
                ]
                command += ["--optimum", "none", "--round-timeout", "600", "--quiet", "--output", output]
                command += self.problem(kind, size) + ["--compressor", compressor] + options.split()
                process = subprocess.run(command, capture_output=True, text=True)
                if process.returncode not in ((0,) if must_succeed else (0, 1)):
                    sys.exit(f"{key}: status {process.returncode}\n{process.stdout}{process.stderr}")
                reports = map(json.loads, pathlib.Path(output, "run.jsonl").read_text().splitlines())
                self.runs[key] = [(r["round"], r["bytes_per_node"], r["seconds"], r["objective"]) for r in reports]
            self.cache.write_text(json.dumps(self.runs))
        return [Cost(*report) for report in self.runs[key]]

    def run(self, kind, size, compressor, rounds="auto"):
        options = f"--nodes 4 --report-every 100000 --rounds {rounds} --seed "
        seeds = "123" if size <= SMALL else "1"
        return Cost(*np.mean([self.reports(kind, size, compressor, options + seed)[-1] for seed in seeds], axis=0))

    def train(self, size, compressor):
        """Interpolates between runs that bracket the target loss, as the learning rate depends on a run's length."""
        target = self.run("sgd", size, DEFAULT, SGD_ROUNDS).loss
        last = self.run("sgd", size, compressor, SGD_ROUNDS)
        if last.loss == target:
            return last
        for factor in (1.4, 2, 4) if last.loss > target else (0.7, 0.5, 0.25):
            now = self.run("sgd", size, compressor, round(factor * SGD_ROUNDS))
            if (now.loss > target) != (last.loss > target):
                share = (target - last.loss) / (now.loss - last.loss)
                return Cost(*(a + share * (b - a) for a, b in zip(last, now)))
            last = now
        return NOT_REACHED if last.loss > target else last

    def cost(self, kind, size, compressor, complete_up_to):
        if size <= complete_up_to:
            return self.train(size, compressor) if kind == "sgd" else self.run(kind, size, compressor)
        known = self.cost(kind, complete_up_to, compressor, complete_up_to)
        # A short run lacks the convergence checks, so it supplies only the growth of the CPU time.
        growth = self.round_time(kind, size, compressor) / self.round_time(kind, complete_up_to, compressor)
        return known._replace(bytes=known.bytes * size / complete_up_to, cpu=known.cpu * growth)

    def round_time(self, kind, size, compressor):
        # Three nodes need less memory than four, and also have two neighbours each. The first round includes the
        # start-up and the last one the final averaging, so only those in between are timed.
        options = "--nodes 3 --report-every 1 --rounds 4 --tolerance 0"
        clock = {r.rounds: r.cpu for r in self.reports(kind, size, compressor, options, must_succeed=False)}
        return (clock[3] - clock[1]) / 2


def advice(costs, rate, latency):
    """Returns the recommended compressor, its time in seconds, and the time of the default."""
    seconds = {name: cost.cpu + cost.rounds * latency + 8 * cost.bytes / rate for name, cost in costs.items()}
    best = min(seconds, key=seconds.get)
    if seconds[best] > WORTHWHILE * seconds[DEFAULT]:
        best = DEFAULT
    return best, seconds[best], seconds[DEFAULT]


def print_row(cells):
    print("|", " | ".join(cells), "|", file=sys.stderr, flush=True)


def print_tables(simulator, kind, sizes, compressors, complete_up_to):
    print(f"\n{kind}: rounds / MB per node / CPU seconds per node", file=sys.stderr)
    print_row(["parameters", *compressors])
    table = {}
    for size in sizes:
        label = f"{size:,}" + "*" * (size > complete_up_to)
        names = [name for name in compressors if name != SPARSIFIER or size <= SMALL]
        table[label] = {name: simulator.cost(kind, size, name, complete_up_to) for name in names}
        print_row([label, *(f"{c.rounds:.0f} / {c.bytes / 1e6:.3g} / {c.cpu:.2g}" for c in table[label].values())])
    print(f"\n{kind}: recommended compressor, its seconds (and those of the default)", file=sys.stderr)
    print_row(["parameters", *LINKS])
    for label, costs in table.items():
        cells = [advice(costs, *link) for link in LINKS.values()]
        print_row([label, *(f"{best} {seconds:.3g} ({default:.3g})" for best, seconds, default in cells)])
        for link, (best, seconds, default) in zip(LINKS, cells):
            print("row", "compressor advice", f"{kind}, {link}: {best}", label, seconds, "s", default, 0, sep="\t")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--cache", type=pathlib.Path)
    parser.add_argument("--complete", action="store_true")
    parser.add_argument("--quick", action="store_true")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        simulator = Simulator(args.program, pathlib.Path(folder), args.cache)
        for kind, limit in COMPLETE_UP_TO.items():
            if args.quick:
                print_tables(simulator, kind, [100, 1000], [DEFAULT, "sign"], 100)
            else:
                print_tables(
                    simulator, kind, NETWORKS, COMPRESSORS + [SPARSIFIER], math.inf if args.complete else limit
                )


main()
