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


@pytest.mark.parametrize(
    "columns, copies, noise, settings", [(44, 3, 1, {}), (100, 3, 0, {}), (100, 3, 3, {"batch": 4}), (270, 7, 0, {})]
)
def test_repeated_rows_do_not_hide_a_wide_table(columns, copies, noise, settings):
    X, y = table(columns)
    rng = np.random.default_rng(2)
    rows, errors = np.tile(np.arange(ROWS), copies), noise * rng.normal(size=(copies, ROWS))
    result = p2popt.fit(X[rows], y[rows] + (errors - errors.mean(0)).ravel(), "least-squares", 4, **settings)
    for predictions in result.model.predict(X[ROWS:]), X[ROWS:] @ result.x[:-1] + result.x[-1]:
        assert np.mean((predictions - y[ROWS:]) ** 2) < 1.3 * error_of_least_norm(X, y)
    assert "unique" in result.model.statistics.caveats[-1]


def test_empty_columns_do_not_make_a_table_wide():
    X, y = table(6)
    X = np.c_[X, X.sum(1), np.zeros((len(X), ROWS))]
    model = p2popt.fit(X[:ROWS], y[:ROWS], "least-squares", 4).model
    assert np.count_nonzero(model.arrays[0]) == 6 and "outnumber" not in str(model.statistics.caveats)


def test_complete_sets_of_dummies_are_no_accident():
    rng = np.random.default_rng(0)
    X = np.hstack([np.eye(levels)[rng.integers(levels, size=400)] for levels in (4, 8, 16, 32)])
    model = p2popt.fit(X, X @ rng.normal(size=60) + rng.normal(size=400), "least-squares", 4).model
    assert list(np.flatnonzero(model.arrays[0] == 0)) == [3, 11, 27, 59]


def test_several_totals_of_a_tall_table_are_no_accident():
    rng = np.random.default_rng(0)
    months = rng.normal(size=(400, 12)) + 4
    X = np.c_[months, months.sum(1), months[:, :9].sum(1), months[:, 3:].sum(1)]
    model = p2popt.fit(X, months @ rng.normal(size=12) + rng.normal(size=400), "least-squares", 4).model
    assert list(np.flatnonzero(model.arrays[0] == 0)) == [12, 13, 14]
