"""What the convergence checks and the preconditioner cost in rounds, gradient evaluations and traffic."""

import collections

import numpy as np

import p2popt

ROBOTS = 4


def planning_problem(horizon, period):
    """Four robots agree on their next accelerations. Returns their gradients and the optimum."""
    response = 0.01 * np.tri(horizon) @ np.tri(horizon)
    path = np.sin(0.1 * (period + np.arange(horizon)))
    gradients = [
        lambda u, r=r: (1 + r / 2) * response.T @ (response @ u - path - r / 10) + 0.05 * u for r in range(ROBOTS)
    ]
    hessian = 1.75 * response.T @ response + 0.05 * np.eye(horizon)
    return gradients, np.linalg.solve(hessian, -np.mean([g(np.zeros(horizon)) for g in gradients], 0))


def test_a_warm_start_costs_less():
    evaluations, rounds = collections.Counter(), collections.Counter()
    for horizon in 10, 20, 40:
        gradients, optimum = planning_problem(horizon, 10)
        _, last_plan = planning_problem(horizon, 9)
        for name, start, tol in (
            ("zero", np.zeros(horizon), None),
            ("last plan", last_plan, None),
            ("loose", last_plan, 0.01),
            ("optimum", optimum, None),
        ):
            result = p2popt.minimize(None, start, jac=gradients, tol=tol)
            assert result.success, result.message
            assert np.linalg.norm(result.x - optimum) < (tol or 1e-6) * np.linalg.norm(optimum)
            evaluations[name] += result.njev
            rounds[name] += result.nit
    assert evaluations["optimum"] <= 0.8 * evaluations["zero"]
    assert rounds["optimum"] <= rounds["zero"] / 2


def solve_correlated_quadratic(dim):
    index = np.arange(dim)
    hessian, optimum = 0.9 ** abs(index - index[:, None]), np.cos(index)
    gradients = [lambda x, pull=pull: hessian @ (x - optimum) + pull for pull in (-1, 1)]
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients)
    assert result.success and abs(result.x / optimum - 1).max() < 1e-7
    return result


def test_the_root_sends_less_than_one_unrounded_factor():
    dim = 100
    assert solve_correlated_quadratic(dim).bytes_sent < 8 * dim * (dim + 1) / 2


def test_a_restart_does_not_probe_the_step_size_in_every_round():
    """Checks and probes take about 300 gradients, or 330 with a probe in each of the first 16 rounds after a restart."""
    result = solve_correlated_quadratic(100)
    assert result.njev - result.nit < 317
