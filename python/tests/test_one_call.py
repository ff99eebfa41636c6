"""p2p_solve in C, and minimize and solve_vi in Python, agree with SciPy, both on real sockets and in one process."""

import contextlib
import dataclasses
import itertools
import os
from functools import partial

import numpy as np
import processes
import pytest
from numpy.testing import assert_allclose

import p2popt
from p2popt._library import ffi, lib, pointer, sized
from p2popt.errors import check

optimize = pytest.importorskip("scipy.optimize")

NODES = 3


@dataclasses.dataclass
class Problem:
    gradient: object  # of a rank and x
    start: np.ndarray
    solution: np.ndarray
    lower: float = -np.inf
    upper: float = np.inf
    set: str | None = None
    game: bool = False


def rosenbrock():
    """Node i has the terms i, i + 3, ... of the sum."""

    def gradient(rank, x):
        g = np.zeros(7)
        for k in range(rank, 6, NODES):
            g[k : k + 2] += optimize.rosen_der(x[k : k + 2])
        return g

    start = np.zeros(7)
    found = optimize.minimize(optimize.rosen, start, jac=optimize.rosen_der, tol=1e-12)
    return Problem(gradient, start, found.x)


def portfolio():
    """Each node has the returns of 40 months. Some assets end at their cap, some at 0, and some between."""
    months = np.random.default_rng(3).normal(np.linspace(0, 0.03, 8), 0.06, (NODES, 40, 8))
    risks, means = np.array([np.cov(m.T) for m in months]), months.mean(1)
    risk, mean, start = risks.mean(0), means.mean(0), np.full(8, 1 / 8)
    whole = optimize.LinearConstraint(np.ones(8), 1, 1)
    value, jac = lambda w: 1e3 * (10 * w @ risk @ w - mean @ w), lambda w: 1e3 * (20 * risk @ w - mean)
    found = optimize.minimize(value, start, jac=jac, bounds=[(0, 0.22)] * 8, constraints=whole, tol=1e-14)
    assert {0, 0.22} < set(found.x.round(9))
    return Problem(lambda i, w: 20 * risks[i] @ w - means[i], start, found.x, upper=0.22, set="simplex")


def controller():
    """Twelve forces move three carts of different masses towards a position. The force has a limit."""
    steps = np.arange(12)
    response = 0.25 * np.maximum(steps[:, None] - steps + 0.5, 0)
    plants = [np.vstack([response / mass, 0.3 * np.eye(12)]) for mass in (0.8, 1, 1.3)]
    goal = np.r_[np.full(12, 3.0), np.zeros(12)]
    found = optimize.lsq_linear(np.vstack(plants), np.tile(goal, NODES), (-1, 1), "bvls", 1e-14)
    assert 0 < np.count_nonzero(found.active_mask) < 12
    return Problem(lambda i, u: plants[i].T @ (plants[i] @ u - goal), np.zeros(12), found.x, -1, 1)


def houses():
    """The price in euros, from the area in square metres, the rooms and the year of construction."""
    random = np.random.default_rng(5)
    area = random.uniform(40, 250, 150)
    rooms, year = np.round(area / 30 + random.uniform(-1, 1, 150)), random.integers(1900, 2020, 150)
    table = np.c_[area, rooms, year, np.ones(150)]
    price = table @ [3000, 8000, 900, -1.7e6] + random.normal(0, 2e4, 150)

    def gradient(rank, x):
        return table[rank::NODES].T @ (table[rank::NODES] @ x - price[rank::NODES]) / 50

    return Problem(gradient, np.zeros(4), optimize.lsq_linear(table, price).x)


def cournot():
    """The price is 100 minus the total output. One firm is at its capacity, and one makes nothing."""
    cost = np.array([10, 30, 80])

    def margin(rank, x):
        return np.eye(NODES)[rank] * (cost + 0.2 * x - (100 - x.sum()) + x)

    def residual(x):
        return x - np.clip(x - 0.3 * sum(margin(i, x) for i in range(NODES)), 0, 30)

    found = optimize.root(residual, np.ones(NODES), tol=1e-12)
    assert abs(residual(found.x)).max() < 1e-9 and {0, 30} < set(found.x.round(9))
    return Problem(margin, np.ones(NODES), found.x, 0, 30, game=True)


def in_c(problem, files=None):
    """Returns x, and whether the call reports a success."""
    x, verdict = problem.start.copy(), sized("p2p_verdict")

    @ffi.callback("p2p_gradient_fn", error=lib.P2P_EUSER)
    def gradient(_user, rank, at, g):
        g[0 : x.size] = list(problem.gradient(rank, np.array(list(at[0 : x.size]))))
        return lib.P2P_OK

    lower, upper = (pointer("double", np.full(x.size, bound, float)) for bound in (problem.lower, problem.upper))
    spec = ffi.new("char[]", problem.set.encode()) if problem.set else ffi.NULL
    config = sized("p2p_solve_config", dim=x.size, gradient=gradient, lower=lower, upper=upper, set=spec)
    config.kind = lib.P2P_VARIATIONAL_INEQUALITY if problem.game else lib.P2P_MINIMISATION
    if files:
        check(lib.p2p_solve(config, *map(bytes, files), pointer("double", x), verdict))
    else:
        check(lib.p2p_solve_in_process(config, NODES, pointer("double", x), verdict))
    return x, verdict.outcome in (lib.P2P_CONVERGED, lib.P2P_STATIONARY)


def in_python(problem, files=None):
    gradients = [partial(problem.gradient, rank) for rank in range(NODES)]
    swarm = files and p2popt.Swarm.read(*files)
    keywords = dict(swarm=swarm, bounds=optimize.Bounds(problem.lower, problem.upper), set=problem.set)
    own = gradients[swarm.rank] if files else gradients
    if problem.game:
        result = p2popt.solve_vi(own, problem.start, **keywords)
    else:
        result = p2popt.minimize(None, problem.start, jac=own, **keywords)
    return result.x, result.success


@pytest.fixture(autouse=True)
def command_of_the_build(monkeypatch):
    monkeypatch.setenv("PATH", os.environ["BUILDDIR"], prepend=":")


@contextlib.contextmanager
def on_sockets(folder, calls, problems, **options):
    """Start a process for each node, with the files of init."""
    ports = processes.free_ports(NODES)
    p2popt.init(folder, nodes=NODES, host="127.0.0.1", port_base=5600, **options)
    text = (folder / "swarm.yaml").read_text()
    assert "method:" not in text
    for rank, port in enumerate(ports):
        text = text.replace(f':{5600 + rank}"', f':{port}"')
    (folder / "swarm.yaml").write_text(text)
    files = [(folder / "swarm.yaml", folder / f"node-{rank}.cert_secret") for rank in range(NODES)]
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(processes.Process(*node)) for node in zip(calls, problems, files)]


def assert_solved(problem, x, success):
    assert success
    assert_allclose(x, problem.solution, rtol=1e-4, atol=1e-6)


PROBLEMS = [rosenbrock, portfolio, controller, houses, cournot]


@pytest.mark.parametrize("call", [in_c, in_python])
@pytest.mark.parametrize("make", PROBLEMS)
def test_one_process_agrees_with_scipy(make, call):
    problem = make()
    assert_solved(problem, *call(problem))


@pytest.mark.parametrize("call", [in_c, in_python])
@pytest.mark.parametrize("make", PROBLEMS)
def test_real_nodes_agree_with_scipy(make, call, tmp_path):
    problem = make()
    with on_sockets(tmp_path / "swarm", [call] * NODES, [problem] * NODES) as nodes:
        for node in nodes:
            assert_solved(problem, *node.result())


def test_nodes_in_c_and_python_begin_at_the_start_of_node_0(tmp_path):
    """The objective has minima at -1 and 1, and only node 0 starts on the side of 1."""
    wells = [Problem(lambda _, x: x**3 - x, np.array([start]), [1]) for start in (1.2, -1.4, -1.4)]
    with on_sockets(tmp_path / "swarm", [in_c, in_python, in_c], wells) as nodes:
        for node in nodes:
            assert_solved(wells[0], *node.result())


def test_nodes_in_c_with_different_dimensions_refuse_each_other(tmp_path):
    bowls = [Problem(lambda _, x: x, np.ones(dim), None) for dim in (2, 3, 2)]
    with on_sockets(tmp_path / "swarm", [in_c] * NODES, bowls) as nodes:
        with pytest.raises(AssertionError, match="Refused: .*dimension"):
            nodes[1].result()


def test_a_gradient_that_fails_in_c_leaves_the_other_nodes_without_a_success(tmp_path):
    """Node 0 raises a KeyError in its 21st gradient. The others find the mean of their own ranks."""
    calls = itertools.count()

    def gradient(rank, x):
        return {}["sensor"] if rank == 0 and next(calls) == 20 else [1, 30] * (x - rank)

    with on_sockets(
        tmp_path / "swarm", [in_c] * NODES, [Problem(gradient, np.zeros(2), None)] * NODES, return_timeout=0
    ) as nodes:
        with pytest.raises(AssertionError, match="Error: gradient of node 0"):
            nodes[0].result()
        for x, success in (node.result() for node in nodes[1:]):
            assert not success and abs(x - 1.5).max() < 1e-6
