"""random_trees.py [FIRST COUNT [RIVAL]]: tree-lbfgs on random smooth convex problems, one for each seed. It prints TAP.

Losses, units, graphs, shards, types, tolerances and outages are random. numpy finds each optimum by Newton's method.
A run may end without a solution, but it may not fail or diverge, and its verdict must be true. With a RIVAL such as
acold, the line of a problem also says if that method needs fewer seconds or bytes.
"""

import collections
import json
import os
import subprocess
import sys
import tempfile

import numpy as np

LOSSES = {  # value, slope and curvature at the score u
    "ridge": lambda u, b: ((u - b) ** 2 / 2, u - b, 1 + 0 * u),
    "huber": lambda u, b: ((c := np.clip(u - b, -1, 1)) * (u - b - c / 2), c, 1.0 * (abs(u - b) < 1)),
    "logistic": lambda u, b: (np.logaddexp(0, -b * u), -b * (p := np.exp(-np.logaddexp(0, b * u))), p * (1 - p)),
    "poisson": lambda u, b: (np.exp(u) - b * u, np.exp(u) - b, np.exp(u)),
}
GRAPHS = ["ring", "path", "star", "complete", "exponential", "erdos-renyi", "geometric", "barabasi-albert"]
LATENCY, FRAME = 0.02, 30  # a round takes at least these seconds and bytes
LINKS = f"sim:latency={LATENCY},bandwidth=1mbit"
ROUNDS = 20000
LATE_OUTAGES = [3179, 3389, 3682]  # some nodes miss the end, but the others have the optimum of all


class Problem:
    def __init__(self, rng):
        self.nodes, self.dim = int(rng.integers(2, 13)), int(2 ** rng.uniform(0, 6.5))
        self.loss, self.intercept = rng.choice(list(LOSSES)), rng.random() < 0.3
        self.graph = rng.choice(GRAPHS if self.nodes > 4 else GRAPHS[1:4])
        self.dtype = "f32" if rng.random() < 0.2 else "f64"
        self.faults = int(rng.choice([0, 1, 3]))
        self.draw_rows(rng, self.nodes * int(rng.integers(3, 12) + self.dim * rng.uniform(0.1, 1)))
        self.penalty = np.r_[np.full(self.dim, self.weight), np.zeros(int(self.intercept))]
        self.design = np.c_[self.a, np.ones((len(self.a), int(self.intercept)))]
        self.optimum = self.newton()
        self.first_gap = self.gap(0 * self.optimum)
        digits = rng.uniform(2, 5 if self.dtype == "f32" else 12)
        self.tolerance = "auto" if rng.random() < 0.4 else f"{self.first_gap * 10**-digits + 1e-300:.3g}"

    def draw_rows(self, rng, count):
        """The columns are correlated, and have their own units. Sorted rows make the shards differ."""
        a = rng.normal(size=(count, self.dim)) + rng.uniform(0, 2) * rng.normal(size=(count, 1))
        u = a @ rng.normal(size=self.dim)
        u = u / u.std() + rng.normal()
        if self.loss == "logistic":
            self.b = np.where(u + rng.logistic(size=count) > np.median(u), 1.0, -1.0)
            self.b[:2] = 1, -1
        elif self.loss == "poisson":
            self.b = rng.poisson(np.exp(u)) + (np.arange(count) == 0)
        else:
            self.b = (u + rng.standard_t(3, count)) * 10 ** rng.uniform(*(-4, 4) if self.loss == "ridge" else (-1, 1))
        unit = 10 ** rng.uniform(*(-1, 1) if self.intercept else (-4, 4))
        self.a = a * unit * np.geomspace(1, 10 ** rng.uniform(-2, 0), self.dim)
        self.weight = unit**2 * 10 ** rng.uniform(-5, -1)
        if rng.random() < 0.5:
            self.a, self.b = self.a[np.argsort(self.b)], np.sort(self.b)

    def value(self, x):
        with np.errstate(over="ignore", invalid="ignore"):
            x = x.astype(np.longdouble)
            return LOSSES[self.loss](self.design @ x, self.b)[0].mean() + self.penalty @ x**2 / 2

    def gap(self, x):
        return float(self.value(x) - self.value(self.optimum))

    def newton(self):
        x, a = np.zeros(len(self.penalty)), self.design
        for _ in range(300):
            _, slope, curvature = LOSSES[self.loss](a @ x, self.b)
            hessian = a.T * (curvature + 1e-12) @ a / len(a) + np.diag(self.penalty)
            step = np.linalg.solve(hessian, a.T @ slope / len(a) + self.penalty * x)
            trials = (x - step / 2**k for k in range(80))
            value = self.value(x)
            if (better := next((y for y in trials if self.value(y) < value), None)) is None:
                break
            x = better
        return x

    def title(self):
        kind = f"{self.loss}{' with intercept' * self.intercept}, {self.dim} features, {self.dtype}"
        return f"{kind}, {self.graph} of {self.nodes}, {self.faults} outages, tolerance {self.tolerance}"

    def solve(self, method, seed, rounds=ROUNDS):
        """Returns the summary of the run, and its solution."""
        with open("rows.svm", "w") as rows:
            for a, b in zip(self.a.tolist(), self.b.tolist()):
                print(b, *(f"{k}:{value}" for k, value in enumerate(a, 1)), file=rows)
        keys = {
            "method": method,
            "problem": f"{self.loss}:lambda={float(self.weight)!r},intercept={'yes' if self.intercept else 'no'}",
            "transport": LINKS + (f",churn={self.faults},churn-every=0.5s,churn-for=0.7s" if self.faults else ""),
            **{"data": "rows.svm", "shard": "contiguous", "nodes": self.nodes, "topology": self.graph, "seed": seed},
            **{"dtype": self.dtype, "tolerance": self.tolerance, "rounds": rounds, "report-every": rounds},
            **{"round-timeout": 0.3, "return-timeout": 60, "optimum": "none", "output": "out"},
        }
        command = [os.environ["P2POPT"], "run", "--json", "--quiet", "--force", "--allow-missing"]
        run = subprocess.run(command + [f"--{key}={value}" for key, value in keys.items()], capture_output=True)
        summary = json.loads(run.stdout) if run.stdout else {"error": run.stderr.decode().strip()}
        return summary, None if summary.get("error") or summary["rounds"] == 0 else np.load("out/solution.npy")


def has_reached(summary):
    """Whether the stopping criterion ended the run, even if the result lacks a node."""
    return summary.get("end") == "tolerance" and summary["verdict"]["outcome"] != "not converged"


def judge(problem, summary, x):
    """Return the outcome, which begins with "!" for a defect, and a line of details."""
    if x is None and summary.get("end") == "stopped" and problem.faults >= problem.nodes:
        return "without a node", "all nodes were down at once"
    if x is None:
        return "! failed", summary.get("error")
    gap, verdict = problem.gap(x.ravel()), summary["verdict"]
    details = f"{summary['rounds']} rounds, {verdict['measure']} {verdict['optimality']}, f - f* by numpy {gap:.3g}"
    noise = 1e-17 * (abs(float(problem.value(problem.optimum))) + problem.first_gap)
    if not gap <= problem.first_gap + noise:
        return "! diverged", details
    if not has_reached(summary):
        return "not converged", details
    if verdict["optimality"] is None:
        return "! converged without an optimality measure", details
    limit = verdict["optimality"] if verdict["measure"] == "suboptimality-bound" else 1e-4 * problem.first_gap
    return (
        "converged" if gap <= limit + noise and verdict["optimality"] <= verdict["tolerance"] else "! wrong",
        details,
    )


def losses(problem, seed, ours, rival):
    """Returns the measures in which the rival is better. It gets the rounds in which it can still win."""
    most = (
        max(ours["virtual_rounds_seconds"] / LATENCY, ours["bytes_per_node"] / FRAME) if has_reached(ours) else ROUNDS
    )
    theirs = problem.solve(rival, seed, int(most) + 1)[0]
    measures = {"seconds": "virtual_rounds_seconds", "bytes": "bytes_per_node"} if has_reached(theirs) else {}
    return [name for name, key in measures.items() if not has_reached(ours) or ours[key] > theirs[key]]


def has_all_sites():
    with open("out/model.json") as model:
        return '"contributed": false' not in json.dumps(json.load(model))


def main(first=None, count="16", rival=None):
    seeds = [*range(1, 17), *LATE_OUTAGES] if first is None else range(int(first), int(first) + int(count))
    outcomes, count = collections.Counter(), len(seeds)
    print(f"1..{count}")
    for number, seed in enumerate(seeds, 1):
        problem = Problem(np.random.default_rng(seed))
        summary, x = problem.solve("tree-lbfgs", seed)
        outcome, details = judge(problem, summary, x)
        if seed in LATE_OUTAGES and not (outcome == "converged" and has_all_sites()):
            outcome = f"! {outcome} without all sites"
        lost = losses(problem, seed, summary, rival) if rival else []
        outcomes.update([outcome, *(f"loses in {name}" for name in lost)])
        details += f"; loses to {rival} in {' and '.join(lost)}" if lost else ""
        result = "not ok" if outcome[0] == "!" else "ok"
        print(f"{result} {number} - seed {seed}, {outcome}: {problem.title()}; {details}", flush=True)
    print("#", dict(outcomes))
    return outcomes["converged"] < 0.9 * count


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        sys.exit(main(*sys.argv[1:]))
