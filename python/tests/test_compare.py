"""p2popt.lab.compare: agreement with p2popt-lab compare, and comparisons that include custom code."""

import json
import math
import os
import subprocess

import numpy as np
import pytest
from test_own_functions import TopK
from test_own_method import X, Y, redefine, with_state

import p2popt
from p2popt._library import lib
from p2popt.errors import check

PROBLEM = "logistic:lambda=0.1,intercept=yes,weights=samples"
BUDGET = dict(nodes=4, rounds=40, candidates=4, seeds=3, search="no")
COLD = "cold:step={0.5},gossip=0.5,dual=0.5"


def compare(methods, **arguments):
    return p2popt.lab.compare(X, Y, PROBLEM, methods=methods, **{**BUDGET, **arguments})


def tool(folder, methods, **options):
    rows = (" ".join(f"{j}:{float(value)!r}" for j, value in enumerate(row, 1)) for row in X)
    (folder / "rows.svm").write_text("".join(f"{int(label)} {row}\n" for label, row in zip(Y, rows)))
    options = {"data": folder / "rows.svm", "problem": PROBLEM, **BUDGET, **options}
    words = [f"--{key.replace('_', '-')}={value}" for key, value in options.items()]
    for label, entry in methods.items():
        words += [*(f"--{key}={value}" for key, value in entry.items()), f"--as={label}"]
    environment = {**os.environ, "PATH": f"{os.environ['BUILDDIR']}:{os.environ['PATH']}"}
    return json.loads(subprocess.check_output(["p2popt-lab", "compare", "--json", *words], env=environment))


@pytest.mark.parametrize(
    "options",
    [
        dict(shard="dirichlet", seed=3),
        dict(shard="shuffled:validation=20%", batch=5),
        dict(shard="by-label", measure="objective tail", attack="sign-flip@1", tuning_seeds=1),
        dict(measure="round when bytes_per_node >= 1kB", tuning_seeds=1, candidates=2),
        dict(measure="objective when bits_per_node >= 5000", tuning_seeds=1, candidates=2),
    ],
    ids=str,
)
def test_python_and_the_tool_agree(options, tmp_path):
    methods = {"A": dict(method=COLD, compressor="qinf:bits={3|2}"), "B": dict(method="dgd", compressor="identity")}
    expected = tool(tmp_path, methods, **options)
    methods["A"]["method"] = "py-" + COLD
    result = compare(methods, **options)
    assert result.measure == expected["measure"] and len(result.standings) == len(expected["rows"]) == 3
    for found, row in zip(result.standings.values(), expected["rows"]):
        # The third row is the control, in which the nodes do not communicate.
        assert (found.label, found.verdict, found.at_edge) == (row["label"], row["verdict"], row["at_edge"])
        assert list(found.candidates) == [candidate["values"] for candidate in row["candidates"]]
        assert found.scores == pytest.approx([math.inf if s is None else s for s in row["scores"]], rel=1e-9)


def test_the_settings_of_a_standing_repeat_its_first_score():
    entry = dict(method="ef21", compressor=TopK, topology="star")
    first = compare([entry], shard="dirichlet", measure="objective").standings["ef21 + py-topk"]
    assert p2popt.fit(X, Y, **first.settings).objective == first.scores[0] != first.scores[1]


def test_tuning_passes_over_refused_values_and_divergences():
    methods = {"gossip": "py-cold:step=1,gossip={0.9}", "step": "py-cold:step={1|1e9}"}
    gossip, step, _ = compare(methods, measure="gap", rounds=10).standings.values()
    assert any(math.isnan(score) and float(value) > 1 for value, score in gossip.candidates.items())
    assert math.inf in step.candidates.values() and step.median < 1e-2


def test_an_exception_of_own_code_is_no_lost_trial():
    async def fragile(self, node):
        if self.step > 1:
            raise ValueError("too large")
        await self.W.send(self.x - self.step * await node.gradient(self.x))
        self.x = self.W.mix()

    with pytest.raises(ValueError, match="too large") as caught:
        compare([redefine(fragile, with_state, step=0.5), "dgd"], rounds=3, measure="gap")
    assert "py-short:step=1.5" in caught.value.__notes__[-1]


def test_results_that_show_little_have_a_notice(caplog):
    compare(["dgd"], rounds=2, candidates=1)
    compare(["dgd:step=1e-4"], rounds=2, candidates=1, measure="objective")
    for notice in (
        "no method has a finite median",
        "the results do not depend on the seed",
        "does not beat nodes without",
    ):
        assert notice in caplog.text


@pytest.mark.parametrize("measure", ["bits_per_node when gap <= 1e-6", "gap when bits_per_node >= 12000"])
def test_a_method_that_sends_little_gets_no_verdict_before_it_has_sent_enough(measure, tmp_path, caplog):
    """After 20 rounds, top-1 has sent too few bits to be compared with the dense method. After 300 it has sent
    enough.
    """
    methods = {"dense": dict(method="gd"), "sparse": dict(method="ef21", compressor="topk:k=1")}
    options = dict(topology="star", measure=measure, tuning_seeds=1, seeds=2)
    for rounds, verdict in (20, "undecided"), (300, "loses"):
        caplog.clear()
        _, sparse, control = compare(methods, rounds=rounds, **options).standings.values()
        assert (sparse.verdict, control.verdict) == (verdict, "loses")
        assert ("sparse: its runs end too early" in caplog.text) == (verdict == "undecided")
    rows = tool(tmp_path, methods, rounds=20, **options)["rows"]
    assert [row["verdict"] for row in rows] == [None, "undecided", "loses"]


def test_the_control_has_its_last_value_within_a_budget():
    """The control is the baseline without communication, which every comparison includes."""

    def control(measure):
        return compare(["dgd"], rounds=5, candidates=1, measure=measure).standings["no communication"].scores

    assert control("objective when round >= 5") == control("objective")


def test_the_legend_has_each_label_as_plain_text(tmp_path):
    pytest.importorskip("matplotlib").use("Agg")
    ax = compare({"_first": "nids", "$x^$": "dgd"}, measure="gap", candidates=1, rounds=2).plot()
    ax.figure.canvas.draw()
    assert [entry.get_text() for entry in ax.get_legend().get_texts()] == ["_first", r"\$x^\$", "no communication"]


def test_the_figure_has_the_median_of_the_seeds():
    pytest.importorskip("matplotlib").use("Agg")
    result = compare(["nids", "dgd"], shard="dirichlet", measure="gap", candidates=1, rounds=5)
    ax = result.plot("round")
    assert [line.get_label() for line in ax.lines] == list(result.standings)
    assert (ax.get_xscale(), ax.get_yscale()) == ("linear", "log")  # so linear convergence is a line
    assert [line.get_ydata()[-1] for line in ax.lines] == [row.median for row in result.standings.values()]
    np.testing.assert_array_equal(ax.lines[0].get_xdata()[-5:], [1, 2, 3, 4, 5])


@pytest.mark.parametrize(
    "methods, arguments, message",
    [
        ("cold", {}, "expected a list or a dict"),
        ([], {}, "expected at least one"),
        (["cold", "cold"], {}, "all distinct"),
        (["cold", "clod"], {}, "clod"),
        (["cold:gossip={7|0.5}"], {}, "gossip"),
        ([dict(method="cold", shard="by-label")], {}, "no settings that define the problem"),
        (["cold"], dict(measure="loss"), "loss is not a field"),
        (["cold"], dict(measure="round when gap < 1"), "expected FIELD"),
        (["cold"], dict(measure="validation_loss"), "do not report this value"),
        (["cold"], dict(seeds=0), "seeds=0: expected an integer from 2"),
        (["cold"], dict(rounds=1e2), "rounds=100.0: expected an integer from 1"),
        (["cold"], dict(measure="round when gap <= 1e-6x"), "limit '1e-6x': expected a number"),
        ([dict(method="cold", compressor=None)], {}, "expected specs"),
    ],
)
def test_wrong_arguments_are_refused(methods, arguments, message):
    with pytest.raises(p2popt.InvalidArgument, match=message):
        compare(methods, **arguments)


def test_a_value_below_the_known_minimum_is_refused(monkeypatch):
    """The test declares x = 0 to be optimal. Its logistic loss is log 2 = 0.693, which the methods soon beat."""

    def wrong_optimum(objective):
        check(lib.p2p_objective_set_solution(objective, [0.0] * (X.shape[1] + 1)))

    monkeypatch.setattr("p2popt._study.optimum_of", wrong_optimum)
    with pytest.raises(p2popt.InvalidArgument, match="is below the known minimum 0.693"):
        compare(["nids", "dgd"])
