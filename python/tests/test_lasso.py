"""A lasso with more columns than rows ends by its duality gap."""

import numpy as np
import pytest

import p2popt


def wide_table(rows, features):
    random = np.random.default_rng(1)
    X = random.normal(size=(rows, features))
    return X, X[:, :8] @ random.normal(size=8) + 0.3 * random.normal(size=rows) + 5


def minimum(X, y, penalty):
    """Return the minimum of the lasso objective, found by coordinate descent."""
    X, errors, w = X - X.mean(0), y.mean() - y, np.zeros(X.shape[1])
    curvatures = np.mean(X * X, 0)
    for _ in range(300):
        for k, column in enumerate(X.T):
            aim = curvatures[k] * w[k] - column @ errors / len(y)
            move = np.sign(aim) * max(abs(aim) - penalty, 0) / curvatures[k] - w[k]
            errors += move * column
            w[k] += move
    return np.mean(errors**2) / 2 + penalty * abs(w).sum()


@pytest.mark.parametrize("rows, features", [(30, 50), (80, 200)])
@pytest.mark.slow
def test_a_wide_lasso_converges_and_each_gap_is_a_bound(rows, features):
    X, y = wide_table(rows, features)
    X[:, 20:] += 10
    least = minimum(X, y, 0.1)
    for tolerance in "auto", 1e-1, 1e-4:
        fit = p2popt.fit(X, y, "lasso:lambda=0.1", 4, rounds=1500, tolerance=tolerance)
        assert (fit.verdict.outcome, fit.verdict.measure) == ("converged", "suboptimality-bound")
        assert fit.objective - least <= fit.verdict.optimality + 1e-14
        assert fit.verdict.optimality <= (1.01e-8 * least if tolerance == "auto" else tolerance)


def test_a_lasso_converges_although_rounding_keeps_its_gap_up():
    X, y = wide_table(30, 50)
    X[:, 0] = 1.7e9 + 1e6 * X[:, 0]
    fit = p2popt.fit(X, y, "lasso:lambda=0.1", 4, rounds=2000, tolerance="auto")
    assert fit.verdict.outcome == "converged"
    assert fit.objective <= (1 + 1e-8) * minimum(X, y, 0.1)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_an_exact_fit_with_a_weak_penalty_is_no_success():
    """A vector with 12 non-zeros fits the labels exactly, so its penalty is an upper bound on the minimum.

    Dense exact fits also have a tiny residual, but they are not optimal and must not count as converged.
    """
    random, penalty = np.random.default_rng(0), 1e-10
    X, sparse = random.normal(size=(128, 256)), np.zeros(256)
    sparse[random.choice(256, 12, False)] = random.normal(size=12)
    fit = p2popt.fit(X, X @ sparse, f"lasso:lambda={penalty},intercept=no", 4, rounds=700, tolerance="auto")
    assert fit.verdict.outcome == "not converged" or fit.objective <= 1.01 * penalty * abs(sparse).sum()
