"""The rule for success of p2popt-verdict(7), in C, in Python and in the command."""

import dataclasses
import json
import os
import re
import subprocess
from pathlib import Path

import numpy as np
import pytest
from test_same_as_c import in_c, in_python, noisy

import p2popt
import p2popt.verdict
from p2popt._library import ffi, lib, text

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

RANDOM = np.random.default_rng(0)
ROWS = RANDOM.normal(size=(4, 50, 3))
LABELS = ROWS @ [1, -2, 0.5] + RANDOM.normal(size=(4, 50))
PAGE = (Path(__file__).parents[2] / "man/p2popt-verdict.7").read_text()
TABLE = re.findall(r"^\.It (.*) Ta (.*) Ta (yes|no) Ta (yes|no)$", PAGE, re.M)
ENDINGS = {
    "tolerance met": {},
    "gradient vanished, error unknown": dict(second_order="no"),
    "robust run with a certificate": dict(max_byzantine=1),
    "training run": dict(batch=16, rounds=100),
    "tolerance 0, exact method": dict(tolerance=0, rounds=20),
    "tolerance 0, inexact method": dict(tolerance=0, rounds=20, method="dgd:step=0.3"),
    "tolerance missed": dict(tolerance=1e-30, rounds=40),
    "training run whose loss rose": dict(batch=16, rounds=6, method="dgd:step=3"),
    "round limit before any check": dict(rounds=2),
    "inexact method, no tolerance set": dict(rounds=100, method="dgd:step=0.3"),
    "robust run with only a loss ratio": dict(max_byzantine=1, second_order="no"),
    "robust run without a certificate": dict(aggregator="median"),
}


def regression(rows=ROWS, labels=LABELS, batch=0):
    random = np.random.default_rng(1)

    def term(a, y):
        def gradient(x):
            drawn = random.integers(len(y), size=batch) if batch else np.arange(len(y))
            return a[drawn].T @ (a[drawn] @ x - y[drawn]) / len(drawn)

        return lambda x: np.mean((a @ x - y) ** 2) / 2, gradient

    return [term(a, y) for a, y in zip(rows, labels)]


def in_command(folder, rows=ROWS, labels=LABELS, **settings):
    """Return the exit status, the verdict in model.json and the summary."""
    table = np.c_[rows.reshape(-1, 3), labels.ravel()]
    np.savetxt(folder / "rows.csv", table, delimiter=",", header="a,b,c,y", comments="")
    words = "run --transport=sim --nodes=4 --data=rows.csv --label=y --problem=least-squares --output=out".split()
    words += [f"--{key.replace('_', '-')}={value}" for key, value in settings.items()]
    done = subprocess.run([os.environ["P2POPT"], *words], cwd=folder, capture_output=True, text=True, timeout=300)
    verdict = json.loads((folder / "out/model.json").read_text())["verdict"]
    return done.returncode, verdict, " ".join(done.stdout.split())


def test_each_ending_is_in_the_manual():
    assert [row[0] for row in TABLE] == list(ENDINGS)


@pytest.mark.parametrize("ending, outcome, success, checked", TABLE)
def test_all_interfaces_follow_the_table_of_endings(ending, outcome, success, checked, tmp_path):
    settings, rows = ENDINGS[ending], ROWS.copy()
    if outcome == "stationary":
        rows[..., 2] = rows[..., 0] + rows[..., 1]
    _, _, raw = in_c(regression(rows, batch=settings.get("batch")), **settings)
    result = in_python(regression(rows, batch=settings.get("batch")), **settings)
    status, written, summary = in_command(tmp_path, rows, optimum="none", **settings)
    assert [text(lib.p2p_outcome_name(raw.outcome)), result.verdict.outcome, written["outcome"]] == [outcome] * 3
    assert [raw.success, result.success, written["success"], 1 - status] == [success == "yes"] * 4
    reasons, is_too_short = [result.verdict.reason, written["reason"]], ending == "round limit before any check"
    assert [reason != "none" for reason in reasons] == [success == "no"] * 2
    for message in text(raw.message), result.message, summary:
        assert ("not checked" in message) == (checked == "no"), message
        # Waiving the check would accept a point that is far from the solution if more rounds would bring a check.
        assert ("allow more rounds" in message and reasons == ["round-limit"] * 2) or not is_too_short, message
        assert ("set the tolerance to 0" in message) == (checked == success == "no" and not is_too_short), message


@pytest.mark.parametrize(
    "settings, status",
    [
        (dict(method="dgd:step=0.05"), 0),
        (dict(method="dgd:step=0.05", rounds=20), 1),
        (dict(method="dgd:step=0.05", rounds=230, labels=LABELS + 1e6), 1),
        (dict(aggregator="median"), 0),
    ],
)
def test_the_pooled_optimum_counts_as_a_check(settings, status, tmp_path):
    """These methods have no stopping criterion, but the command compares their result with the optimum
    of all rows.
    """
    found, verdict, summary = in_command(tmp_path, **settings)
    assert (found, verdict["measure"]) == (status, "pooled") and "not checked" not in summary
    assert verdict["reason"] == ("refuted" if status else "none")


@pytest.mark.parametrize(
    "settings",
    [
        dict(topology="directed-ring"),
        dict(topology="one-peer", bounds=[(-1e4, None)] * 3),
        dict(method="dgd"),
        dict(max_byzantine=1, second_order="no"),
        dict(rounds=3),
    ],
)
def test_a_poor_fit_to_raw_columns_is_no_success(settings):
    rows = ROWS * [0, 25, 20] + [1, 100, 1985]
    labels = rows @ [-2900, 3, 1.5] + 10 * LABELS
    best = np.linalg.lstsq(rows.reshape(-1, 3), labels.ravel(), rcond=None)[1][0] / labels.size / 2
    result = in_python(regression(rows, labels), **{"rounds": 300, **settings})
    assert result.success == (result.fun < 1.5 * best)


def test_the_members_have_the_same_names_in_c_json_and_python(tmp_path):
    def in_struct(name, *others):
        return [member for member, _ in ffi.typeof(name).fields if member not in ("size", *others)]

    def in_class(cls):
        return [field.name for field in dataclasses.fields(cls)]

    written = in_command(tmp_path)[1]
    assert in_struct("p2p_verdict") + ["diagnostics"] == list(written) == in_class(p2popt.Verdict)
    members = in_struct("p2p_diagnostics", "capacity", "suspect_count")
    assert members == list(written["diagnostics"]) == in_class(p2popt.verdict.Diagnostics)


def stop(_x):
    raise StopIteration


def kinked():
    return [(None, lambda x, a=a, y=y: a.T @ np.sign(a @ x - y)) for a, y in zip(ROWS, LABELS)]


# The reasons "error", "missing-nodes" and "refuted" need other calls, and have their own tests.
REASONS = {
    "unbounded": (lambda: [(np.sum, np.ones_like)] * 2, {}),
    "no-improvement": (lambda: regression(batch=16), ENDINGS["training run whose loss rose"]),
    "not-certified": (regression, dict(max_byzantine=1, tolerance=1e-9, rounds=50)),
    "precision": (noisy, dict(batch=0, strong_convexity=0.1, tolerance=1e-13)),
    "stalled": (kinked, dict(rounds=2000)),
    "stopped": (regression, dict(callback=stop)),
    "not-checked": (regression, ENDINGS["inexact method, no tolerance set"]),
    "round-limit": (regression, dict(method="dgd:step=0.001", tolerance=1e-6, rounds=40)),
}


@pytest.mark.parametrize("reason", REASONS)
def test_a_failure_has_its_reason(reason):
    make, settings = REASONS[reason]
    verdict = in_python(make(), **settings).verdict
    assert (verdict.success, verdict.outcome, verdict.reason) == (False, "not converged", reason), verdict.message


def test_each_reason_has_an_entry_in_the_manual():
    section = PAGE.split(".Sh REASONS FOR A FAILURE\n")[1].split("\n.Sh ")[0]
    names = [text(lib.p2p_reason_name(value)) for value in sorted(ffi.typeof("p2p_reason").elements)]
    assert re.findall(r"^\.It Cm (.*)$", section, re.M) == names


def test_a_node_that_leaves_is_missing_from_the_result():
    def work(swarm, rank):
        x, g = np.zeros(1), np.zeros(1)
        with p2popt.Node(swarm, x, g) as node:
            while node.next() and (rank < 2 or node.round < 2):
                assert (node.verdict.outcome, node.verdict.reason, node.verdict.message) == ("none", "none", "")
                g[:] = x - rank
            return node.verdict

    verdict = p2popt.simulate(3, topology="complete", return_timeout=1).run(work)[0]
    assert (verdict.success, verdict.outcome, verdict.reason, verdict.missing) == (
        False,
        "partial",
        "missing-nodes",
        1,
    )
    assert verdict.diagnostics.participation == ("included", "included", "missing")


def test_tol_0_is_refused():
    with pytest.raises(p2popt.InvalidArgument, match="tol is 0"):
        in_python(regression(), tol=0)


@pytest.mark.parametrize(
    "settings, success", [({}, False), ({"tolerance": "auto"}, False), ({"tolerance": 0}, True), ({"batch": 1}, True)]
)
def test_a_loop_with_a_named_method_gets_one_request_per_round(settings, success):
    def work(swarm, rank):
        x, g, requests = np.zeros(1), np.zeros(1), 0
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                assert not node.verdict.success
                g[:], requests = x - rank, requests + 1
        return requests, node.verdict.success

    assert p2popt.simulate(2, method="dgd:step=0.5", rounds=20, **settings).run(work) == [(20, success)] * 2


@pytest.mark.parametrize(
    "settings", [dict(max_byzantine=1), dict(max_byzantine=1, batch=1), dict(aggregator="median")]
)
def test_a_noisy_robust_vi_is_no_training_run(settings):
    """x[1] is still far from its solution near 52. Unlike a training run, this one must not succeed unchecked."""
    random = np.random.default_rng(0)
    operators = [lambda x, c=c: [1, 1e-3] * (x - c - [0, 50]) + 0.3 * random.normal(size=2) for c in range(5)]
    result = p2popt.solve_vi(operators, np.ones(2), rounds=200, step=0.1, **settings)
    assert result.x[1] < 10 and not result.success


@pytest.mark.parametrize("end", ["stop", "leave"])
@pytest.mark.parametrize("settings", [dict(tolerance=0, rounds=20), dict(batch=4, rounds=20)])
def test_a_loop_that_ends_before_its_first_round_fails(end, settings):
    def loop(swarm, _rank):
        with p2popt.Node(swarm, np.zeros(2), np.zeros(2)) as node:
            getattr(node, end)()
            while node.next():
                pass
            return node.verdict

    with p2popt.simulate(2, **settings) as simulation:
        for verdict in simulation.run(loop):
            assert (verdict.success, verdict.reason) == (False, "stopped") and "first round" in verdict.message
