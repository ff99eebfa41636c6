"""gossip-lbfgs on user-defined problems: its steps, its final test, and the loops that drive it."""

import warnings

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

TIMES = np.linspace(0, 60, 120)
TRUTH = np.array([2500, 0.6, 15, 700, 42, 0.25])


def curve(p, t):
    """Return logistic growth plus a Gaussian bump, and its Jacobian."""
    rise = (1 + np.tanh(p[1] * (t - p[2]) / 2)) / 2
    u = (t - p[4]) * p[5]
    bump, slope = np.exp(-u * u), p[0] * rise * (1 - rise)
    of_bump = bump, 2 * p[3] * bump * u * p[5], -2 * p[3] * bump * u * (t - p[4])
    return p[0] * rise + p[3] * bump, np.column_stack([rise, slope * (t - p[2]), -slope * p[1], *of_bump])


def test_no_step_lands_on_a_plateau():
    """Each of four sites has one part of the time axis, and supplies only gradients. The guesses are 10 % off."""
    random = np.random.default_rng(3)
    y = curve(TRUTH, TIMES)[0] + 20 * random.normal(size=TIMES.size)

    def loss(p):
        return np.sum((curve(p, TIMES)[0] - y) ** 2)

    def gradient(p, rows):
        values, jacobian = curve(p, TIMES[rows])
        return jacobian.T @ (values - y[rows])

    sites = [lambda p, rows=rows: gradient(p, rows) for rows in np.split(np.arange(TIMES.size), 4)]
    for _ in range(20):
        result = p2popt.minimize(None, TRUTH * np.exp(0.1 * random.normal(size=6)), jac=sites, rounds=3000)
        assert result.success and loss(result.x) < loss(TRUTH)


def test_the_objective_never_rises():
    """Gradients alone would let some steps cross a ridge of this function."""
    random = np.random.default_rng(0)

    def ridges(x):
        return x @ x / 200 - np.sum(np.cos(x)), x / 100 + np.sin(x)

    for _ in range(20):
        start, values = random.uniform(-20, 20, 30), []
        p2popt.minimize([ridges, ridges], start, jac=True, callback=lambda x: values.append(ridges(x)[0]))
        assert np.diff([ridges(start)[0], *values]).max() < 1e-3


@pytest.mark.parametrize("curvature", [1e-8, 1e-10, 1e-12, 1e-14])
@pytest.mark.parametrize("dim", [50, 300])
def test_a_very_flat_axis_is_not_stationary(curvature, dim):
    random = np.random.default_rng(1)
    weights, best, pull = random.uniform(1, 3, dim), random.normal(size=dim), random.normal(size=dim)
    weights[7], best[7] = curvature, 0.1
    sites = [lambda x, sign=sign: weights * (x - best + sign * pull) for sign in (1, -1)]
    result = p2popt.minimize(None, np.zeros(dim), jac=sites)
    assert result.success
    assert_allclose(result.x, best, atol=1e-4)


def test_a_huge_entry_hides_no_other():
    best = np.linspace(1, 2, 130)
    best[1] = 1e9
    start = best + 1
    start[2] = 1e9
    result = p2popt.minimize(None, start, jac=[lambda x: 4 * (x - best) ** 3 + 2 * (x - best)] * 2, rounds=3000)
    assert result.success and abs(result.x - best).max() < 1e-3


@pytest.mark.parametrize("dim", [20, 300])
def test_a_penalty_and_bounds_give_exact_zeros(dim):
    centre = np.random.default_rng(2).normal(size=dim)
    sites = [lambda x, shift=shift: x - centre - shift for shift in (-1, 0, 1)]
    with_l1 = p2popt.minimize(None, np.zeros(dim), jac=sites, set="l1:lambda=0.5")
    bounded = p2popt.minimize(None, np.ones(dim), jac=sites, bounds=[(0, None)] * dim)
    assert with_l1.success and bounded.success and max(with_l1.nit, bounded.nit) < 25
    assert_allclose(with_l1.x, np.sign(centre) * np.maximum(abs(centre) - 0.5, 0), rtol=1e-6)
    assert_allclose(bounded.x, np.maximum(centre, 0), rtol=1e-6)


@pytest.mark.parametrize("penalty", [0.1, 0.005])
def test_correlated_columns_do_not_stall_a_lasso(penalty):
    """Every third column nearly repeats its neighbour, so Newton's step takes one of the two far across its kink."""
    random = np.random.default_rng(6)
    X = random.normal(size=(600, 30))
    X[:, 1::3] = X[:, ::3] + 0.01 * X[:, 1::3]
    y = X @ (random.normal(size=30) * (random.random(30) < 0.4)) + random.normal(size=600)
    fit = p2popt.fit(X, y, f"lasso:lambda={penalty}", nodes=3)
    assert fit.verdict.success and fit.rounds <= 40
    w = fit.x[:-1]
    slopes = X.T @ (X @ w + fit.x[-1] - y) / len(y)
    assert_allclose(slopes[w != 0], -penalty * np.sign(w[w != 0]), atol=1e-4)
    assert np.all(abs(slopes[w == 0]) <= penalty + 1e-4)


@pytest.mark.parametrize("topology", ["complete", "path"])
@pytest.mark.parametrize("mu", [0, 1])
def test_loops_of_the_default_stay_in_step(topology, mu):
    """A declared convexity adds the hand-over."""

    def work(swarm, rank):
        x, g, rounds = np.zeros(5), np.zeros(5), []
        with p2popt.Node(swarm, x, g, strong_convexity=mu) as node:
            while node.next():
                g[:] = np.arange(1, 6) * (x - rank) + np.tanh(x)
                if not node.is_probe:
                    rounds.append(node.round)
                    assert node.mean([rank]) == 2
        return node.verdict.success, rounds

    results = p2popt.simulate(5, topology=topology).run(work)
    success, rounds = results[0]
    assert success and rounds == list(range(len(rounds))) and all(result == results[0] for result in results)


@pytest.mark.parametrize(
    "settings, methods",
    [
        ({}, "gossip-lbfgs"),
        ({"problem": "logistic:l1=0.01"}, "gossip-lbfgs"),
        ({"topology": "ring"}, "gossip-lbfgs"),
        ({"tolerance": 1e-40, "rounds": 60}, "gossip-lbfgs, then acold"),
        ({"compressor": "sign"}, "acold"),
        ({"second_order": "no"}, "acold"),
    ],
)
@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_the_result_names_the_methods_that_ran(settings, methods):
    random = np.random.default_rng(4)
    table = random.normal(size=(200, 6))
    result = p2popt.fit(table, table[:, 0] + random.normal(size=200) > 0, nodes=4, **settings)
    assert result.method.partition(":")[0] == methods


def test_a_value_that_comes_with_its_gradient_is_not_computed_again():
    weights, points = np.linspace(1, 10, 300), []

    def pair(x):
        return weights @ (x - 1) ** 2 / 2, weights * (x - 1)

    def watched(x):
        points.append(x.tobytes())
        return pair(x)

    result = p2popt.minimize([watched, pair], np.zeros(weights.size), jac=True)
    assert result.success and result.nit > 20
    assert len(points) - len(set(points)) < 0.2 * result.njev


def test_floats_need_no_hand_over_for_a_small_entry(caplog):
    """One entry is a thousandth of the others, so floats give it only three or four digits."""
    random = np.random.default_rng(0)
    optimum = np.r_[1e-3, 1 + random.random(19)]
    sites = [lambda x, a=a: a.T @ (a @ (x - optimum)) for a in random.normal(size=(4, 30, 20))]
    with caplog.at_level("INFO", "p2popt"):
        result = p2popt.minimize(None, np.zeros(20), jac=sites, dtype="f32")
    assert result.success and "the rounds begin" in caplog.text and "takes over" not in caplog.text
    assert_allclose(result.x, optimum, rtol=1e-2, atol=0)


@pytest.mark.parametrize("method, seed", [("auto", 4), ("acold", 11)])
def test_no_cycle_drifts_uphill_from_a_minimum(method, seed):
    """Floats hide the slope of the tiny entry, so acold keeps overshooting. The run may fail, but must stay near f*."""
    optimum = np.array([0.084, 0.046, 0.046, 1.86, 1.1, 2e-5, 1.03, 1.89])
    units = np.where(optimum < 1, optimum, 1)
    weights = np.array([0.014, 3e-4, 2.6e-3, 1.86, 0.14, 2.5e-10, 3.3, 5.4])
    random = np.random.default_rng(seed)
    pull, start = random.normal(size=8), optimum + 0.1 * units * random.uniform(-1, 1, 8)

    def pair(x, sign):
        t = (x - optimum) / units
        return weights @ (np.exp(-t) + t) + sign * pull @ (x - optimum), sign * pull - weights * np.expm1(-t) / units

    sites = [lambda x, sign=sign: pair(x, sign) for sign in (1, 0, -1)]
    bounds = [(lower, None) for lower in optimum - 0.99 * units]
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        result = p2popt.minimize(sites, start, jac=True, dtype="f32", bounds=bounds, rounds=1200, method=method)
    assert pair(result.x, 0)[0] <= 1.01 * pair(start, 0)[0]


@pytest.mark.slow
def test_a_large_model_is_checked_soon_after_its_hand_over():
    sparse, rng, size = pytest.importorskip("scipy.sparse"), np.random.default_rng(0), 3000
    levels = (rng.zipf(1.2, (size, 6)) - 1) % size + size * np.arange(6)
    rows = sparse.csr_matrix((np.ones(levels.size), levels.ravel(), 6 * np.arange(size + 1)), (size, 6 * size))
    labels = 1.0 * (rng.random(size) < 1 / (1 + np.exp(2 - rows @ rng.normal(size=6 * size) / 2)))
    verdict = p2popt.fit(rows, labels, "logistic:lambda=1e-7,intercept=yes", 4).verdict
    assert verdict.success and verdict.rounds < 1200
