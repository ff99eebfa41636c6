"""random_runs.py [FIRST COUNT]: random command lines with acold or auto, one for each seed. The output is TAP.

All parameters are automatic, and no node attacks. So no run may diverge or drop a node, and an end at a bound must
hold for the true optimum. numpy finds it for the linear models. The other problems have a central solver in the tool.
"""

import collections
import json
import os
import random
import shlex
import subprocess
import sys
import tempfile

import numpy as np

TOPOLOGIES = ["ring", "star", "complete", "path", "exponential"]
COMPRESSORS = ["identity", "qinf:bits=2", "qinf:bits=3", "qinf:bits=8", "qinf:bits=4", "topk:k=30%"]
COARSE = ["sign", "topk:k=50%+qinf:bits=4", "randk:k=50%", "induced(onebit,randk:k=50%)"]
LINKS = ["latency=0.03,line=1.25e6", "latency=0.1,line=7000", "latency=2e-4,bandwidth=1e8", "latency=5,line=1000"]
GAMES = ["quadratic-game:dim=8", "quadratic-game:L=30,dim=20", "bilinear-game:dim=6", "lagrangian:dim=9"]


class LinearModel:
    """A random table, and its objective. All shards have equal sizes, so f is the mean over the rows."""

    def __init__(self, draw, nodes):
        rng = np.random.default_rng(draw.getrandbits(32))
        self.name = draw.choice(["ridge", "logistic", "logistic", "lasso", "elastic-net", "huber"])
        rows, columns = nodes * draw.choice([12, 20]), draw.choice([2, 5, 9])
        self.l2 = 0 if self.name == "lasso" else draw.choice([1e-1, 1e-2, 1e-3])
        self.l1 = draw.choice([1e-1, 1e-2]) if self.name in ("lasso", "elastic-net") else 0
        self.A = (rng.normal(size=(rows, columns)) + draw.choice([0, 1])) * np.exp(rng.normal(size=columns) / 2)
        self.b = self.A @ rng.normal(size=columns) + rng.normal(size=rows)
        if self.name == "logistic":
            self.b = np.where(self.b > np.median(self.b), 1.0, -1.0)
        np.save("table.npy", np.c_[self.b, self.A])
        intercept = draw.random() < 0.3
        self.penalised = np.r_[np.ones(columns), np.zeros(int(intercept))]
        self.A = np.c_[self.A, np.ones((rows, int(intercept)))]
        weights = f"l1={self.l1},l2={self.l2}" if self.name == "elastic-net" else f"lambda={self.l1 + self.l2}"
        self.spec = f"{self.name}:{weights},intercept={'yes' if intercept else 'no'}"

    def loss(self, x):
        """Return the loss of each row, and its derivative."""
        u = self.A @ x
        if self.name == "logistic":
            return np.logaddexp(0, -self.b * u), -self.b * np.exp(-np.logaddexp(0, self.b * u))
        slope = np.clip(u - self.b, -1, 1) if self.name == "huber" else u - self.b
        return slope * (u - self.b - slope / 2), slope

    def value(self, x):
        return self.loss(x)[0].mean() + self.penalised @ (self.l2 / 2 * x * x + self.l1 * abs(x))

    def minimum(self):
        """FISTA with restarts (O'Donoghue, Candes, 2015)."""
        step = 1 / (np.linalg.norm(self.A, 2) ** 2 / len(self.b) + self.l2)
        x = y = np.zeros(self.A.shape[1])
        age = 0
        for _ in range(20000):
            z = y - step * (self.A.T @ self.loss(y)[1] / len(self.b) + self.l2 * self.penalised * y)
            z = np.sign(z) * np.maximum(abs(z) - step * self.l1 * self.penalised, 0)
            if abs(z - y).max() < 1e-11 * step:
                break
            age = 0 if (y - z) @ (z - x) > 0 else age + 1
            x, y = z, z + age / (age + 3) * (z - x)
        return self.value(z)


def draw_run(draw):
    """Return the options, and the model if numpy knows it."""
    nodes, auto = draw.choice([1, 2, 3, 4, 4, 5, 6, 8]), draw.random() < 0.6
    options = {
        "nodes": nodes,
        "seed": draw.randrange(1000),
        "transport": "sim",
        "method": "auto" if auto else "acold",
    }
    model = LinearModel(draw, nodes) if draw.random() < 0.7 else None
    if model:
        options.update(
            problem=model.spec, data="table.npy", shard=draw.choice(["contiguous", "by-label", "shuffled"])
        )
    else:
        quadratic = f"quadratic:dim={draw.choice([3, 20, 60])},L={draw.choice([2, 100, 3000])}"
        options["problem"] = draw.choice([quadratic] * 2 + (GAMES + ["consensus:dim=30"] if auto else []))
    if draw.random() < 0.7:
        options["transport"] += ":" + draw.choice(LINKS if auto else LINKS[:3])
    if nodes > 2 and draw.random() < 0.6:
        options["topology"] = draw.choice(TOPOLOGIES)
    if draw.random() < 0.35:
        options["compressor"] = draw.choice(COMPRESSORS + (COARSE if auto else []))
    if draw.random() < 0.25:
        options["dtype"] = "f32"
    if draw.random() < 0.6:
        options.update(tolerance=draw.choice([1e-3, 1e-6, 1e-10]), rounds=1500)
    elif not auto or "compressor" in options:
        options.update(tolerance="auto", rounds=1500)
    return [str(word) for key, value in options.items() for word in (f"--{key}", value)], model


def given_tolerance(options):
    """Return the numeric tolerance among the options, or None."""
    word = dict(zip(options[::2], options[1::2])).get("--tolerance", "auto")
    return None if word == "auto" else float(word)


def judge(options, model):
    """Return the outcome. A defect begins with "!"."""
    command = [os.environ["P2POPT"], "run", "--quiet", "--json", "--force", "--output", "out", *options]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode not in (0, 1):
        return f"! status {done.returncode}: {done.stderr[-200:].strip()}"
    run = json.loads(done.stdout)
    if "error" in run or run["nodes_lost"] or run["failed_sites"] or "absent" in done.stderr:
        return f"! {run.get('error', 'a node was dropped')}"
    optimality, tolerance = run["verdict"]["optimality"], given_tolerance(options)
    gap, rounding = run["gap"] or 0, 1e-14 * (1 + abs(run["objective"] or 0))
    if model:
        gap = model.value(np.load("out/solution.npy").ravel()) - model.minimum()
    if run["verdict"]["measure"] == "residual" and run["end"] == "tolerance":
        is_small = run["gap_measure"] != "suboptimality" or gap <= (1e-3 if run["dtype"] == "f32" else 1e-10) * (
            1 + abs(run["objective"])
        )
        return "small residual" if is_small else f"! the error is {gap:.3g}, and the residual {optimality:.3g}"
    if run["verdict"]["success"] and tolerance and gap > tolerance + rounding:
        return f"! false success: the error is {gap:.3g}"
    if run["end"] == "tolerance":
        precision = (1e-3 if run["dtype"] == "f32" else 1e-10) * (1 + abs(run["objective"] or 0))
        if not run["problem"].startswith(("least-squares", "quadratic", "consensus")):  # it has a penalty
            precision = max(precision, 1e-8 * abs(run["objective"] or 0))
        if gap > optimality + rounding or (not tolerance and optimality > precision):
            return f"! the error is {gap:.3g}, and the bound {optimality:.3g}"
        return "reached" if tolerance else "automatic goal"
    with open("out/run.jsonl") as lines:
        early = [json.loads(line)["gap"] or 0 for line in lines][:3]
    if gap > 10 * max(early) + 1e-4:
        return f"! the error has grown from {max(early):.3g} to {gap:.3g}"
    if "--rounds" not in options and optimality is not None:
        return f"! the default end was not found: bound {optimality:.3g}"
    return "limit of rounds"


def main(first=20560, count=40):
    """The default sample has seed 20587, in which the trust region of Newton's method can cycle."""
    outcomes = collections.Counter()
    print(f"1..{count}")
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for number, seed in enumerate(range(first, first + count), 1):
            options, model = draw_run(random.Random(seed))
            outcome = judge(options, model)
            outcomes["defect" if outcome[0] == "!" else outcome] += 1
            verdict = "not ok" if outcome[0] == "!" else "ok"
            print(f"{verdict} {number} - seed {seed}, {outcome}: {shlex.join(options)}", flush=True)
    print("#", dict(outcomes))
    return int(outcomes["defect"] > 0)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
