"""The certified error bound of a run with max-byzantine, compared with NumPy.

After the last round, each site publishes a "post", a summary of its loss near the result. The bound, verdict.optimality,
must hold for every set of sites that could be the honest ones. It covers the sites that are included or omitted.
"""

import itertools
import json

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")

SITES, ROWS = 5, 80
SITE = np.repeat(np.arange(SITES), ROWS)


def table(is_logistic, slopes=(1, -1, 0.5)):
    random = np.random.default_rng(1)
    X = random.normal(size=(SITES * ROWS, 3)) + random.normal(size=(SITES, 3))[SITE] / 2
    score = X @ slopes + random.logistic(size=len(X))
    return X, 1.0 * (score > 0) if is_logistic else score


def fit(X, y, problem, **settings):
    usual = {"max-byzantine": 1, "shard": "contiguous", "rounds": 200, "tolerance": 0}
    return p2popt.fit(X, y, problem, SITES, **{**usual, **settings})


def loss(u, y, is_logistic):
    return np.mean(np.logaddexp(0, u) - y * u if is_logistic else (u - y) ** 2 / 2)


def least_loss(X, y, is_logistic, l1=0, l2=0):
    """Return the minimum of the penalised loss, found by Newton's method or, with an l1 penalty, by coordinate
    descent.
    """
    a = np.c_[X - X.mean(0), np.ones(len(y))]
    if l1 + l2 == 0:
        left, values, _ = np.linalg.svd(a / abs(a).max(0), full_matrices=False)
        a = left[:, values > 1e-10 * values[0]]
    x, is_penalised = np.zeros(a.shape[1]), np.arange(a.shape[1]) < X.shape[1]
    for k in [*range(len(x))] * 30:
        mean = (1 + np.tanh(a @ x / 2)) / 2 if is_logistic else a @ x
        h = a.T * (mean * (1 - mean) if is_logistic else 1) @ a / len(y) + l2 * np.diag(is_penalised)
        g = (mean - y) @ a / len(y) + l2 * is_penalised * x
        if l1 == 0:
            x -= np.linalg.solve(h, g)
        else:
            pull = h[k, k] * x[k] - g[k]
            x[k] = np.sign(pull) * max(abs(pull) - l1 * is_penalised[k], 0) / h[k, k]
    return loss(a @ x, y, is_logistic) + l1 * abs(x[is_penalised]).sum() + l2 * (x[is_penalised] ** 2).sum() / 2


def error(X, y, x, sites, is_logistic=False, l1=0, l2=0):
    """Return the excess loss of x on these sites, relative to the excess loss of the best constant model."""
    X, y = X[np.isin(SITE, sites)], y[np.isin(SITE, sites)]
    value = loss(X @ x[:-1] + x[-1], y, is_logistic) + l1 * abs(x[:-1]).sum() + l2 * x[:-1] @ x[:-1] / 2
    least = least_loss(X, y, is_logistic, l1, l2)
    return (value - least) / (least_loss(X[:, :0], y, is_logistic) - least)


def largest_error(X, y, result, **model):
    """Return the largest error over the possible honest sets: all covered sites, or all but one."""
    covered = result.verdict.diagnostics.ranks("included", "omitted")
    return max(
        error(X, y, result.x, s, **model) for s in [covered, *itertools.combinations(covered, len(covered) - 1)]
    )


COLUMNS = {
    "plain": lambda X: X,
    "units": lambda X: X * [1e-6, 1, 1e6],
    "far": lambda X: X + [1e9, 0, 0],
    "collinear": lambda X: np.c_[X, X[:, 0] - 2 * X[:, 1]],
    "correlated": lambda X: np.c_[X[:, 1:], X[:, 2] + 1e-8 * X[:, 0]],
}


@pytest.mark.parametrize("columns", COLUMNS)
def test_the_bound_of_least_squares_is_the_largest_error_of_a_set(columns):
    X, y = table(False)
    result = fit(X := COLUMNS[columns](X), y, "least-squares")
    assert result.verdict.measure == "excess-loss-bound"
    assert 1 <= result.verdict.optimality / largest_error(X, y, result) < 1.01


@pytest.mark.parametrize(
    "problem, model, slack",
    [
        ("ridge:lambda=0.3", {"l2": 0.3}, 1.01),
        ("lasso:lambda=0.4", {"l1": 0.4}, 1.01),
        ("elastic-net:l1=0.1,l2=0.2", {"l1": 0.1, "l2": 0.2}, 1.01),
        ("logistic", {"is_logistic": True}, 2.5),
        ("logistic:lambda=0.05", {"is_logistic": True, "l2": 0.05}, 2.5),
    ],
)
def test_the_bound_holds_if_an_attacker_hides_in_its_post(problem, model, slack):
    X, y = table("is_logistic" in model)
    result = fit(X, y, problem, attack="sign-flip+false-post@2")
    honest = [site for site in result.verdict.diagnostics.ranks("included", "omitted") if site != 2]
    assert result.verdict.measure == "excess-loss-bound"
    assert 1 <= result.verdict.optimality / error(X, y, result.x, honest, **model) < slack


def test_a_cell_of_9999_does_not_hide_the_error_of_a_logistic_model():
    """The two cells give their column a huge curvature. A Newton step then finds only a small error."""
    X, y = table(True, slopes=(3, 3, 0))
    X[[np.argmax(y == 0), ROWS + np.argmax(y[ROWS:] == 0)], 0] = -9999
    start = np.insert(p2popt.fit(X[:, 1:], y, "logistic").x, 0, 0)
    result = fit(X, y, "logistic", start=start, step=1e-12, rounds=1)
    assert result.verdict.optimality >= error(X, y, result.x, range(SITES), is_logistic=True) > 0.3
    assert result.verdict.outcome == "not converged"


@pytest.mark.filterwarnings("ignore:the fit does not exist")
def test_one_cell_of_9999_gives_a_true_bound():
    X, y = table(True)
    X[np.argmax(y == 0), 0] = 9999
    result = fit(X, y, "logistic")
    assert result.verdict.optimality >= largest_error(X, y, result, is_logistic=True)


def test_outliers_do_not_spoil_the_constant_of_huber():
    """Two outliers move the mean label far from the best constant, so it would be too easy a baseline.

    The run stays at a model that is worse than a constant on the other rows, so its relative error must exceed 1.
    """
    X, y = table(False)
    y[[0, ROWS]] = 9999
    verdict = fit(X, y, "huber", start=[-0.3, 0.3, 0, 0], step=1e-12, rounds=1).verdict
    assert verdict.optimality > 1 and verdict.outcome == "not converged"


@pytest.mark.parametrize("kind", ["object", "split", "silent"])
def test_an_attacker_cannot_withhold_the_confirmation_of_a_logistic_bound(kind):
    verdict = fit(*table(True), "logistic", attack=f"false-post:kind={kind}@0").verdict
    assert verdict.diagnostics.certificate == "valid"
    assert verdict.diagnostics.ranks("included", "omitted")[-4:] == (1, 2, 3, 4)


def test_the_tolerance_is_the_limit():
    X, y = table(False)
    usual = fit(X, y, "least-squares").verdict
    assert (usual.outcome, usual.diagnostics.certificate, usual.tolerance) == ("approximate", "valid", 0.25)
    assert fit(X, y, "least-squares", tolerance=2 * usual.optimality).verdict.diagnostics.certificate == "valid"
    with pytest.warns(p2popt.ToleranceWarning, match="above the tolerance of 1e-06"):
        assert fit(X, y, "least-squares", tolerance=1e-6).verdict.diagnostics.certificate == "above-tolerance"


def test_a_call_warns_if_the_error_bound_omits_an_unnamed_site():
    """Site 3 has shifted labels and is excluded in both runs. Only the run that does not declare it
    Byzantine warns.
    """
    X, y = table(False)
    y[SITE == 3] += 100
    with pytest.warns(RuntimeWarning) as caught:
        unnamed, named = fit(X, y, "least-squares").verdict, fit(X, y, "least-squares", attack="stop@3").verdict
    assert sum("the result excludes site 3" in str(warning.message) for warning in caught) == 1
    assert (unnamed.outcome, unnamed.diagnostics.certificate, unnamed.diagnostics.ranks("included", "omitted")) == (
        "approximate",
        "valid",
        (0, 1, 2, 4),
    )
    assert str(unnamed).endswith("this excludes site 3") and "attack" not in str(unnamed)
    assert (named.outcome, named.diagnostics.ranks("included", "omitted")) == (
        "approximate",
        unnamed.diagnostics.ranks("included", "omitted"),
    )


@pytest.mark.parametrize(
    "problem, settings, measure",
    [
        ("softmax", {}, "excess-loss-estimate"),
        ("poisson", {"step": 0.3}, "excess-loss-estimate"),
        ("svm", {}, "excess-loss-estimate"),
        ("huber", {}, "excess-loss-estimate"),
        ("mlp:hidden=4", {"batch": 16}, "loss-ratio-bound"),
        ("logistic", {"method": "robust-choco"}, "none"),
    ],
)
def test_each_kind_of_model_says_what_it_certifies(problem, settings, measure):
    verdict = fit(*table(True), problem, **settings).verdict
    assert (verdict.outcome, verdict.measure) == ("unchecked" if measure == "none" else "approximate", measure)
    assert ("estimate" in str(verdict)) == (measure == "excess-loss-estimate")
    assert ("cannot be certified" in str(verdict)) == (measure == "none")


def test_a_saved_model_records_what_its_bound_covers(tmp_path):
    X, y = table(False)
    y[SITE == 3] += 100
    result = fit(X, y, "least-squares")
    result.model.save(tmp_path / "model.json")
    saved = json.loads((tmp_path / "model.json").read_text())["verdict"]
    assert (saved["outcome"], saved["measure"], saved["excluded"]) == ("approximate", "excess-loss-bound", 1)
    assert (saved["optimality"], saved["tolerance"]) == (result.verdict.optimality, 0.25)
    assert saved["diagnostics"]["participation"] == ["included"] * 3 + ["excluded", "included"]
    assert saved["diagnostics"]["influence"] == list(result.verdict.diagnostics.influence)


def test_a_swarm_with_too_many_sets_tests_its_losses():
    """There are 1140 ways to choose 17 honest sites out of 20, so the verdict only compares losses with
    a constant's.
    """
    X, y = table(False)
    result = p2popt.fit(X, y, "least-squares", 20, max_byzantine=3, shard="contiguous", rounds=30, tolerance=0)
    losses, constant = ((u - y).reshape(20, -1) ** 2 for u in (X @ result.x[:-1] + result.x[-1], y.mean()))
    sets = (list(s) for s in itertools.combinations(range(20), 17))
    assert (result.verdict.measure, result.verdict.diagnostics.certificate) == ("loss-ratio-bound", "valid")
    assert result.verdict.optimality == pytest.approx(max(losses[s].sum() / constant[s].sum() for s in sets))


CENTRES = 3 + np.random.default_rng(2).normal(size=(SITES, 2))
ROTATION = np.array([[1, 1], [-1, 1]])


def means_of_sets():
    return [CENTRES[list(s)].mean(0) for s in [range(SITES), *itertools.combinations(range(SITES), SITES - 1)]]


@pytest.mark.parametrize("has_values", [True, False])
def test_a_user_problem_compares_its_estimate_with_the_spread(has_values):
    fun = [lambda x, c=c: (x - c) @ (x - c) / 2 for c in CENTRES] if has_values else None
    result = p2popt.minimize(fun, [1, 1], jac=[lambda x, c=c: x - c for c in CENTRES], max_byzantine=1)
    sets = [CENTRES, *(np.delete(CENTRES, site, 0) for site in range(SITES))]
    expected = max(np.sum((result.x - s.mean(0)) ** 2) / s.var(0).sum() for s in sets)
    assert result.success and "a typical site fits alone" in result.message
    assert result.verdict.optimality == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize("value", [np.inf, np.nan])
def test_a_parabola_does_not_replace_a_loss_that_is_not_finite(value):
    fun = [lambda x, c=c: (x - c) @ (x - c) / 2 if x[0] < 2 else value for c in CENTRES]
    result = p2popt.minimize(fun, [1, 1], jac=[lambda x, c=c: x - c for c in CENTRES], max_byzantine=1)
    assert not result.success and result.verdict.diagnostics.certificate == "no-quorum"


def test_a_user_problem_without_hessians_needs_values():
    fun, jac = [lambda x, c=c: (x - c) @ (x - c) / 2 for c in CENTRES], [lambda x, c=c: x - c for c in CENTRES]
    settings = dict(jac=jac, bounds=[(0, 2)] * 2, max_byzantine=1, second_order="no")
    assert p2popt.minimize(fun, [0, 0], **settings).verdict.measure == "loss-ratio-bound"
    result = p2popt.minimize(None, [0, 0], **settings)
    assert not result.success
    assert "not checked" in result.message
    assert result.verdict.diagnostics.certificate == "no-statistics"


def play(noises):
    """Solve a game in which each site adds this much noise to its operator. Return each site's x and verdict."""

    def player(swarm, rank):
        x, g, random = np.ones(2), np.zeros(2), np.random.default_rng(rank)
        with p2popt.Node(swarm, x, g, kind="variational inequality") as node:
            while node.next():
                g[:] = ROTATION @ (x - CENTRES[rank]) + noises[rank] * random.normal(size=2)
        return x, node.verdict

    with p2popt.simulate(SITES, max_byzantine=1, rounds=200, step=0.1, tolerance=0.25) as sim:
        return sim.run(player)


def test_a_site_with_random_gradients_has_no_post():
    assert {verdict.diagnostics.certificate for _, verdict in play([0.01] * SITES)} == {"no-quorum"}
    verdicts = [verdict for _, verdict in play([0.01, 0, 0, 0, 0])]
    assert verdicts[0].outcome == "not converged"
    assert {(v.optimality, v.diagnostics.ranks("included", "omitted")) for v in verdicts} == {
        (verdicts[1].optimality, (1, 2, 3, 4))
    }


def test_the_own_loop_of_a_game_gets_a_relative_distance():
    x, verdict = play([0] * SITES)[0]
    expected = max(np.linalg.norm(x - c) / np.linalg.norm(1 - c) for c in means_of_sets())
    assert verdict.optimality == pytest.approx(expected, rel=1e-3)
