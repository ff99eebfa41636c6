"""An L1 penalty selects the features that scikit-learn selects, whichever way the run takes."""

import numpy as np
import pytest

import p2popt

linear_model = pytest.importorskip("sklearn.linear_model")

PENALTY, NODES = 0.03, 4


def table(kind, features):
    """Eight features explain the label. The rows of "sorted" give each node another range of labels."""
    random = np.random.default_rng(1)
    X = random.normal(size=(600, features))
    if kind == "binary":
        X = 1.0 * (random.random(X.shape) < 0.25)
    if kind == "correlated":
        X = 0.5 * X + random.normal(size=(600, 1))
    y = X[:, :8] @ random.normal(size=8) + 0.5 * random.normal(size=600)
    if kind == "units":
        X = X * 10 ** random.uniform(-2, 2, features) + 10 ** random.uniform(-1, 2, features)
    order = np.argsort(y) if kind == "sorted" else slice(None)
    return X[order], y[order]


def elastic_net(X, y, l2=0):
    """Return scikit-learn's coefficients, the gradient of the loss there, and the minimum."""
    model = linear_model.ElasticNet(
        alpha=PENALTY + l2, l1_ratio=PENALTY / (PENALTY + l2), tol=1e-13, max_iter=10**5
    )
    errors = model.fit(X, y).predict(X) - y
    return model.coef_, X.T @ errors / len(y), objective(X, y, np.append(model.coef_, model.intercept_), l2)


def objective(X, y, x, l2=0):
    w = x[:-1].astype(float)
    return np.mean((X @ w + x[-1] - y) ** 2) / 2 + PENALTY * abs(w).sum() + l2 * w @ w / 2


def assert_same_features(x, reference, gradient):
    """A feature whose gradient is within 2 % of the penalty is a borderline case, which may be selected."""
    assert np.flatnonzero((x != 0) & (abs(gradient) < 0.98 * PENALTY)).tolist() == []
    assert np.flatnonzero((x == 0) & (reference != 0)).tolist() == []


def squared_errors(X, y):
    """Return the loss and gradient of each node, for centred data."""
    parts = zip(np.split(X - X.mean(0), NODES), np.split(y - y.mean(), NODES))
    return [lambda x, A=A, b=b: (np.mean((A @ x - b) ** 2) / 2, A.T @ (A @ x - b) / len(b)) for A, b in parts]


@pytest.mark.parametrize(
    "kind, features, l2, settings",
    [
        ("binary", 180, 0, {}),
        ("units", 180, 0, {"dtype": "f32"}),  # hands over to acold
        ("sorted", 40, 0, {"method": "acold"}),
        ("binary", 40, 0, {"method": "acold", "tolerance": 1e-4}),
        ("binary", 180, 0, {"method": "cold"}),
        ("binary", 40, PENALTY, {"method": "nids"}),
    ],
)
def test_a_checked_fit_has_exact_zeros_and_its_bound_holds(kind, features, l2, settings):
    X, y = table(kind, features)
    reference, gradient, least = elastic_net(X, y, l2)
    fit = p2popt.fit(X, y, f"elastic-net:l1={PENALTY},l2={l2}", NODES, **settings)
    assert (fit.verdict.outcome, fit.verdict.measure) == ("converged", "suboptimality-bound")
    assert_same_features(fit.x[:-1], reference, gradient)
    assert objective(X, y, fit.x, l2) - least <= fit.verdict.optimality + 1e-14


@pytest.mark.parametrize("kind", ["binary", "correlated", "units", "sorted"])
def test_sgd_ends_with_exact_zeros(kind):
    X, y = table(kind, 30)
    reference, gradient, least = elastic_net(X, y)
    fit = p2popt.fit(X, y, f"lasso:lambda={PENALTY}", NODES, batch=16)
    assert_same_features(fit.x[:-1], reference, gradient)
    assert fit.objective == pytest.approx(objective(X, y, fit.x), rel=1e-12) and fit.objective < 1.001 * least


@pytest.mark.parametrize("settings", [{}, {"method": "acold", "tolerance": 1e-4}, {"batch": 16}])
def test_a_logistic_lasso_has_exact_zeros(settings):
    X, y = table("binary", 40)
    y = 1.0 * (y > np.median(y))
    model = linear_model.LogisticRegression(C=1 / (PENALTY * len(y)), solver="saga", tol=1e-10, max_iter=10**4)
    model.set_params(penalty="elasticnet", l1_ratio=1).fit(X, y)
    fit = p2popt.fit(X, y, f"logistic:lambda=0,l1={PENALTY}", NODES, **settings)
    assert_same_features(fit.x[:-1], model.coef_[0], X.T @ (model.predict_proba(X)[:, 1] - y) / len(y))


@pytest.mark.parametrize(
    "features, settings", [(40, {}), (40, {"method": "acold", "tol": 1e-3}), (180, {"method": "nids"})]
)
def test_all_nodes_of_a_user_defined_lasso_return_the_same_zeros(features, settings):
    X, y = table("sorted", features)
    functions, start = squared_errors(X, y), np.zeros(features)
    options = {"jac": True, "set": f"l1:lambda={PENALTY}", **settings}
    with p2popt.simulate(NODES) as sim:
        results = sim.run(lambda swarm, rank: p2popt.minimize(functions[rank], start, swarm=swarm, **options))
    assert all(r.success and np.array_equal(r.x, results[0].x) for r in results)
    assert_same_features(results[0].x, *elastic_net(X, y)[:2])
