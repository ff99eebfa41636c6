"""An unpenalised regression with more columns than rows predicts like the solution of least norm."""

import numpy as np
import pytest

import p2popt

ROWS = 40


def table(columns):
    rng = np.random.default_rng(1)
    X = rng.normal(size=(ROWS + 500, columns))
    return X, 50 + X @ rng.normal(size=columns) + rng.normal(size=len(X))


def error_of_least_norm(X, y):
    """This is the fit of scikit-learn's LinearRegression."""
    X, y = X - X[:ROWS].mean(0), y - y[:ROWS].mean()
    return np.mean((X[ROWS:] @ np.linalg.lstsq(X[:ROWS], y[:ROWS], rcond=1e-10)[0] - y[ROWS:]) ** 2)


@pytest.mark.parametrize("columns, settings", [(60, {}), (60, {"batch": 4}), (300, {})])
def test_the_model_predicts_new_rows(columns, settings):
    X, y = table(columns)
    model = p2popt.fit(X[:ROWS], y[:ROWS], "least-squares", 4, **settings).model
    assert np.mean((model.predict(X[ROWS:]) - y[ROWS:]) ** 2) < 1.3 * error_of_least_norm(X, y)


def test_truly_collinear_columns_still_get_no_estimate():
    X, y = table(60)
    X = np.c_[X, 2 * X[:, 3] + 1, X[:, 0] + X[:, 1], np.ones(len(X))]
    model = p2popt.fit(X[:ROWS], y[:ROWS], "least-squares", 4).model
    assert list(np.flatnonzero(model.arrays[0] == 0)) == [60, 61, 62]
    assert "no estimate" in model.statistics.caveats[0] and "outnumber the rows" in model.statistics.caveats[1]
