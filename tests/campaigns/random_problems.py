"""random_problems.py [FIRST COUNT]: random problems of a user, one for each seed, with default settings. It prints TAP.

The problems are smooth, or have a prox, or are monotone games. Their units, graphs and shards are random, and the
library gets no constant. Each has a planted solution. numpy computes the residual or the error of each result. A run may end
without a solution, but it may not fail, and its verdict must be true.
"""

import collections
import os
import subprocess
import sys

import numpy as np

SLOPES = {
    "squares": lambda u: u,
    "logistic": lambda u: (1 + np.tanh(u / 2)) / 2,
    "poisson": np.exp,
    "pseudo-huber": lambda u: u / np.sqrt(1 + u * u),
    "quartic": lambda u: u**3,
}
TOPOLOGIES = ["ring", "ring", "path", "star", "complete", "exponential"]
OUTCOMES = ["none", "converged", "stationary", "approximate", "unchecked", "partial", "not converged"]
RESIDUAL = 2  # P2P_MEASURE_RESIDUAL
SMALL_ERROR, LARGE_ERROR = 1e-5, 1e-3


class Block:
    """One layer of z: its set or regulariser, a solution, and a subgradient there."""

    def __init__(self, rng, kind, size, support=None):
        self.kind, self.z = kind, rng.normal(size=size)
        self.active = np.arange(size) >= (support or rng.integers(1, size + 1))
        push = rng.uniform(0.1, 0.9, size) * self.active
        self.number, self.normal = 0.0, np.zeros(size)
        if kind == "orthant":
            self.z, self.normal = np.abs(self.z) * ~self.active, -push
        elif kind == "box":
            self.number, self.normal = 1.0, push * np.sign(self.z)
            self.z = np.where(self.active, np.sign(self.z), np.tanh(self.z))
        elif kind == "ball":
            self.number, self.normal = np.linalg.norm(self.z), self.z * rng.uniform(0.1, 1)
        elif kind == "simplex":
            self.z = (0.2 + np.abs(self.z)) * ~self.active
            self.number, self.normal = self.z.sum(), rng.normal() - push
        elif kind == "l1":
            self.number = rng.uniform(0.02, 0.5)
            self.normal = self.number * np.sign(self.z) * np.where(self.active, push, 1)
            self.z = self.z * ~self.active

    def spec(self, x_unit, f_unit):
        size = repr(float(self.number * x_unit))
        return {
            "box": f"box:lo=-{size},hi={size}",
            "ball": f"ball:r={size}",
            "simplex": f"simplex:total={size}",
            "l1": f"l1:lambda={float(self.number * f_unit)!r}",
        }.get(self.kind, self.kind)

    def prox(self, z, step):
        if self.kind == "orthant":
            return np.maximum(z, 0)
        if self.kind == "box":
            return np.clip(z, -self.number, self.number)
        if self.kind == "ball":
            return z * self.number / max(np.linalg.norm(z), self.number)
        if self.kind == "simplex":
            z = z - z.max()  # the projection stays the same, and a long step then costs no digits
            shifts = (np.cumsum(np.sort(z)[::-1]) - self.number) / np.arange(1, z.size + 1)
            return np.maximum(z - shifts.max(), 0)
        return np.sign(z) * np.maximum(np.abs(z) - step * self.number, 0)


class Problem:
    """F_i(x) = f_unit (M_i z + q_i + A_i' loss'(A_i z - b_i)), with z = x / x_unit."""

    def __init__(self, rng):
        self.nodes, self.dim = int(rng.integers(2, 11)), 2 * int(rng.integers(1, 11))
        self.kind = rng.choice(["smooth", "prox", "game"])
        self.x_unit, self.f_unit = 10 ** rng.uniform(-6, 6, 2)
        self.loss = rng.choice(list(SLOPES))
        self.m = np.zeros((self.nodes, self.dim, self.dim))
        if self.kind == "game":
            self.draw_game(rng)
        else:
            kind = "none" if self.kind == "smooth" else rng.choice(["orthant", "box", "ball", "simplex", "l1", "l1"])
            self.blocks, self.name = [Block(rng, kind, self.dim)], self.loss
            self.draw_rows(rng, self.dim * int(rng.integers(2, 6)))
            self.m += np.eye(self.dim) * rng.choice([0, 10 ** rng.uniform(-4, -1)])
        self.q = np.zeros((self.nodes, self.dim))
        self.q -= self.operators(self.solution).mean(axis=0) + np.concatenate([b.normal for b in self.blocks])

    @property
    def solution(self):
        return np.concatenate([block.z for block in self.blocks])

    def draw_rows(self, rng, count):
        """The shards have unequal sizes, and may be sorted by the first column. Rows of zeros fill them up."""
        a = rng.normal(size=(count, self.dim)) * np.geomspace(1, 10 ** rng.uniform(-1.5, 0), self.dim)
        a /= np.sqrt(np.mean(np.sum(a * a, axis=1)))
        a = a[np.argsort(a[:, 0])] if rng.random() < 0.5 else a
        b = a @ self.solution + rng.normal(size=count)
        cuts = np.cumsum(rng.dirichlet(np.full(self.nodes, rng.choice([1, 20]))))[:-1] * count
        shards = np.split(np.arange(count), cuts.astype(int))
        self.a = np.zeros((self.nodes, max(map(len, shards)), self.dim))
        self.b = np.zeros(self.a.shape[:2])
        for i, rows in enumerate(shards):
            self.a[i, : len(rows)], self.b[i, : len(rows)] = a[rows], b[rows]

    def draw_game(self, rng):
        """In a Nash game, each node has only the rows of its player. Otherwise the nodes have different operators."""
        self.name, half = rng.choice(["bilinear", "saddle", "nash"]), self.dim // 2
        kind = rng.choice(["none", "orthant", "box"] + ["simplex"] * int(self.name != "nash" and half > 1))
        self.blocks = [Block(rng, kind, half, support) for support in [rng.integers(1, half + 1)] * 2]
        self.a, self.b = np.zeros((self.nodes, 0, self.dim)), np.zeros((self.nodes, 0))
        skew = rng.normal(size=(self.nodes, half, half)) * rng.choice([0.1, 1]) + rng.normal(size=(half, half))
        self.m[:, :half, half:], self.m[:, half:, :half] = skew, -skew.transpose(0, 2, 1)
        self.m /= np.sqrt(half)
        if self.name == "saddle":
            self.draw_rows(rng, 3 * self.dim)
        if self.name == "nash":
            whole = self.m.mean(axis=0) + np.diag(rng.uniform(0.2, 2, self.dim)) + rng.uniform(0, 1)
            owns = np.arange(self.dim) % self.nodes == np.arange(self.nodes)[:, None]
            self.m = self.nodes * owns[:, :, None] * whole

    def operators(self, z):
        return self.m @ z + self.q + np.einsum("ijk,ij->ik", self.a, SLOPES[self.loss](self.a @ z - self.b))

    def prox(self, z, steps):
        return np.concatenate([b.prox(*pair) for b, *pair in zip(self.blocks, self.layers(z), steps)])

    def layers(self, v):
        return np.split(v, len(self.blocks), axis=-1)

    def backward_error(self, z):
        """About that of src/core/problem/backward_error.h, whose probes are random. A simplex has one size."""
        f = self.operators(z)
        changes = np.array([self.operators(z + 1e-3 * move) - f for move in np.diag(z)]) / 1e-3
        sizes = np.sqrt((changes**2).sum((0, 1))) / self.nodes + 1e-6 * abs(f).max(0) + 1e-30
        forces = abs(z - self.prox(z - 1e-5 * f.mean(0), [0, 0])) / 1e-5
        return max(forces / (sizes.max() if self.blocks[0].kind == "simplex" else sizes))

    def residual(self, z, tolerance):
        """The relative residual of src/core/problem/residual.h. No block of a planted solution is 0."""

        def sizes(v):
            return np.array([np.sqrt(np.mean(layer**2)) for layer in self.layers(v)])

        def change(lengths):
            probe = self.prox(z + 1e-3 * lengths * (-1) ** k * (1 + np.sin(k * k) / 2), 0 * x)
            return (self.operators(probe) - f) / 1e-3

        k, length, x, f = np.arange(self.dim), self.dim // len(self.blocks), sizes(z), self.operators(z)
        slopes = sizes(change(np.repeat(x, length)))
        steps = x / np.where(slopes > 1e-9, slopes, sizes(f))
        moved = z - self.prox(z - np.repeat(steps, length) * f.mean(axis=0), steps)
        residual = max(sizes(moved) / x)
        if residual > tolerance or self.blocks[0].kind in ("ball", "simplex"):
            return residual
        scales = 2.0 ** np.frexp(self.f_unit * (abs(f) + abs(change(z))).max(axis=0))[1] / self.f_unit
        of_entries = min(1, max(abs(moved) / np.repeat(steps, length) / scales)) / (30 * self.dim)
        return of_entries if of_entries > tolerance else residual

    def solve(self, driver, settings):
        """Returns the numbers of each node, or the message of a failure."""
        sets = "|".join(f"({b.spec(self.x_unit, self.f_unit)})" for b in self.blocks)
        shape = [int(self.kind == "game"), self.nodes, self.dim, self.dim // 2 * (len(self.blocks) - 1)]
        shape += [self.a.shape[1], list(SLOPES).index(self.loss), float(self.x_unit), float(self.f_unit)]
        data = np.hstack([part.reshape(self.nodes, -1) for part in (self.m, self.q, self.a, self.b)])
        program = os.path.join(os.environ["BUILDDIR"], "own_problem")
        arguments = [program, driver, *map(repr, shape), "none" if "none" in sets else sets, *settings]
        run = subprocess.run(arguments, input=data.tobytes(), capture_output=True, check=False)
        if run.returncode != 0:
            return f"status {run.returncode}, {run.stderr.decode().strip()}"
        return np.array([line.split() for line in run.stdout.splitlines()], float)


def judge(problem, ends):
    """Return the outcome, which begins with "!" for a defect, and a line of details."""
    if isinstance(ends, str):
        return "! failed", ends
    if len(ends) != problem.nodes or not all(np.array_equal(ends[0], end, equal_nan=True) for end in ends):
        return "! the nodes have different results", ""
    (rounds, outcome, measure, reported, tolerance), z = ends[0, :5], ends[0, 5:] / problem.x_unit
    is_game, outcome = problem.kind == "game", OUTCOMES[int(outcome)]
    residual = min(1, problem.backward_error(z)) if is_game else problem.residual(z, tolerance)
    error = np.linalg.norm(z - problem.solution) / np.linalg.norm(problem.solution)
    details = f"{rounds:.0f} rounds, residual {reported:.3g}, by numpy {residual:.3g}, error {error:.3g}"
    if outcome not in ("converged", "stationary", "not converged") or (
        outcome != "not converged" and not reported <= tolerance
    ):
        return f"! {outcome}", details
    if measure != RESIDUAL:
        return ("! falsely converged" if outcome == "converged" and error > SMALL_ERROR else outcome), details
    agrees = residual <= 3 * reported + 1e-9 if is_game else abs(residual - reported) <= 0.01 * reported + 1e-13
    if not agrees or (outcome == "converged") != (reported <= tolerance):
        return "! the residual is wrong", details
    return outcome + (" with a large error" if outcome == "converged" and error > LARGE_ERROR else ""), details


def main(first=1, count=24):
    outcomes = collections.Counter()
    print(f"1..{count}")
    for number, seed in enumerate(range(first, first + count), 1):
        rng = np.random.default_rng(seed)
        problem, driver = Problem(rng), rng.choice(["callback", "callback", "loop"])
        method = "cold-vi" if problem.kind == "game" else rng.choice(["cold", "dyna-cold", "acold"])
        settings = [f"method={method}", f"topology={rng.choice(TOPOLOGIES[2 * (problem.nodes < 3):])}"]
        outcome, details = judge(problem, problem.solve(driver, settings))
        outcomes[outcome] += 1
        title = f"{problem.name}, set {problem.blocks[0].kind}, {problem.nodes} nodes, {driver}, {' '.join(settings)}"
        print(f"{'not ok' if outcome[0] == '!' else 'ok'} {number} - seed {seed}, {outcome}: {title}; {details}")
        sys.stdout.flush()
    solved = sum(n for outcome, n in outcomes.items() if outcome.startswith(("converged", "stationary")))
    print("#", dict(outcomes))
    return int(any(outcome[0] == "!" for outcome in outcomes) or solved < 0.8 * count)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
