"""transformed_problems.py [FIRST COUNT]: a metamorphic test of the verdict, with one problem per seed. Prints TAP.

Each seed draws a well-conditioned problem, which SciPy or HiGHS solves, and up to three transformations that keep its
optimal value. p2popt gets the transformed problem, and the model that it returns or writes is judged in the original
one. A test fails if a wrong model is "converged". A wrong "stationary" and an unsolved problem are only counted.
"""

import collections
import json
import logging
import os
import pathlib
import subprocess
import sys
import tempfile
import warnings

import numpy as np
from scipy import optimize, special

import p2popt

NODES, ROUNDS = 3, 1000
PADDED_DIM = 130  # just above the size up to which every problem gets a dense matrix
# The name, the loss and its slope, as functions of the scores and the labels.
LOSSES = [
    ("least-squares", lambda s, y: (s - y) ** 2 / 2, lambda s, y: s - y),
    ("logistic", lambda s, y: np.logaddexp(0, s) - y * s, lambda s, y: special.expit(s) - y),
]


class Case:
    """The random numbers and the transformations of one seed."""

    def __init__(self, seed, names):
        self.random = np.random.default_rng(seed)
        self.names = sorted(self.random.choice(names, self.random.integers(1, 4), replace=False))
        if "pad" in self and self.random.random() < 0.7:  # these cost ten times as much
            self.names.remove("pad")
        self.dtype, self.accuracy = (np.float32, 1e-2) if "f32" in self else (np.float64, 1e-4)
        self.precision = "f32" if "f32" in self else "f64"
        self.ranks = self.random.permutation(NODES) if "ranks" in self else np.arange(NODES)

    def __contains__(self, name):
        return name in self.names

    def scales(self, count):
        return 10 ** self.random.uniform(-3, 3, count) if "scale" in self else np.ones(count)

    def offsets(self, count):
        """An offset takes up to half of the digits, so that the transformed data still determine the answer."""
        largest = np.finfo(self.dtype).eps ** -0.5
        return largest ** self.random.uniform(0.3, 1, count) * (self.random.random(count) < 0.5) * ("shift" in self)

    def product(self, matrix, vector):
        order = self.random.permutation(len(vector)) if "order" in self else slice(None)
        return matrix[:, order] @ vector[order]

    def solve(self, operator, start, lower=None):
        """Returns x and the outcome of a minimisation, or of a VI if there are lower bounds."""
        parts = [lambda x, rank=rank: operator(rank, x.astype(self.dtype)) for rank in self.ranks]
        settings = {"rounds": ROUNDS, "dtype": self.precision}
        if lower is None:
            result = p2popt.minimize(None, start, jac=parts, **settings)
        else:
            result = p2popt.solve_vi(parts, start, bounds=optimize.Bounds(lower, np.inf), **settings)
        return result.x.astype(float), result.verdict.outcome


class Regression:
    """The transformed columns X span the same space as the original ones, together with the intercept."""

    def __init__(self, case):
        random = case.random
        self.name, self.loss, self.slope = LOSSES[random.integers(len(LOSSES))]
        X = random.normal(size=(180, random.integers(2, 6)))
        self.y = X @ random.normal(size=X.shape[1]) / 2 + random.logistic(size=len(X)) + 0.5
        if self.name == "logistic":
            self.y = 1.0 * (self.y > 0)
        A = np.c_[X, np.ones(len(X))]
        self.best = optimize.minimize(lambda w: self.loss(A @ w, self.y).mean(), np.zeros(A.shape[1])).fun
        if "difference" in case:  # like the start and the end of a short job
            X[:, 1] = X[:, 0] + X[:, 1] * np.finfo(case.dtype).eps ** random.uniform(0.1, 0.4)
        X = (X + case.offsets(X.shape[1])) * case.scales(X.shape[1])
        if "redundant" in case:
            X = np.c_[X, 2 * X[:, 0]]
        if "pad" in case:
            X = np.c_[X, np.zeros((len(X), PADDED_DIM - X.shape[1]))]
        order = np.arange(len(X)).reshape(NODES, -1)[case.ranks].ravel()
        self.X, self.y = X[order], self.y[order]

    def error(self, weights, intercept):
        return self.loss(self.X @ weights + intercept, self.y).mean() / self.best - 1


def written_model(case):
    """A built-in model from the command, on either raw or standardised columns."""
    fit = Regression(case)
    names = [f"x{k}" for k in range(fit.X.shape[1])]
    data = f"csv:label=y,scale={case.random.choice(['none', 'standard'])}:rows.csv"
    command = f"run --transport sim -n {NODES} --data {data} --problem {fit.name} --dtype {case.precision} -o out"
    with tempfile.TemporaryDirectory() as folder:
        header = ",".join([*names, "y"])
        np.savetxt(f"{folder}/rows.csv", np.c_[fit.X, fit.y], "%.17g", ",", header=header, comments="")
        words = [os.environ["P2POPT"], *command.split(), f"--rounds={ROUNDS}", "--tolerance=auto"]
        run = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
        assert run.returncode in (0, 1), run.stderr
        if run.returncode != 0:
            return "not converged", np.nan
        model = json.loads(pathlib.Path(folder, "out", "model.json").read_text())
    outcome = "stationary" if "stationary:" in run.stdout else "converged"
    return outcome, fit.error([model["coefficients"].get(name, 0) for name in names], model["intercept"])


def user_defined_fit(case):
    """An inactive constraint on the first weight turns the fit into a VI, with a multiplier as its last entry."""
    fit = Regression(case)
    parts = np.split(np.c_[fit.X, np.ones(len(fit.X))].astype(case.dtype), NODES)
    labels, dim = np.split(fit.y.astype(case.dtype), NODES), parts[0].shape[1]
    first, limit = np.eye(dim)[0], 100 / fit.X[:, 0].std()

    def gradient(rank, w):
        return case.product(parts[rank].T, fit.slope(parts[rank] @ w, labels[rank])) / len(labels[rank])

    def operator(rank, z):
        return np.append(gradient(rank, z[:dim]) + z[dim] * first, limit - z[0])

    if "inactive" in case:
        x, outcome = case.solve(operator, np.zeros(dim + 1), lower=np.r_[np.full(dim, -np.inf), 0])
    else:
        x, outcome = case.solve(gradient, np.zeros(dim))
    return outcome, fit.error(x[: dim - 1], x[dim - 1])


def linear_program(case):
    """min c x with A x >= b and x >= 0, whose first row is an equation. The error is None if it has no solution."""
    random = case.random
    rows, dim = random.integers(2, 6, 2)
    A = random.integers(-3, 4, (rows, dim)) * (random.random((rows, dim)) < 0.8)
    b, c = random.integers(-4, 2, rows), random.integers(-2, 5, dim)
    best = optimize.linprog(c, -A[1:], -b[1:], A[:1], b[:1], options={"presolve": False})
    if "inequalities" in case:
        A, b = np.r_[A, -A[:1]], np.r_[b, -b[0]]
    if "inactive" in case:
        A, b = np.r_[A, np.ones((1, dim))], np.r_[b, -1000]
    if "redundant" in case:
        A, c = np.c_[A, A[:, 0]], np.r_[c, c[0]]
    if "pad" in case:
        A, c = np.c_[A, np.zeros((len(A), PADDED_DIM))], np.r_[c, np.ones(PADDED_DIM)]
    rows, dim = A.shape
    scales = case.scales(dim + rows)
    start = (np.r_[case.offsets(dim), np.zeros(rows)] / scales).astype(case.dtype)
    matrix = np.block([[np.zeros((dim, dim)), -A.T], [A, np.zeros((rows, rows))]]) * np.outer(scales, scales)
    matrix, constant = matrix.astype(case.dtype), (scales * np.r_[c, -b]).astype(case.dtype)
    lower, owners = start.astype(float), np.arange(dim + rows) % NODES
    lower[dim] = 0 if "inequalities" in case else -np.inf

    def operator(rank, z):
        return (owners == rank) * (case.product(matrix, z - start) + constant)

    z, outcome = case.solve(operator, start, lower=lower)
    if not best.success:
        return outcome, None
    x = (scales * (z - start))[:dim]
    return outcome, max(abs(c @ x - best.fun) / (1 + abs(best.fun)), *(b - A @ x), A[0] @ x - b[0])


COMMON = ["ranks", "shift", "scale", "redundant", "f32", "pad"]
FAMILIES = [
    (written_model, [*COMMON, "difference"]),
    (user_defined_fit, [*COMMON, "order", "inactive"]),
    (linear_program, [*COMMON, "order", "inactive", "inequalities"]),
]


def judge(seed):
    """Returns the class of the result, and a description."""
    family, names = FAMILIES[seed % len(FAMILIES)]
    case = Case(seed, names)
    try:
        outcome, error = family(case)
    except p2popt.Diverged:
        outcome, error = "diverged", np.nan
    if outcome not in ("converged", "stationary"):
        result = "no solution" if error is None else "unsolved"
    else:
        result = "solved" if error is not None and error <= case.accuracy else f"wrongly {outcome}"
    return result, f"seed {seed}, {family.__name__} ({', '.join(case.names)}): {result}, error {error}"


def main(seeds):
    warnings.simplefilter("ignore")
    logging.disable(logging.ERROR)
    counts = collections.Counter()
    print(f"1..{len(seeds)}")
    for number, seed in enumerate(seeds, 1):
        result, description = judge(seed)
        counts[result] += 1
        print("not ok" if result == "wrongly converged" else "ok", number, "-", description, flush=True)
    print("#", ", ".join(f"{count} {result}" for result, count in counts.most_common()))
    return int(counts["wrongly converged"] > 0 or counts["solved"] == 0)


if __name__ == "__main__":
    first, count = map(int, sys.argv[1:] or (0, 30))
    sys.exit(main(range(first, first + count)))
