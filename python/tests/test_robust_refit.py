"""The final refit of a robust run must not give a poisoned site its weight back, and the result shows the evidence.

The last site is the poisoned one. The error of a model is its excess loss on the other sites' rows, which is 0 at
their optimum and 1 for their best constant.
"""

import json
import os
import subprocess

import numpy as np
import pytest

import p2popt

ROWS = 200


def sites_with_offsets(count, offset, seed):
    """Each site has its own offset in the label, so that the data are not IID."""
    random = np.random.default_rng(seed)
    X = random.normal(size=(count * ROWS, 8))
    offsets = offset * random.normal(size=count).repeat(ROWS)
    return X, X @ np.linspace(-1, 1, 8) + offsets + random.normal(size=len(X))


def with_negated_labels(X, y):
    return X, np.r_[y[:-ROWS], -y[-ROWS:]]


def least_squares(X, y):
    return np.linalg.lstsq(np.c_[X, np.ones(len(X))], y, rcond=None)[0]


def error_of(x, X, y):
    X, y = X[:-ROWS], y[:-ROWS]
    loss, least = (np.mean((X @ point[:-1] + point[-1] - y) ** 2) for point in (x, least_squares(X, y)))
    return (loss - least) / (y.var() - least)


def solve(X, y, **settings):
    return p2popt.fit(X, y, "least-squares", len(X) // ROWS, max_byzantine=1, shard="contiguous", **settings)


def left_out(verdict):
    return [rank for rank, state in enumerate(verdict["diagnostics"]["participation"]) if state != "included"]


def run_tool(folder, X, y, *options, site=None):
    """Return the completed process and model.json. The sites are named s0, s1 and so on."""
    site = np.arange(len(X)) // ROWS if site is None else site
    lines = [",".join([*(f"v{k}" for k in range(X.shape[1])), "site", "y"])]
    lines += [",".join([*(f"{v:.8g}" for v in row), f"s{i}", str(label)]) for row, i, label in zip(X, site, y)]
    (folder / "t.csv").write_text("\n".join(lines) + "\n")
    command = [os.environ["P2POPT"], "run", "t.csv", "--label=y", "--shard=column:site", "--max-byzantine=1"]
    command += ["--transport=sim", "--optimum=none", "--report-every=0", "--force", "--output=out", *options]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    return done, json.loads((folder / "out/model.json").read_text())


@pytest.mark.parametrize("count, offset, seed, topology", [(7, 0.9, 4, "complete"), (9, 0.7, 1, "torus")])
def test_the_refit_does_not_return_to_the_poisoned_fit(count, offset, seed, topology, tmp_path):
    X, y = with_negated_labels(*sites_with_offsets(count, offset, seed))
    done, model = run_tool(tmp_path, X, y, f"--topology={topology}")
    x = np.array([*model["coefficients"].values(), model["intercept"]])
    assert done.returncode == 0 and error_of(x, X, y) < error_of(least_squares(X, y), X, y) / 2


def test_the_refit_does_not_readmit_a_site_with_rotated_classes(tmp_path):
    """Six sites have non-IID classes. The fit to all of them would meet the tolerance, with an error of 0.14."""
    datasets = pytest.importorskip("sklearn.datasets")
    shape = dict(n_informative=10, n_redundant=6, n_classes=6, n_clusters_per_class=3, class_sep=1.6, flip_y=0.02)
    X, y = datasets.make_classification(16000, 24, random_state=2, **shape)
    random = np.random.default_rng(7)
    X, y = (X * 10 ** random.uniform(-1, 2, 24) + random.uniform(0, 50, 24))[:12000].round(4), y[:12000]
    shares = random.dirichlet([0.5] * 6, 6)
    site = np.array([random.choice(6, p=shares[k]) for k in y])
    labels = (np.array([3, 0, 2, 1, 4, 5])[y] + (site == 5)) % 6
    _, model = run_tool(tmp_path, X, [f"c{k}" for k in labels], site=site)
    assert left_out(model["verdict"]) == [5]


def test_a_site_that_only_the_refit_omits_is_named(tmp_path):
    X, y = sites_with_offsets(7, 0, 0)
    y[-ROWS:] += 1.5
    with pytest.warns(RuntimeWarning, match="excludes site 6"):
        result = solve(X, y)
    assert result.x == pytest.approx(least_squares(X[:-ROWS], y[:-ROWS]), abs=1e-6)
    assert result.verdict.diagnostics.ranks("included", "omitted") == tuple(range(7))
    assert result.verdict.diagnostics.ranks("omitted") == (6,)
    done, model = run_tool(tmp_path, X, y)
    assert "the refit excludes site 6" in done.stdout and 'site 6 is "s6"' in done.stdout
    assert done.returncode == 0 and left_out(model["verdict"]) == [6]


def test_iid_sites_have_an_influence_of_about_1(tmp_path):
    X, y = sites_with_offsets(9, 0, 0)
    verdict = solve(X, y).verdict
    assert len(verdict.diagnostics.influence) == 9
    assert np.mean(verdict.diagnostics.influence) == pytest.approx(1, abs=0.3)
    assert verdict.diagnostics.influential_node is None and "Influence" not in run_tool(tmp_path, X, y)[0].stdout


@pytest.mark.parametrize("options", [[], ["--rounds=100", "--tolerance=0"]], ids=["refit", "no refit"])
def test_a_site_that_stands_out_is_named_although_it_is_not_excluded(options, tmp_path):
    X, y = with_negated_labels(*sites_with_offsets(9, 0.7, 1))
    done, model = run_tool(tmp_path, X, y, *options)
    assert 'Influence       site 8 ("s8") stands out' in done.stdout and "check its labels and units" in done.stdout
    verdict = json.loads(run_tool(tmp_path, X, y, "--json", *options)[0].stdout)["verdict"]
    assert verdict["excluded"] == 0 and verdict["diagnostics"]["influential_node"] == 8
    assert verdict["diagnostics"]["influence"] == model["verdict"]["diagnostics"]["influence"]
    assert np.argmax(verdict["diagnostics"]["influence"]) == 8


def test_a_site_without_statistics_has_no_influence():
    verdict = solve(*sites_with_offsets(5, 0, 0), attack="false-post:kind=nan@2").verdict
    assert list(np.isnan(verdict.diagnostics.influence)) == [False, False, True, False, False]


def test_a_loss_ratio_has_no_influence():
    verdict = solve(*sites_with_offsets(5, 0, 0), second_order="no", tolerance=1).verdict
    assert verdict.measure == "loss-ratio-bound"
    assert verdict.diagnostics.influence == ()
    assert verdict.diagnostics.influential_node is None


@pytest.mark.parametrize("seed", [1, 2])
def test_a_unit_error_does_not_fail_a_good_model(seed):
    """The other sites differ so much that some sets with the last site have little conflict."""
    X, y = sites_with_offsets(9, 1.2, seed)
    X[-ROWS:, 0] *= 100
    with pytest.warns(RuntimeWarning, match="excludes site 8"):
        result = solve(X, y)
    assert result.verdict.diagnostics.certificate == "valid" and error_of(result.x, X, y) < 1e-6


@pytest.mark.parametrize("topology", ["complete", "torus"])
@pytest.mark.parametrize("forgery", ["anchor", "hide", "noise"])
def test_forged_statistics_cannot_hide_the_harm(forgery, topology):
    X, y = sites_with_offsets(9, 0.7, 1)
    result = solve(X, y, attack=f"sign-flip+false-post:kind={forgery}@8", topology=topology, rounds=200)
    assert set(range(8)) <= set(result.verdict.diagnostics.ranks("included", "omitted"))
    assert error_of(result.x, X, y) <= result.verdict.optimality


def test_a_forged_weight_cannot_hide_the_gain():
    """The rounds leave the model where it starts, which suits site 0 so poorly that a refit is worth its risk."""
    X, y = sites_with_offsets(7, 0.7, 1)
    y[:ROWS] += 2
    best = least_squares(X, y)
    settings = dict(start=2 * least_squares(X[ROWS:], y[ROWS:]) - best, method="byz-ef21:step=1e-12", rounds=2)
    assert solve(X, y, attack="false-post:kind=hide@6", **settings).x == pytest.approx(best, abs=1e-6)


@pytest.mark.filterwarnings("ignore:the result excludes")  # an attacker can shift the blame
@pytest.mark.parametrize("start, is_blocked", [(0.1, True), (0.2, False)])
def test_an_anchor_blocks_the_refit_only_near_the_optimum(start, is_blocked):
    """The rounds leave the model where it starts. Holding a poor model there takes a gross influence."""
    X, y = sites_with_offsets(9, 0.7, 1)
    best = least_squares(X[:-ROWS], y[:-ROWS])
    settings = dict(start=best + start, method="byz-ef21:step=1e-12", rounds=2)
    result = solve(X, y, attack="false-post:kind=anchor@8", **settings)
    assert result.verdict.diagnostics.certificate == "valid"
    assert len(result.verdict.diagnostics.ranks("missing", "excluded", "omitted")) == (0 if is_blocked else 1)
    assert result.x == pytest.approx(best + start * is_blocked, abs=0.01)
