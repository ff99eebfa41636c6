"""The centre of a star, and nodes that leave or return, on the virtual clock."""

import logging

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from torch import nn
from training import flat, network, train

import p2popt
from p2popt.simulation import _Scheduler
from p2popt.torch import Optimizer


@pytest.fixture(autouse=True)
def deadline(monkeypatch):
    """Fail the test on a deadlock, in which keep-alive messages would otherwise keep the simulation
    running for ever.
    """
    wait = _Scheduler.wait

    def limited(self):
        assert self.now < 300, "deadlock"
        wait(self)

    monkeypatch.setattr(_Scheduler, "wait", limited)


def simulate(nodes, topology, method="sgd", **settings):
    settings = {"compressor": "identity", "latency": 0.01, "rounds": 1000, **settings}
    return p2popt.simulate(nodes, topology=topology, method=method, **settings)


def replica(swarm, seed=0, norm=nn.BatchNorm1d):
    model = network(seed, norm)
    return model, Optimizer(torch.optim.SGD(model.parameters(), lr=0.1), model, swarm)


def train_and_leave(simulation, steps, norm=nn.BatchNorm1d):
    """Return the last rounds and the models."""

    def work(swarm, rank):
        model, optimizer = replica(swarm, norm=norm)
        optimizer.connect()
        train(model, optimizer, rank, range(steps[rank]))
        optimizer.leave()
        return optimizer.round, flat(model)

    return zip(*simulation.run(work))


@pytest.mark.parametrize("skips", [0, 1, 2])
@pytest.mark.parametrize("late", [0, 3])
def test_means_continue_when_workers_return_in_different_rounds(skips, late):
    """The centre restarts while the workers compute, and then skips `skips` calls of `mean`.

    The last mean must again include all four ranks, and nobody may have waited for the round timeout of 100 s.
    """
    simulation = simulate(4, "star", round_timeout=100)

    def work(swarm, rank):
        node = p2popt.Node(swarm, np.zeros(4))
        while node.next() and node.round < 12:
            mean = node.mean(rank)
            if node.round == 4 and rank == 0:
                simulation.sleep(1)
                node.suspend()
                node = p2popt.Node(swarm, np.zeros(4))
                for _ in range(skips):
                    node.next()
            elif node.round == 4:
                simulation.sleep(2 + late * rank)
        return mean

    assert simulation.run(work) == [1.5] * 4 and simulation.seconds < 30


@pytest.mark.parametrize("norm", [nn.Identity, nn.BatchNorm1d])
@pytest.mark.parametrize("restarts", [True, False])
def test_workers_wait_for_a_centre_that_has_suspended_its_node(restarts, norm):
    simulation = simulate(3, "star", connect_timeout=50)

    def work(swarm, rank):
        model, optimizer = replica(swarm, norm=norm)
        train(model, optimizer, rank, range(3))
        if rank == 0:
            optimizer._connection.replica.node.suspend()
            simulation.sleep(20 if restarts else 100)
            model, optimizer = replica(swarm, 7, norm)
        while optimizer.round < 12:
            train(model, optimizer, rank, [optimizer.round])
        optimizer.leave()
        return flat(model)

    if restarts:
        assert np.ptp(simulation.run(work), axis=0).max() == 0
    else:
        with pytest.raises(p2popt.Timeout, match="none has rejoined in 50 s"):
            simulation.run(work)


def test_a_mean_does_not_wait_for_distant_nodes_that_have_left():
    simulation = simulate(5, "ring", "choco")

    def work(swarm, rank):
        node = p2popt.Node(swarm, np.zeros(4))
        node.next()
        if rank == 4:
            simulation.sleep(1)
            assert node.mean(rank) == 4
        node.next()

    simulation.run(work)
    assert simulation.seconds < 5  # the timeout of a silent neighbour is longer


@pytest.mark.parametrize("steps", [(6, 6, 6), (0, 6, 6), (2, 6, 4), (6, 2, 4)], ids=str)
@pytest.mark.parametrize("method", ["sgd", "diloco", "streaming-diloco", "adam:step=0.01"])
@pytest.mark.parametrize("norm", [nn.Identity, nn.BatchNorm1d])
def test_the_centre_ends_with_the_model_of_the_last_node(steps, method, norm):
    rounds, models = train_and_leave(simulate(3, "star", method), steps, norm)
    assert rounds == (6, *steps[1:])
    assert all(np.array_equal(model, models[0]) for model, last in zip(models, rounds) if last == 6)


@pytest.mark.parametrize(
    "method, compressor", [("sgd", "identity"), ("diloco", "identity"), ("sparseloco", "topk:k=10%")]
)
def test_a_centre_without_data_does_not_count(method, compressor):
    """Node 0 leaves after two steps. As the centre of a star it must keep relaying, but without weight in the mean,
    so the result equals that on a complete graph.
    """
    star, complete = (
        list(train_and_leave(simulate(3, topology, method, compressor=compressor), (2, 6, 6)))[1][1]
        for topology in ("star", "complete")
    )
    assert star == pytest.approx(complete, abs=1e-6)


@pytest.mark.parametrize("checkpoint", [False, True])
@pytest.mark.parametrize(
    "method, topology, restarted",
    [
        ("sgd", "complete", 0),
        ("diloco", "complete", 1),
        ("sgd", "star", 0),
        ("diloco", "star", 1),
        ("sgd", "ring", 1),
        ("choco", "ring", 1),
    ],
)
def test_the_first_gradient_of_a_restarted_node_is_at_the_current_model(method, topology, restarted, checkpoint):
    """All entries increase in each round, so their value shows the age of a model."""
    simulation = simulate(4, topology, method, compute=1)

    def work(swarm, rank):
        x, points = np.zeros(4), {}
        node = p2popt.Node(swarm, x)
        while node.next() and node.round < 30:
            points[node.round] = x[0]
            if node.round == 2:
                state = node.state() if checkpoint else None
            if node.round == 20 and rank == restarted:
                node.suspend()
                node, points = p2popt.Node(swarm, x := np.zeros(4), state=state), {}
            elif node.round == 20:
                simulation.sleep(1)
            x += node.round > 0
        return points

    points = simulation.run(work)
    first, other = min(points[restarted]), points[2]
    assert other[first] >= other[20] and other[29] > other[first]
    assert points[restarted][first] == pytest.approx(other[first], abs=4 if method == "choco" else 0)


@pytest.mark.parametrize("aggregator", ["mean", "trimmed-mean:f=1"])
def test_a_restarted_node_does_not_wait_for_a_node_that_left_before(aggregator):
    """Node 3 leaves, and node 0 restarts. It joins within the 14 remaining rounds, and then finishes alone."""
    simulation = simulate(4, "complete", "dqsgd", aggregator=aggregator, compute=1)

    def work(swarm, rank):
        node, rounds = p2popt.Node(swarm, np.zeros(4)), []
        while node.next() and node.round < (25, 20, 20, 4)[rank]:
            rounds.append(node.round)
            if (node.round, rank) == (6, 0):
                node.suspend()
                simulation.sleep(2.5)
                node, rounds = p2popt.Node(swarm, np.zeros(4)), []
        node.close()
        return rounds

    rounds = simulation.run(work)[0]
    assert rounds[0] < 16 and rounds[-1] == 24


@pytest.mark.parametrize("delay", [0.4, 1, 1.5])
def test_a_node_that_has_just_joined_knows_the_age_of_its_model(delay):
    """Nodes 0 and 2 restart in round 40. Node 2 has a checkpoint from round 2, and may get its model from node 0.

    x grows by 1 per round, so a value far below 40 would show that a stale model was used.
    """
    simulation = simulate(3, "complete", "choco", latency=0.2, compute=0.5)

    def work(swarm, rank):
        node, state, lowest = p2popt.Node(swarm, x := np.zeros(4)), None, None
        while node.next() and node.round < 60:
            if lowest is not None:
                lowest = min(lowest, x[0], node.round)
            elif (node.round, rank) == (2, 2):
                state = node.state()
            elif node.round == 40 and rank != 1:
                node.suspend()
                simulation.sleep(delay * rank / 2)
                node, lowest = p2popt.Node(swarm, x := np.zeros(4), state=state), np.inf
                continue
            x += 1
        return lowest

    assert min(simulation.run(work)[::2]) > 35


@pytest.mark.parametrize("restarted", [0, 1])
@pytest.mark.parametrize(
    "topology, method, compressor", [("star", "rand-mcm", "randk:k=50%"), ("ring", "streaming-diloco", "identity")]
)
def test_a_common_model_reaches_the_optimum_after_a_restart(topology, method, compressor, restarted):
    simulation, optima = simulate(4, topology, method, compressor=compressor, compute=0.01, rounds=300), np.eye(4, 8)

    def work(swarm, rank):
        x, g, fails = np.zeros(8), np.zeros(8), True
        node = p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1)
        while node.next():
            g[:] = x - optima[rank]
            if fails and (node.round, rank) == (20, restarted):
                node.suspend()
                node, fails = p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1), False
            elif node.round == 20:
                simulation.sleep(1)
        return x

    assert np.array(simulation.run(work)) == pytest.approx(np.tile(optima.mean(0), (4, 1)), abs=1e-6)


@pytest.mark.parametrize("restarted", range(3))
def test_a_restarted_optimizer_connects_with_the_current_model(restarted):
    simulation = simulate(3, "complete", compute=1)

    def work(swarm, rank):
        (model, optimizer), models = replica(swarm), {}
        while optimizer.round < 12:
            if (optimizer.round, rank) == (3, restarted):
                optimizer._connection.replica.node.suspend()
                (model, optimizer), models = replica(swarm, 7), {}
                optimizer.connect()
            models[optimizer.round] = flat(model)
            train(model, optimizer, rank, [optimizer.round])
        return models

    models = simulation.run(work)
    assert all(np.array_equal(model, models[restarted - 1][round]) for round, model in models[restarted].items())


@pytest.mark.parametrize(
    "method, topology, steps",
    [("sgd", "complete", (2, 4, 6)), ("sgd", "star", (2, 4, 6, 8)), ("choco", "ring", (2, 2, 2, 6, 8, 8))],
)
def test_an_orderly_leave_is_no_warning(method, topology, steps, caplog):
    train_and_leave(simulate(len(steps), topology, method), steps)
    assert [record.getMessage() for record in caplog.records if record.levelno >= logging.WARNING] == []


def test_a_robust_swarm_continues_without_a_node_that_pauses():
    simulation = simulate(4, "complete", "dqsgd", aggregator="trimmed-mean:f=1", compute=1, max_round_timeout=10)

    def work(swarm, rank):
        (model, optimizer), models = replica(swarm), {}
        while optimizer.round < 50:
            models[optimizer.round] = flat(model)
            simulation.sleep(30 * ((optimizer.round, rank) == (5, 1)))
            train(model, optimizer, rank, [optimizer.round])
        return models

    models = simulation.run(work)
    assert len(models[0]) == 50 and 6 not in models[1]
    assert all(np.array_equal(models[1][round], models[0][round]) for round in range(25, 50))
