"""The default SGD on sites that differ, and its last check; see p2popt-sgd(7)."""

import os
import subprocess
import warnings
from pathlib import Path

import numpy as np
import p2popt
import pytest

FASHION = Path(__file__).parents[2] / "share/data/fashion10k.csv.gz"
rng = np.random.default_rng(0)
A = rng.normal(size=(1600, 10))
NOISE = rng.normal(size=1600)
SCORES = A @ (2 * rng.normal(size=10))
FAR = 1e4 + SCORES + NOISE
WITH_ONES = np.c_[A, np.ones(1600)]


def error_of(x, rows=WITH_ONES):
    """Return the RMS error on the labels FAR. Their noise has variance 1, so the best model gives about 1."""
    return np.sqrt(np.mean((rows @ x - FAR) ** 2))


def fit(rows, labels, problem, nodes=4, **settings):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", p2popt.ToleranceWarning)
        return p2popt.fit(rows, labels, problem, nodes, batch=16, transport="sim", **settings)


@pytest.mark.parametrize("nodes, topology", [(5, "path"), (16, "ring")])
def test_sorted_labels_far_from_zero(nodes, topology):
    result = fit(A, FAR, "ridge:intercept=yes,lambda=1e-6", nodes, topology=topology, shard="by-label")
    assert result.verdict.outcome == "unchecked" and error_of(result.x) < 1.05


def test_columns_far_from_zero():
    result = fit(A + 2000, FAR, "least-squares:intercept=yes", shard="by-label")
    assert error_of(result.x, np.c_[A + 2000, np.ones(1600)]) < 1.05


RARE = (SCORES > 5).astype(float)
THREE = RARE + (SCORES > 9)
COUNTS = np.round(50 + SCORES)


@pytest.mark.parametrize(
    "problem, labels, intercepts",
    [
        ("ridge", FAR, [FAR.mean()]),
        ("logistic", RARE, [np.log(RARE.mean() / (1 - RARE.mean()))]),
        ("svm:gamma=0.5", RARE, [0.5 * RARE.mean() / (1 - RARE.mean()) - 1]),
        ("poisson", COUNTS, [np.log(COUNTS.mean())]),
        ("softmax", THREE, (logits := np.log(np.bincount(THREE.astype(int)))) - logits.mean()),
    ],
)
def test_a_model_begins_at_the_best_constant(problem, labels, intercepts):
    result = fit(A, labels, f"{problem}{',' if ':' in problem else ':'}intercept=yes", rounds=1, tolerance=0)
    assert result.x[-len(intercepts) :] == pytest.approx(intercepts, abs=1e-3)


EXTRA = np.round(np.exp(2 + NOISE)) + 1
WINS = np.floor(EXTRA * RARE / 2)


@pytest.mark.parametrize(
    "problem, option, labels, intercept",
    [
        ("ridge", "weight", FAR + EXTRA, np.average(FAR + EXTRA, weights=EXTRA)),
        ("ridge", "offset", FAR, np.mean(FAR - EXTRA)),
        ("poisson", "exposure", COUNTS, np.log(COUNTS.sum() / EXTRA.sum())),
        ("logistic", "trials", WINS, np.log(WINS.sum() / (EXTRA - WINS).sum())),
    ],
)
def test_the_constant_follows_weights_offsets_and_trials(tmp_path, problem, option, labels, intercept):
    np.savetxt(tmp_path / "t.csv", np.c_[labels, EXTRA, A[:, :2]], delimiter=",", header="y,extra,a,b", comments="")
    command = f"run --data csv:label=y,{option}=extra:t.csv --problem {problem} --batch 16 --rounds 1 --transport sim"
    subprocess.run(
        [os.environ["P2POPT"], *command.split(), "--nodes=4", "--tolerance=0", "--output=."],
        cwd=tmp_path,
        capture_output=True,
    )
    assert np.load(tmp_path / "solution.npy").ravel()[-1] == pytest.approx(intercept, abs=1e-3)


@pytest.mark.parametrize("problem", ["ridge:intercept=yes", "mlp:hidden=4,loss=squares"])
def test_a_short_run_is_no_better_than_a_constant(problem):
    verdict = fit(A, 1e4 * FAR, problem, rounds=5, tolerance=0).verdict
    assert verdict.outcome == "not converged" and "no better than a constant" in str(verdict)


@pytest.mark.parametrize("problem", ["ridge:intercept=yes", "lasso:intercept=yes", "mlp:hidden=4,loss=squares"])
def test_a_large_penalty_may_give_a_constant(problem):
    result = fit(A, FAR, f"{problem},lambda=1e5")
    assert result.verdict.outcome == "unchecked"
    assert result.model.predict(A) == pytest.approx(FAR.mean(), abs=0.2)


def test_a_regression_network_continues_from_a_model_of_labels_with_another_spread():
    problem, labels = "mlp:hidden=4,loss=squares", 1e-3 * SCORES
    model = fit(A, labels, problem, rounds=50).model
    later = fit(A, 3 * labels, problem, rounds=1, start=model, method="acold:step=1e-9")
    assert later.model.predict(A) == pytest.approx(model.predict(A), abs=1e-6)


def minimize(labels, nodes, start=0, has_loss=True, **settings):
    """Solve least squares with minibatch gradients. The rows are sorted by label, so the sites are
    strongly non-IID.
    """

    def functions(rows, rng):
        def gradient(x):
            k = rng.choice(rows, 16)
            return WITH_ONES[k].T @ (WITH_ONES[k] @ x - labels[k]) / 16

        return lambda x: np.mean((WITH_ONES[rows] @ x - labels[rows]) ** 2) / 2, gradient

    shards = np.split(np.argsort(labels), nodes)
    fun, jac = zip(*[functions(rows, np.random.default_rng(rank)) for rank, rows in enumerate(shards)])
    return p2popt.minimize(fun if has_loss else None, np.zeros(11) + start, jac=jac, **settings)


@pytest.mark.filterwarnings("error")
def test_the_verdict_reports_the_loss_of_a_user_problem():
    """The loss is half the mean squared error, so noise of variance 1 leaves about 0.5."""
    result = minimize(SCORES + NOISE, 4, rounds=200)
    assert result.success and result.fun < 0.55 and result.verdict.diagnostics.trend != "loss-falling"
    assert result.verdict.objective == pytest.approx(result.fun)
    assert result.verdict.diagnostics.initial_objective == pytest.approx(np.mean((SCORES + NOISE) ** 2) / 2)


def test_a_user_problem_fails_if_its_loss_has_risen():
    """The verified steps would return to the initial point, so the tolerance turns them off."""
    solution = np.linalg.lstsq(WITH_ONES, FAR, rcond=None)[0]
    with pytest.warns(p2popt.ToleranceWarning, match="no better than the initial point"):
        assert not minimize(FAR, 4, solution, rounds=20, tolerance=0).success


def test_the_finish_trains_a_model_that_the_rounds_leave_worse_than_a_constant():
    settings = dict(has_loss=False, topology="path", rounds=250)
    result = minimize(FAR, 10, **settings)
    assert result.success and error_of(result.x) < FAR.std() < error_of(minimize(FAR, 10, tolerance=0, **settings).x)


@pytest.mark.filterwarnings("error")
@pytest.mark.slow
def test_an_all_zero_column_under_a_penalty_is_not_steep():
    rng, penalty = np.random.default_rng(1), 1e-2
    rows = rng.normal(size=(4, 500, 6)) * [1, 1, 1, 1, 1, 0]
    labels = rows @ np.arange(1.0, 7) + rng.normal(size=(4, 500))

    def gradient(x, site):
        k = rng.integers(500, size=16)
        return rows[site, k].T @ (rows[site, k] @ x - labels[site, k]) / 16 + penalty * x

    def loss(x):
        return np.mean((rows @ x - labels) ** 2) + penalty * x @ x

    result = p2popt.minimize(None, np.full(6, 0.1), jac=[lambda x, site=site: gradient(x, site) for site in range(4)])
    pooled = rows.reshape(-1, 6)
    best = np.linalg.solve(pooled.T @ pooled / 2000 + penalty * np.eye(6), pooled.T @ labels.ravel() / 2000)
    assert result.success
    assert result.verdict.diagnostics.trend != "loss-falling"
    assert loss(result.x) < 1.01 * loss(best)


@pytest.mark.parametrize("slow", [0, 1])
def test_a_drifting_entry_is_found_at_any_place(slow):
    """One of 1024 entries is far from its solution and moves slowly. The check must notice, whatever its index."""
    slopes, solution = np.ones(1024), np.ones(1024)
    slopes[slow], solution[slow] = 1e-3, 100

    def operator(rng):
        return lambda x: slopes * (x - solution + rng.normal(0, 0.1, x.size))

    with pytest.warns(p2popt.ToleranceWarning, match="x is still moving steadily"):
        result = p2popt.solve_vi([operator(np.random.default_rng(k)) for k in range(3)], np.zeros(1024), step=0.2)
    assert not result.success and result.x[slow] < 50


@pytest.mark.parametrize("slow", [0, 1])
def test_a_travelling_entry_is_found_at_any_place(slow):
    """Only one of 1024 entries moves, and it is still far from 100. The check must notice, whatever its index."""

    def gradient(rng):
        return lambda x: np.eye(1, x.size, slow)[0] * (x[slow] - 100 + rng.normal())

    result = p2popt.minimize(
        None, np.zeros(1024), jac=[gradient(np.random.default_rng(k)) for k in range(2)], rounds=40, step=1e-3
    )
    assert result.verdict.diagnostics.trend == "moving" and not result.success


@pytest.mark.slow
def test_a_network_on_16_sorted_sites():
    """Fashion-MNIST, reduced to 7 x 7 pixels. The limit is four points below the 83.7 % of Adam on the
    pooled rows.
    """
    pytest.importorskip("pandas")
    rows = np.random.default_rng(0).permutation(np.loadtxt(FASHION, delimiter=","))
    labels, pixels = rows[:, 0], rows[:, 1:].reshape(-1, 7, 4, 7, 4).mean((2, 4)).reshape(-1, 49)
    pixels /= pixels.max()
    result = fit(pixels[:8000], labels[:8000], "mlp:hidden=16,lambda=1e-4", 16, shard="by-label")
    assert np.mean(result.model.scores(pixels[8000:]).argmax(1) == labels[8000:]) > 0.797
    assert result.frame()["bytes_per_node"].iloc[-1] <= 1.5e6


def test_single_precision_learns_as_fast_as_double():
    """The noise has variance 1, so the best mean squared error is about 1."""
    labels = 2.3 + SCORES + NOISE
    single, double = (fit(A, labels, "ridge", 12, rounds=100, dtype=dtype).x for dtype in ("f32", "f64"))
    assert max(np.mean((WITH_ONES @ x - labels) ** 2) for x in (single, double)) < 1.1


def minimize_iid(start, unit=1, **settings):
    """Return the result on two similar sites, and its loss divided by that of the true coefficients."""
    labels, rng = unit * (SCORES / 4 + NOISE), np.random.default_rng(0)

    def loss(x):
        return np.mean((A @ x - labels) ** 2) / 2

    def gradient(x):
        k = rng.integers(1600, size=16)
        return A[k].T @ (A[k] @ x - labels[k]) / 16

    result = p2popt.minimize([loss] * 2, np.zeros(10) + start, jac=[gradient] * 2, **settings)
    return result, 2 * loss(result.x) / np.mean((unit * NOISE) ** 2)


@pytest.mark.parametrize("start, unit", [(1e-6, 1), (1e-9, 1), (1e-17, 1), (1e-40, 1), (1e-9, 1e-9)])
def test_a_tiny_initial_point_is_as_good_as_zero(start, unit):
    assert minimize_iid(start, unit, rounds=100)[1] < 1.05


@pytest.mark.parametrize("method", ["dgd:step=1.8", "sgd:step=2.2", "acold:step=16"])
@pytest.mark.parametrize("options", [{}, {"batch": 16}])
def test_a_run_that_ends_above_its_start_fails(method, options):
    with pytest.warns(p2popt.ToleranceWarning, match="no better than the initial point"):
        result = minimize_iid(0, method=method, rounds=10, **options)[0]
    assert not result.success and result.verdict.objective > 2 * result.verdict.diagnostics.initial_objective
    assert minimize_iid(0, method=method, rounds=10, tolerance=0, **options)[0].verdict.outcome != "not converged"


@pytest.mark.parametrize("method", ["acold", "dgd:step=0.05", "sgd:step=0.05"])
def test_a_warm_start_at_the_optimum_succeeds(method):
    """Minibatch noise raises the loss slightly above its minimum, which must not count as a failure."""
    result = minimize_iid(np.linalg.lstsq(A, SCORES / 4 + NOISE, rcond=None)[0], method=method, rounds=100)[0]
    assert result.success and result.verdict.objective > result.verdict.diagnostics.initial_objective


def test_the_loss_may_rise_from_an_infeasible_start():
    result = minimize_iid(0, method="dgd:step=0.05", rounds=50, bounds=[(3, 4)])[0]
    assert result.verdict.outcome == "unchecked"


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("batch", [0, 16])
def test_a_built_in_model_is_compared_with_its_own_start(batch):
    def verdict(step, **settings):
        settings.update(method=f"dgd:step={step}", batch=batch, rounds=10, shard="by-label", topology="path")
        return p2popt.fit(A, np.exp(SCORES / 6), "ridge", 8, **settings).verdict

    risen = verdict(0.6)
    assert risen.diagnostics.no_better_than != "none" and not risen.success and verdict(0.6, tolerance=0).success
    assert "not checked" in str(verdict(1e-4))
    assert verdict(1e-4).success == verdict(1e-4, start=np.full(11, 100)).success == (batch > 0)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize(
    "start, method, has_risen",
    [
        (0, "nids:step=2.5,prox=(l1:lambda=0.001)", True),
        (0, "nids:prox=(box:lo=-99,hi=99),step=2.5", True),
        (1, "nids:prox=l1:lambda=0.5,step=0.5", False),
        (1, "nids:step=0.5,prox=(box:lo=3,hi=4)", False),
    ],
)
def test_the_prox_of_the_method_is_part_of_the_loss(start, method, has_risen):
    """With L = 1, the step size 2.5 diverges, so the objective rises.

    The other two runs start at the minimiser of the smooth loss. That loss rises, but its sum with the l1 penalty or
    the indicator function of the box falls.
    """
    losses, gradients = [lambda x: (x[0] - 1) ** 2 / 2] * 2, [lambda x: x - 1] * 2
    assert (
        p2popt.minimize(losses, [start], jac=gradients, method=method, rounds=6).verdict.diagnostics.no_better_than
        != "none"
    ) == has_risen


@pytest.mark.parametrize("nodes", [1, 4])
@pytest.mark.parametrize("start, step, is_steep", [(1, None, False), (8, 1e-3, True)])
@pytest.mark.slow
def test_rare_features_under_a_penalty_are_not_steep(nodes, start, step, is_steep):
    """A ridge regression on 1000 indicators starts at its optimum, or at a multiple where it hardly moves."""
    rng, penalty = np.random.default_rng(1), 0.01
    rows = 1.0 * (rng.random((8000, 1000)) < 0.003)
    labels = rows @ rng.normal(size=1000) / np.sqrt(3) + rng.normal(size=8000)
    best = np.linalg.solve(rows.T @ rows / 8000 + penalty * np.eye(1000), rows.T @ labels / 8000)

    def gradient(x):
        k = rng.integers(8000, size=16)
        return rows[k].T @ (rows[k] @ x - labels[k]) / 16 + penalty * x

    settings = dict(batch=16, rounds=200, tolerance=0, **({"step": step} if step else {}))
    result = p2popt.minimize(None, start * best, jac=[gradient] * nodes, **settings)
    assert (result.verdict.diagnostics.trend != "none") == is_steep
