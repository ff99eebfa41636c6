"""Linear models work in centred variables, so the means of their columns cost no rounds."""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

ROWS, FEATURES = 600, 150


def table():
    """Return features in mixed units and noisy linear scores. Column 0 holds years, and 49 others have
    large means.
    """
    random = np.random.default_rng(0)
    X = random.normal(size=(ROWS, FEATURES)) * random.lognormal(0, 1, FEATURES)
    X[:, 0] = random.integers(1990, 2020, ROWS)
    X[:, 1:50] += random.uniform(0, 30, 49)
    return X, ((X - X.mean(0)) / X.std(0))[:, :30] @ random.normal(size=30) / 5 + random.normal(size=ROWS) / 2


def ridge_optimum(X, y, penalty):
    centred = X - X.mean(0)
    w = np.linalg.solve(centred.T @ centred / len(y) + penalty * np.eye(X.shape[1]), centred.T @ y / len(y))
    b = y.mean() - X.mean(0) @ w
    return np.append(w, b), np.mean((X @ w + b - y) ** 2) / 2 + penalty / 2 * w @ w


LABELS = {
    "ridge:lambda=1e-3": lambda scores: scores,
    "lasso:lambda=0.02": lambda scores: scores,
    "logistic:lambda=1e-2": np.sign,
    "poisson:lambda=1e-3": lambda scores: np.exp(scores / 2).round(),
    "softmax:lambda=1e-2": lambda scores: np.digitize(scores, [-0.5, 0.5]),
}


@pytest.mark.parametrize("problem", LABELS)
@pytest.mark.slow
def test_the_means_of_the_columns_cost_few_rounds_and_keep_the_model(problem):
    X, scores = table()
    y = LABELS[problem](scores)
    raw = p2popt.fit(X, y, problem, 4, rounds=1000, tolerance="auto")
    centred = p2popt.fit(X - X.mean(0), y, problem, 4, method="acold", rounds=1000, tolerance="auto")
    assert raw.verdict.outcome == "converged" and raw.rounds <= 2 * centred.rounds
    assert_allclose(raw.objective, centred.objective, rtol=2e-8)
    assert_allclose(raw.model.predict(X), centred.model.predict(X - X.mean(0)), atol=2e-3)


@pytest.mark.parametrize("tolerance", [1e-2, 1e-5, 1e-9])
def test_the_bound_holds_with_unix_seconds_and_a_constant_column(tolerance):
    X, y = table()
    X[:, 0] = 1.7e9 + 1e4 * X[:, 0]
    X[:, 60] = 2024.1
    fit = p2popt.fit(X, y, "ridge:lambda=1e-3", 4, rounds=500, tolerance=tolerance)
    assert fit.verdict.outcome == "converged" and fit.verdict.measure == "suboptimality-bound"
    assert fit.objective - ridge_optimum(X, y, 1e-3)[1] <= fit.verdict.optimality + 1e-12


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("mean, penalty, dtype", [(1.7e9, 1e-2, "f32"), (1.7e9, 0, "f64")])
def test_a_huge_mean_excuses_no_error(mean, penalty, dtype):
    """A column with a huge mean may prevent convergence, but the run must not report success at a wrong point."""
    random = np.random.default_rng(2)
    X = random.normal(size=(ROWS, 140))
    y = X[:, :20] @ random.normal(size=20) / 3 + random.normal(size=ROWS)
    X[:, 0] += mean
    problem = f"ridge:lambda={penalty},intercept=1"
    fit = p2popt.fit(X, y, problem, 4, rounds=600, tolerance="auto", dtype=dtype)
    is_right = fit.objective <= ridge_optimum(X, y, penalty)[1] * (1 + 1e-4)
    assert is_right or fit.verdict.outcome == "not converged"


@pytest.mark.parametrize("method", ["acold", "cold"])
def test_a_run_without_checks_is_centred_and_begins_at_its_start(method):
    X, y = table()
    solution, least = ridge_optimum(X[:, :20], y, 1e-3)
    fit = p2popt.fit(X[:, :20], y, "ridge:lambda=1e-3", 4, rounds=400, tolerance=0, method=method)
    assert_allclose(fit.objective, least, rtol=1e-8)
    again = p2popt.fit(X[:, :20], y, "ridge:lambda=1e-3", 1, rounds=1, tolerance=0, method=method, start=solution)
    assert_allclose(again.x, solution, rtol=1e-6)


def test_sparse_rows_with_a_year_need_few_rounds():
    """House prices from 1,200 districts, with the area and the year in their own units."""
    sparse = pytest.importorskip("scipy.sparse")
    random, rows, levels, penalty = np.random.default_rng(0), 4000, 1200, 2.5e-4
    district = np.r_[np.arange(levels), random.integers(0, levels, rows - levels)]
    area, year = random.lognormal(7.5, 0.4, rows).round(), random.integers(1900, 2016, rows)
    y = area / 4 + (year - 1900) / 2 + 100 * random.normal(size=levels)[district] + 50 * random.normal(size=rows)
    X = sparse.hstack([np.c_[area, year], sparse.eye(levels).tocsr()[district]]).tocsr()
    fit = p2popt.fit(X, y, f"ridge:lambda={penalty}", 4, rounds=400, tolerance="auto")
    assert fit.verdict.outcome == "converged"
    assert_allclose(fit.objective, ridge_optimum(X.toarray(), y, penalty)[1], rtol=1e-7)


def test_a_slowly_converging_data_set_gets_restart_cycles():
    """Steep correlated columns make the scaled residual small from the start, while the bound is still huge."""
    random = np.random.default_rng(1)
    X = 100 * random.normal(size=(300, 3)) @ random.normal(size=(3, 600)) + random.normal(size=(300, 600))
    y = 1e4 * X[:, 0] + random.normal(size=300)
    fit = p2popt.fit(X, y, "ridge:lambda=1,intercept=no", 4, rounds=600, tolerance="auto")
    assert fit.verdict.outcome == "converged"


def readings(width, features=2):
    """Return features whose first column is uniform on [0, width], and labels that depend on that column."""
    random = np.random.default_rng(0)
    X = random.normal(size=(200 + 4 * features, features))
    X[:, 0] = width * random.random(len(X))
    return X, 3 * X[:, 0] / width - 1.5 + X[:, 1] / 2 + random.logistic(size=len(X))


@pytest.mark.parametrize("features", [2, 140])
@pytest.mark.parametrize("problem", ["least-squares", "logistic"])
@pytest.mark.parametrize("offset, width", [(1.7e9, 200), (20240301, 30), (5334000, 3)])
@pytest.mark.slow
def test_a_large_offset_keeps_the_slopes(offset, width, problem, features):
    X, y = readings(width, features)
    y = np.sign(y) if problem == "logistic" else y + 20
    expected = p2popt.fit(X, y, problem, 3)
    X[:, 0] += offset
    fit = p2popt.fit(X, y, problem, 3, rounds=500)
    assert fit.verdict.outcome in ("converged", "stationary")
    assert_allclose(fit.x[:2], expected.x[:2], rtol=1e-3)


def test_a_large_offset_needs_no_hessian():
    X, y = readings(200)
    fit = p2popt.fit(X + [1.7e9, 0], y + 20, "least-squares", 3, rounds=500, second_order="no")
    assert fit.verdict.outcome in ("converged", "stationary")
    assert_allclose(fit.x[:2], ridge_optimum(X, y, 0)[0][:2], rtol=1e-3)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("seed, gap, offset, weight", [(10, 1e-5, 5e7, 0.2), (25, 3e-6, 2e7, 0.1)])
def test_the_rounding_errors_of_an_offset_hide_no_valley(seed, gap, offset, weight):
    random = np.random.default_rng(seed)
    Z = random.normal(size=(180, 3))
    y = Z @ [1, weight, 1] + random.normal(size=180)
    X = np.c_[Z[:, 0], Z[:, 0] + gap * Z[:, 1] + offset, Z[:, 2]]
    fit = p2popt.fit(X, y, "least-squares", 3, rounds=1000)
    excess = np.mean((X @ fit.x[:3] + fit.x[3] - y) ** 2) / 2 / ridge_optimum(Z, y, 0)[1] - 1
    assert fit.verdict.outcome == "not converged" or excess < 1e-4


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("offset, width", [(1.7e9, 200), (20240301, 30)])
def test_single_precision_cannot_hold_a_huge_intercept(offset, width):
    X, y = readings(width)
    fit = p2popt.fit(X + [offset, 0], y + 20, "least-squares", 3, rounds=500, dtype="f32")
    assert fit.verdict.outcome == "not converged"


@pytest.mark.parametrize("offset, outcome", [(0, "converged"), (1.7e9, "stationary")])
def test_a_flat_direction_is_followed(offset, outcome):
    """Fit a line with a user-defined gradient, which is not centred. The offset makes its two columns nearly
    collinear.
    """
    X, y = np.vander(offset + np.arange(100.0), 2), 20 + np.sin(np.arange(100))
    jac = [lambda w, a=X[i::2], b=y[i::2]: a.T @ (a @ w - b) for i in range(2)]
    result = p2popt.minimize(None, [0, 0], jac=jac, rounds=2000)
    assert result.verdict.outcome == outcome
    assert np.allclose(X @ result.x, np.polyval(np.polyfit(np.arange(100), y, 1), np.arange(100)), atol=1e-4)


def test_a_decaying_solution_succeeds():
    """The last entries are below the rounding errors, so the error is unknown, but the condition number is only 9."""
    matrix, load = 2.5 * np.eye(20) - np.eye(20, k=1) - np.eye(20, k=-1), np.eye(20)[0]
    gradients = [lambda x, share=share: matrix @ x - share * load for share in (0, 1, 2)]
    result = p2popt.minimize(None, np.zeros(20), jac=gradients, dtype="f32")
    assert result.success and np.allclose(result.x, np.linalg.solve(matrix, load), atol=1e-4)
    assert abs(result.x - np.linalg.solve(matrix, load)).max() < 1e-5
