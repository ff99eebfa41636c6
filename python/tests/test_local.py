"""Problems with local variables in Python, and the examples of p2popt-coupled(7)."""

import os
import re
import runpy
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import pytest

import p2popt
from p2popt import CoupledProblem, solve_coupled

pytest.importorskip("scipy")
import local_problems as problems

SOURCE, BUILD = Path(os.environ["SRCDIR"]), Path(os.environ["BUILDDIR"])
WISHES = np.array([3.0, 5.0, 10.0])


def consumer(wish, **more):
    """Return a node with the cost (x - wish)^2 / 2, given by its prox, that contributes 4 to a common budget."""
    return CoupledProblem(1, lambda w, t: (wish + w * t) / (1 + w), **{"share": [4], **more})


def test_the_defaults_meet_a_budget_and_leave_a_large_one_unused():
    """The wishes add up to 18. With a budget of 3 * 4, each node gives up 2, whereas 3 * 7 satisfies them all."""
    results = solve_coupled([consumer(wish) for wish in WISHES])
    assert np.allclose([r.x[0] for r in results], WISHES - 2, atol=1e-5)
    assert all(r.end == "tolerance" and r.verdict.optimality <= 1e-6 and r.included == 3 for r in results)
    results = solve_coupled([consumer(wish, share=[7]) for wish in WISHES], transport="inproc", tolerance="auto")
    assert np.allclose([r.x[0] for r in results], WISHES, rtol=1e-10)
    assert solve_coupled([consumer(9)])[0].x == pytest.approx(4, rel=1e-5)


def flat_costs(curvature, has_copies, noise=0):
    """Return three nodes whose costs have one flat direction, and the solution of the first."""
    rng = np.random.default_rng(2)
    basis = np.linalg.qr(rng.normal(size=(4, 4)))[0]
    hessian, wishes = basis * [curvature, 0.3, 0.6, 1] @ basis.T, 3 * rng.normal(size=(3, 4))

    def node(rank):
        def solve(w, t):
            x = np.linalg.solve(hessian + np.diag(w), hessian @ wishes[rank] + w * t)
            return x * (1 + noise * np.sin(1e15 * x))

        if has_copies:
            return CoupledProblem(4, solve, shared=4, copies=[(k, rank - 1, k) for k in range(4) if rank > 0])
        return CoupledProblem(4, solve, share=np.ones(4), equalities=4)

    return [node(rank) for rank in range(3)], wishes.mean(0) if has_copies else 1 + wishes[0] - wishes.mean(0)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("curvature, has_copies", [(1e-6, False), (1e-8, False), (1e-8, True)])
def test_a_flat_cost_hides_no_error(curvature, has_copies):
    nodes, exact = flat_costs(curvature, has_copies)
    result = solve_coupled(nodes, rounds=2500)[0]
    assert (result.verdict.outcome == "converged") == np.allclose(result.x, exact, atol=1e-2) == (curvature > 1e-7)


@pytest.mark.parametrize("noise", [3e-8, 2e-7])
@pytest.mark.parametrize("has_copies", [False, True])
def test_the_errors_of_a_solver_are_no_flat_cost(has_copies, noise):
    nodes, exact = flat_costs(0.1, has_copies, noise)
    result = solve_coupled(nodes, rounds=1000)[0]
    assert result.verdict.outcome == "converged" and result.verdict.optimality > 1e-9
    assert np.allclose(result.x, exact, atol=1e-4)


def test_gradients_with_bounds_and_private_entries():
    """Each node has a budget, a common value, and private entries whose number differs."""
    rng, nodes, parts = np.random.default_rng(1), [], []
    for i in range(3):
        M, c, copies = rng.normal(size=(12, 5)), rng.normal(-6, 6, 5), [(1, i - 1, 1)] * (i > 0)
        H, dim = M.T @ M, 3 + i
        parts.append(
            problems.Part(H, c, np.eye(5), -0.5 * (np.arange(5) < dim), 0.5 * (np.arange(5) < dim), copies, [0])
        )
        cost = {"gradient": lambda x, H=H[:dim, :dim], c=c[:dim]: H @ x + c, "smoothness": np.linalg.norm(H, 2)}
        nodes.append(CoupledProblem(dim, **cost, lower=-0.5, upper=[0.5] * dim, share=[0], shared=1, copies=copies))
    best = problems.with_budgets(parts, []).best
    assert np.isclose(abs(best), 0.5).any() and best[:, 0].sum() == pytest.approx(0)
    for i, result in enumerate(solve_coupled(nodes, topology="path")):
        assert np.allclose(result.x, best[i, : 3 + i], atol=1e-5)


def test_slow_gradient_steps_on_a_private_entry_are_not_reached():
    """The private entry x[1] has a curvature of 1e-4, so it moves little per round while still far from
    its optimum.
    """
    nodes = [CoupledProblem(2, gradient=lambda x: [x[0], 1e-4 * (x[1] - 1)], smoothness=1, share=[1])] * 2
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        assert solve_coupled(nodes, rounds=60, tolerance=1e-6)[0].end == "rounds"


def test_each_process_runs_its_own_node(tmp_path):
    with p2popt.simulate(3, latency="10ms") as sim:
        results = sim.run(lambda swarm, rank: consumer(WISHES[rank]).run(swarm))
    assert np.allclose([r.x[0] for r in results], WISHES - 2, atol=1e-5)
    swarm = p2popt.Swarm([f"ipc://{tmp_path}/{i}" for i in range(3)], security="none")
    with ThreadPoolExecutor(3) as threads:
        real = threads.map(lambda rank: consumer(WISHES[rank]).run(swarm.replace(rank=rank)), range(3))
        assert [r.x[0] for r in real] == [r.x[0] for r in results]


def test_errors_of_a_run():
    with pytest.raises(p2popt.Diverged, match="budget 0 cannot be met: the nodes miss it by at least 2; raise"):
        solve_coupled([CoupledProblem(1, gradient=lambda x: x, smoothness=1, lower=5, share=[4])] * 2)
    with pytest.raises(ZeroDivisionError):
        solve_coupled([CoupledProblem(1, lambda w, t: 1 / 0, share=[1])] * 2)
    with pytest.raises(p2popt.InvalidArgument, match=r"the result of solve has the shape \(2,\)"):
        solve_coupled([CoupledProblem(1, lambda w, t: [1, 2], share=[1])] * 2)
    with pytest.raises(p2popt.Error, match="entry 0 of the result of solve is not finite"):
        solve_coupled([CoupledProblem(1, lambda w, t: [np.nan], share=[1])] * 2)
    with pytest.raises(p2popt.Refused, match="equalities"):
        solve_coupled([consumer(1), consumer(1, equalities=1)])


@pytest.mark.parametrize(
    "settings, message",
    [
        ({"method": "cold"}, "the problem has per-node variables; use method admm$"),
        ({"aggregator": "median", "topology": "complete"}, "the problem has per-node variables; use mean"),
        ({"max-byzantine": 1}, "`max-byzantine` cannot protect per-node variables"),
        ({"topology": "matchings"}, "use a static, undirected topology"),
    ],
)
def test_other_settings_are_refused(settings, message):
    with pytest.raises(p2popt.NotSupported, match=message):
        solve_coupled([consumer(1)] * 6, **settings)


def test_admm_refuses_a_common_vector():
    with pytest.raises(p2popt.NotSupported, match="needs a problem with per-node variables"):
        p2popt.fit(np.eye(4), [0, 1, 0, 1], "logistic:lambda=1", 2, method="admm")


@pytest.mark.parametrize(
    "members, message",
    [
        ({"shared": 3}, "0 budgets and 3 shared entries: expected at most dim = 2"),
        ({"equalities": 1}, "1 equalities: expected at most the 0 budgets"),
        ({"share": [-np.inf], "shared": 1}, r"share\[0\] is -inf"),
        ({"share": [np.inf], "equalities": 1, "shared": 1}, r"share\[0\] is inf"),
        ({"copies": [(2, 0, 0)]}, "copy 0: entry is 2"),
        ({"copies": [(0, 0, 2)]}, "copy 0: source is 2: expected one of the width = 2"),
        ({"copies": [(0, 0, 1)]}, "copy 0: source is 1: expected one of the 1 shared entries of node 0"),
        ({"copies": [(0, 1, 0)]}, "copy 0: node is 1: expected a neighbour of node 1"),
        ({"copies": [(0, 0, 0)] * 2}, "entry 0 has two copies of node 0"),
        ({"smoothness": 0}, "smoothness is 0"),
        ({"lower": 1, "upper": 0}, "entry 0: lower is 1 and upper is 0"),
        ({"solve": min}, "solve and gradient: expected exactly one"),
    ],
)
def test_a_wrong_table_is_named(members, message):
    cost = {"gradient": lambda x: x, "smoothness": 1}
    with pytest.raises(p2popt.InvalidArgument, match=message):
        solve_coupled([CoupledProblem(1, **cost, shared=1), CoupledProblem(2, **{**cost, "shared": 2, **members})])


# ---- examples


def test_the_python_code_of_the_manual_page_runs():
    names = {}
    exec(
        re.search(r"^\.Sh PYTHON.*?^\.Bd.*?\n(.*?)^\.Ed", (SOURCE / "man/p2popt-coupled.7").read_text(), re.M | re.S)[
            1
        ],
        names,
    )
    assert np.allclose([r.x[0] for r in names["results"]], [1, 3, 8], atol=1e-5)


def test_localise_finds_the_least_squares_positions():
    k = np.arange(25)
    places = np.c_[10 * (k % 5) + k * k % 3, 10 * (k // 5) + k * 7 % 4]
    pairs = [(i, j) for i in k for j in k if 0 < np.linalg.norm(places[i] - places[j]) <= 13.5]
    rows = [np.eye(25)[0], *(np.eye(25)[j] - np.eye(25)[i] for i, j in pairs)]
    noise = [0.1 * np.sin(17 * i + 31 * j + np.array([0, 7])) for i, j in pairs]
    best = np.linalg.lstsq(rows, rows @ places + np.vstack([[0, 0], noise]), rcond=None)[0]
    lines = subprocess.check_output([BUILD / "localise"], text=True, timeout=300).splitlines()
    assert abs(np.array([line.split()[-2:] for line in lines], float) - best).max() < 1e-5 < abs(places - best).max()


def test_the_platoon_follows_the_central_controller(capsys):
    names = runpy.run_path(str(SOURCE / "examples/platoon.py"), run_name="__main__")
    positions, speeds, lines = np.array([1.5, -2.0, 0.5, 2.5]), np.zeros(4), capsys.readouterr().out.splitlines()
    for line in lines:
        drift = positions[:, None] + 0.5 * np.outer(speeds, np.arange(1, 9))
        speeds = speeds + 0.5 * problems.platoon_plan(drift, names["RESPONSE"])[:, 0]
        positions = positions + 0.5 * speeds
        assert np.allclose(np.array(line.split()[2:], float), positions, atol=1e-4)
    assert len(lines) == 8


def charge(folder, cars):
    """Run one process for each car. Returns the output, the errors and the status of each."""
    init = [os.environ["P2POPT"], "init", "--nodes", "3", "--tolerance", "1e-8", "--output", folder]
    subprocess.run(init, check=True, capture_output=True)
    swarm, pipes = folder / "swarm.yaml", {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    swarm.write_text(re.sub(r'tcp://[^"]*:', f"ipc://{folder}/", swarm.read_text()))
    keys = sorted(folder.glob("*.cert_secret"))
    chargers = [subprocess.Popen([BUILD / "charge", swarm, k, *map(str, car)], **pipes) for k, car in zip(keys, cars)]
    try:
        return [(*charger.communicate(timeout=300), charger.returncode) for charger in chargers]
    finally:
        for charger in chargers:
            charger.kill()


def test_the_processes_of_charge_share_the_connection(tmp_path):
    cars, tariff = [(20, 3), (25, 6), (12, 5)], np.array([0.40, 0.32, 0.22, 0.20, 0.25, 0.35])
    parts = [problems.charger(need, 11.0 * (np.arange(6) < hours), tariff, 0.02, 4) for need, hours in cars]
    plans = np.array([out.split() for out, _, _ in charge(tmp_path / "a", cars)], float)
    assert problems.with_budgets(parts, []).error(plans) < 1e-6 and plans.sum(0).max() == pytest.approx(12)
    # The first two cars need 30 within two hours, in which the connection supplies only 2 * 12.
    for _, error, status in charge(tmp_path / "b", [(20, 2), (10, 2), (5, 6)]):
        assert status == 1 and "cannot be met" in error
