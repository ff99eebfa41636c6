#!/usr/bin/env python3
"""Usage: large.py P2POPT [DIVISOR [PROBLEM...]]

Six large problems on 4 nodes, beside a solver on one machine and L-BFGS with an all-reduce. DIVISOR reduces the rows and
the features. Each solver is stopped as soon as (f - f*) / f* is at most 1e-6, so an earlier run finds its limit. The
times include the reading of the file, but not the imports of Python. The default also runs to its own verdict.

Prints rows for run-bench.sh, and the table of doc/PERFORMANCE.md on standard error.
"""
import json
import math
import os
import subprocess
import sys
import tempfile
import time
import warnings
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from large_problems import PROBLEMS, read
from scipy.optimize import minimize
from sklearn.linear_model import Lasso, LogisticRegression

NODES, ACCURACY, AGREEMENT = 4, 1e-6, 1e-9


@dataclass
class Cost:
    seconds: float
    peak: float  # bytes: the sum of the peaks of all processes
    rounds: int = 0
    sent: float = 0  # bytes of one node


def note_peaks(pid: str, peaks: dict) -> None:
    try:
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
        peaks[pid] = 1024 * int(status["VmHWM"].split()[0])
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            note_peaks(child, peaks)
    except (OSError, KeyError):  # the process has ended
        pass


def measure(*command) -> tuple[Cost, str]:
    """Run a command, and return its cost and its output."""
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
        process, peaks = subprocess.Popen(list(map(str, command)), stdout=out, stderr=errors), {}
        while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
            note_peaks(str(process.pid), peaks)
            time.sleep(0.02)
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        out.seek(0)
        errors.seek(0)
        if process.returncode != 0:
            sys.exit(f"{process.args} has failed: {errors.read()}")
        return Cost(ended[2].ru_utime + ended[2].ru_stime, sum(peaks.values())), out.read()


# ---- the solvers in Python. Each runs in a process of its own


def fit(problem, A, labels, tolerance: float):
    if problem.model == "lasso":
        return Lasso(problem.penalty, fit_intercept=False, tol=tolerance, max_iter=10**5).fit(A, labels).coef_, 0
    model = LogisticRegression(C=1 / (problem.penalty * problem.rows), fit_intercept=False, max_iter=10**5)
    model.set_params(tol=tolerance * problem.rows, solver="newton-cg" if tolerance < 1e-9 else "lbfgs")
    return model.fit(A, labels).coef_.ravel(), 0


class Reached(Exception):
    pass


def lbfgs(problem, A, labels, goal: float):
    """Return the first point whose value meets the goal, and the number of gradients. The lasso has x = u - v."""
    is_split, gradients = problem.model == "lasso", 0
    dim = A.shape[1] * (int(labels.max()) + 1 if problem.model == "softmax" else 1)

    def evaluate(z):
        nonlocal gradients
        gradients += 1
        x = z[:dim] - z[dim:] if is_split else z
        value, gradient = problem.smooth_part(A, labels, x)
        if is_split:
            value += problem.penalty * z.sum()
            gradient = problem.penalty + np.concatenate([gradient, -gradient])
        if value <= goal:
            raise Reached(x, gradients)
        return value, gradient

    bounds, start = ([(0, None)] * 2 * dim, np.zeros(2 * dim)) if is_split else (None, np.zeros(dim))
    try:
        minimize(evaluate, start, jac=True, method="L-BFGS-B", bounds=bounds, options={"ftol": 0, "gtol": 0})
    except Reached as reached:
        return reached.args
    sys.exit("L-BFGS has not reached the goal")


def solve_here(solver: str, name: str, divisor: str, path: str, limit: str) -> None:
    warnings.simplefilter("ignore")
    PROBLEMS[name].shrink(int(divisor))
    begun = time.process_time()
    x, gradients = {"fit": fit, "lbfgs": lbfgs}[solver](PROBLEMS[name], *read(Path(path)), float(limit))
    print(time.process_time() - begun, gradients)
    np.save(Path(path).with_name("x.npy"), x)


# ---- one problem


class Contest:
    def __init__(self, tool: str, name: str, divisor: int, folder: Path):
        self.tool, self.name, self.divisor, self.folder = tool, name, divisor, folder
        self.problem = PROBLEMS[name]
        self.problem.shrink(divisor)
        self.path = self.problem.write(folder)
        self.rows = read(self.path)
        self.uses_liblinear = self.problem.model == "logistic" and self.path.suffix == ".svm"
        self.optimum = self.library(1e-10)[1]
        self.goal = self.optimum * (1 + ACCURACY)

    def python(self, solver: str, limit: float):
        cost, out = measure(sys.executable, __file__, "--solve", solver, self.name, self.divisor, self.path, limit)
        cost.seconds, cost.rounds = float(out.split()[0]), int(out.split()[1])
        return cost, np.load(self.folder / "x.npy")

    def liblinear(self, tolerance: float):
        weight = 1 / (self.problem.penalty * self.problem.rows)
        cost, _ = measure("liblinear-train", "-s", 0, "-c", weight, "-e", tolerance, self.path, self.folder / "model")
        head, entries = (self.folder / "model").read_text().split("\nw\n")
        return cost, np.array(entries.split(), float) * (-1 if "label -1" in head else 1)

    def library(self, tolerance: float) -> tuple[Cost, float]:
        cost, x = self.liblinear(tolerance) if self.uses_liblinear else self.python("fit", tolerance)
        return cost, self.problem.value(*self.rows, x)

    def one_machine(self) -> Cost:
        for digits in np.arange(2, 10, 0.5):
            cost, value = self.library(10**-digits)
            if value <= self.goal:
                return cost
        sys.exit(f"{self.name}: the library needs the tolerance of the reference")

    def all_reduce(self) -> Cost:
        """The bytes are those of a ring all-reduce of the gradient and the value, without headers."""
        cost, x = self.python("lbfgs", self.goal)
        cost.sent = cost.rounds * 2 * (NODES - 1) / NODES * 8 * (len(x) + 1)
        return cost

    def swarm(self, *options) -> tuple[Cost, dict]:
        data = f"npy:label=1:{self.path}" if self.path.suffix == ".npy" else self.path
        problem = f"{self.problem.model}:lambda={self.problem.penalty!r},intercept=no"
        cost, out = measure(
            self.tool, "run", "--nodes", NODES, "--data", data, "--problem", problem, "--json", *options
        )
        result = json.loads(out)
        cost.rounds, cost.sent = result["rounds"], result["bytes_per_node"]
        return cost, result

    def stopped(self, curve: Path, *options) -> Cost:
        """Repeat a run up to the goal. Between two reports of its curve, the rate is about linear."""
        points = [(line["round"], line["value"]) for line in map(json.loads, curve.read_text().splitlines())]
        after = next(i for i, (_, value) in enumerate(points) if value <= self.goal)
        (early, high), (late, low) = points[max(after - 1, 0)], points[after]
        gaps = [math.log(max(value - self.optimum, 1e-16)) for value in (high, self.goal, low)]
        guess = early + (late - early) * (gaps[0] - gaps[1]) / (gaps[0] - gaps[2]) if after > 0 else late
        for rounds in math.ceil(guess), late:
            cost, result = self.swarm("-q", "--rounds", rounds, *options)
            if result["value"] <= self.goal:
                return cost
        sys.exit(f"{self.name}: the second run has missed the goal")

    def costs(self):
        yield "liblinear" if self.uses_liblinear else "scikit-learn", self.one_machine()
        yield "L-BFGS", self.all_reduce()
        whole, result = self.swarm("-o", self.folder / "default")
        outcome, error = result["verdict"]["outcome"], result["value"] / self.optimum - 1
        if outcome not in ("converged", "stationary") or abs(error) > AGREEMENT:
            sys.exit(
                f"{self.name}: the default run is {outcome}, and its f differs by {error:.1e} from the reference"
            )
        print(
            f"note\t{self.name}\t{result['method']} ends as {outcome}, and f differs by {error:.0e} from the library"
        )
        yield "default", self.stopped(self.folder / "default/run.jsonl")
        yield "default, to its verdict", whole
        if self.problem.model != "lasso":  # tree-lbfgs needs a smooth problem
            tree = "--method", "tree-lbfgs"
            tolerance = self.goal - self.optimum
            self.swarm("-o", self.folder / "tree", "--tolerance", tolerance, "--report-every", 1, *tree)
            yield "tree-lbfgs", self.stopped(self.folder / "tree/run.jsonl", *tree)


def report(name: str, size: str, costs: dict) -> None:
    library, lbfgs_cost = list(costs.values())[:2]
    for solver, cost in costs.items():
        figures = [
            ("CPU", cost.seconds, "s", library.seconds),
            ("peak", cost.peak / 1e6, "MB", library.peak / 1e6),
            ("rounds", cost.rounds, "rounds", lbfgs_cost.rounds),
            ("sent", cost.sent / 1e6, "MB", lbfgs_cost.sent / 1e6),
        ]
        for what, value, unit, yardstick in figures[: 4 if cost.rounds else 2]:
            print(f"row\tlarge\t{name}, {solver}: {what}\t{size}\t{value:.4g}\t{unit}\t{yardstick:.4g}\t0")
        cells = [
            name,
            solver,
            f"{cost.seconds:.1f}",
            f"{cost.seconds / library.seconds:.1f}",
            f"{cost.peak / 1e6:.0f}",
        ]
        traffic = (
            [cost.rounds, f"{cost.sent / 1e6:.3g}", f"{lbfgs_cost.sent / cost.sent:.1f}"] if cost.sent else [""] * 3
        )
        print("|", " | ".join(map(str, cells + traffic)), "|", file=sys.stderr, flush=True)


def main(tool: str, divisor: str = "1", *names: str) -> None:
    print("| problem | solver | CPU s | slower | peak MB | rounds | MB sent | fewer bytes |", file=sys.stderr)
    for name in names or PROBLEMS:
        with tempfile.TemporaryDirectory() as folder:
            contest = Contest(os.path.abspath(tool), name, int(divisor), Path(folder))
            report(name, "%d x %d" % contest.rows[0].shape, dict(contest.costs()))


if __name__ == "__main__":
    if sys.argv[1] == "--solve":
        solve_here(*sys.argv[2:])
    else:
        main(*sys.argv[1:])
