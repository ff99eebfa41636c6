"""Variational inequalities whose operators are stochastic: automatic steps, the average, and the sampled residual."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")

WEIGHTS = np.array([1, -2, 0.5, 3])
SADDLE = np.r_[WEIGHTS, np.zeros(4)]
ROTATION = np.array([[1, 2, 0], [-2, 1, 0], [0, 0, 1]])


def moment_conditions(units=1):
    """min over u, max over v of v'E[a (a'u - y)], from fresh minibatches at four sites."""

    def site(rank):
        random = np.random.default_rng(rank)

        def operator(z):
            a, x = random.normal(size=(8, 4)) * (1 + 0.1 * rank), z * units
            y = a @ WEIGHTS + random.normal(size=8)
            return units * np.r_[a.T @ (a @ x[4:]), a.T @ (y - a @ x[:4])] / 8

        return operator

    return [site(rank) for rank in range(4)]


def noisy(operator, noise=1):
    """Three sites whose operators differ by constants."""
    draws = [np.random.default_rng(rank).normal for rank in range(3)]
    return [lambda x, i=i: operator(x) + i - 1 + noise * draws[i](size=len(x)) for i in range(3)]


def spiral(x):
    return ROTATION @ (x - 1)


@pytest.mark.parametrize("settings", [{"batch": 8, "step": 0.1, "rounds": 3000}, {"batch": 8}, {}])
def test_a_saddle_point_is_returned_as_an_average(settings):
    result = p2popt.solve_vi(moment_conditions(), np.zeros(8), **settings)
    assert result.success and np.linalg.norm(result.x - SADDLE) < 0.06
    assert result.message.startswith("unchecked: sampled residual")


def test_the_players_may_have_any_units():
    units = np.repeat([1e-2, 1e3], 4)
    result = p2popt.solve_vi(moment_conditions(units), np.zeros(8), batch=8)
    assert result.success and np.linalg.norm(units * result.x - SADDLE) < 0.1


@pytest.mark.parametrize(
    "constraints, solution",
    [
        ({}, 1),
        ({"bounds": [(0, 0.5), (None, None), (0, 5)]}, [0.5, 0, 1]),
        ({"set": "l1:lambda=0.5"}, [1.1, 0.7, 0.5]),
    ],
)
def test_the_error_falls_with_the_rounds(constraints, solution):
    results = [p2popt.solve_vi(noisy(spiral), np.zeros(3), batch=1, rounds=r, **constraints) for r in (250, 4000)]
    short, long = (np.linalg.norm(result.x - solution) for result in results)
    assert results[1].success and long < min(0.04, short / 2)


def test_a_constant_in_the_payoffs_does_not_slow_a_matrix_game():
    def payoffs(x):
        return np.r_[[3, 2] * x[2:], [-3, -2] * x[:2]] + 1000

    sets = {"layers": {"u": 2, "v": 2}, "set": "simplex|simplex"}
    result = p2popt.solve_vi(noisy(payoffs, 0.3), np.full(4, 0.5), batch=1, **sets)
    assert result.success and np.allclose(result.x, [0.4, 0.6, 0.4, 0.6], atol=0.02)


def test_the_sampled_residual_is_near_the_true_one():
    result = p2popt.solve_vi(noisy(lambda x: x - 1), np.zeros(3), batch=1, rounds=1000, step=0.001)
    verdict = result.verdict
    assert verdict.measure == "sampled-residual"
    assert 0.03 < verdict.diagnostics.standard_error < 0.15
    assert abs(verdict.optimality - np.mean(1 - result.x)) < 3 * verdict.diagnostics.standard_error


@pytest.mark.parametrize("settings", [{}, {"batch": 1, "rounds": 300}, {"batch": 1, "rounds": 300, "step": 0.002}])
def test_an_operator_with_the_wrong_sign_fails(settings):
    result = p2popt.solve_vi(noisy(lambda x: -spiral(x)), np.zeros(3), **settings)
    assert not result.success and result.verdict.optimality > 1


def test_a_step_size_that_gets_nowhere_fails():
    result = p2popt.solve_vi(noisy(spiral), np.zeros(3), batch=1, rounds=200, step=1e-6)
    assert not result.success


@pytest.mark.parametrize("settings", [{}, {"rounds": 600}])
def test_a_game_without_a_solution_fails(settings):
    assert not p2popt.solve_vi(noisy(lambda x: np.r_[x[0] - 1, -1]), np.zeros(2), batch=1, **settings).success


def test_a_start_at_the_solution_succeeds():
    result = p2popt.solve_vi(noisy(spiral), np.ones(3), batch=1)
    assert result.success and np.allclose(result.x, 1, atol=0.05)


def test_the_tolerance_0_asks_for_no_check():
    result = p2popt.solve_vi(noisy(lambda x: -spiral(x)), np.zeros(3), batch=1, rounds=50, tolerance=0)
    assert result.success and (result.verdict.measure, result.verdict.gradients) == ("none", 50)


@pytest.mark.parametrize("settings", [{}, {"batch": 1, "rounds": 600}])
@pytest.mark.parametrize("sign", [1, -1])
def test_a_loop_is_judged_by_the_operators_of_its_rounds(sign, settings):
    operators = noisy(lambda x: sign * spiral(x))

    def loop(swarm, rank):
        x, g = np.zeros(3), np.zeros(3)
        with p2popt.Node(swarm, x, g, kind="variational inequality") as node:
            while node.next():
                g[:] = operators[rank](x)
            return x, node.verdict

    with p2popt.simulate(3, **settings) as simulation:
        for x, verdict in simulation.run(loop):
            assert verdict.measure == "sampled-residual"
            assert verdict.success == np.allclose(x, 1, atol=0.1) == (sign == 1)
