"""Variational inequalities whose Jacobian the root does not receive, because they have a ball or are large.

Their verdict waits until the residual is a rounding error or noise, and Newton-Krylov steps shorten that wait.
"""

import logging

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")


class Valley:
    """A monotone operator that is not symmetric, with the given flat directions. `solution` is its only zero."""

    def __init__(self, dim, flat, seed=0):
        rng = np.random.default_rng(seed)
        self.roots = np.sqrt(np.r_[flat, np.geomspace(0.2, 1, dim - len(flat))])
        self.mirror = rng.normal(size=dim)
        self.mirror[0] = np.sqrt(dim)  # spreads the first direction over all entries, where no scaling helps
        self.mirror /= np.linalg.norm(self.mirror)
        self.pull = rng.normal(size=dim)
        self.solution = self.reflect(np.r_[np.full(len(flat), np.sqrt(dim)), rng.normal(size=dim - len(flat))])
        self.start = np.zeros(dim)

    def reflect(self, v):
        return v - 2 * (self.mirror @ v) * self.mirror

    def __call__(self, x):
        u = self.roots * self.reflect(x - self.solution)
        return self.reflect(self.roots * (u + 0.3 * (np.roll(u, 1) - np.roll(u, -1))))

    def solve(self, change=lambda x: 0, **keywords):
        operators = [lambda x, sign=sign: self(x) + change(x) + sign * self.pull for sign in (-1, 1)]
        return p2popt.solve_vi(operators, self.start, **keywords)

    def ball(self, factor=2, norm=2):
        radius = float(factor * np.linalg.norm(self.solution, norm))
        return f"{'ball' if norm == 2 else 'l1-ball'}:r={radius!r}"

    def error(self, result):
        return np.linalg.norm(result.x - self.solution) / np.linalg.norm(self.solution)


def assert_solved(valley, result, error=1e-3):
    assert result.success, result.message
    assert valley.error(result) < error


@pytest.mark.parametrize("flat", [[1e-7], [1e-10], [1e-9, 1e-8]])
@pytest.mark.parametrize("norm", [1, 2])
def test_a_flat_direction_is_solved_without_a_jacobian(flat, norm):
    valley = Valley(8, flat)
    result = valley.solve(set=valley.ball(norm=norm))
    assert_solved(valley, result)
    assert result.verdict.diagnostics.newton_restart


@pytest.mark.parametrize("bounds", [None, [(-100, 100)]])
def test_a_large_problem_hides_no_flat_direction(bounds):
    valley = Valley(1100, [1e-8])
    assert_solved(valley, valley.solve(bounds=bounds))


def test_a_flat_direction_is_followed_along_a_weakly_active_ball():
    valley = Valley(9, [1e-8, 2e-8])
    assert_solved(valley, valley.solve(lambda x: -1e-8 * valley.solution, set=valley.ball(1)))


def test_a_slow_problem_in_a_ball_needs_few_rounds():
    valley = Valley(10, [1e-5, 1e-4, 1e-3])
    assert_solved(valley, valley.solve(set=valley.ball(), rounds=2000), 1e-6)


@pytest.mark.parametrize("dim", [2, 20, 1100])
@pytest.mark.parametrize("noise", [lambda x: 1e-8 * np.sin(1e15 * x), lambda x: 0.1 * (x.astype("f4") - x)])
def test_noise_is_no_flat_direction(dim, noise):
    valley = Valley(dim, [0.1])
    feasible = {"set": valley.ball()} if dim < 1000 else {}
    assert_solved(valley, valley.solve(noise, rounds=3000, **feasible), 1e-4)


def test_the_jacobian_may_vanish_at_the_solution():
    rng = np.random.default_rng(0)
    solution, pulls = rng.normal(size=8) / 4, rng.normal(size=(3, 8))
    operators = [lambda x, pull=pull: (x - solution) ** 3 + pull for pull in pulls - pulls.mean(0)]
    result = p2popt.solve_vi(operators, np.zeros(8), set="ball:r=2", rounds=3000)
    assert result.success and np.allclose(result.x, solution, atol=1e-4)


def test_a_solution_need_not_be_unique():
    valley = Valley(8, [0, 0])
    result = valley.solve(set=valley.ball(), rounds=1000)
    assert result.success and np.linalg.norm(valley(result.x)) < 1e-9


def test_a_force_that_the_steps_cannot_follow_fails_the_run(caplog):
    """The operator is undefined on most of the way to its zero."""
    valley = Valley(8, [1e-9])

    def barrier(x):
        return np.nan if valley.reflect(x)[0] > 0.1 else 0

    with caplog.at_level(logging.WARNING):
        result = valley.solve(barrier, set=valley.ball(), rounds=3000)
    assert not result.success and result.verdict.optimality < 1e-6
    assert "may hide a large error" in caplog.text


def test_all_points_are_feasible():
    valley, lengths = Valley(8, [1e-8]), []
    radius = 0.9 * np.linalg.norm(valley.solution)
    result = valley.solve(lambda x: lengths.append(np.linalg.norm(x)) or 0, set=valley.ball(0.9))
    assert result.success and np.linalg.norm(result.x) == pytest.approx(radius)
    assert max(lengths) <= radius * (1 + 1e-12)


def test_without_second_order_there_is_no_test():
    valley = Valley(8, [1e-9])
    result = valley.solve(set=valley.ball(), second_order="no")
    assert result.success and not result.verdict.diagnostics.newton_restart
    assert 1e-11 < result.verdict.optimality <= 1e-6
