"""max_byzantine on losses with very flat or concave directions, which must not hide an error from the certificate."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")


def solve_quadratics(dim, flat, is_rotated, sites=4, **settings):
    """Return the result and its true error. `flat` lists curvatures, and the first has half of the initial error."""
    curvatures = np.r_[flat, np.linspace(1, 3, dim - np.size(flat))]
    random = np.random.default_rng(0)
    u = random.normal(size=dim)
    u *= is_rotated / np.linalg.norm(u)
    centre = random.normal(size=dim)
    centre[0] = dim**0.5
    optima = (centre + 0.3 * random.normal(size=(sites, dim))) / curvatures**0.5

    def reflect(x):
        return x - 2 * u * (u @ x)

    def loss(x, optimum):
        return curvatures @ (reflect(x) - optimum) ** 2 / 2

    fun = [lambda x, c=c: loss(x, c) for c in optima]
    jac = [lambda x, c=c: reflect(curvatures * (reflect(x) - c)) for c in optima]
    result = p2popt.minimize(fun, np.zeros(dim), jac=jac, max_byzantine=1, rounds=200, tol=1, **settings)
    spread = np.mean([loss(reflect(c), optima.mean(0)) for c in optima])
    return result, loss(result.x, optima.mean(0)) / spread


@pytest.mark.parametrize("dim, flat", [(6, 1e-14), (6, 1e-15), (140, 1e-14), (600, 1e-12)])
def test_a_very_flat_direction_hides_no_error(dim, flat):
    result, error = solve_quadratics(dim, flat, is_rotated=True)
    assert result.success and error < 1


@pytest.mark.parametrize("unit", [1e-5, 1e-7])
def test_a_column_in_small_units_hides_no_error(unit):
    """The model is too large for a preconditioner."""
    result, error = solve_quadratics(600, unit**2, is_rotated=False)
    assert result.success and error < 1


@pytest.mark.parametrize("dim", [8, 600])
def test_several_very_flat_directions_hide_no_error(dim):
    result, error = solve_quadratics(dim, np.logspace(-14, -6, 5), is_rotated=True)
    assert result.success and error < 1


def test_a_flat_direction_is_found_among_many_others():
    """The conjugate gradients need about a thousand steps to reach it."""
    result, error = solve_quadratics(600, np.r_[1e-12, np.logspace(-4, 0, 500)], is_rotated=True)
    assert result.success and error < 1


def fit_products(targets, x0, **settings):
    """Site i fits x[0] x[1] to targets[i], and x[2] to a value of its own."""
    sites = list(zip(targets, [0.9, 1, 1.05, 1.1]))
    fun = [lambda x, c=c, d=d: (x[0] * x[1] - c) ** 2 + (x[2] - d) ** 2 for c, d in sites]
    jac = [lambda x, c=c, d=d: 2 * np.r_[(x[0] * x[1] - c) * x[1::-1], x[2] - d] for c, d in sites]
    return p2popt.minimize(fun, x0, jac=jac, max_byzantine=1, **settings)


@pytest.mark.parametrize("bounds", [None, [(0, 5)] * 3])
@pytest.mark.parametrize("targets", [[1] * 4, [0.8, 0.9, 1.1, 1.2]])
def test_a_saddle_point_is_not_certified(targets, bounds):
    result = fit_products(targets, [0, 0, 0], bounds=bounds)
    assert not result.success and result.verdict.reason == "not-certified"


@pytest.mark.parametrize("rows, moving", [(40, 0), (160, 1)])
def test_a_saddle_point_of_a_large_model_is_not_certified(rows, moving):
    """A factorisation U V' of rank 2, in which only `moving` columns of the factors start away from 0."""
    rng = np.random.default_rng(1)
    common = rng.normal(size=(rows, 2)) @ rng.normal(size=(2, rows))

    def gradient(x, target):
        U, V = x.reshape(2, rows, 2)
        errors = U @ V.T - target
        return np.ravel([errors @ V, errors.T @ U])

    jac = [lambda x, M=common + 0.1 * rng.normal(size=common.shape): gradient(x, M) for _ in range(4)]
    x0 = 0.3 * rng.normal(size=(2, rows, 2)) * (np.arange(2) < moving)
    result = p2popt.minimize(None, x0.ravel(), jac=jac, max_byzantine=1, rounds=400, tol=1)
    assert not result.success and result.verdict.reason == "not-certified"


@pytest.mark.parametrize("x0", [[0.5, 0.5, 0], [2, 0.1, 0]])
def test_a_curved_valley_of_minima_is_certified(x0):
    """There, the sites with small targets have a concave direction."""
    result = fit_products([0.8, 0.9, 1.1, 1.2], x0)
    assert result.success and result.x[0] * result.x[1] == pytest.approx(1, abs=0.1)


def test_a_concave_site_does_not_spoil_a_convex_sum():
    weights = [-0.5, 1, 1, 1]
    fun, jac = [lambda x, w=w: w * x @ x for w in weights], [lambda x, w=w: 2 * w * x for w in weights]
    assert p2popt.minimize(fun, [0, 0], jac=jac, max_byzantine=1).success


def test_a_model_that_creeps_on_a_sparse_graph_is_refitted():
    result, error = solve_quadratics(6, 1e-15, is_rotated=True, sites=9, topology="torus")
    assert result.success and error < 1
