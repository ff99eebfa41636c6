"""The table of coefficients, against the fits of glm and lm in R 4.2."""

import math
import os
import subprocess
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pandas = pytest.importorskip("pandas")
# The data sets Pima.te of the R package MASS and airquality of R, with the label Y.
TABLES = Path(__file__).parent / "tables"
FITS = {
    "Pima.te": [
        -9.49800560557307,
        0.0375044209571731,
        0.144472095708055,
        -0.00892852317404135,
        0.0900592125346664,
        1.114373369161,
        0.0183331236347369,
    ],
    "airquality": [-64.3420789285916, 1.65209291099271, -3.33359130551274, 0.0598205899684985],
}


def read(name="Pima.te"):
    """Return X, y and the coefficients of R, of which the first is the intercept."""
    table = pandas.read_csv(TABLES / f"{name}.csv").dropna()
    return table.drop(columns="Y"), table.Y, FITS[name]


@pytest.mark.parametrize("command", ["reference", "run --transport sim"])
@pytest.mark.parametrize("name, left_out", [("Pima.te", 0), ("airquality", 42)])
def test_the_short_form_has_the_table_of_r(name, left_out, command, tmp_path):
    arguments = [*command.split(), TABLES / f"{name}.csv", "--label=Y", "--output", tmp_path]
    subprocess.run([os.environ["P2POPT"], *arguments], check=True)
    table = p2popt.load_model(tmp_path).statistics
    assert_allclose(table.frame().estimate, FITS[name], rtol=1e-6)
    assert (table.left_out, table.caveats) == (left_out, [])
    assert_allclose(pandas.read_csv(tmp_path / "coefficients.csv", index_col="term"), table.frame().astype(float))


@pytest.mark.parametrize("name", ["cox", "interaction", "logarithm"])
def test_a_model_that_needs_federated_regression_is_refused(name):
    with pytest.raises(p2popt.NotSupported, match="0.9.0 was the last release with federated regression"):
        p2popt.load_model(Path(__file__).parents[2] / "tests/compatibility/studies" / f"{name}.json")


def test_solve_makes_a_plain_fit_and_the_file_keeps_its_table(tmp_path):
    X, y, expected = read()
    p2popt.fit(X, y, "logistic", nodes=3).model.save(tmp_path / "model.json")
    table = p2popt.load_model(tmp_path).statistics
    assert_allclose(table.frame().estimate, expected, rtol=1e-7)
    assert table.ratio == "odds ratio" and table["age"].ratio == pytest.approx(math.exp(table["age"].estimate))


def test_the_estimators_make_plain_fits():
    estimators = pytest.importorskip("p2popt.sklearn")
    for name, estimator in (
        ("Pima.te", estimators.LogisticRegression(C=math.inf)),
        ("airquality", estimators.Ridge(alpha=0)),
    ):
        X, y, expected = read(name)
        estimator.fit(X, y)
        assert_allclose(np.append(estimator.intercept_, estimator.coef_), expected, rtol=1e-6)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("problem", ["least-squares", "logistic", "poisson", "poisson:lambda=1e-30"])
def test_the_default_fits_correlated_columns_in_odd_units(problem):
    """The scores do not depend on the units, so Newton's method on easy columns gives the expected ones."""
    random = np.random.default_rng(1)
    Z = np.column_stack([random.normal(size=(400, 4)), np.ones(400)])
    X = (Z[:, :1] + Z[:, :4] * [0, 0.1, 0.01, 1] + [2000, 0, 10, 0]) * [1, 1e6, 1e-5, 30]
    score = Z @ [0.5, -0.3, 0.2, 0.4, 0.1]
    y, mean, slope = {
        "least-squares": (score + random.normal(size=400), lambda u: u, lambda m: 1 + 0 * m),
        "logistic": (random.logistic(size=400) < score, lambda u: 1 / (1 + np.exp(-u)), lambda m: m * (1 - m)),
        "poisson": (random.poisson(np.exp(score + 3)), np.exp, lambda m: m),
    }[problem.partition(":")[0]]
    w = np.array([0, 0, 0, 0, 3.0 * problem.startswith("poisson")])
    for _ in range(20):
        w -= np.linalg.solve(Z.T * slope(mean(Z @ w)) @ Z, Z.T @ (mean(Z @ w) - y))
    fit = p2popt.fit(X, y, problem, nodes=4)
    assert fit.verdict.outcome == "converged"
    assert_allclose(X @ fit.x[:-1] + fit.x[-1], Z @ w, atol=1e-7)


@pytest.mark.filterwarnings("error")
def test_a_perfect_fit_of_large_counts_converges():
    X = np.random.default_rng(1).normal(size=(60, 2))
    fit = p2popt.fit(X, np.exp(14 + X @ [1, -0.5]), "poisson", nodes=3)
    assert_allclose(fit.x, [1, -0.5, 14], rtol=1e-10)
    assert abs(fit.gap) < 1e-6


@pytest.mark.parametrize("method", ["auto", "tree-lbfgs"])
def test_a_fit_that_does_not_exist_warns(method):
    """No patient over 50 has a positive label, so the coefficient of `old` tends to minus infinity."""
    X, y, _ = read()
    with pytest.warns(RuntimeWarning, match="does not exist.*lambda=0.001"):
        p2popt.fit(X.assign(old=X.age > 50), y * (X.age <= 50), "logistic", nodes=2, method=method)


def test_an_identifier_is_no_term():
    X, y, _ = read()
    X["patient_id"] = 7000 + 37 * X.index % 1000
    with pytest.raises(p2popt.InvalidArgument, match="'patient_id' seems to identify the rows"):
        p2popt.fit(X, y, "logistic")
    assert p2popt.fit(X.to_numpy(), y, "logistic").model.statistics.event == "label=1"


def test_a_collinear_column_gets_no_estimate():
    rng = np.random.default_rng(1)
    X = rng.normal(size=(100, 2))
    y = X @ [2, 3] + 0.01 * rng.normal(size=100)
    model = p2popt.fit(np.c_[X, X.sum(1)], y, "least-squares", 2).model
    assert np.allclose(model.arrays[0].ravel(), [2, 3, 0], atol=0.01)
    assert "no estimate" in model.statistics.caveats[0]
