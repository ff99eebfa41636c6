"""Quadratic programs with local variables, their solution by scipy, and their runs by tests/coupled/quadratic_swarm.c."""

import dataclasses
import os
import subprocess
from pathlib import Path
from typing import Sequence

import numpy as np
from scipy.linalg import block_diag, orth
from scipy.optimize import linprog, lsq_linear, minimize


@dataclasses.dataclass
class Part:
    """One node's program: minimise x'Hx/2 + c'x with lo <= Ax <= hi.

    The first len(share) entries of x count towards budgets, and the neighbours may hold copies of the others.
    """

    H: np.ndarray
    c: np.ndarray
    A: np.ndarray
    lo: Sequence[float] = ()
    hi: Sequence[float] = ()
    copies: Sequence[tuple[int, int, int]] = ()  # (k, j, s): entry k must equal entry s of node j
    share: Sequence[float] = ()  # a budget limits the sum of entry k over all nodes to the sum of their share[k]


@dataclasses.dataclass
class Problem:
    parts: list[Part]
    edges: list[tuple[int, int]]
    best: np.ndarray | None  # the first entries of each x, from a model of the whole system; None: infeasible
    equalities: int = 0  # this many leading budgets must be met exactly

    def text(self, units):
        """Return the input of quadratic_swarm."""
        width = max(len(p.c) - len(p.share) for p in self.parts)
        numbers = [*units, len(self.parts)]
        for p in self.parts:
            G, h = np.vstack([p.A, -p.A]), np.r_[p.hi, np.negative(p.lo)]
            numbers += [
                len(p.c),
                len(p.share),
                self.equalities,
                len(p.c) - len(p.share),
                width,
                len(p.copies),
                len(h),
            ]
            numbers += [x for array in (p.copies, p.share, p.H, p.c, G, h) for x in np.ravel(array)]
        return " ".join(repr(float(x)) for x in numbers)

    def error(self, xs):
        return abs(np.array([x[: self.best.shape[1]] for x in xs]) - self.best).max() / abs(self.best).max()


def lattice(side):
    """Return the edges of a square grid, whose nodes are numbered row by row."""
    index = np.arange(side * side).reshape(side, side)
    pairs = [*zip(index[:, :-1].flat, index[:, 1:].flat), *zip(index[:-1].flat, index[1:].flat)]
    return [(int(u), int(v)) for u, v in pairs]


def optimum(H, c, A, lo, hi):
    """SLSQP finds the active rows, and their linear system gives the last digits. Returns None without a solution."""
    if not linprog(0 * c, np.vstack([A, -A]), np.r_[hi, -lo], bounds=(None, None)).success:
        return None
    scale, equal = max(abs(H).max(), abs(c).max()), lo == hi
    H, c, G, h = H / scale, c / scale, np.vstack([A[~equal], -A[~equal]]), np.r_[hi[~equal], -lo[~equal]]
    rows = [{"type": "ineq", "fun": lambda x: h - G @ x, "jac": lambda x: -G}]
    rows += [{"type": "eq", "fun": lambda x: A[equal] @ x - hi[equal], "jac": lambda x: A[equal]}] * bool(equal.any())
    settings = {"method": "SLSQP", "constraints": rows, "options": {"ftol": 1e-15, "maxiter": 1000}}
    x = minimize(lambda x: x @ H @ x / 2 + c @ x, 0 * c, jac=lambda x: H @ x + c, **settings).x
    active = h - G @ x < 1e-7
    N, b = np.vstack([A[equal], G[active]]), np.r_[hi[equal], h[active]]
    exact = np.linalg.lstsq(np.block([[H, N.T], [N, np.zeros((len(b), len(b)))]]), np.r_[-c, b], rcond=None)[0][
        : len(c)
    ]
    assert abs(exact - x).max() < 1e-4 * abs(x).max()
    return exact


def localisation():
    """25 robots measure the offsets to their neighbours, and robot 0 also its position."""
    rng, edges, parts, rows, right = np.random.default_rng(11), lattice(5), [], [], []
    places = 10.0 * np.array([divmod(i, 5) for i in range(25)]) + rng.uniform(-1, 1, (25, 2))
    for i in range(25):
        held = [i] + [u + v - i for u, v in edges if i in (u, v)]
        M = np.eye(len(held))
        M[1:, 0], M[0, 0] = -1, i == 0
        b = M @ places[held] + rng.normal(0, 0.1, (len(held), 2))
        copies = [(2 * s + axis, j, axis) for s, j in enumerate(held) for axis in (0, 1) if s > 0]
        parts.append(Part(np.kron(M.T @ M, np.eye(2)), -(M.T @ b).ravel(), np.zeros((0, b.size)), copies=copies))
        rows.append(M @ np.eye(25)[held])
        right.append(b)
    return Problem(parts, edges, np.linalg.lstsq(np.vstack(rows), np.vstack(right), rcond=None)[0])


def power_flow():
    """DC optimal power flow on 36 buses in 9 areas of 4. x has the angles, and bus 0 has the angle 0."""
    rng, blocks = np.random.default_rng(12), np.arange(36).reshape(3, 2, 3, 2).swapaxes(1, 2).ravel()
    lines = np.argsort(blocks)[np.array(lattice(6))]  # the buses of an area are consecutive
    incidence = np.eye(36)[lines[:, 0]] - np.eye(36)[lines[:, 1]]
    flows, generates = rng.uniform(5, 15, (60, 1)) * incidence, np.isin(np.arange(36) % 4, (0, 3))
    injections, load = incidence.T @ flows, rng.uniform(0.2, 0.8, 36)
    capacity, slope, price = generates * rng.uniform((1, 2, 10), (2.5, 8, 40), (36, 3)).T

    def model(buses):
        B, F = injections[buses], flows[np.isin(lines, buses).any(1)]
        fixed = np.eye(36)[[0] * (0 in buses)]
        lo = np.r_[-load[buses], np.full(len(F), -0.5), np.zeros(len(fixed))]
        hi = np.r_[(capacity - load)[buses], np.full(len(F), 0.5), np.zeros(len(fixed))]
        return B.T * slope[buses] @ B, B.T @ (slope * load + price)[buses], np.vstack([B, F, fixed]), lo, hi

    parts = []
    for own in np.arange(36).reshape(9, 4):
        H, c, A, lo, hi = model(own)
        held = np.r_[own, np.setdiff1d(np.flatnonzero(A.any(0)), own)]
        copies = [(s, *divmod(bus, 4)) for s, bus in enumerate(held) if s >= 4]
        parts.append(Part(H[np.ix_(held, held)], c[held], A[:, held], lo, hi, copies))
    return Problem(parts, lattice(3), optimum(*model(np.arange(36))).reshape(9, 4))


def platoon_plan(drift, response, effort=0.1, limit=1):
    """The accelerations of all cars. Their positions are drift + response @ accelerations."""
    gaps = np.eye(len(drift)) - np.eye(len(drift), k=-1)
    matrix = np.vstack([np.kron(gaps, response), np.sqrt(effort) * np.eye(drift.size)])
    wanted = np.r_[-(gaps @ drift).ravel(), np.zeros(drift.size)]
    return lsq_linear(matrix, wanted, (-limit, limit), "bvls", tol=1e-14).x.reshape(drift.shape)


def platoon(cars=8, steps=20):
    """Each car plans its positions with a limited acceleration, and follows the plan of the car in front."""
    drift = np.random.default_rng(13).uniform(-3, 3, (cars, 1)) * np.ones(steps)
    response, parts = 0.09 * np.tri(steps) @ np.tri(steps), []
    for i in range(cars):
        own, ahead = np.eye(steps, steps * (1 + (i > 0))), np.eye(steps, steps * (1 + (i > 0)), steps)
        A, offset = np.linalg.solve(response, own), np.linalg.solve(response, drift[i])
        H, copies = (own - ahead).T @ (own - ahead) + 0.1 * A.T @ A, [
            (steps + k, i - 1, k) for k in range(steps) if i
        ]
        parts.append(Part(H, -0.1 * A.T @ offset, A, offset - 1, offset + 1, copies))
    return Problem(parts, [(i, i + 1) for i in range(cars - 1)], drift + platoon_plan(drift, response) @ response.T)


def with_budgets(parts, edges, equalities=0):
    """Return the Problem for these parts, whose reference solution comes from solving them as one program."""
    dim, total = len(parts[0].c), np.sum([p.share for p in parts], 0)
    sums = np.tile(np.eye(len(total), dim), len(parts))
    rows = [np.eye(sums.shape[1])[[i * dim + k, j * dim + s]] for i, p in enumerate(parts) for k, j, s in p.copies]
    rows = orth(np.transpose([a - b for a, b in rows])).T if rows else []  # SLSQP needs independent equalities
    A = np.vstack([block_diag(*(p.A for p in parts)), sums, *rows])
    least = np.where(np.arange(len(total)) < equalities, total, -1e4)
    lo = np.concatenate([*(p.lo for p in parts), least, np.zeros(len(rows))])
    hi = np.concatenate([*(p.hi for p in parts), total, np.zeros(len(rows))])
    best = optimum(block_diag(*(p.H for p in parts)), np.concatenate([p.c for p in parts]), A, lo, hi)
    return Problem(parts, edges, None if best is None else best.reshape(-1, dim), equalities)


def charger(need, limits, tariff, wear, share):
    """One car draws `need` in total, within its hourly limits, and pays the tariff plus a quadratic cost of wear."""
    hours = len(tariff)
    A = np.vstack([np.eye(hours), np.ones(hours)])
    return Part(
        wear * np.eye(hours), tariff, A, np.r_[np.zeros(hours), need], np.r_[limits, need], share=[share] * hours
    )


def charging(margin=1.3):
    """16 cars charge within their hours. The budget of an hour is `margin` times the mean need."""
    rng, hour = np.random.default_rng(14), np.arange(12)
    needs, tariff, parts = rng.uniform(6, 14, 16), 0.3 + 0.1 * np.cos(hour / 2), []
    for need in needs:
        limits = 3.0 * ((rng.integers(0, 4) <= hour) & (hour < rng.integers(9, 14)))
        parts.append(charger(need, limits, tariff, rng.uniform(0.02, 0.1), margin * needs.mean() / 12))
    return with_budgets(parts, lattice(4))


def dispatch(load=0.6, money=1, power=1):
    """25 generators with linear costs meet this fraction of their capacity. The factors change the units."""
    rng = np.random.default_rng(15)
    costs, capacities = rng.permutation(10 + 2.0 * np.arange(25)), rng.uniform(30, 100, 25)
    demand = load * capacities.mean()
    best = linprog(costs, A_eq=np.ones((1, 25)), b_eq=[25 * demand], bounds=np.c_[0 * costs, capacities]).x
    parts = [
        Part(
            np.zeros((1, 1)), np.array([cost * money / power]), np.eye(1), [0], [most * power], share=[demand * power]
        )
        for cost, most in zip(costs, capacities)
    ]
    return Problem(parts, lattice(5), None if best is None else power * best[:, None], 1)


def generators(loads=(40, 60, 30, 70, 50, 33.4), equalities=1):
    """Six generators with quadratic costs on a ring meet the sum of the loads, or only stay below it."""
    slopes, costs = (0.0075, 0.035, 0.125, 0.01668, 0.05, 0.05), (2, 1.75, 1, 3.25, 3, 3)
    rows = zip(slopes, costs, (50, 20, 15, 10, 10, 12), (200, 80, 50, 35, 30, 40), loads)
    parts = [Part(a * np.eye(1), np.array([b]), np.eye(1), [lo], [hi], share=[load]) for a, b, lo, hi, load in rows]
    return with_budgets(parts, [(i, (i + 1) % 6) for i in range(6)], equalities)


def slack_budget():
    return generators(equalities=0)


def load_at_one_node():
    return generators((283.4, 0, 0, 0, 0, 0))


def rigid_load():
    """All shares are 0, and the last node must consume 283.4. So no node wants to leave its share."""
    parts = [*generators([0] * 6).parts, Part(np.zeros((1, 1)), np.zeros(1), np.eye(1), [-284], [-283.4], share=[0])]
    return with_budgets(parts, [(i, (i + 1) % 7) for i in range(7)], 1)


def mixed():
    """9 nodes have an equality, an inequality, and a value that equals that of each neighbour."""
    rng, edges, parts = np.random.default_rng(16), lattice(3), []
    for i in range(9):
        M, copies = rng.normal(size=(5, 3)), [(2, u + v - i, 2) for u, v in edges if i in (u, v)]
        parts.append(Part(M.T @ M, rng.normal(-2, 2, 3), np.eye(3), [-1] * 3, [1] * 3, copies, [0.3, -0.1]))
    return with_budgets(parts, edges, 1)


@dataclasses.dataclass
class Run:
    status: int
    log: str
    ends: list[int]  # of each node, as p2p_end
    absent: set[int]  # rounds in which an edge was down
    rounds: dict[int, list[np.ndarray]]  # x of all nodes, if all have reported this round
    x: list[np.ndarray]
    last: int


def run(problem, cut=(0, 0, 0, 0), faults=0, units=(1, 1), **settings):
    """Solve the problem on the simulated network, with this number of random faults.

    `cut` is (u, v, from, until): the link between u and v loses all messages in these rounds, or node u restarts if v
    = u. `units` has the factors of x and of the cost. A setting of None selects the library's default.
    """
    keys = {"topology": "edges:" + "/".join(f"{u}-{v}" for u, v in problem.edges), "rounds": 3000, "report_every": 0}
    keys.update(tolerance="auto", round_timeout=0.1, max_round_timeout=0.1)
    keys = {key: value for key, value in {**keys, **settings}.items() if value is not None}
    words = [word for key, value in keys.items() for word in (key.replace("_", "-"), str(value))]
    command = [Path(os.environ["BUILDDIR"], "quadratic_swarm"), str(faults), " ".join(map(str, cut)), *words]
    done = subprocess.run(command, input=problem.text(units), capture_output=True, text=True, timeout=300)
    lines = [np.array(line.split(), float) for line in done.stdout.splitlines()]
    final, rounds = {line[0]: line for line in lines}, {}
    for line in lines:
        rounds.setdefault(int(line[1]), {})[line[0]] = line[4:]
    whole = {k: [xs[i] for i in sorted(xs)] for k, xs in rounds.items() if len(xs) == len(problem.parts)}
    ends, x = [int(final[i][2]) for i in sorted(final)], [final[i][4:] for i in sorted(final)]
    absent = {int(line[1]) for line in lines if line[3]}
    return Run(done.returncode, done.stderr, ends, absent, whole, x, max(rounds, default=0))
