"""Python functions on simulated nodes, and the methods in which the application takes local steps."""

import contextlib
import threading
import time

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

LOCAL = ["diloco", "sparseloco:up=topk:k=50%", "streaming-diloco", "noloco"]
WITH_HEADERS = 1 + 78 / 1448  # each TCP segment of 1448 bytes has 78 bytes of overhead


def descend(swarm, rank):
    """Minimise |x - rank|^2 by updates in place."""
    x = np.zeros(10000)
    node = p2popt.Node(swarm, x)
    while node.next():
        x -= 0.1 * (x - rank)
    return x


def seconds_of(method, **links):
    simulation = p2popt.simulate(3, method=method, rounds=20, **links)
    simulation.run(descend)
    return simulation.seconds


@pytest.mark.parametrize("topology", ["star", "ring", "complete"])
def test_slow_links_do_not_change_the_result(topology):
    """Each of the 9 rounds moves x, from 0, a tenth of the way to the mean rank 1.5."""
    with p2popt.simulate(4, topology=topology, method="sgd", rounds=9, bandwidth="200kbit") as simulation:
        assert_allclose(simulation.run(descend), 1.5 * (1 - 0.9**9))


def test_the_clock_counts_bytes_latency_and_computing():
    """There are 20 rounds. The vector of 10000 doubles has 640 kbit, so it takes 1 s at 640 kbit/s."""
    assert seconds_of("diloco", bandwidth="640kbit") == pytest.approx(20 * WITH_HEADERS, rel=0.02)
    assert seconds_of("diloco", compute=30) == pytest.approx(600)
    assert 2 < seconds_of("diloco", latency="100ms") < 3


def test_arguments_have_the_units_of_the_tool():
    seconds = seconds_of("diloco", bandwidth=125000, latency=0.01, compute=120)
    for rate in "1mbit", "1Mbps", "125kB/s":
        assert seconds_of("diloco", bandwidth=rate, latency="10ms", compute="2min") == seconds
    assert p2popt.Swarm(2, round_timeout="2min")["round-timeout"] == "120"


@pytest.mark.parametrize("name, value", [("bandwidth", "1Mb"), ("latency", "1MB"), ("compute", -1)])
def test_a_wrong_quantity_is_refused(name, value):
    with pytest.raises(p2popt.InvalidArgument, match=f"{name} {value}: expected"):
        p2popt.simulate(2, **{name: value})


def test_a_fragment_travels_during_the_local_steps():
    """Each of the 20 rounds computes for 1 s and sends a quarter of the 640 kbit vector, which takes 0.8 s."""
    links = dict(bandwidth="200kbit", compute=1)
    assert seconds_of("streaming-diloco", **links) == pytest.approx(20, rel=0.02)
    assert seconds_of("streaming-diloco:overlap=0", **links) == pytest.approx(20 + 16 * WITH_HEADERS, rel=0.02)


def test_runs_repeat_with_means_pauses_and_nodes_that_leave():
    """Node 2 sleeps 200 s in each of 4 rounds. The mean rank rises from 1 to 1.5 when node 0 leaves."""
    pytest.importorskip("pandas")
    simulation = p2popt.simulate(3, method="choco", latency=0.01)

    def work(swarm, rank):
        node = p2popt.Node(swarm, np.zeros(3))
        while node.next() and node.round < (4 if rank else 2):
            simulation.sleep(100 * rank)
            simulation.record(round=node.round, mean=float(node.mean(rank)))

    first, second = (simulation.run(work) and simulation.frame() for _ in range(2))
    assert first.equals(second) and 800 < simulation.seconds < 810
    assert list(first.query("rank == 2")["mean"]) == [1, 1, 1.5, 1.5]


@pytest.mark.parametrize(
    "other, error",
    [
        (lambda swarm: 1 / 0, ZeroDivisionError),
        (lambda swarm: None, p2popt.Timeout),
        (lambda swarm: [p2popt.Node(swarm, np.zeros(1)) for _ in range(2)], p2popt.InvalidArgument),
        (lambda swarm: p2popt.Node(swarm, np.zeros(1)).next(), p2popt.Refused),
    ],
)
def test_one_failure_ends_all_functions(other, error):
    threads = set(threading.enumerate())
    with pytest.raises(error):
        p2popt.simulate(3).run(lambda swarm, rank: other(swarm) if rank == 1 else descend(swarm, rank))
    assert set(threading.enumerate()) <= threads


def test_no_thread_outlasts_a_run(monkeypatch):
    run, threads = threading.Thread.run, set(threading.enumerate())

    def slow_end(thread):
        run(thread)
        time.sleep(0.2 * thread.daemon)

    monkeypatch.setattr(threading.Thread, "run", slow_end)
    p2popt.simulate(2, rounds=1).run(descend)
    assert set(threading.enumerate()) <= threads


@pytest.mark.parametrize("method", LOCAL)
def test_a_torch_optimizer_equals_the_inner_optimiser_of_the_library(method):
    torch = pytest.importorskip("torch")
    from p2popt.torch import Optimizer

    targets = np.random.default_rng(1).normal(size=(3, 20))

    def with_torch(swarm, rank):
        model = torch.nn.ParameterList([torch.nn.Parameter(torch.zeros(20, dtype=torch.float64))])
        optimizer = Optimizer(torch.optim.AdamW(model.parameters(), 0.01), model, swarm, every=5)
        for _ in range(50):
            optimizer.zero_grad()
            (model[0] - torch.from_numpy(targets[rank])).square().sum().backward()
            optimizer.step()
        return model[0].detach().numpy()

    def with_gradients(swarm, rank):
        options = "inner=adamw,step=0.01,tau=5" + (",overlap=5" if "stream" in method else "")
        x, g = np.zeros((2, 20))
        node = p2popt.Node(swarm.replace(method=method + ("," if ":" in method else ":") + options), x, g)
        while node.next():
            g[:] = 2 * (x - targets[rank])
        return x

    simulation = p2popt.simulate(3, method=method, topology="star", rounds=10)
    assert_allclose(simulation.run(with_torch), simulation.run(with_gradients), atol=1e-12)


@pytest.mark.parametrize("method", ["diloco", "sparseloco", "streaming-diloco"])
def test_a_saved_state_resumes_without_loss(method):
    def work(swarm, rank, state=None):
        x = np.zeros(20)
        node = p2popt.Node(swarm, x, state=state)
        while node.next():
            state = node.state() if node.round == 6 else state
            x -= 0.1 * (x - rank - np.arange(20))
        return list(x), state

    simulation = p2popt.simulate(3, method=method, compressor="topk:k=2", rounds=15)
    first = simulation.run(work)
    assert simulation.run(lambda swarm, rank: work(swarm, rank, first[rank][1]))[0][0] == first[0][0]


@pytest.mark.parametrize("method", LOCAL)
def test_a_restarted_node_ends_with_the_common_model(method):
    simulation = p2popt.simulate(3, method=method, rounds=80, compute=1, latency=0.01)

    def work(swarm, rank):
        for last in (5, 80) if rank == 1 else (80,):
            x = np.zeros(8)
            with p2popt.Node(swarm, x) as node:
                while node.next() and node.round < last:
                    x -= 0.2 * (x - rank)
                node.suspend()
            simulation.sleep(5)
        return x

    models = np.array(simulation.run(work))
    assert np.ptp(models, axis=0).max() < 1e-6 and abs(models - 1).max() < 0.2


@pytest.mark.parametrize("end", ["rounds", "leave", "close"])
@pytest.mark.parametrize("method, topology", [("sgd", "complete"), ("sgd", "star"), ("dgd", "ring"), ("dgd", "path")])
@pytest.mark.slow
def test_trainings_in_turn_are_separate_runs(method, topology, end):
    """The slow node changes from run to run. Every second run has other settings and another dimension."""
    rounds = 40 if end == "rounds" else 1000
    simulation = p2popt.simulate(4, method=method, topology=topology, rounds=rounds, latency=0.01)

    def work(swarm, rank):
        results = []
        for run in range(10):
            x, steps = np.zeros(2 + run // 2), 0
            with p2popt.Node(swarm.replace(seed=run // 2), x) as node:
                while node.next() and node.round < 40:
                    x -= 0.5 * (x - run)
                    steps += 1
                    simulation.sleep(3 * (steps == 40 and rank == run % 4))
                simulation.sleep(5 * (rank == run % 4))
                if end == "leave":
                    node.leave()
            results.append((steps, round(x[0], 1)))
        return results

    assert simulation.run(work) == [[(40, run) for run in range(10)]] * 4


def test_a_node_that_has_left_is_told_why_it_waits():
    def work(swarm, rank):
        with p2popt.Node(swarm, np.zeros(2)) as node:
            while node.next() and (rank > 0 or node.round < 3):
                pass
        if rank == 0:
            with pytest.raises(p2popt.Timeout, match="is still in run 1"):
                p2popt.Node(swarm, np.zeros(2)).next()
        return node.round

    assert p2popt.simulate(3, method="sgd", compute=1, rounds=300, connect_timeout=200).run(work) == [3, 300, 300]


@pytest.mark.parametrize("error", [KeyboardInterrupt, SystemExit])
def test_an_interrupted_node_rejoins_its_run(error):
    def work(swarm, rank):
        with contextlib.suppress(error), p2popt.Node(swarm, np.zeros(2)) as node:
            while node.next():
                if (rank, node.round) == (0, 3):
                    raise error
        if rank == 0:
            with p2popt.Node(swarm, np.zeros(2)) as node:
                assert node.next() and node.round >= 3

    p2popt.simulate(3, method="sgd", compute=1, rounds=30).run(work)


def test_a_state_is_bound_to_the_layers():
    def work(swarm, rank):
        with p2popt.Node(swarm, np.zeros(6), layers={"w": [2, 3]}) as node:
            assert node.next() and node.next()
            state = node.state()
        with pytest.raises(p2popt.Refused, match="other settings"):
            p2popt.Node(swarm, np.zeros(6), layers={"w": [3, 2]}, state=state)

    p2popt.simulate(2, method="sgd").run(work)


def test_nodes_with_different_formats_do_not_connect():
    def node(swarm, rank):
        p2popt.Node(swarm, np.zeros(4), layers={"w": [4]}, formats={"w": ["f16", "bf16"][rank]}).next()

    with pytest.raises(p2popt.Error, match="dtype differs"):
        p2popt.simulate(2, method="sgd").run(node)


@pytest.mark.parametrize("latency", [0, 0.01])
@pytest.mark.parametrize(
    "topology, method", [("complete", "sgd"), ("star", "sgd"), ("ring", "sgd"), ("ring", "choco")]
)
def test_parameters_are_unfrozen(topology, method, latency):
    """The mean gradient is the mean rank, 2. The first parameter takes three steps, and the second all six."""
    torch = pytest.importorskip("torch")
    from p2popt.torch import Optimizer

    def work(swarm, rank):
        model = torch.nn.ParameterList(torch.zeros(2) for _ in range(2))
        model[0].requires_grad_(False)
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
        for step in range(6):
            simulation.sleep(rank)
            optimizer.zero_grad()
            model[0].requires_grad_(step >= 3)
            (rank * sum(model).sum()).backward()
            optimizer.step()
        optimizer.leave()
        return optimizer.round, model[0][0].item(), model[1][0].item()

    simulation = p2popt.simulate(5, topology=topology, method=method, compressor="identity", latency=latency)
    assert_allclose(np.mean(simulation.run(work), 0), [6, -6, -12], rtol=1e-6)
    assert simulation.seconds < 30


def play(swarm, rank, **constraints):
    """Solve a game whose mean operator (u + v - 3, v - u - 1) is zero at (1, 2)."""
    z, f = np.zeros(2, np.float32), np.zeros(2, np.float32)
    node = p2popt.Node(
        swarm, z, f, layers={"u": [1], "v": [1]}, kind="variational inequality", smoothness=2, **constraints
    )
    while node.next():
        f[:] = z[0] + z[1] - 2 - rank, z[1] - z[0] - 1
    return z


@pytest.mark.parametrize(
    "constraints, solution",
    [
        ({}, [1, 2]),
        ({"upper": [np.inf, 1]}, [2, 1]),
        ({"lower": 2}, [2, 3]),
        ({"set": "box:lo=0,hi=0.5|none"}, [0.5, 1.5]),
    ],
)
def test_an_own_loop_solves_a_game_on_a_set(constraints, solution):
    with p2popt.simulate(3, method="extragradient", topology="complete", rounds=100, tolerance=0) as simulation:
        assert_allclose(
            simulation.run(lambda swarm, rank: play(swarm, rank, **constraints)), [solution] * 3, atol=1e-5
        )


@pytest.mark.parametrize(
    "bounds, text", [({"lower": [0, 0, 0]}, "shape"), ({"lower": 1, "upper": [1, 0]}, "entry 1")]
)
def test_wrong_bounds_are_refused(bounds, text):
    with pytest.raises(p2popt.InvalidArgument, match=text):
        p2popt.simulate(3, method="extragradient").run(lambda swarm, rank: play(swarm, rank, **bounds))


def test_a_skipped_straggler_ends_with_the_same_checked_point():
    gradients = [0] * 4

    def solve(swarm, rank):
        x, g = np.zeros(3), np.zeros(3)
        node = p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=0.01)
        while node.next():
            g[:] = (x - rank) * [1, 0.1, 0.01]
            gradients[rank] += 1
            simulation.sleep(0.09 * (rank == 3))
        return x, node.verdict.outcome

    with p2popt.simulate(4, straggler_timeout="auto", tolerance=1e-12, latency="1ms", compute="10ms") as simulation:
        results = simulation.run(solve)
    for x, outcome in results:
        assert outcome == "converged" and list(x) == list(results[0][0])
        assert_allclose(x, 1.5, atol=1e-4)
    assert gradients[3] < gradients[1] / 4


@pytest.mark.parametrize("topology", ["ring", "hypercube"])
@pytest.mark.parametrize("game", [False, True])
@pytest.mark.slow
def test_applications_compute_the_probes_of_a_check_at_the_same_time(game, topology):
    """The links take no time, so the run should last as long as one node's calls, although most of them are probes.

    If the levels of the tree took turns with the 24 columns of each Hessian or Jacobian, it would take twice as long.
    """
    matrices, calls = np.random.default_rng(0).random((8, 24, 24)) - 0.4, [0] * 8

    def solve(swarm, rank):
        m = matrices[rank]
        matrix = m - m.T + np.eye(24) / 10 if game else m.T @ m

        def operator(x):
            calls[rank] += 1
            return matrix @ x - rank

        if game:
            return p2popt.solve_vi(operator, np.zeros(24), swarm=swarm).success
        return p2popt.minimize(None, np.zeros(24), jac=operator, swarm=swarm).success

    with p2popt.simulate(8, topology=topology, compute="1ms") as simulation:
        assert all(simulation.run(solve))
    assert max(calls) <= 1000 * simulation.seconds + 0.5 < 1.3 * max(calls)
