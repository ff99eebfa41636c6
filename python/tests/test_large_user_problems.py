"""User-defined problems with more than 128 parameters.

The preconditioner tracks the changing curvature and lengthens the steps along directions of low curvature.
"""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


def minimize(gradient, start, rounds, **keywords):
    """Each of four nodes has every fourth term. gradient(x, own) gets the weights of the terms."""
    owns = [4.0 * (np.arange(len(start)) % 4 == rank) for rank in range(4)]
    gradients = [lambda x, own=own: gradient(x, own) for own in owns]
    return p2popt.minimize(None, start, jac=gradients, rounds=rounds, **keywords)


@pytest.mark.slow
def test_a_large_quartic_is_solved():
    """Long probes overestimate the curvature near a quartic's minimum. A verdict based on the resulting scales would
    accept errors far above 1e-3.
    """
    solution = np.arange(1.0, 1001)
    result = minimize(lambda x, own: 4 * own * (x - solution) ** 3, np.full(1000, 2.0), 1500)
    assert result.success
    assert_allclose(result.x, solution, atol=1e-3)


def test_a_run_follows_the_floor_of_a_valley():
    """A Rosenbrock-like function, (x_0 - 1)^2 + 100 sum (x_0 - x_k^2)^2, whose minima have |x_k| = 1."""

    def gradient(x, own):
        walls = 200 * own * (x[0] - x * x)
        g = -2 * walls * x
        g[0] += walls.sum() + 2 * (x[0] - 1)
        return g

    result = minimize(gradient, np.full(1000, -1.0), 1000)
    assert result.success
    assert_allclose(abs(result.x), 1, atol=1e-3)


def test_three_flat_directions_are_stretched():
    """The curvature is 1, except along three dense directions, where it is 1e-4 to 1e-6."""
    random = np.random.default_rng(0)
    flat, solution = np.linalg.qr(random.normal(size=(600, 3)))[0], random.normal(size=600)

    def root(v):
        return v - flat @ ((1 - np.sqrt([1e-4, 1e-5, 1e-6])) * (flat.T @ v))

    result = minimize(lambda x, own: root(own * root(x - solution)), np.zeros(600), 1000)
    assert result.success
    assert_allclose(result.x, solution, atol=1e-3)


@pytest.mark.slow
def test_a_changing_curvature_is_followed_within_bounds():
    """x + c / x has its minimum at the square root of c."""
    roots = np.geomspace(1e-1, 1e1, 600)
    result = minimize(lambda x, own: own * (1 - (roots / x) ** 2), np.ones(600), 1000, bounds=[(1e-3, 5)] * 600)
    assert result.success
    assert_allclose(result.x, np.minimum(roots, 5), rtol=1e-5)


def test_a_linear_term_does_not_end_a_run_at_0():
    solution = np.linspace(2, 3, 130)
    result = p2popt.minimize(None, np.zeros(130), jac=[np.copy, lambda x: -solution], rounds=1000)
    assert result.success
    assert_allclose(result.x, solution, rtol=1e-5)
