"""shifted_problems.py [FIRST COUNT]: random VIs and constrained problems, near 0 and far from it. Prints TAP.

Each problem has one planted solution. The second run shifts it by 1e6 or 1e9, with its start or without. That run may end
without a solution. But if it is a success, its error must be about that of the first run, plus 1e-11 of the shift. Both runs
end at some check after they have met the tolerance, so an error of the first run below the tolerance counts as luck.
"""

import collections
import sys
import types
import warnings

import numpy as np

import p2popt

ROUNDS = 2500
TOLERANCE, FALSE_ERROR = 1e-6, 1e-3  # as shares of the largest entry of the solution near 0
SHIFT_SHARE = 1e-11
FAMILIES = ["nash", "schedule", "quadratic", "saturating", "linear", "bilinear"]
FAULTS = {
    2: "freeze",
    9: "lag",
    16: "freeze",
}  # by the seed modulo 17. The others drop a frozen node, and outrun a lagging one


class Problem:
    """F_i(x) = M_i bend(x - best) + q_i. With rows, F_i is a gradient, and A x <= b must hold."""

    def __init__(self, rng, family):
        self.family, self.nodes, dim = family, int(rng.integers(2, 5)), 2 * int(rng.integers(1, 4))
        self.unit = 10 ** rng.uniform(0, 3)
        self.best, self.lower = self.unit * rng.normal(size=dim), np.full(dim, -np.inf)
        self.rows, self.limits, force = None, None, np.zeros(dim)
        square = rng.normal(size=(dim, dim)) / np.sqrt(dim)
        whole = np.diag(rng.uniform(0.5, 2, dim))
        if family in ("nash", "saturating"):
            whole += (square - square.T) / 2 * (family == "nash")
            is_held = rng.random(dim) < 0.3
            self.lower[is_held], force[is_held] = self.best[is_held], self.unit
        elif family == "bilinear":
            whole = np.kron([[0, 1], [-1, 0]], np.eye(dim // 2)) + (square - square.T) / 8
        else:
            whole *= family != "linear"
            force = self.draw_rows(rng, np.diff(np.eye(dim), axis=0) if family == "schedule" else square)
        owns = np.arange(dim) % self.nodes == np.arange(self.nodes)[:, None]
        self.m, self.q = self.nodes * owns[:, :, None] * whole, self.nodes * owns * force

    def draw_rows(self, rng, rows):
        """Returns the gradient that the active rows balance. A linear program needs a vertex."""
        if self.family == "linear":
            rows = np.vstack([np.linalg.qr(rows)[0] + rows / 4, rng.normal(size=(2, len(rows)))])
        is_active = np.arange(len(rows)) < self.best.size if self.family == "linear" else rng.random(len(rows)) < 0.6
        self.rows, self.limits = rows, rows @ self.best + self.unit * rng.uniform(0.2, 1, len(rows)) * ~is_active
        return -self.unit * (rng.uniform(0.5, 2, len(rows)) * is_active) @ rows

    def operator(self, x, rank):
        move = x - self.best
        if self.family == "saturating":
            move = move / 4 + self.unit * np.tanh(move / self.unit)
        return self.m[rank] @ move + self.q[rank]


def solve(problem, shift=0.0, start=0.0, fault=None):
    """Returns the result of node 0, and its error. The last node has the fault."""
    shifts = np.full(problem.best.size, shift)
    simulation = p2popt.simulate(
        problem.nodes, rounds=ROUNDS, latency=0.01, **({"straggler-timeout": "20ms"} if fault == "lag" else {})
    )
    calls = collections.Counter()

    def operator(x, rank):
        calls[rank] += 1
        if rank == problem.nodes - 1 and fault == "freeze" and calls[rank] == 120:
            simulation.sleep(45)
        if rank == problem.nodes - 1 and fault == "lag" and calls[rank] % 50 == 0:
            simulation.sleep(0.1)
        return problem.operator(x - shifts, rank)

    def work(swarm, rank):
        keywords = {"args": rank, "swarm": swarm, "bounds": [(low, None) for low in problem.lower + shifts]}
        x0 = start + np.zeros(shifts.size)
        if problem.rows is None:
            return p2popt.solve_vi(operator, x0, **keywords)
        rows = types.SimpleNamespace(A=problem.rows, lb=-np.inf, ub=problem.limits + problem.rows @ shifts)
        return p2popt.minimize(None, x0, jac=operator, constraints=rows, **keywords)

    result = simulation.run(work)[0]
    return result, abs(result.x - shifts - problem.best).max()


def judge(result, error, allowed):
    """Returns the outcome, which begins with "!" for a defect."""
    if any(word in result.message for word in ("infeasible", "unbounded", "no solution")):
        return "! called unsolvable"
    if not result.success:
        return "unsolved"
    return "solved" if error <= allowed else "! falsely converged"


def main(first=0, count=6):
    warnings.simplefilter("ignore", p2popt.ToleranceWarning)
    outcomes = collections.Counter()
    print(f"1..{count}")
    for number, seed in enumerate(range(first, first + count), 1):
        rng = np.random.default_rng(seed)
        problem, fault = Problem(rng, FAMILIES[seed % len(FAMILIES)]), FAULTS.get(seed % 17)
        shift, size = rng.choice([1e6, 1e9]), abs(problem.best).max()
        start = rng.choice([0, shift])
        near, near_error = solve(problem, fault=fault)
        far, far_error = solve(problem, shift, start, fault)
        allowed = max(near_error * near.success, TOLERANCE * size) + SHIFT_SHARE * shift
        pair = judge(near, near_error, FALSE_ERROR * size), judge(far, far_error, allowed)
        outcomes.update(["near 0 " + pair[0], "shifted " + pair[1]])
        print(
            f"{'not ok' if '!' in ''.join(pair) else 'ok'} {number} - seed {seed}, {problem.family}, fault {fault}: "
            f"{pair[0]} in {near.nit} rounds, error {near_error:.2g}; shift {shift:g}, start {start:g}: "
            f"{pair[1]} in {far.nit} rounds, error {far_error:.2g} of {allowed:.2g}",
            flush=True,
        )
    print("#", dict(outcomes))
    solved = outcomes["near 0 solved"] + outcomes["shifted solved"]
    return int(any("!" in outcome for outcome in outcomes) or solved < 0.8 * 2 * count)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
