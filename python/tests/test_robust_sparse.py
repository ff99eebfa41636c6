"""max_byzantine on a torus: the preconditioner, constraints, the refit, and the runs that have no certificate."""

import numpy as np
import pytest

import p2popt

TORUS = {"max_byzantine": 1, "topology": "torus"}
# These short steps leave so much error that a refit gains more than it risks.
NEEDS_REFIT = TORUS | {"method": "robust-choco:step=auto*0.01"}
ANY_OUTCOME = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")


def raw_sites():
    random = np.random.default_rng(0)
    rows = [1, 10, 60, 285] + random.normal(size=(9, 50, 4)) * [0, 8, 15, 6]
    return [(a, a @ [20, 0.6, -0.1, -0.03] + random.normal(size=50)) for a in rows]


def gradients(sites):
    return [lambda x, a=a, y=y: (a @ x - y) @ a / len(y) for a, y in sites]


def pooled_fit(sites):
    return np.linalg.lstsq(np.vstack([a for a, _ in sites]), np.hstack([y for _, y in sites]), rcond=None)[0]


def test_the_rounds_alone_fit_raw_units():
    """With tolerance=0 there is no final refit. The label noise alone gives a mean squared error of about 1."""
    result = p2popt.minimize(None, np.zeros(4), jac=gradients(sites := raw_sites()), rounds=100, tolerance=0, **TORUS)
    assert result.verdict.diagnostics.certificate == "valid"
    assert np.mean([(a @ result.x - y) ** 2 for a, y in sites]) < 1.2


@pytest.mark.parametrize("dtype", ["f64", "f32"])
def test_an_active_bound(dtype):
    sites, bounds = raw_sites(), [(None, None)] * 3 + [(0, 1)]
    result = p2popt.minimize(
        None, np.zeros(4), jac=gradients(sites), bounds=bounds, rounds=100, dtype=dtype, **NEEDS_REFIT
    )
    assert result.success and result.x[3] == 0
    assert result.x[:3] == pytest.approx(pooled_fit([(a[:, :3], y) for a, y in sites]), rel=0.01)


def test_a_simplex():
    """The mean centre is (0.4, 1, -1), whose projection onto the simplex is (0.2, 0.8, 0)."""
    centres = [0.4, 1, -1] + np.outer(np.linspace(-0.1, 0.1, 9), [1, -1, 1])
    jac = [lambda x, c=c: x - c for c in centres]
    result = p2popt.minimize(None, np.ones(3) / 3, jac=jac, set="simplex", rounds=60, **TORUS)
    assert result.verdict.diagnostics.certificate == "valid" and result.x == pytest.approx([0.2, 0.8, 0], abs=1e-5)


def test_application_driven_loops_end_with_the_refitted_model():
    def loop(swarm, rank):
        x, g = np.zeros(4), np.zeros(4)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = jac[rank](x)
        return x, node.verdict.diagnostics.certificate

    jac = gradients(sites := raw_sites())
    with p2popt.simulate(9, rounds=60, tolerance=1, **NEEDS_REFIT) as sim:
        for x, certificate in sim.run(loop):
            assert certificate == "valid" and x == pytest.approx(pooled_fit(sites), rel=1e-4)


@pytest.mark.parametrize("factor", [np.nan, -1000])
def test_a_node_that_diverges_does_not_end_the_call(factor):
    faulty, *honest = gradients(sites := raw_sites())
    with pytest.warns(RuntimeWarning, match="excludes site 0"):
        result = p2popt.minimize(None, np.zeros(4), jac=[lambda x: factor * faulty(x), *honest], rounds=600, **TORUS)
    assert result.success and result.x == pytest.approx(pooled_fit(sites[1:]), rel=1e-3)


@pytest.mark.parametrize("problem, batch", [("lasso:lambda=0.1", 0), ("lasso:lambda=0.1", 16), ("logistic", 0)])
def test_a_table_agrees_with_an_ordinary_run(problem, batch):
    random = np.random.default_rng(0)
    X = random.normal(size=(900, 4))
    y = 1.0 * (X @ [2, -2, 0, 0] + random.logistic(size=len(X)) > 0)
    result = p2popt.fit(X, y, problem, 9, rounds=300, batch=batch, **(TORUS if batch else NEEDS_REFIT))
    assert result.verdict.diagnostics.certificate == "valid"
    assert result.x == pytest.approx(p2popt.fit(X, y, problem).x, rel=0.05, abs=0.07 if batch else 0.01)


@ANY_OUTCOME
@pytest.mark.filterwarnings("ignore:the aggregator almost entirely excluded")
@pytest.mark.parametrize(
    "nodes, features, problem, settings, certificate, reason",
    [
        (9, 2, "mlp:hidden=2", {}, "nonconvex", "a neural network"),
        (9, 129, "lasso:lambda=0.1", {}, "too-many-parameters", "too many parameters"),
        (72, 2, "logistic", {}, "too-many-nodes", "too many sites"),
        (9, 2, "logistic", {"second_order": "no"}, "no-hessians", "needs Hessians"),
    ],
)
@pytest.mark.slow
def test_a_run_without_a_certificate_says_why(nodes, features, problem, settings, certificate, reason):
    X = np.random.default_rng(0).normal(size=(300, features))
    verdict = p2popt.fit(X, 1.0 * (X.sum(1) > X[::-1, 0]), problem, nodes, rounds=3, **TORUS, **settings).verdict
    assert verdict.diagnostics.certificate == certificate
    assert "cannot be certified" in str(verdict)
    assert reason in str(verdict)


@ANY_OUTCOME
def test_second_order_no_also_turns_off_the_preconditioner():
    jac = gradients(sites := raw_sites())
    result = p2popt.minimize(None, np.zeros(4), jac=jac, rounds=100, second_order="no", **TORUS)
    assert not result.success and np.mean([(a @ result.x - y) ** 2 for a, y in sites]) > 5
