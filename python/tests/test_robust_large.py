"""max_byzantine above 128 parameters: the subspace certificate, easy problems, and runs without a common model."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")


class Regression:
    """Least squares with an intercept. The singular values of the standardised columns fall like k ** -decay."""

    def __init__(self, dim, sites=4, rows_per_parameter=3, decay=0):
        random = np.random.default_rng([1, dim, 10, 7])
        rows, columns = rows_per_parameter * dim, dim - 1
        a = random.normal(size=(sites, rows, columns))
        if decay:
            a += 0.1 * random.normal(size=(sites, 1, columns))
            a = a / np.arange(1, dim) ** decay @ np.linalg.qr(random.normal(size=(columns, columns)))[0]
            a /= a.std((0, 1))
        score = a @ random.normal(size=columns)
        self.y = 5 + 2 * score / score.std() + 0.3 * random.normal(size=(sites, 1)) + random.normal(size=score.shape)
        self.a = np.concatenate([a, np.ones((sites, rows, 1))], 2)

    def gradients(self, scale=1):
        terms = [(scale * (a.T @ a) / len(y), scale * y @ a / len(y)) for a, y in zip(self.a, self.y)]
        return [lambda x, h=h, c=c: h @ x - c for h, c in terms]

    def minimize(self, jac=None, start=0, scale=1, **settings):
        fun = [lambda x, a=a, y=y: scale * np.mean((a @ x - y) ** 2) / 2 for a, y in zip(self.a, self.y)]
        x0 = start + np.zeros(self.a.shape[2])
        return p2popt.minimize(fun, x0, jac=jac or self.gradients(scale), **{"max_byzantine": 1, **settings})

    def solve(self, **settings):
        X, y = self.pooled()
        return p2popt.fit(X[:, :-1], y, "least-squares", len(self.y), shard="contiguous", **settings)

    def pooled(self, without=()):
        return np.vstack(np.delete(self.a, list(without), 0)), np.delete(self.y, list(without), 0).ravel()

    def optimum(self, without=()):
        a, y = self.pooled(without)
        return np.linalg.solve(a.T @ a, y @ a)

    def error(self, x, without=()):
        """Return the excess loss on all sites but `without`, scaled so that the optimum has 0 and the best constant
        1.
        """
        a, y = self.pooled(without)
        loss, least = (np.mean((a @ point - y) ** 2) for point in (x, self.optimum(without)))
        return (loss - least) / (y.var() - least)


def test_a_push_along_flat_directions_is_repaired():
    """The rounds end with a model that beats the initial point, but is far worse than a constant."""
    problem = Regression(520, rows_per_parameter=2, decay=0.75)
    (a, _), best, jac = problem.pooled([2]), problem.optimum([2]), problem.gradients()
    hessian = a.T @ a / len(a)

    def push(x):
        g = hessian @ (x - best)
        return -100 * g / np.sqrt(g @ (x - best))

    jac[2] = push
    result = problem.minimize(jac, rounds=600)
    assert result.success and problem.error(result.x, [2]) < 0.1
    assert result.verdict.measure == "excess-loss-estimate" and "estimated at" in result.message


@pytest.mark.parametrize("scale", [1, 1e-8])
def test_an_easy_problem_skips_the_hessians(scale):
    """The default may cost only a small multiple of a run without Hessians. The factor 2.5 is empirical."""
    problem = Regression(200)
    usual, plain = (problem.minimize(scale=scale, second_order=choice) for choice in ("auto", "no"))
    assert usual.success and problem.error(usual.x) < 0.01
    assert usual.njev < 2.5 * plain.njev and usual.bytes_sent < 2.5 * plain.bytes_sent


@pytest.mark.parametrize("hard_sites", [1, 2])
def test_easy_and_hard_sites_agree(hard_sites):
    """Some sites have badly scaled columns and others do not, so they differ on whether Hessians are needed."""
    problem = Regression(130, sites=5)
    problem.a[:hard_sites, :, :3] *= 0.01
    result = problem.minimize(rounds=100)
    assert result.success
    assert len(result.verdict.diagnostics.ranks("included", "omitted")) == 5
    assert problem.error(result.x) < 0.01


def test_the_estimate_is_close_to_the_largest_error_of_a_set():
    problem = Regression(130, decay=0.5)
    result = problem.solve(max_byzantine=1, rounds=40, tolerance=0, step=0.01)
    largest = max(problem.error(result.x, [site]) for site in range(4))
    assert result.verdict.measure == "excess-loss-estimate" and 0.8 < result.verdict.optimality / largest < 1.01


@pytest.mark.parametrize("is_warm", [False, True])
@pytest.mark.parametrize("dtype", ["f64", "f32"])
def test_a_refit_needs_no_preconditioner(dtype, is_warm):
    problem = Regression(130, decay=0.75)
    result = problem.minimize(start=is_warm * problem.optimum(), dtype=dtype, step=1e-3, rounds=10)
    assert result.success
    assert len(result.verdict.diagnostics.ranks("included", "omitted")) == 4
    assert problem.error(result.x) < 0.02


@pytest.mark.parametrize("kind", ["hide", "noise", "nan", "model"])
def test_forged_directions_and_statistics_do_not_hide_the_error(kind):
    problem = Regression(130, sites=7)
    result = problem.solve(max_byzantine=2, rounds=3, tolerance=0, attack=f"ipm+false-post:kind={kind}@0,1")
    assert result.verdict.optimality > 0.8 * problem.error(
        result.x, {0, 1, *result.verdict.diagnostics.ranks("missing", "excluded", "omitted")}
    )


@pytest.mark.filterwarnings("ignore:the aggregator almost entirely excluded", "ignore:the model is no better")
@pytest.mark.parametrize("second_order, certificate", [("auto", "valid"), ("no", "no-hessians")])
def test_the_model_of_a_poisoned_node_is_not_the_result(second_order, certificate):
    problem = Regression(129, sites=9)
    problem.y[0] *= -30
    for run in problem.minimize, problem.solve:
        result = run(max_byzantine=1, topology="torus", rounds=60, second_order=second_order, tolerance="auto")
        assert result.verdict.diagnostics.certificate == certificate and problem.error(result.x, [0]) < 0.1


@pytest.mark.parametrize("prox", ["l1:lambda=0.5", "ball:r=3"])
def test_the_prox_of_a_method_leaves_only_the_loss_ratio(prox):
    """The sites' statistics describe the problem without the method's prox, so they cannot bound the error.

    The verdict can then only compare the loss of the result with that of a trivial baseline.
    """
    result = Regression(5, rows_per_parameter=20).solve(max_byzantine=1, rounds=50, method=f"byz-ef21:prox={prox}")
    assert result.verdict.measure == "loss-ratio-bound"


def test_reconciled_models_stay_in_the_set_of_the_method():
    settings = dict(method="byz-ef21:prox=simplex", attack="equivocate@0", rounds=5, step=0.01)
    assert Regression(5, sites=7).solve(max_byzantine=2, **settings).x.sum() == pytest.approx(1, abs=1e-12)


def test_an_estimate_that_is_still_growing_is_extrapolated():
    """With 101 variables the check uses full Hessians. With 130 it grows a subspace, which reaches only a little
    further along this chain of springs with each iteration.

    The sites disagree about the last entry, because the error is measured relative to their disagreement.
    """

    def estimate(dim):
        springs = np.eye(dim)
        springs[:100, :100] -= np.eye(100, k=1)

        def gradient(site):
            a = np.vstack([springs[site % 2 : 100 : 2], springs[100:]])
            return lambda x: a.T @ (a @ x) - np.r_[1, np.zeros(dim - 2), 10 * (site // 2 - 0.5)]

        jac = [gradient(site) for site in range(4)]
        return p2popt.minimize(
            None, np.zeros(dim), jac=jac, max_byzantine=1, rounds=1, tolerance=0, step=1e-3
        ).verdict.optimality

    assert 0.15 < estimate(130) / estimate(101) < 1  # the subspace itself holds a tenth of the error
