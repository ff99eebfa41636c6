"""A stopped training run succeeds, and the commands point out overfitting; see p2popt-sgd(7)."""

import os
import re
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from test_bad_minibatches import excess, site, stop, train

import p2popt

EXAMPLE = Path(__file__).parents[2] / "examples/early_stop.py"


def stop_if(condition):
    def callback(x):
        if condition(x):
            raise StopIteration

    return callback


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("settings", [{}, dict(max_byzantine=1)])
def test_a_stopped_training_run_succeeds(settings):
    callback = stop_if(lambda x: excess(x) < 0.03)
    result = train([site(rank) for rank in range(4)], rounds=2000, callback=callback, **settings)
    assert result.success and result.nit < 2000 and excess(result.x) < 0.1 and "not checked" in result.message


def test_a_stopped_training_run_fails_if_its_loss_has_risen():
    callback = stop_if(lambda x: excess(x) > 1000)
    jac = [site(0), site(1)]
    result = p2popt.minimize([excess] * 2, np.zeros(12), jac=jac, method="dgd:step=3", batch=16, callback=callback)
    assert not result.success and result.verdict.reason == "no-improvement"


@pytest.mark.parametrize("settings", [dict(callback=stop), dict(callback=stop, max_byzantine=1)])
def test_a_run_that_is_stopped_at_once_fails(settings):
    result = train([site(rank) for rank in range(4)], **settings)
    assert not result.success and "still moving" in result.message


def test_a_run_that_is_stopped_while_it_diverges_fails():
    """Without a loss function, only the iterates can show the divergence."""
    result = train([site(0), site(1)], method="dgd:step=3", callback=stop_if(lambda x: excess(x) > 1e12))
    assert not result.success and "still moving" in result.message


def test_a_stop_does_not_hide_a_site_without_finite_gradients():
    result = train([site(0), site(1), site(2, lambda _: np.nan)], tolerance=0, callback=stop)
    assert not result.success and list(result.verdict.diagnostics.ranks("missing")) == [2]


def test_a_stopped_stochastic_game_fails():
    random = np.random.default_rng(0)
    operators = [lambda x: x - 100 + random.normal(size=1)] * 2
    assert not p2popt.solve_vi(operators, [0], step=0.01, batch=1, callback=stop).success


def test_four_nodes_with_keys_follow_the_recipe(tmp_path, monkeypatch):
    """With 120 rows for 100 coefficients, the held-out loss of least squares is about 6, and that of x = 0 is 5."""
    monkeypatch.setenv("PATH", os.environ["BUILDDIR"], prepend=":")
    file = p2popt.init(tmp_path / "s", nodes=4)
    file.write_text(file.read_text().replace("tcp://127.0.0.1:", f"ipc://{tmp_path}/"))
    commands = [[sys.executable, EXAMPLE, file, tmp_path / f"s/node-{rank}.cert_secret"] for rank in range(4)]
    nodes = [subprocess.Popen(command, stdout=subprocess.PIPE, text=True) for command in commands]
    try:
        (line,) = {node.communicate(timeout=120)[0] for node in nodes}
    finally:
        for node in nodes:
            node.kill()
    assert [node.returncode for node in nodes] == [0] * 4
    assert int(line.split()[0]) < 500 and float(line.split()[-1]) < 5


def summary(folder, rows, labels, *options):
    np.savetxt(folder / "t.csv", np.c_[labels, rows], delimiter=",")
    words = "run --transport=sim --nodes=4 --data=csv:label=first:t.csv --batch=8 --rounds=300".split()
    done = subprocess.run([os.environ["P2POPT"], *words, *options], cwd=folder, capture_output=True, text=True)
    return " ".join(done.stdout.split())


@pytest.mark.parametrize("count, overfits", [(140, True), (2000, False)])
@pytest.mark.slow
def test_the_summary_points_out_overfitting(count, overfits, tmp_path):
    random = np.random.default_rng(0)
    rows = random.normal(size=(count, 100))
    labels = 2 * rows[:, 0] + random.normal(size=count)
    text = summary(tmp_path, rows, labels, "--problem=least-squares", "--shard=shuffled:validation=25%")
    assert "Validation" in text and bool(re.search(r"Overfitting.* try --rounds \d+", text)) == overfits


def test_the_summary_counts_clipped_minibatches(tmp_path):
    """Two labels are huge outliers. They have opposite signs, so that they cancel in the initial intercept."""
    random = np.random.default_rng(0)
    rows = random.normal(size=(4000, 3))
    labels = rows.sum(1) + random.normal(size=4000)
    labels[:2] = 1e7, -1e7
    assert re.search(r"Minibatches.* [1-9]\d* clipped", summary(tmp_path, rows, labels, "--problem=least-squares"))
