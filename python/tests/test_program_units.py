"""Linear and quadratic programs in extreme units. tests/campaigns/programs_in_units.py draws many more."""

import numpy as np
import pytest

import p2popt

optimize, sparse = pytest.importorskip("scipy.optimize"), pytest.importorskip("scipy.sparse")
pytestmark = pytest.mark.filterwarnings("error")

HOURS = 48
# The load of a home minus its solar yield, in Wh per hour, for two periods of two days.
DEMANDS = """
    625 518 455 334 353 220 237 -432 -632 -1730 -1912 -1542 -2264 -3094 -2636 -1129 -948 -125 479 667 338 607 535
    201 397 628 477 216 582 564 623 -198 -1069 -1837 -1587 -1105 -2271 -1579 -1056 -1676 -722 -609 202 262 204 535
    462 523
    436 455 577 675 217 272 611 211 -1205 -2079 -1992 -3253 -1263 -2112 -1966 -767 -1031 -466 242 213 632 576 618
    469 608 364 426 594 261 351 262 -15 -1131 -2316 -2806 -2187 -1534 -1165 -2246 -2002 -1585 4 231 340 449 442 258
    690
"""


def home(period):
    """Returns c, A, b and the upper bounds of: min c x with A x = b and x >= 0, in kWh.

    x has the import and the export, and then the charge, discharge and content of a battery and of a car.
    """
    one, zero = np.eye(HOURS), np.zeros((HOURS, HOURS))
    store = [0.9 * one, -one / 0.9, np.eye(HOURS, k=-1) - one]
    meter = [one, -one, *[-one, one, zero] * 2]
    A = np.block([meter, [zero, zero, *store, zero, zero, zero], [*[zero] * 5, *store]])
    c = np.r_[np.repeat([0.3, -0.08], HOURS), np.tile(np.r_[np.zeros(3 * HOURS - 1), -0.25], 2)]
    b = np.r_[np.array(DEMANDS.split(), float).reshape(-1, HOURS)[period] / 1000, -2 * one[0], -10 * one[0]]
    return c, A, b, np.repeat([np.inf, np.inf, 3, 3, 8, 11, 0, 40], HOURS)


def solve(c, A, b, upper, variables=1, cost=1, constraints=1, curvature=0):
    """Solves the program in these units within 600 rounds. Returns x in the original ones."""
    rows, dim = A.shape
    units = np.r_[variables * np.ones(dim), cost / constraints * np.ones(rows)]
    matrix = sparse.bmat([[curvature * sparse.eye(dim), -A.T], [A, None]], "csr")
    owners, constant = np.arange(dim + rows) % 3, np.r_[c, -b]
    parts = [lambda z, own=units * (owners == i) / cost: own * (matrix @ (units * z) + constant) for i in range(3)]
    bounds = optimize.Bounds(
        np.r_[np.zeros(dim), np.full(rows, -np.inf)], np.r_[upper, np.full(rows, np.inf)] / units
    )
    result = p2popt.solve_vi(parts, np.zeros(dim + rows), bounds=bounds, rounds=600)
    assert result.verdict.outcome == "converged"
    return (units * result.x)[:dim]


EACH_ITS_OWN = 10 ** np.random.default_rng(0).uniform(-7, 7, 11 * HOURS)
UNITS = {
    "Wh": {"variables": 1e-3, "constraints": 1e-3},
    "joules": {"variables": 1 / 3.6e6, "constraints": 1 / 3.6e6},
    "small cost": {"cost": 1e-7},
    "each its own": {"variables": EACH_ITS_OWN[: 8 * HOURS], "constraints": EACH_ITS_OWN[8 * HOURS :]},
}


@pytest.mark.parametrize("units", UNITS)
@pytest.mark.parametrize("period", range(2))
def test_a_program_is_solved_in_any_units(period, units):
    c, A, b, upper = program = home(period)
    x = solve(*program, **UNITS[units])
    assert c @ x == pytest.approx(optimize.linprog(c, A_eq=A, b_eq=b, bounds=np.c_[0 * c, upper]).fun, abs=1e-5)
    assert A @ x == pytest.approx(b, abs=1e-5)


def test_a_quadratic_program_has_one_solution_in_any_units():
    x = solve(*home(0), curvature=1e-3)
    other = solve(*home(0), curvature=1e-3, **UNITS["joules"])
    assert other == pytest.approx(x, abs=1e-4)


def test_rounding_noise_in_the_right_hand_sides_is_no_unit():
    c, A, b, upper = home(0)
    x = solve(c, A, b, upper)
    noisy = solve(c, A, np.where(b == 0, 0.1 + 0.2 - 0.3, b), upper)
    assert c @ noisy == pytest.approx(c @ x)


@pytest.mark.parametrize("variables, cost", [(1, 1), (1e6, 1e-6), (1e6, 1e6), (1e-6, 1e6)])
def test_the_bounds_give_the_unit_if_all_right_hand_sides_are_noise(variables, cost):
    """A circulation in a ring of eight places with chords."""
    random, places = np.random.default_rng(0), np.eye(8)
    A = np.hstack([places - np.roll(places, hop, 0) for hop in (1, 2, 5)])
    c, upper = random.normal(size=24), random.uniform(1, 5, 24)
    x = solve(c, A, (places[0] - places[3]) * (0.1 + 0.2 - 0.3), upper, variables, cost)
    assert c @ x == pytest.approx(optimize.linprog(c, A_eq=A, b_eq=np.zeros(8), bounds=np.c_[0 * c, upper]).fun)


def test_bounds_that_stand_for_infinity_are_no_unit():
    c, A, b, upper = home(0)
    assert c @ solve(c, A, b, np.minimum(upper, 1e17)) == pytest.approx(c @ solve(c, A, b, upper))
