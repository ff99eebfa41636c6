"""The table of coefficients, against the fits of R in tests/study."""

import math
import os
import subprocess
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pandas = pytest.importorskip("pandas")
TABLES = Path(__file__).parents[2] / "tests/study/tables"


def read(name="Pima.te"):
    """Return X, y and the coefficients of R for the model with all columns."""
    table = pandas.read_csv(TABLES / name / "table.csv").dropna()
    expected = pandas.read_csv(TABLES / name / "expected.csv").query("kind == 'coefficient' and name == 'adjusted'")
    return table.drop(columns=["Y", "node"]), table.Y, expected


def study_of(name, folder):
    table = f"csv:skip=node:{TABLES / name / 'table.csv'}"
    subprocess.run([os.environ["P2POPT"], "solve", table, "--label=Y", "--output", folder], check=True)
    return p2popt.load_model(folder).statistics


@pytest.mark.parametrize("name", ["Pima.te", "airquality"])
def test_the_short_form_has_the_table_of_r(name, tmp_path):
    (_, y, expected), table = read(name), study_of(name, tmp_path)
    assert_allclose(table.frame()[["estimate", "standard_error"]], expected[["value", "error"]], rtol=1e-7)
    assert (table.rows, table.note, table.caveats) == (len(y), None, []) and "95 % interval" in str(table)


def test_solve_makes_a_plain_fit_and_the_file_keeps_its_table(tmp_path):
    X, y, expected = read()
    p2popt.solve(X, y, "logistic", nodes=3).model.save(tmp_path / "model.json")
    table = p2popt.load_model(tmp_path).statistics
    assert_allclose(table.frame().estimate, expected.value, rtol=1e-7)
    assert table.ratio == "odds ratio" and table["age"].ratio == pytest.approx(math.exp(table["age"].estimate))
    assert "does not compute them" in table.note and table.frame().p_value.isna().all()


def test_the_estimators_make_plain_fits():
    estimators = pytest.importorskip("p2popt.sklearn")
    for name, estimator in (
        ("Pima.te", estimators.LogisticRegression(C=math.inf)),
        ("airquality", estimators.Ridge(alpha=0)),
    ):
        X, y, expected = read(name)
        estimator.fit(X, y)
        assert_allclose(np.append(estimator.intercept_, estimator.coef_), expected.value, rtol=1e-7)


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
    fit = p2popt.solve(X, y, problem, nodes=4)
    assert fit.verdict.outcome == "converged"
    assert_allclose(X @ fit.x[:-1] + fit.x[-1], Z @ w, atol=1e-7)


@pytest.mark.filterwarnings("error")
def test_a_perfect_fit_of_large_counts_converges():
    X = np.random.default_rng(1).normal(size=(60, 2))
    fit = p2popt.solve(X, np.exp(14 + X @ [1, -0.5]), "poisson", nodes=3)
    assert_allclose(fit.x, [1, -0.5, 14], rtol=1e-10)
    assert abs(fit.gap) < 1e-6


def test_a_penalty_allows_no_p_values():
    table = p2popt.solve(*read()[:2], "logistic:lam=0.1").model.statistics
    assert "penalty" in table.note and table.frame().p_value.isna().all()


@pytest.mark.parametrize("method", ["auto", "tree-lbfgs"])
def test_a_fit_that_may_not_exist_warns(method):
    X, y, _ = read()
    with pytest.warns(RuntimeWarning, match="may not exist.*lambda=0.001"):
        p2popt.solve(X.assign(old=X.age > 50), y * (X.age <= 50), "logistic", nodes=2, method=method)


def test_the_forest_plot_has_a_row_for_each_feature(tmp_path):
    pytest.importorskip("matplotlib").use("agg")
    X, table = read()[0], study_of("Pima.te", tmp_path)
    ax = table.plot()
    assert [label.get_text() for label in ax.get_yticklabels()] == list(X) and ax.get_xscale() == "log"
    assert list(ax.collections[2].get_segments()[0][:, 0]) == [table["bp"].ratio_low, table["bp"].ratio_high]
    low, high = ax.get_xlim()
    assert sum(low <= tick <= high for tick in ax.get_xticks()) >= 3
    assert ax.child_axes[0].get_yticklabels()[4].get_text().startswith(f"{table['ped'].ratio:#.3g} (")


def test_an_identifier_is_no_term():
    X, y, _ = read()
    X["patient_id"] = 7000 + 37 * X.index % 1000
    with pytest.raises(p2popt.InvalidArgument, match="'patient_id' seems to identify the rows"):
        p2popt.solve(X, y, "logistic")
    assert p2popt.solve(X.to_numpy(), y, "logistic").model.statistics.event == "label=1"


def test_a_collinear_column_gets_no_estimate():
    rng = np.random.default_rng(1)
    X = rng.normal(size=(100, 2))
    y = X @ [2, 3] + 0.01 * rng.normal(size=100)
    model = p2popt.solve(np.c_[X, X.sum(1)], y, "least-squares", 2).model
    assert np.allclose(model.arrays[0].ravel(), [2, 3, 0], atol=0.01)
    assert "no estimate" in model.statistics.caveats[0]
