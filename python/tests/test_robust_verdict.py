"""A run with max_byzantine succeeds if its model is good, which may take a final refit.

The refit solves for the optimum from the statistics that the sites publish after the last round. The "spread" of the
sites is the excess loss of a model that a typical site fits alone.
"""

import numpy as np
import pytest

import p2popt

# These rounds leave x at the initial point, so that the result is that of the refit.
ONLY_REFIT = {"method": "byz-ef21:step=1e-12", "rounds": 2}


def iid_sites(count, rows=100):
    random = np.random.default_rng(1)
    return [(a, a @ [1, 2, 3] + random.normal(size=rows)) for a in random.normal(size=(count, rows, 3))]


def pooled_fit(sites):
    return np.linalg.lstsq(np.vstack([a for a, _ in sites]), np.hstack([y for _, y in sites]), rcond=None)[0]


def rmse_ratio(sites, x):
    found, least = (np.linalg.norm([a @ point - y for a, y in sites]) for point in (x, pooled_fit(sites)))
    return found / least


def regress(sites, x0=(0, 0, 0), max_byzantine=1, **settings):
    jac = [lambda x, a=a, y=y: (a @ x - y) @ a / len(y) for a, y in sites]
    return p2popt.minimize(None, x0, jac=jac, max_byzantine=max_byzantine, **settings)


@pytest.mark.parametrize("faulty", [0, 5])
def test_a_faulty_site_is_excluded_with_one_warning(faulty):
    *honest, (a, y) = iid_sites(6)
    with pytest.warns(RuntimeWarning, match=f"excludes site {faulty}") as caught:
        result = regress([*honest[:faulty], (a, 1000 * y), *honest[faulty:]])
    assert [warning.filename for warning in caught] == [__file__]
    assert result.success
    assert result.verdict.diagnostics.ranks("missing", "excluded", "omitted") == (faulty,)
    assert rmse_ratio(honest, result.x) < 1.05


def test_a_warm_start_succeeds():
    cold = regress(sites := iid_sites(6))
    assert cold.success and regress(sites, cold.x).success


@pytest.mark.parametrize("has_values", [False, True])
def test_a_convex_loss_may_rise_a_little_from_a_warm_start(has_values):
    centres = np.array([0, 0.1, 0.3, 0.6, 1.2])
    fun = [lambda x, c=c: np.exp(x[0] - c) - (x[0] - c) for c in centres] if has_values else None
    jac = [lambda x, c=c: np.exp(x - c) - 1 for c in centres]
    result = p2popt.minimize(
        fun, [-np.log(np.exp(-centres).mean())], jac=jac, max_byzantine=1, rounds=50, tolerance=0
    )
    assert result.success and not result.verdict.excluded


def test_a_huge_initial_loss_does_not_flatter_the_result():
    """One step from 60 to about 10 removes nearly all of the initial loss, yet ends far from the minimum at 0."""
    fun, jac = lambda x: np.cosh(x[0]), np.sinh
    with pytest.warns(p2popt.ToleranceWarning):
        method = f"byz-ef21:momentum=0,step={500 / np.sinh(60)}"
        result = p2popt.minimize(
            [fun] * 4, [60], jac=[jac] * 4, max_byzantine=1, method=method, rounds=1, tolerance=0
        )
    assert result.x == pytest.approx([10], abs=1) and not result.success


@pytest.mark.parametrize("bounds", [None, [(-1000, 1000)] * 5])
def test_an_honest_site_with_a_wide_feature_keeps_its_weight(bounds):
    random = np.random.default_rng(3)
    rows = [
        np.c_[random.normal(0, width, 20), random.normal(size=(20, 3)), np.ones(20)] for width in (100, 1, 1, 1, 1)
    ]
    sites = [(a, a @ [0.01, 1, 1, 1, 290] + random.normal(size=20)) for a in rows]
    result = regress(sites, np.zeros(5), bounds=bounds)
    assert result.success and rmse_ratio(sites, result.x) < 1.2


@pytest.mark.parametrize("count, f", [(7, 2), (12, 1), (12, 2)])
def test_a_refit_finds_the_optimum_of_the_honest_sites(count, f):
    sites = iid_sites(count)
    with pytest.warns(RuntimeWarning, match="the result excludes"):
        result = regress([(a, 30 * y) for a, y in sites[:f]] + sites[f:], max_byzantine=f, **ONLY_REFIT)
    assert result.success and result.verdict.diagnostics.ranks("missing", "excluded", "omitted") == tuple(range(f))
    assert result.x == pytest.approx(pooled_fit(sites[f:]), abs=1e-5)


@pytest.mark.parametrize("problem", ["lasso:lambda=0.1", "logistic"])
def test_a_refit_of_a_table_agrees_with_an_ordinary_run(problem):
    random = np.random.default_rng(0)
    X = random.normal(size=(600, 4))
    y = 1.0 * (X @ [2, -2, 0, 0] + random.logistic(size=len(X)) > 0)
    result, expected = p2popt.fit(X, y, problem, 6, max_byzantine=1, **ONLY_REFIT), p2popt.fit(X, y, problem).x
    assert result.verdict.diagnostics.certificate == "valid"
    assert result.x == pytest.approx(expected, rel=0.05, abs=0.01)
    assert list(result.x == 0) == list(expected == 0)


def test_an_ambiguous_exclusion_fails():
    """Two precise sites contradict each other about an entry of which the others know almost nothing."""
    random = np.random.default_rng(0)
    rows = [random.normal(size=(50, 3)) * [width, 1, 1] for width in (1, 1, 1e-3, 1e-3, 1e-3, 1e-3)]
    sites = [(a, a @ [5 * (-1) ** i, 1, 1] + random.normal(size=50)) for i, a in enumerate(rows)]
    with pytest.warns(p2popt.ToleranceWarning):
        assert not regress(sites, pooled_fit(sites[1:]), **ONLY_REFIT).success


@pytest.mark.parametrize("has_values", [False, True])
def test_a_worse_basin_of_a_non_convex_loss_is_no_success(has_values):
    """One long step leaves a deep well at 0 for a shallow basin at 100, in which the sites have a large spread."""
    centres = [70, 90, 110, 130]
    fun = [lambda x, c=c: 1e-6 * (x[0] - c) ** 2 / 2 - np.exp(-x[0] ** 2 / 2) for c in centres]
    jac = [lambda x, c=c: 1e-6 * (x - c) + x * np.exp(-(x**2) / 2) for c in centres]
    settings = dict(jac=jac, max_byzantine=1, method="byz-ef21:momentum=0,step=1660", rounds=1)
    with pytest.warns(p2popt.ToleranceWarning):
        result = p2popt.minimize(fun if has_values else None, [-1], **settings)
    assert result.x == pytest.approx([100], abs=5) and not result.success


@pytest.mark.parametrize("settings", [{}, {"method": "robust-choco:step=0.5", "tolerance": 0}])
def test_a_node_with_a_nan_gradient_is_one_of_the_faults(settings):
    def solve(centres):
        fun, jac = [lambda x, c=c: (x[0] - c) ** 2 / 2 for c in centres], [lambda x, c=c: x - c for c in centres]
        return p2popt.minimize(fun, [9], jac=jac, max_byzantine=1, callback=iterates.append, **settings)

    iterates = []
    with pytest.warns(RuntimeWarning, match="excludes site 0"):
        result = solve([np.nan, 1, 1.1, 1.2, 1.3])
    assert result.success and result.verdict.diagnostics.ranks("missing") == (0,) and len(iterates) == result.nit
    assert 1 < result.x[0] < 1.3 and result.fun < 0.02
    with pytest.raises(p2popt.Diverged):
        solve([np.nan, np.nan, 1.1, 1.2, 1.3])


def test_the_estimate_covers_a_steep_site_that_attracts_the_refit():
    """The ninth site has 270 times the usual curvature, and reports it truthfully.

    It causes far more error than losing an honest site would, but less than the accepted 3 f / (n - 2 f) = 3 / 7
    times the spread, for n = 9 sites of which f = 1 may be faulty.
    """
    honest = 5 + np.random.default_rng(9).normal(size=(8, 10))
    best = honest.mean(0)
    distances = ((honest - best) ** 2).sum(1)
    sites = [(c, 1) for c in honest] + [(best + 0.59 * np.sqrt(distances.mean() / 10), 270)]
    fun = [lambda x, c=c, k=k: k * (x - c) @ (x - c) / 2 for c, k in sites]
    result = p2popt.minimize(fun, 0 * best, jac=[lambda x, c=c, k=k: k * (x - c) for c, k in sites], max_byzantine=1)
    error, error_of_a_loss = np.array([((result.x - best) ** 2).sum(), distances.max() / 7**2]) / distances.mean()
    assert result.success and 4 * error_of_a_loss < error < 3 / 7
    assert result.verdict.optimality >= error * (1 - 1e-6)


def test_the_bound_covers_a_site_whose_long_rows_set_a_coefficient():
    """The last site's first feature is 40 times larger than usual, so it moves that coefficient by almost 0.18."""
    random = np.random.default_rng(2)
    X = random.normal(size=(16 * 40, 10))
    y = X[:, 1:].sum(1) / 2 + random.normal(size=len(X))
    a, b = np.c_[X, np.ones(len(X))][:-40], y[:-40]
    best = np.linalg.lstsq(a, b, rcond=None)[0]
    X[-40:] *= 40 * np.eye(10)[0]
    y[-40:] = (best[0] + 0.18) * X[-40:, 0]
    result = p2popt.fit(X, y, "least-squares", 16, max_byzantine=1, shard="contiguous")
    error = np.mean((a @ (result.x - best)) ** 2) / np.var(a @ best)
    assert result.verdict.diagnostics.certificate == "valid" and result.x[0] - best[0] > 0.15
    assert result.verdict.measure == "excess-loss-bound" and error <= result.verdict.optimality
