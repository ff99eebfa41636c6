"""The default SGD on real data, against tuned Adam on the pooled rows, and against one node alone.

Usage: sgd.py P2POPT [--quick] [--swarm-only] [PROBLEM...] [sites] [faults]

A fifth of the rows is the test set. Each figure is the mean of three seeds. The swarm has minibatches of 16 rows at
each node, and no further setting. Adam gets as many samples, and the step size with the best training objective.
The node alone has a random shard, and the gradients of one node. --swarm-only suits the tool of another release.

`sites` runs fashion-net with sorted and Dirichlet(0.1) shards on the default graphs of 4, 16 and 64 nodes. Its yardstick
is tuned Adam with 4000 batches of 256 rows.

`faults` runs fashion-net on a ring of 4 nodes for 300 rounds, with one fault in each run. It reports the median and the
range of three seeds, and its yardstick is the median without a fault. It needs bench/faulty_run beside P2POPT.
"""

import json
import os
import re
import subprocess
import sys
import tempfile

import numpy as np
import sklearn.datasets

BATCH = 16
PENALTY = 1e-3


def data_file(name):
    """P2POPT_DATADIR is a list of folders, and the first one has the samples."""
    return f"{os.environ['P2POPT_DATADIR'].split(':')[0]}/data/{name}"


def sample(name):
    A, y = sklearn.datasets.load_svmlight_file(data_file(f"{name}.svm.gz"))
    return A.toarray()[:8000], np.maximum(y, 0)[:8000]


def small_fashion():
    """The pictures are reduced to 7 x 7."""
    rows = np.loadtxt(data_file("fashion10k.csv.gz"), delimiter=",")
    return rows[:, 1:].reshape(-1, 7, 4, 7, 4).mean((2, 4)).reshape(-1, 49), rows[:, 0]


# The rows, the problem and its hidden layers. The raw tables keep their units.
PROBLEMS = {
    "a9a": (lambda: sample("a9a"), "softmax", ()),
    "dna": (lambda: sample("dna"), "softmax", ()),
    "cancer-raw": (lambda: sklearn.datasets.load_breast_cancer(return_X_y=True), "softmax", ()),
    "diabetes-raw": (lambda: sklearn.datasets.load_diabetes(return_X_y=True, scaled=False), "ridge", ()),
    "fashion": (small_fashion, "softmax", ()),
    "spam-net": (lambda: sample("spam"), "mlp", (8,)),
    "digits-net": (lambda: sample("digits"), "mlp", (12, 12)),
    "fashion-net": (small_fashion, "mlp", (16,)),
}


# The arguments of faulty_run: the rounds of the kill and of the return, the share of lost messages, and the slowdown.
FAULTS = {
    "no fault": (0, 0, 0, 1),
    **{f"kill in round {k}": (k, 0, 0, 1) for k in (15, 80, 150, 250)},
    **{f"away in rounds {k} to {k + 40}": (k, k + 40, 0, 1) for k in (15, 80, 150, 250)},
    "1 % of the messages lost": (0, 0, 0.01, 1),
    **{f"straggler timeout, a node {k} times slower": (0, 0, 0, k) for k in (3, 10, 40, 400)},
}


class Problem:
    """A network with ReLU, or a linear model. x has the layout of the built-in problem."""

    def __init__(self, load, kind, hidden):
        A, y = load()
        order = np.random.default_rng(0).permutation(len(y))
        self.A, self.y, self.has_classes = A[order], y[order], kind != "ridge"
        self.Y = np.eye(int(y.max()) + 1)[self.y.astype(int)] if self.has_classes else self.y[:, None]
        self.rows = len(y) * 4 // 5
        widths = [A.shape[1], *hidden, self.Y.shape[1]]
        self.shapes = list(zip(widths[1:], widths))
        self.penalty = np.concatenate([np.r_[np.full(m * n, PENALTY), np.zeros(m)] for m, n in self.shapes])
        options = "hidden=" + "/".join(map(str, hidden)) if hidden else "intercept=yes"
        self.spec = f"{kind}:lambda={PENALTY},{options}"

    def start(self, rng):
        layers = [np.r_[rng.uniform(-1, 1, m * n) * np.sqrt(6 / (m + n)), np.zeros(m)] for m, n in self.shapes]
        return np.concatenate(layers) * (len(layers) > 1)

    def forward(self, x, rows):
        """Return the input and the matrix of each layer, and the predictions."""
        layers, z, at = [], self.A[rows], 0
        for m, n in self.shapes:
            a, W = np.maximum(z, 0) if layers else z, x[at : at + m * n].reshape(m, n)
            at += m * n + m
            layers.append((a, W))
            z = a @ W.T + x[at - m : at]
        if self.has_classes:
            z = np.exp(z - z.max(1, keepdims=True))
            z /= z.sum(1, keepdims=True)
        return layers, z

    def gradient(self, x, rows):
        layers, predictions = self.forward(x, rows)
        r, parts = (predictions - self.Y[rows]) / len(rows), []
        while layers:
            a, W = layers.pop()
            parts = [(r.T @ a).ravel(), r.sum(0), *parts]
            if layers:
                r = r @ W * (a > 0)
        return np.concatenate(parts) + self.penalty * x

    def score(self, x, rows):
        """Return the loss, and the accuracy in percent."""
        z, Y = self.forward(x, rows)[1], self.Y[rows]
        if not self.has_classes:
            return np.mean((z - Y) ** 2) / 2, np.nan
        return -np.mean(np.log((z * Y).sum(1) + 1e-300)), 100 * np.mean(z.argmax(1) == Y.argmax(1))

    def objective(self, x):
        return self.score(x, slice(self.rows))[0] + self.penalty @ x**2 / 2

    def test(self, models):
        return np.mean([self.score(x, slice(self.rows, None)) for x in models], axis=0)


def adam(problem, step, steps, batch, seed):
    """The step size rises for 5 % of the run, and then falls linearly to 0."""
    rng = np.random.default_rng(seed)
    x, m, v = problem.start(rng), 0, 0
    for t, rows in enumerate(rng.integers(problem.rows, size=(steps, batch)), 1):
        g = problem.gradient(x, rows)
        m, v = 0.9 * m + 0.1 * g, 0.999 * v + 0.001 * g * g
        x -= step * min(20 * t / steps, 1 - t / steps) / (1 - 0.9**t) * m / (np.sqrt(v / (1 - 0.999**t)) + 1e-8)
    return x


def tuned_adam(problem, steps, batch):
    """The grid has the factor 4, and grows while one of its ends gains a thousandth."""
    step = 0.02
    best = adam(problem, step, steps, batch, SEEDS[0])
    for factor in 4, 1 / 4:
        while problem.objective(
            x := adam(problem, step * factor, steps, batch, SEEDS[0])
        ) < 0.999 * problem.objective(best):
            step, best = step * factor, x
        if step != 0.02:
            break
    return [best] + [adam(problem, step, steps, batch, seed) for seed in SEEDS[1:]]


def train(problem, rows, *options):
    """Return the model and the summary of each seed."""
    models, summaries = [], []
    with tempfile.TemporaryDirectory() as folder:
        np.savetxt(f"{folder}/rows.csv", np.c_[problem.y, problem.A][:rows], "%.9g", ",")
        command = [
            P2POPT,
            "run",
            "--quiet",
            "--json",
            "--force",
            "--transport=sim",
            "--report-every=0",
            "--optimum=none",
        ]
        command += [
            f"--data=csv:label=1:{folder}/rows.csv",
            f"--problem={problem.spec}",
            f"--batch={BATCH}",
            *options,
        ]
        for seed in SEEDS:
            done = subprocess.run([*command, f"--seed={seed}", f"--output={folder}"], capture_output=True, text=True)
            # The few rounds of --quick may not train a model, which the verdict then reports as a failure.
            if done.returncode != 0 and not (LIMIT and '"not converged"' in done.stdout):
                sys.exit(f"sgd.py: {' '.join(done.args)}: {done.stderr}{done.stdout}")
            models.append(np.load(f"{folder}/solution.npy").ravel())
            summaries.append(json.loads(done.stdout))
    return models, summaries


def row(name, size, value, unit, yardstick=0):
    if not np.isnan(value):
        print("row", "sgd", name, size, f"{value:.4g}", unit, f"{yardstick:.4g}", sep="\t", flush=True)


def compare(name, problem, nodes):
    size, figures, pooled = f"ring of {nodes}", {}, (0, 0)
    for title, shard in ("shuffled", "shuffled"), ("sorted", "by-label"):
        models, summaries = train(
            problem, problem.rows, f"--nodes={nodes}", "--topology=ring", f"--shard={shard}", *LIMIT
        )
        figures[title] = problem.test(models)
        row(f"{name}, {title}: sent by a node", size, np.mean([s["bytes_per_node"] for s in summaries]) / 1e3, "kB")
    if "--swarm-only" not in sys.argv:
        rounds, local = summaries[0]["rounds"], int(re.search(r"local=(\d+)", summaries[0]["parameters"])[1])
        alone, _ = train(
            problem, problem.rows // nodes, "--nodes=1", f"--method=acold:local={local}", f"--rounds={rounds}"
        )
        figures["alone"] = problem.test(alone)
        pooled = problem.test(tuned_adam(problem, rounds * local, BATCH * nodes))
    for title, (loss, accuracy) in figures.items():
        row(f"{name}, {title}: test loss", size, loss, "", pooled[0])
        row(f"{name}, {title}: accuracy", size, accuracy, "%", pooled[1])


def measure_sites(problem, sizes):
    pooled = problem.test(tuned_adam(problem, 100 if LIMIT else 4000, 256))[1]
    for nodes in sizes:
        for title, shard in ("sorted", "by-label"), ("Dirichlet(0.1)", "dirichlet:alpha=0.1"):
            models, summaries = train(problem, problem.rows, f"--nodes={nodes}", f"--shard={shard}", *LIMIT)
            sent = np.mean([s["bytes_per_node"] for s in summaries]) / 1e3
            row(f"fashion-net, {title}: accuracy", f"{nodes} nodes", problem.test(models)[1], "%", pooled)
            row(f"fashion-net, {title}: sent by a node", f"{nodes} nodes", sent, "kB")


def run_with_fault(problem, data, shard, seed, fault):
    """Return the number of sites that the result lacks, and the model."""
    keys = dict(topology="ring", data=data, problem=problem.spec, shard=shard, batch=BATCH, seed=seed)
    keys.update({"rounds": 30 if LIMIT else 300, "straggler-timeout": "auto" if fault[-1] > 1 else "none"})
    words = [f"{os.path.dirname(P2POPT)}/bench/faulty_run", 4, *fault, *[w for pair in keys.items() for w in pair]]
    numbers = np.array(subprocess.check_output([str(word) for word in words]).split(), float)
    return numbers[0], numbers[1:]


def measure_faults(problem, faults):
    with tempfile.TemporaryDirectory() as folder:
        np.savetxt(f"{folder}/rows.csv", np.c_[problem.y, problem.A][: problem.rows], "%.9g", ",")
        for title, shard in ("shuffled", "shuffled"), ("sorted", "by-label"):
            accuracy = {}
            for name in faults:
                runs = [
                    run_with_fault(problem, f"csv:label=1:{folder}/rows.csv", shard, s, FAULTS[name]) for s in SEEDS
                ]
                scores = [problem.test([model])[1] for _, model in runs]
                accuracy[name] = np.median(scores)
                row(f"{name}, {title}: accuracy", "ring of 4", accuracy[name], "%", accuracy["no fault"])
                row(f"{name}, {title}: lowest accuracy", "ring of 4", min(scores), "%")
                row(f"{name}, {title}: highest accuracy", "ring of 4", max(scores), "%")
                row(f"{name}, {title}: partial", "ring of 4", sum(lacks > 0 for lacks, _ in runs), "runs")


if __name__ == "__main__":
    P2POPT = os.path.abspath(sys.argv[1]) if len(sys.argv) > 1 else sys.exit(__doc__)
    quick = "--quick" in sys.argv
    SEEDS, LIMIT = ([1], ["--rounds=30"]) if quick else ([1, 2, 3], [])
    names = [word for word in sys.argv[2:] if word[0] != "-"]
    names = names or [*(["cancer-raw"] if quick else PROBLEMS), "sites", "faults"]
    if "sites" in names:
        measure_sites(Problem(*PROBLEMS["fashion-net"]), [4] if quick else [4, 16, 64])
    if "faults" in names and "--swarm-only" not in sys.argv:
        measure_faults(Problem(*PROBLEMS["fashion-net"]), list(FAULTS)[:2] if quick else FAULTS)
    for name in [name for name in names if name not in ("sites", "faults")]:
        problem = Problem(*PROBLEMS[name])
        for nodes in 4, 16:
            compare(name, problem, nodes)
