"""The families of transformed_problems.py that state a linear, quadratic or coupled program in other units.

The variables, the cost and the constraints each get a unit between 1e-7 and 1e7. With "each entry", every variable and
every constraint gets its own. SciPy or HiGHS solves the original program, in which the result is judged.
"""

import numpy as np
from scipy import optimize

import p2popt

DECADES = 7
UNITS = ["variables", "cost", "constraints"]


def draw_units(case, name, count):
    """Always draws the same numbers, so that a case without transformations has the same original program."""
    common, own = case.random.uniform(-DECADES, DECADES), case.random.uniform(-DECADES, DECADES, count)
    return 10 ** (own if "each entry" in case and name != "cost" else np.full(count, common * (name in case)))


# Each program is: min c x with A x >= b and 0 <= x <= upper, where the first `equations` rows hold with equality.


def planted(random):
    """Has a solution, which is often degenerate. One right-hand side may be rounding noise or far from binding."""
    rows, dim = random.integers(3, 40, 2)
    A = random.normal(size=(rows, dim)) * (random.random((rows, dim)) < random.uniform(0.15, 1))
    primal, reduced_cost = random.random((2, dim)) * (random.random((2, dim)) < 0.5)
    dual, surplus = random.random((2, rows)) * (random.random((2, rows)) < 0.5)
    b = A @ primal - surplus
    A, b = np.r_[A, np.ones((1, dim))], np.r_[b, random.choice([-1, -1e-16, -1e6])]
    return A[:-1].T @ dual + reduced_cost, A, b, np.full(dim, np.inf), 0


def storage(random):
    """Import, export, charge, discharge and content of a battery. Most costs and half of the limits are 0."""
    hours = random.integers(4, 30)
    one, zero = np.eye(hours), np.zeros((hours, hours))
    A = np.block([[one, -one, -one, one, zero], [zero, zero, 0.9 * one, -one / 0.9, np.eye(hours, k=-1) - one]])
    c = np.r_[random.uniform(0.2, 0.4, hours), np.full(hours, -0.08), np.zeros(3 * hours)]
    b = np.r_[random.normal(0.3, 1.5, hours), -2, np.zeros(hours - 1)]
    return c, A, b, np.repeat([np.inf, np.inf, 3, 3, 8], hours), len(A)


def transport(random):
    """The supply may be too small."""
    plants, shops = random.integers(2, 9, 2)
    A = np.r_[np.tile(np.eye(shops), plants), -np.repeat(np.eye(plants), shops, axis=1)]
    demand, supply = random.uniform(1, 5, shops), random.uniform(1, 5, plants)
    supply *= random.choice([0.9, 1.1, 1.5, 3]) * demand.sum() / supply.sum()
    return random.uniform(1, 9, plants * shops), A, np.r_[demand, -supply], np.full(plants * shops, np.inf), shops


def circulation(random):
    """All right-hand sides are 0, so only the capacities give the flows a size."""
    places = random.integers(4, 20)
    tails = np.tile(np.arange(places), 3)
    A = np.eye(places)[:, tails] - np.eye(places)[:, (tails + random.integers(1, places, len(tails))) % places]
    return random.normal(size=len(tails)), A, np.zeros(places), random.uniform(1, 5, len(tails)), places


def program_in_units(case):
    """The saddle point of the Lagrangian. The error is None if the program has no solution."""
    random = case.random
    make = random.choice([planted, planted, storage, transport, circulation])
    case.names.append(make.__name__)
    c, A, b, upper, equations = make(random)
    rows, dim = A.shape
    curvature = case.draw_variant("quadratic", 0.3) * 10 ** random.uniform(-4, 1) * random.random(dim)
    (cost,) = draw_units(case, "cost", 1)
    units = np.r_[draw_units(case, "variables", dim), cost / draw_units(case, "constraints", rows)]
    if case.draw_variant("noise", 0.15):
        b = b + (b == 0) * (random.random(rows) < 0.3) * (0.3 - 0.2 - 0.1)
    if case.draw_variant("huge bounds", 0.15):
        upper = np.minimum(upper, 1e9)
    case.draw_variant("order", 0.15)
    matrix = np.block([[np.diag(curvature), -A.T], [A, np.zeros((rows, rows))]]) * np.outer(units, units) / cost
    constant, owners = units * np.r_[c, -b] / cost, np.arange(dim + rows) % len(case.ranks)
    lower = np.r_[np.zeros(dim), np.where(np.arange(rows) < equations, -np.inf, 0)]
    z, outcome = case.solve(
        lambda rank, z: (owners == rank) * (case.product(matrix, z) + constant),
        np.zeros(dim + rows),
        lower=lower,
        upper=np.r_[upper, np.full(rows, np.inf)] / units,
        game=True,
    )
    x = (units * z)[:dim]
    # A convex objective exceeds its minimum by no more than its linearisation at x does. The cap keeps that bounded.
    slope, bounds = (
        c + curvature * x,
        np.c_[np.zeros(dim), np.minimum(upper, 10 + 2 * x.max()) if curvature.any() else upper],
    )
    best = optimize.linprog(slope, -A[equations:], -b[equations:], A[:equations], b[:equations], bounds)
    if not best.success:
        return outcome, None
    missing = np.r_[b - A @ x, (A @ x - b)[:equations]]
    return outcome, max(abs(slope @ x - best.fun) / (1 + abs(best.fun)), *missing)


def coupled_in_units(case):
    """Nodes with linear or quadratic costs share budgets, and keep copies of one common variable."""
    random = case.random
    nodes, budgets, shared = random.integers(3, 7), random.integers(1, 4), int(case.draw_variant("copies", 0.4))
    dim, equalities = budgets + shared, random.integers(budgets + 1)
    curvature = random.uniform(0.5, 2, (nodes, dim)) * (not case.draw_variant("linear", 0.4))
    c, upper = random.uniform(-4, 1, (nodes, dim)), random.uniform(1, 5, (nodes, dim))
    shares = upper[:, :budgets] * random.uniform(0.2, 0.9, budgets)
    (cost,) = draw_units(case, "cost", 1)
    units = np.r_[np.repeat(draw_units(case, "constraints", 1), budgets), draw_units(case, "variables", 1)[:shared]]

    def part(i):
        def solve(w, t):
            w, t = w * cost / units**2, t * units
            return np.clip((w * t - c[i]) / (w + curvature[i]), 0, upper[i]) / units

        copies = [(budgets, i - 1, budgets)] * (shared and i > 0)
        share = shares[i] / units[:budgets]
        return p2popt.CoupledProblem(dim, solve, share=share, equalities=equalities, shared=shared, copies=copies)

    results = p2popt.solve_coupled([part(i) for i in range(nodes)], topology="ring", rounds=3000, tolerance="auto")
    case.rounds = results[0].rounds
    x = np.concatenate([result.x * units for result in results])
    sums, totals = np.tile(np.eye(budgets, dim), nodes), shares.sum(0)
    gaps = np.kron(np.diff(np.eye(nodes), axis=0), np.eye(dim)[budgets:])
    A, b = np.r_[sums[:equalities], gaps], np.r_[totals[:equalities], np.zeros(len(gaps))]
    slope = c.ravel() + curvature.ravel() * x
    best = optimize.linprog(slope, sums, totals, A, b, np.c_[0 * x, upper.ravel()])
    missing = np.r_[sums @ x - totals, abs(A @ x - b)] / totals.max()
    return results[0].verdict.outcome, max(abs(slope @ x - best.fun) / (1 + abs(best.fun)), *missing)


FAMILIES = [(program_in_units, UNITS), (program_in_units, [*UNITS, "each entry"]), (coupled_in_units, UNITS)]
