"""Fixed-duration rounds in which the application takes local steps. Node 2 is four times slower than the others."""

import itertools

import numpy as np
import pytest

import p2popt

SECONDS = [0.05, 0.05, 0.2]  # of a step
RANDOM = np.random.default_rng(1)
TABLES = [RANDOM.normal(size=(rows, 3)) for rows in (30, 50, 80)]
LABELS = [table @ RANDOM.normal(size=3) for table in TABLES]


def optimum(weights):
    factors = [np.sqrt(weight / len(table)) for weight, table in zip(weights, TABLES)]
    rows, labels = (np.concatenate([f * a for f, a in zip(factors, arrays)]) for arrays in (TABLES, LABELS))
    return np.linalg.lstsq(rows, labels, rcond=None)[0]


BEST = optimum([1, 1, 1])
# The bias of a plain mean of the models, which would weight each node by its number of steps.
PULL = np.linalg.norm(optimum([4, 4, 1]) - BEST)


def gradient(x, rank):
    return TABLES[rank].T @ (TABLES[rank] @ x - LABELS[rank]) / len(LABELS[rank])


def simulate(**settings):
    return p2popt.simulate(3, round_duration="1s", search=False, **settings)


@pytest.mark.parametrize(
    "loop, method",
    [*itertools.product(["gradients", "updates"], ["local-sgd", "scaffold"]), ("reported steps", "local-sgd")],
)
@pytest.mark.slow
def test_the_fast_nodes_do_not_pull_the_result(loop, method):
    rate, distance = (0.005, 0.1 * PULL) if method == "local-sgd" else (0.02, 1e-3 * PULL)
    simulation = simulate(method=method + f":step={rate}" * (loop == "gradients"), rounds=120, tolerance=0)

    def work(swarm, rank):
        x, g = np.zeros(3), np.zeros(3)
        node = p2popt.Node(swarm, x, g if loop == "gradients" else None)
        while node.next():
            while True:
                simulation.sleep(SECONDS[rank])
                g[:] = gradient(x, rank)
                x -= rate * g
                if loop != "reported steps" or node.local_step(rate):
                    break
        return x, node.report

    for seconds, (x, report) in zip(SECONDS, simulation.run(work)):
        assert np.linalg.norm(x - BEST) < distance
        assert report.local_steps == round(120 / seconds) and report.busy == pytest.approx(1)


@pytest.mark.parametrize("settings", [{}, {"compressor": "qinf"}, {"step": 0.05}, {"method": "auto"}])
def test_a_loop_with_exact_gradients_reaches_the_optimum(settings):
    simulation = simulate(**settings)

    def work(swarm, rank):
        x, g = np.zeros(3), np.zeros(3)
        node = p2popt.Node(swarm, x, g)
        while node.next():
            simulation.sleep(SECONDS[rank])
            g[:] = gradient(x, rank)
        return x, node.verdict

    for x, verdict in simulation.run(work):
        assert verdict.outcome == "converged" and x == pytest.approx(BEST, abs=1e-6)


def test_minimize_reaches_the_optimum():
    def work(swarm, rank):
        def value(x):
            return np.mean((TABLES[rank] @ x - LABELS[rank]) ** 2) / 2

        return p2popt.minimize(value, np.zeros(3), jac=lambda x: gradient(x, rank), swarm=swarm)

    for result in simulate(compute=0.1).run(work):
        assert result.success and result.x == pytest.approx(BEST, abs=1e-6)


def test_a_loop_with_minibatches_keeps_local_sgd():
    def result(**settings):
        def work(swarm, rank):
            x, g = np.zeros(3), np.zeros(3)
            node = p2popt.Node(swarm, x, g)
            while node.next():
                g[:] = gradient(x, rank)
            return list(x)

        return simulate(batch=8, step=0.1, compute=0.1, rounds=3, tolerance=0, **settings).run(work)

    assert result() == result(method="local-sgd")


@pytest.mark.parametrize("in_a_mean", [False, True])
def test_a_fixed_number_of_steps_shows_the_wait(in_a_mean):
    """The fast nodes wait for the slow one, so they are busy for 0.05 / 0.2 of the time."""
    simulation = p2popt.simulate(3, method="local-sgd:tau=5", topology="complete", rounds=4)

    def work(swarm, rank):
        node = p2popt.Node(swarm, np.zeros(3))
        while node.next():
            simulation.sleep(SECONDS[rank])
            if in_a_mean:
                node.mean(0)
        return node.report.busy

    assert simulation.run(work) == pytest.approx([0.25, 0.25, 1], abs=0.1)


@pytest.mark.parametrize("compute, steps", [(0.125, 24), (0, 3)])
def test_each_reported_step_takes_the_computing_time_of_the_simulation(compute, steps):
    """Three rounds of 1 s hold 24 steps of 0.125 s. If steps take no time, each round has just one."""

    def work(swarm, _rank):
        node = p2popt.Node(swarm, np.zeros(3))
        while node.next():
            while not node.local_step():
                pass
        return node.report.local_steps

    assert simulate(rounds=3, compute=compute).run(work) == [steps] * 3


def test_a_round_without_work_changes_nothing():
    def work(swarm, _rank):
        x = np.ones(3)
        node = p2popt.Node(swarm, x)
        while node.next():
            node.local_step(0)
        return list(x)

    assert simulate(rounds=3).run(work) == [[1, 1, 1]] * 3


@pytest.mark.parametrize(
    "settings, g, size, message",
    [
        ({"round_duration": 0}, None, 1, "`round-duration` is not set"),
        ({}, np.zeros(3), 1, "expected an application-driven loop without g"),
        ({}, None, -1, "size -1: expected 0 to"),
        ({"method": "diloco:tau=5"}, None, 1, "cannot limit the steps that the application takes"),
    ],
)
def test_a_wrong_local_step_is_refused(settings, g, size, message):
    def work(swarm, _rank):
        node = p2popt.Node(swarm.replace(**settings), np.zeros(3), g)
        node.next()
        node.local_step(size)

    with pytest.raises((p2popt.InvalidArgument, p2popt.NotSupported), match=message):
        simulate(method="local-sgd:step=1").run(work)


def test_nodes_with_other_times_do_not_connect():
    with pytest.raises(p2popt.Refused, match="round-duration"):
        simulate().run(lambda swarm, rank: p2popt.Node(swarm.replace(round_duration=1 + rank), np.zeros(3)).next())


@pytest.mark.parametrize("topology", ["complete", "star", "ring"])
@pytest.mark.parametrize(
    "settings, formats", [({}, {}), ({"chunk_size": "1MB"}, {"first": "bf16", "second": "bf16"})]
)
def test_all_parts_of_a_long_vector_have_the_same_weights(topology, settings, formats):
    """The nodes move by 1, 2 and 4 in each step, and do 20, 20 and 5 steps. The harmonic mean of these is 10."""
    simulation = simulate(rounds=1, topology=topology, **settings)

    def work(swarm, rank):
        x = np.zeros(600_000, np.float32)
        node = p2popt.Node(swarm, x, layers={"first": (300_000,), "second": (300_000,)}, formats=formats)
        while node.next():
            while True:
                simulation.sleep(SECONDS[rank])
                x += 2**rank
                if node.local_step():
                    break
        return x.min(), x.max()

    assert np.ravel(simulation.run(work)) == pytest.approx(10 * (1 + 2 + 4) / 3, rel=0.01 if formats else 1e-6)
