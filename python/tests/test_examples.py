"""The Python code of the manual pages, and the solvers for benchopt."""

import os
import re
import runpy
import sys
from pathlib import Path
from unittest import mock

import numpy as np
import pytest

import p2popt

SOURCE = Path(os.environ["SRCDIR"])
X = np.random.default_rng(1).normal(size=(90, 5))
Y = np.sign(X[:, 0] + X[:, 1] ** 3)


def run_page(name):
    """Run the code of a page, and return its variables. Equations and output have another indent."""
    page, names = (SOURCE / "man" / name).read_text(), {"__name__": "page"}
    exec("".join(re.findall(r"^\.Bd -literal -offset indent\n(.*?)^\.Ed", page, re.M | re.S)), names)
    return names


def test_the_manual_page_runs(tmp_path, monkeypatch):
    for name in "pandas", "networkx", "sklearn":
        pytest.importorskip(name)
    pytest.importorskip("matplotlib").use("Agg")
    monkeypatch.chdir(tmp_path)
    names = run_page("p2popt-python.7")
    assert names["best"].success and abs(names["best"].x - [1.5, 2]).max() < 1e-6
    assert names["proved"].verdict.measure == "suboptimality-bound"
    assert np.sum((names["proved"].x - [1.5, 5]) ** 2) <= names["proved"].verdict.optimality <= 1e-10
    assert names["fit"].gap <= names["fit"].verdict.optimality < 1e-8
    assert 30 < names["sim"].seconds < 45 and (tmp_path / "cold.svg").exists()


def test_the_page_of_the_averager_gives_equal_models():
    models = run_page("p2popt-averager.7")["models"]
    assert len({x.tobytes() for x in models}) == 1 and abs(models[0] - 1.5).max() < 0.1


def test_the_guide_to_networks_learns_on_a_ring_and_survives_its_byzantine_node():
    pytest.importorskip("torch")
    names = run_page("p2popt-neural-networks.7")
    assert names["score"] > 0.9 and names["verdict"].outcome == "unchecked"
    assert min(names["plain"][:7]) < 0.86 and min(names["robust"][:7]) > 0.9


def test_the_page_on_own_code_runs_and_its_methods_converge():
    names = run_page("research/p2popt-custom-python.7")
    assert max(names[run].gap for run in ("cold", "ef21", "diana")) < 1e-6 and names["robust"].gap < 1e-2
    np.testing.assert_allclose(names["models"], [np.linalg.lstsq(names["X"], names["y"], None)[0]] * 4, atol=1e-6)
    spec = "cold:step=2,gossip=0.5,dual=0.5"
    built_in = p2popt.fit(names["X"], names["y"], method=spec, compressor="qinf:bits=4", **names["task"])
    np.testing.assert_allclose(names["cold"].x, built_in.x, atol=1e-12)


def test_the_guide_to_games_finds_the_known_solutions():
    pytest.importorskip("scipy")
    names = run_page("p2popt-vi.7")
    assert names["market"].verdict.outcome == "converged" and names["cost"] == pytest.approx(153.675, rel=1e-5)
    np.testing.assert_allclose(names["market"].x, [36.93, 41.82, 43.71, 42.66, 39.18], atol=0.005)
    np.testing.assert_allclose(names["mixed"].x, [0.4, 0.6, 0.4, 0.6], atol=1e-4)
    assert names["grid"].success
    np.testing.assert_allclose([names["outputs"], names["prices"]], [[325, 200, 75], [42.5, 45, 47.5]], rtol=1e-4)


def test_the_tutorial_has_its_table_and_a_figure_with_five_baselines(tmp_path, monkeypatch):
    pytest.importorskip("matplotlib").use("Agg")
    monkeypatch.chdir(tmp_path)
    result, page = (
        run_page("research/p2popt-research.7")["result"],
        (SOURCE / "man/research/p2popt-research.7").read_text(),
    )
    figure = (tmp_path / "paper/cost.svg").read_text()
    for label, standing in result.standings.items():
        stated = re.search(rf"^{re.escape(label)}  +\S+ +8 +(\S+) +\S+ to \S+ *(\w*)$", page, re.M)
        assert (standing.median, standing.verdict or "") == (pytest.approx(float(stated[1]), rel=0.2), stated[2])
        assert label in figure and label in (tmp_path / "paper/table.tex").read_text()
    assert len(result.standings) == 7 and (tmp_path / "paper/rounds.pdf").read_bytes().startswith(b"%PDF")


def test_the_test_of_the_debian_package_passes():
    runpy.run_path(str(SOURCE / "debian/tests/python"))


def solvers(name, monkeypatch):
    """Yield a solver for each method. Debian has no benchopt, so this function sets the parameters."""
    for module in "benchopt", "benchopt.stopping_criterion":
        monkeypatch.setitem(sys.modules, module, mock.Mock(BaseSolver=object))
    solver = runpy.run_path(str(SOURCE / "examples/benchopt" / name))["Solver"]()
    *fixed, (keys, choices) = solver.parameters.items()
    vars(solver).update((key, values[0]) for key, values in fixed)
    for choice in choices:
        vars(solver).update(zip(keys.split(", "), choice))
        yield solver


def test_logreg_l2_minimises_the_objective_of_the_benchmark(monkeypatch):
    for solver in solvers("p2popt_logreg_l2.py", monkeypatch):
        solver.set_objective(X, Y, lmbd=3)
        solver.run(300)
        beta = solver.get_result()["beta"]
        assert np.linalg.norm(3 * beta - X.T @ (Y / (1 + np.exp(Y * (X @ beta))))) < 1e-4


def test_flamby_learns_from_all_hospitals(monkeypatch):
    """The input is 0, so the best bias is the mean of the targets 0, 3 and 9."""
    torch = pytest.importorskip("torch")
    hospitals = [[(torch.zeros(1), torch.tensor([target]))] for target in (0.0, 3.0, 9.0)]
    for solver in solvers("p2popt_flamby.py", monkeypatch):
        solver.num_updates, solver.learning_rate = 2, 0.2
        solver.set_objective(hospitals, [], None, False, torch.nn.Linear(1, 1), torch.nn.MSELoss())
        solver.run(iter(range(20, -1, -1)).__next__)
        assert solver.get_result()["model"].bias.item() == pytest.approx(4, abs=0.05)
