"""The estimators, against the rules and the results of scikit-learn."""

import numpy as np
import pytest
from numpy.testing import assert_allclose

pytest.importorskip("sklearn")
from sklearn import datasets, exceptions, linear_model
from sklearn.utils.estimator_checks import check_estimator

import p2popt.sklearn


@pytest.mark.parametrize("name", p2popt.sklearn.__all__)
def test_check_estimator(name):
    check_estimator(getattr(p2popt.sklearn, name)())


@pytest.mark.filterwarnings("error::sklearn.exceptions.ConvergenceWarning")
@pytest.mark.parametrize("fit_intercept", [True, False])
@pytest.mark.parametrize(
    "name, options, classes",
    [
        ("LogisticRegression", {"C": 0.5}, 2),
        ("LogisticRegression", {"C": 2}, 3),
        ("Ridge", {"alpha": 3}, 3),
        ("Lasso", {"alpha": 0.05}, 3),
        ("ElasticNet", {"alpha": 0.1, "l1_ratio": 0.3}, 3),
    ],
)
def test_the_coefficients_are_those_of_scikit_learn(name, options, classes, fit_intercept):
    X, y = datasets.load_iris(return_X_y=True)
    options = dict(options, fit_intercept=fit_intercept, tol=1e-11, max_iter=10**5)
    precise = {"solver": "newton-cg", "tol": 1e-7} if "C" in options else {}  # lbfgs ends before its tolerance
    ours = getattr(p2popt.sklearn, name)(**options).fit(X - 3, y % classes)
    theirs = getattr(linear_model, name)(**options | precise).fit(X - 3, y % classes)
    assert_allclose(ours.coef_, theirs.coef_, atol=1e-3)
    assert_allclose(ours.intercept_, theirs.intercept_, atol=1e-3)


@pytest.mark.filterwarnings("error::sklearn.exceptions.ConvergenceWarning")
@pytest.mark.parametrize("name", ["Lasso", "ElasticNet"])
@pytest.mark.parametrize("empty_columns", [0, 1])  # a column of zeros leaves Lasso without a bound
def test_a_1_norm_accepts_columns_in_any_units(name, empty_columns):
    X, y = datasets.load_wine(return_X_y=True)
    X = np.c_[X * np.geomspace(1e-2, 1e5, X.shape[1]), np.zeros((len(y), empty_columns))]
    ours = getattr(p2popt.sklearn, name)(alpha=0.01, max_iter=1000).fit(X, y)
    theirs = getattr(linear_model, name)(alpha=0.01, tol=1e-13, max_iter=10**5).fit(X, y)
    assert_allclose(ours.coef_, theirs.coef_, rtol=1e-7)
    assert_allclose(ours.intercept_, theirs.intercept_, rtol=1e-7)


@pytest.mark.filterwarnings("error::sklearn.exceptions.ConvergenceWarning")
@pytest.mark.parametrize("l1_ratio", [0.5, 1])
def test_a_logistic_regression_with_an_l1_penalty(l1_ratio):
    X, y = datasets.load_wine(return_X_y=True)
    X, options = (X - X.mean(0)) / X.std(0), {"C": 0.1, "l1_ratio": l1_ratio, "tol": 1e-12, "max_iter": 10**4}
    ours = p2popt.sklearn.LogisticRegression(**options).fit(X, y == 2)
    theirs = linear_model.LogisticRegression(solver="saga", random_state=0, **options)
    if theirs.get_params().get("penalty") == "l2":  # before version 1.8, l1_ratio alone has no effect
        theirs.set_params(penalty="elasticnet")
    theirs.fit(X, y == 2)
    assert_allclose(ours.coef_, theirs.coef_, atol=1e-4)
    assert_allclose(ours.intercept_, theirs.intercept_, atol=1e-4)
    assert ours.verdict_.outcome == "converged" and (ours.coef_ == 0).sum() == (theirs.coef_ == 0).sum() > 0
    with pytest.raises(p2popt.InvalidArgument, match="more than two classes"):
        ours.fit(X, y)


def test_the_settings_reach_the_swarm():
    with pytest.warns(exceptions.ConvergenceWarning):
        plain, small = (
            p2popt.sklearn.Ridge(method="cold", compressor=spec, max_iter=5).fit(
                *datasets.load_digits(return_X_y=True)
            )
            for spec in ("identity", "sign")
        )
    assert small.n_iter_ == 5 and small.bits_ < plain.bits_ / 10


def test_a_topology_gives_the_number_of_nodes():
    X, y = datasets.load_diabetes(return_X_y=True)
    ours = p2popt.sklearn.Ridge(topology=p2popt.Topology("ring", 9)).fit(X, y)
    assert_allclose(ours.coef_, linear_model.Ridge().fit(X, y).coef_, atol=0.01)
