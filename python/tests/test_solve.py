"""solve, its frames and its plots."""

import json
import os
import signal
import subprocess
import threading

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

RANDOM = np.random.default_rng(1)
X = RANDOM.normal(size=(101, 6)).clip(0)
Y = X @ np.arange(6) + RANDOM.normal(size=101)
RIDGE = "ridge:lambda=0.1,intercept=no"
OPTIMUM = np.linalg.solve(X.T @ X / 101 + 0.1 * np.eye(6), X.T @ Y / 101)


def ridge(x):
    return np.mean((X @ x - Y) ** 2) / 2 + 0.05 * x @ x


def test_a_result_prints_its_bits_with_a_unit():
    result = p2popt.fit(X, Y, problem=RIDGE, nodes=3, method="gd", rounds=20, tolerance=0)
    assert repr(result).endswith(f"{result.bits_per_node / 1000:.3g} kbit, unchecked>")


@pytest.mark.parametrize(
    "settings",
    [
        {},
        dict(nodes=8, method="cold", compressor="qinf:bits=2"),
        dict(nodes=8, method="acold", topology="ring"),
        dict(topology=p2popt.Topology("star", 5), method="diana"),
        dict(nodes=3, transport="inproc"),
        dict(nodes=3, dtype="f32", tolerance=1e-8),
    ],
)
def test_the_solution_is_that_of_the_normal_equations(settings):
    fit = p2popt.fit(X, Y, RIDGE, **settings)
    assert fit.end == "tolerance"
    assert_allclose(fit.x, OPTIMUM, atol=5e-4)
    assert_allclose(fit.model.scores(X)[:, 0], X @ fit.x)


@pytest.mark.parametrize("problem", ["ridge:lambda=0.1", "ridge:intercept=auto,lambda=0.1"])
def test_rows_have_equal_weights_and_an_intercept_by_default(problem):
    rows, labels = np.c_[X[:11], np.ones(11)], Y[:11] + 5
    expected = np.linalg.solve(rows.T @ rows / 11 + np.diag([0.1] * 6 + [0]), rows.T @ labels / 11)
    assert_allclose(p2popt.fit(X[:11], labels, problem, nodes=7, tolerance=1e-14).x, expected, atol=1e-5)


def test_rvfl_chooses_its_own_penalty():
    fit = p2popt.fit(
        X, Y > np.median(Y), "rvfl:hidden=20", nodes=2, method="gd", topology="star", rounds=5, tolerance=0
    )
    assert fit.model.kind == "rvfl"


def test_a_run_starts_from_a_model():
    first = p2popt.fit(X, Y, RIDGE, nodes=3)
    again = p2popt.fit(X, Y, RIDGE, nodes=2, start=first.model, method="dgd:step=1e-12", rounds=1, tolerance=0)
    assert_allclose(again.x, first.x, atol=1e-9)
    with pytest.raises(p2popt.InvalidArgument, match="it is a regression"):
        p2popt.fit(X, Y > 5, "logistic", start=first.model)


def test_a_run_and_a_comparison_start_from_an_array():
    x = np.linspace(-1, 1, X.shape[1])
    assert_allclose(
        p2popt.fit(X, Y, RIDGE, nodes=2, start=x, method="dgd:step=1e-12", rounds=1, tolerance=0).x, x, atol=1e-9
    )
    with pytest.raises(p2popt.InvalidArgument, match=f"an array of {x.size} finite numbers"):
        p2popt.fit(X, Y, RIDGE, start=x[1:])
    best, budget = p2popt.fit(X, Y, RIDGE).x, dict(measure="gap", rounds=1, candidates=1, seeds=2)
    near, far = (p2popt.lab.compare(X, Y, RIDGE, 2, methods=["gd"], start=at, **budget) for at in (best, x))
    assert near.standings["gd"].median < 1e-6 * far.standings["gd"].median


def test_sparse_rows_may_be_unsorted_and_repeated():
    """Each row lists its columns twice with half the values, which add up to X. Column 6 is out of range."""
    sparse = pytest.importorskip("scipy.sparse")
    twice = sparse.csr_matrix(np.hstack([X, X]) / 2)
    rows = sparse.csr_matrix((twice.data, twice.indices % 6, twice.indptr), X.shape)
    assert_allclose(p2popt.fit(rows, Y, RIDGE, 4).x, OPTIMUM, atol=1e-4)
    rows.indices[0] = 6
    with pytest.raises(p2popt.InvalidArgument, match="feature 6"):
        p2popt.fit(rows, Y, RIDGE)


def test_a_missed_tolerance_is_reported_with_the_true_gap():
    with pytest.warns(p2popt.ToleranceWarning, match="after 5 rounds"):
        fit = p2popt.fit(X, Y, RIDGE, 4, method="cold", rounds=5, tolerance=1e-9)
    assert (fit.rounds, fit.end) == (5, "rounds")
    assert fit.gap == pytest.approx(ridge(fit.x) - ridge(OPTIMUM))


def test_a_site_that_the_rule_leaves_out_is_reported(tmp_path):
    labels = Y + 100 * (np.arange(len(Y)) < len(Y) // 5)
    settings = dict(rounds=20, tolerance=0, method="gd", topology="complete", aggregator="multi-krum")
    with pytest.warns(RuntimeWarning, match="excluded site 0"):
        fit = p2popt.fit(X, labels, "ridge", 5, **settings)
    assert [site["share"] for site in fit.shares] == pytest.approx([0, 0.25, 0.25, 0.25, 0.25])
    fit.model.save(tmp_path / "model.json")
    saved = json.loads((tmp_path / "model.json").read_text())
    assert saved["aggregator"] == "multi-krum"
    assert [site["contributed"] for site in saved["sites"]] == [False] + 4 * [True]


@pytest.mark.parametrize(
    "settings",
    [
        dict(method="cold"),
        dict(method="dgd", topology="complete", aggregator="median", attack="sign-flip@1"),
        dict(method="auto", batch=4),
        dict(aggregator="median"),
        dict(compressor="randk:k=3"),
    ],
)
def test_the_frame_equals_that_of_the_tool(tmp_path, settings):
    pytest.importorskip("pandas")
    pytest.importorskip("matplotlib").use("Agg")
    settings = dict(
        settings, problem="ridge", nodes=5, rounds=20, tolerance=0, transport="sim:latency=0.01", search="no"
    )
    np.save(tmp_path / "rows.npy", np.c_[Y, X])
    command = [os.environ["P2POPT"], "run", "--data=npy:label=first:rows.npy", "--output=."]
    options = [f"--{key}={value}".replace("--byzantine", "--attack") for key, value in settings.items()]
    subprocess.run(command + options, cwd=tmp_path, check=True)
    fit, theirs = p2popt.fit(X, Y, **settings), p2popt.read_run(tmp_path)
    columns = ["round", "objective", "gap", "consensus_distance", "bits_per_node"]
    assert_allclose(fit.frame()[columns], theirs[columns], atol=1e-11)
    axes = p2popt.plot(fit, tmp_path, x="bits_per_node")
    assert axes.get_yscale() == "log" and len(axes.lines) == 2
    assert_allclose(axes.lines[0].get_xydata(), theirs[["bits_per_node", "gap"]])


def test_the_optimum_is_that_of_the_tool_without_strong_convexity(tmp_path):
    random = np.random.default_rng(1)
    wide = random.normal(size=(60, 100))
    y = wide @ random.normal(size=100)
    np.save(tmp_path / "rows.npy", np.c_[y, wide])
    command = [os.environ["P2POPT"], "reference", "--nodes=4", "--problem=lasso:lambda=0.01,intercept=no", "--json"]
    tool = json.loads(subprocess.check_output(command + ["--data=npy:label=first:rows.npy"], cwd=tmp_path))
    fit = p2popt.fit(wide, y, "lasso:lambda=0.01,intercept=no", nodes=4, rounds=2, tolerance=0)
    assert fit.optimum == pytest.approx(tool["objective"], rel=1e-12)
    assert fit.optimum == pytest.approx(0.469052108013, rel=1e-9) and fit.gap > 0


@pytest.mark.parametrize("problem", ["mlp", "logistic-nc"])
def test_a_problem_that_is_not_convex_has_no_known_optimum(problem):
    assert np.isnan(p2popt.fit(X, Y > 5, problem, 2, rounds=2, tolerance=0).optimum)


@pytest.mark.filterwarnings("ignore:overflow")
@pytest.mark.parametrize(
    "arguments, error",
    [
        (dict(y=Y[1:]), p2popt.InvalidArgument),
        (dict(X=X * np.nan), p2popt.InvalidArgument),
        (dict(nodes=102), p2popt.InvalidArgument),
        (dict(nodes=0), p2popt.InvalidArgument),
        (dict(metod="cold"), p2popt.InvalidArgument),
        (dict(method="dgd", compressor="sign"), p2popt.NotSupported),
        (dict(method="dgd:step=100"), p2popt.Diverged),
    ],
)
def test_failures_raise(arguments, error):
    with pytest.raises(error):
        p2popt.fit(**{"X": X, "y": Y, "problem": RIDGE, "nodes": 2, **arguments})


def test_ctrl_c_ends_an_endless_run(monkeypatch):
    """The first report sends the signal."""
    pending = [signal.SIGINT]

    def interrupt(*_):
        while pending:
            signal.pthread_kill(threading.main_thread().ident, pending.pop())

    monkeypatch.setattr("p2popt._swarm_run.SwarmRun._add_row", interrupt)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        p2popt.fit(X, Y, RIDGE, 2, method="cold", rounds=4 * 10**9, tolerance=0)
    signal.signal(signal.SIGINT, previous)


def test_max_byzantine_minimises_the_objective_of_the_limited_weights():
    """The claimed row counts are capped at 480, so that no site has more than a third of the total weight."""
    result = p2popt.fit(X[:100], Y[:100], RIDGE, nodes=5, max_byzantine=1, site_rows="2000,600,300,120,60")
    weights = np.repeat(np.array([480, 480, 300, 120, 60]) / 1440, 20) / 20
    rows, labels = X[:100], Y[:100]
    best = np.linalg.solve(rows.T * weights @ rows + 0.1 * np.eye(6), rows.T * weights @ labels)
    assert result.method.startswith("byz-ef21") and result.end == "rounds"
    assert_allclose(result.optimum, weights @ (rows @ best - labels) ** 2 / 2 + 0.05 * best @ best)
    assert 0 <= result.gap < 0.01 * result.optimum


def test_max_byzantine_preconditions_in_memory_rows_with_their_hessians(caplog):
    random = np.random.default_rng(1)
    rows = random.normal(size=(700, 1)) + 0.1 * random.normal(size=(700, 3))
    labels = rows.sum(1) + random.normal(size=700)
    result = p2popt.fit(rows, labels, "least-squares", nodes=7, max_byzantine=1, attack="drift:strength=100@2")
    assert result.gap < 0.05 and "weaker" not in caplog.text
