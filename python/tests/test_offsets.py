"""An offset of x, as with Unix seconds, must not loosen the verdict. tests/campaigns/shifted_problems.py has random problems."""

import types
from functools import partial

import numpy as np
import pytest
from campaigns import shifted_problems

import p2popt

pytestmark = pytest.mark.filterwarnings("error")

NOW = 1.8e9
ALLOWED = 1e-11 * NOW


def rows(matrix, lb, ub):
    return types.SimpleNamespace(A=matrix, lb=lb, ub=ub)


def pulls(goal, slope=lambda u: u):
    """Two nodes pull x to either side of the goal. They have different weights for its entries."""
    weights = np.linspace(1, 3, goal.size)
    return [lambda x: weights * slope(x - goal) + 1, lambda x: slope(x - goal) - 1]


@pytest.mark.parametrize("start", [NOW, 0])
def test_four_jobs_keep_their_gaps(start):
    """Consecutive jobs must be 600 s apart. All three gaps are active, and the mean time equals the mean
    wish, 975.
    """
    wish, best = NOW + np.array([900, 300, 1500, 1200]), NOW + np.array([75, 675, 1275, 1875])
    jobs = [partial(lambda i, x: np.eye(4)[i] * (x[i] - wish[i]), i) for i in range(4)]
    gaps = rows(np.diff(np.eye(4), axis=0), 600, np.inf)
    result = p2popt.minimize(None, np.full(4, start), jac=jobs, constraints=gaps, rounds=2000)
    assert result.success and abs(result.x - best).max() < ALLOWED


def test_the_start_shows_the_offset_of_a_single_entry():
    result = p2popt.solve_vi(pulls(np.array([NOW + 5])), [NOW])
    assert result.success and abs(result.x[0] - NOW - 5) < ALLOWED


def test_a_game_without_scales_discounts_the_offset():
    goal = NOW + np.arange(3)
    result = p2popt.solve_vi(pulls(goal), np.zeros(3), method="cold-vi:restart=0")
    assert result.success and abs(result.x - goal).max() < ALLOWED


@pytest.mark.parametrize("dim, start", [(5, 0), (130, 0), (130, NOW)])
def test_a_minimisation_discounts_the_offset(dim, start):
    goal = NOW + np.sin(np.arange(dim))
    result = p2popt.minimize(None, np.full(dim, start), jac=pulls(goal, lambda u: u + np.tanh(u)))
    assert result.success and abs(result.x - goal).max() < ALLOWED


@pytest.mark.parametrize("condition", [1e2, 1e6, 1e10])
def test_a_warm_start_in_a_flat_valley_is_not_mistaken_for_the_solution(condition):
    axes = np.linalg.qr(np.random.default_rng(0).normal(size=(6, 6)))[0]
    hessian = axes * np.geomspace(1, 1 / condition, 6) @ axes.T
    goal = NOW + np.sin(np.arange(6))
    gradients = [lambda x, pull=pull: hessian @ (x - goal) + pull for pull in (-1, 1)]
    result = p2popt.minimize(None, goal + axes[:, -1], jac=gradients)
    assert result.success and abs(result.x - goal).max() < ALLOWED


@pytest.mark.parametrize("offset", [0, NOW])
def test_a_start_at_the_solution_ends_at_once(offset):
    goal = offset + np.array([0.1, 0.7, 1.3])
    result = p2popt.solve_vi(pulls(goal), goal)
    assert result.success and result.nit < 40  # empirical; confirming the start takes about 15 rounds


@pytest.mark.parametrize("tol", [0.01, 0.1])
def test_a_loose_tolerance_refers_to_the_distance_from_a_near_start(tol):
    """Two timestamps are years apart, so only the start shows their offset. A robust loss makes the first steps slow."""
    optimum, distance = np.array([1.3e9, 1.7e9]), 1000

    def gradient(x, weight):
        e = x - optimum
        return weight * np.array([1, 0.1]) * e + distance * (np.tanh(3 * e / distance) + weight - 2)

    jac = [partial(gradient, weight=weight) for weight in (1, 2, 3)]
    result = p2popt.minimize(None, optimum + distance, jac=jac, tol=tol)
    assert result.success and abs(result.x - optimum).max() <= tol * distance


def test_finite_differences_reach_a_solution_with_equal_entries():
    functions = [lambda x: np.exp(x).sum() + 7, lambda x: ((x - 1.3) ** 2).sum()]
    result = p2popt.minimize(functions, [0, 0.2], constraints=rows([[1, 1]], 1, 1), rounds=2000)
    assert result.success and abs(result.x - 0.5).max() < 1e-6


def test_an_offset_hides_no_contradiction():
    """The rows demand x_0 - x_1 >= 1 and x_0 - x_1 <= 0, a conflict that is tiny compared with x."""
    apart = rows([[1, -1], [1, -1]], [1, -np.inf], [np.inf, 0])
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        result = p2popt.minimize(None, [NOW, NOW], jac=pulls(np.full(2, NOW)), constraints=apart, rounds=600)
    assert not result.success


@pytest.mark.slow
def test_a_sample_of_shifted_problems():
    assert shifted_problems.main(0, 3) == 0
