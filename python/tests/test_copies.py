"""Results and models can be pickled and copied."""

import concurrent.futures
import copy
import math
import pickle

import numpy as np
import pytest
from numpy.testing import assert_array_equal
from processes import context

import p2popt

RANDOM = np.random.default_rng(0)
X = RANDOM.normal(size=(80, 3))
Y = X[:, 0] + RANDOM.normal(size=80) > 0


def solve(problem="logistic:lambda=0.1", **settings):
    return p2popt.fit(
        X, Y, problem, **dict(nodes=2, method="gd", topology="star", rounds=20, tolerance=0, search="no") | settings
    )


@pytest.fixture(params=["pickle", "copy", "deepcopy"])
def clone(request):
    return getattr(copy, request.param, lambda value: pickle.loads(pickle.dumps(value)))


def files_of(model, folder):
    folder.mkdir()
    model.save(folder / "model.json")
    return {file.name: file.read_bytes() if file.suffix == ".json" else None for file in folder.iterdir()}


@pytest.mark.parametrize("problem", ["logistic", "softmax:lambda=0.1", "mlp:hidden=4", "rvfl:lambda=0.1"])
def test_a_copy_of_a_model_predicts_the_same(clone, problem, tmp_path):
    model = solve(problem, method="gd:step=0.001").model
    other = clone(clone(model))
    assert_array_equal(other.scores(X), model.scores(X))
    assert_array_equal(other.predict(X), model.predict(X))
    assert (repr(other), repr(other.statistics)) == (repr(model), repr(model.statistics))
    assert files_of(other, tmp_path / "other") == files_of(model, tmp_path / "model")
    assert_array_equal(*(solve(problem, method="gd:step=0.001", start=start).x for start in (other, model)))


def test_a_model_that_predicts_nothing_keeps_its_file(clone, tmp_path):
    model = p2popt.fit(X[:2], Y[:2], "consensus", 2, method="gd", topology="star", rounds=2, tolerance=0).model
    other = clone(clone(model))
    assert (other.kind, repr(other), other.arrays) == ("none", repr(model), [])
    assert files_of(other, tmp_path / "other") == files_of(model, tmp_path / "model")
    with pytest.raises(p2popt.NotSupported):
        other.predict(X)


@pytest.mark.parametrize("settings", [{}, dict(nodes=5, topology="complete", aggregator="median")])
def test_a_copy_of_a_result_has_all_values(clone, settings):
    fit = solve(**settings)
    other = clone(clone(fit))
    assert (repr(other), other.gap, other.method, other.shares) == (repr(fit), fit.gap, fit.method, fit.shares)
    assert_array_equal(other.x, fit.x)
    assert_array_equal(other.model.predict_proba(X), fit.model.predict_proba(X))


def test_a_result_without_a_model_keeps_the_reason(clone):
    fit = solve()
    fit.x = fit.x[:2]
    with pytest.raises(p2popt.InvalidArgument, match="x has 2 entries"):
        clone(clone(fit)).model


def test_a_copy_of_a_result_has_its_frame(clone):
    pytest.importorskip("pandas")
    fit = solve()
    assert clone(fit).frame().equals(fit.frame())


def test_a_process_pool_returns_a_result():
    with concurrent.futures.ProcessPoolExecutor(1, context) as pool:
        assert_array_equal(pool.submit(solve).result().model.scores(X), solve().model.scores(X))


def test_a_table_of_coefficients_can_be_copied(clone):
    table = solve("logistic").model.statistics
    assert (repr(clone(table)), clone(table)["x1"].estimate) == (repr(table), table["x1"].estimate)


def test_a_comparison_can_be_copied(clone):
    methods = ["gd:step={0.5}", "dgd:step={0.5}"]
    result = p2popt.lab.compare(
        X, Y, "logistic:lambda=0.1", methods=methods, nodes=2, rounds=5, candidates=1, seeds=2
    )
    other = clone(result)
    assert repr(other.standings) == repr(result.standings)
    assert all(other.table(form) == result.table(form) for form in ("text", "markdown", "latex"))


def test_the_results_of_nodes_can_be_copied(clone):
    verdict = p2popt.fit(X, Y, "ridge", rounds=1, tolerance=0).verdict
    local = p2popt.CoupledResult(np.ones(1), "rounds", 1, 2, 3, verdict, np.ones(1), np.ones(2))
    for result in local, p2popt.Report(*range(11), (1,)):
        assert repr(clone(result)) == repr(result)


@pytest.mark.parametrize("name", ["LogisticRegression", "Ridge", "Lasso", "ElasticNet"])
def test_a_fitted_estimator_can_be_copied(clone, name):
    estimators = pytest.importorskip("p2popt.sklearn")
    penalty = {"LogisticRegression": {"C": math.inf}, "Ridge": {"alpha": 0}}.get(name, {"alpha": 0.01})
    fitted = getattr(estimators, name)(nodes=2, tol=1e-4, **penalty).fit(X, Y)
    assert_array_equal(clone(fitted).predict(X), fitted.predict(X))
