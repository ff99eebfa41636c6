"""The default and the robust SGD skip or clip bad minibatch gradients; see p2popt-sgd(7)."""

import collections
import itertools

import numpy as np
import pytest

import p2popt

RANDOM = np.random.default_rng(1)
X = RANDOM.normal(size=(2000, 12))
Y = X @ RANDOM.normal(size=12) + 0.5 * RANDOM.normal(size=2000)
KINDS = {"default": {}, "f32": dict(dtype="f32"), "robust": dict(max_byzantine=1, rounds=400)}


def site(rank, factor=lambda call: 1, rows=X, labels=Y):
    """Return a minibatch gradient of least squares, which is multiplied by factor(number of the call)."""
    random, calls = np.random.default_rng(rank), itertools.count()

    def gradient(x):
        batch = 4 * random.integers(500, size=16) + rank
        return factor(next(calls)) * rows[batch].T @ (rows[batch] @ x - labels[batch]) / 16

    return gradient


def train(sites, dim=12, **settings):
    return p2popt.minimize(None, np.zeros(dim), jac=sites, **{"batch": 16, "rounds": 150, **settings})


def excess(x, rows=X, labels=Y):
    """The loss at x relative to that of NumPy's solution, minus 1."""
    return np.sum((rows @ x - labels) ** 2) / np.linalg.lstsq(rows, labels, rcond=None)[1][0] - 1


def stop(_x):
    raise StopIteration


def counts(result):
    return result.verdict.diagnostics.skipped_gradients, result.verdict.diagnostics.clipped_gradients


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("factor, expected", [(np.nan, (1, 0)), (1e6, (0, 1))])
@pytest.mark.parametrize("rank, call", [(0, 0), (0, 1), (3, 300)])
@pytest.mark.slow
def test_one_bad_minibatch_at_any_time(kind, factor, expected, rank, call, caplog):
    sites = [site(r, lambda k, r=r: factor if (r, k) == (rank, call) else 1) for r in range(4)]
    result = train(sites, **KINDS[kind])
    assert result.success and excess(result.x) < 0.05 and counts(result) == expected
    assert "{} were skipped and {} clipped".format(*expected) in caplog.text


@pytest.mark.parametrize("huge", [1e8, 1e100])
@pytest.mark.parametrize("start", [[np.nan, 1], [1, -1], [1, 1, 1], [1, np.nan, 1], 7 * [np.nan] + [1, 1, 1]])
def test_several_bad_minibatches_at_the_start(start, huge):
    result = train([site(0), site(1, lambda k: huge * start[k] if k < len(start) else 1), site(2), site(3)])
    assert result.success and excess(result.x) < 0.05
    assert counts(result) == (np.isnan(start).sum(), np.isfinite(start).sum())


@pytest.mark.parametrize("kind, factor", [("f32", 1e36), ("default", 1e100), ("default", 1e200)])
def test_an_extreme_first_gradient_does_not_move_the_model_far(kind, factor):
    """The first gradient cannot be clipped, and these exceed the largest size that a node can send."""
    result = train([site(0), site(1, lambda call: factor if call == 0 else 1), site(2), site(3)], **KINDS[kind])
    assert result.success and excess(result.x) < 0.05


@pytest.mark.parametrize("factor, expected", [(np.nan, (1, 0)), (1e6, (0, 1))])
def test_a_bad_minibatch_does_not_blind_the_final_check(factor, expected):
    """The run is far too short. Only the final check evaluates one point five times."""
    visits, clean = collections.Counter(), site(0)

    def gradient(x):
        is_first = max(visits.values(), default=0) < 5
        visits[x.tobytes()] += 1
        return clean(x) * (factor if is_first and visits[x.tobytes()] == 5 else 1)

    result = train([gradient, site(1)], rounds=2)
    assert result.verdict.diagnostics.trend in ("moving", "loss-falling") and counts(result) == expected


@pytest.mark.parametrize("settings", [dict(batch=16), {}])
def test_an_application_driven_loop_may_submit_bad_minibatches(settings):
    """Without `batch`, the first gradient belongs to the test for noise."""

    def work(swarm, rank):
        x, g = np.zeros(12, np.float32), np.zeros(12, np.float32)
        gradient = site(rank, lambda call: {0: np.nan, 50: np.nan, 99: 1e6}.get(call, 1) if rank == 0 else 1)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = gradient(x)
        return node.verdict.success and excess(x) < 0.05, node.verdict.diagnostics.clipped_gradients

    assert p2popt.simulate(3, rounds=150, **settings).run(work) == [(True, 1), (True, 0), (True, 0)]


def test_first_gradients_that_hide_the_minibatches_are_explained():
    """The test for noise cannot compare two gradients if one is NaN, so no site recognises its minibatches."""

    def sites():
        return [site(rank, lambda call: np.nan if call == 0 else 1) for rank in range(4)]

    with pytest.raises(p2popt.InvalidArgument, match="set `batch`.*first gradient is not finite"):
        p2popt.minimize(None, np.zeros(12), jac=sites(), rounds=150)
    assert train(sites()).success


@pytest.mark.parametrize("rounds, first", [(150, 100), (3, 0)])
def test_a_site_whose_gradients_stay_bad_fails(rounds, first):
    with pytest.raises(p2popt.Diverged, match="too many bad minibatches.*not finite"):
        train([site(0), site(1, lambda call: np.nan if call >= first else 1)], rounds=rounds)


def test_a_full_gradient_is_never_skipped():
    calls = itertools.count()
    jac = [lambda x: x - 1, lambda x: (x - 2) * (np.nan if next(calls) == 10 else 1)]
    with pytest.raises(p2popt.Diverged):
        p2popt.minimize(None, [0], jac=jac, aggregator="median", step=0.1, rounds=30, tolerance=0)


def test_a_gradient_that_grows_for_good_soon_passes():
    """The limit doubles with each clipped gradient, and 2^20 exceeds the factor."""
    result = train([site(rank, lambda call: 1e6 if call > 200 else 1) for rank in range(4)], rounds=300)
    assert result.success and excess(result.x) < 0.05 and 0 < result.verdict.diagnostics.clipped_gradients <= 4 * 20


def test_frequent_spikes_do_not_raise_the_threshold():
    """One minibatch in 100 is multiplied by 10^4. Any that passed would shorten the steps for hundreds of rounds."""
    random = np.random.default_rng(1)
    result = train([site(rank, lambda _: 1e4 if random.random() < 0.01 else 1) for rank in range(4)], rounds=400)
    assert result.success and excess(result.x) < 0.05


@pytest.mark.parametrize("unit, coefficient", [(1, 3), (1000, 0.003)])
@pytest.mark.slow
def test_a_rare_feature_is_learnt(unit, coefficient):
    """The feature occurs in 8 rows, so about one minibatch in 16 contains it.

    In large units it dominates the gradient of those minibatches, which then look like outliers.
    """
    rows = np.c_[X, unit * (np.arange(2000) < 8)]
    labels = Y + coefficient * rows[:, -1]
    result = train([site(rank, rows=rows, labels=labels) for rank in range(4)], 13, rounds=400)
    assert result.x[-1] == pytest.approx(np.linalg.lstsq(rows, labels, rcond=None)[0][-1], rel=0.15)


def test_a_rare_class_is_not_clipped():
    """One row in 1000 is positive, so its minibatches have about 60 times the usual gradient."""
    rows, labels = np.tile(X[:, :2], (10, 1)), np.arange(20000) % 1000 == 0
    fit = p2popt.fit(rows * 0.01, labels, "logistic:lambda=0.01", 4, batch=16, rounds=500)
    assert fit.verdict.diagnostics.clipped_gradients == 0 and fit.x[-1] == pytest.approx(np.log(1e-3), abs=0.5)
