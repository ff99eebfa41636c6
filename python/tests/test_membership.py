"""Nodes that pause, leave, fail and return during the training."""

import logging
import os
import signal

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import PATIENCE, Process, context, run, started, wait_until
from torch import nn
from training import accuracy, exact_swarm, flat, momentum, network, train

from p2popt.torch import Optimizer


def replica(swarm, seed=0, **arguments):
    model = network(seed, nn.BatchNorm1d)
    return model, Optimizer(momentum(model), model, swarm, **arguments)


@pytest.mark.parametrize("method, topology", [("sgd", "complete"), ("sgd", "star"), ("choco", "ring")])
def test_nodes_have_different_amounts_of_data(method, topology):
    """Nodes 1 to 3 take 17, 29 and 41 steps. A round has two steps, and the odd last step needs one more round."""

    def node(swarm):
        model, optimizer = replica(swarm, every=2)
        train(model, optimizer, swarm.rank, range(5 + 12 * swarm.rank))
        optimizer.leave()
        return optimizer.round, accuracy(model)

    rounds, accuracies = zip(*run(node, exact_swarm(4, method=method, topology=topology, round_timeout=1000)))
    assert rounds[1:] == (9, 15, 21) and accuracies[3] > 0.9


def test_a_second_training_does_not_join_the_first():
    """Node 1 stays in the first training until node 0 has begun the second and logged that it is waiting."""
    waits = context.Event()

    def node(swarm):
        results = []
        for target in 5.0, -5.0:
            model, steps = nn.Linear(1, 1, bias=False), 0
            optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=0.2), model, swarm)
            while optimizer.round < 30:
                optimizer.zero_grad()
                (model(torch.ones(1)) - target).square().sum().backward()
                optimizer.step()
                steps += 1
            if swarm.rank == 1 and target > 0:
                assert waits.wait(PATIENCE)
            optimizer.leave()
            results.append((steps, round(model.weight.item(), 2)))
            logger = logging.getLogger("p2popt")
            logger.setLevel(logging.INFO)
            logger.addFilter(lambda record: "is still in run" in record.getMessage() and waits.set())
        return results

    assert run(node, exact_swarm()) == [[(30, 5), (30, -5)]] * 2


def test_a_pause_disconnects_no_node():
    """Node 0 pauses for 3 s, which is three times the round timeout."""

    def node(swarm):
        model, optimizer = replica(swarm)
        train(model, optimizer, swarm.rank, range(2))
        end = optimizer.report.seconds + 3
        wait_until(lambda: swarm.rank == 1 or optimizer.report.seconds > end)
        mean = optimizer.mean(swarm.rank).item()
        train(model, optimizer, swarm.rank, range(2))
        optimizer.leave()
        return mean, optimizer.round

    assert run(node, exact_swarm(round_timeout=1, max_round_timeout=1)) == [(0.5, 4)] * 2


@pytest.mark.parametrize("method, topology", [("sgd", "complete"), ("sgd", "star"), ("dgd", "path")])
def test_a_mean_leaves_out_the_nodes_that_do_not_ask(method, topology):
    """In step k, only the ranks k to 3 call `mean`, so they get (k + 3) / 2."""
    arrivals = context.Semaphore(0)

    def node(swarm):
        (model, optimizer), means = replica(swarm), []
        for step in range(4):
            if swarm.rank == 3:  # the other nodes come to each step first
                assert all(arrivals.acquire(timeout=PATIENCE) for _ in range(3))
            else:
                arrivals.release()
            if swarm.rank >= step:
                means.append(optimizer.mean(swarm.rank).item())
            train(model, optimizer, swarm.rank, [step])
        optimizer.leave()
        return means

    means = run(node, exact_swarm(4, method=method, topology=topology))
    assert means == [[1.5, 2, 2.5, 3][: rank + 1] for rank in range(4)]


@pytest.mark.parametrize("connected", [False, True])
def test_ctrl_c_ends_a_wait(connected):
    def node(swarm):
        model, optimizer = replica(swarm)
        train(model, optimizer, swarm.rank, range(connected))
        if swarm.rank == 1:
            signal.pause()
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        signal.setitimer(signal.ITIMER_REAL, 0.3)
        with pytest.raises(KeyboardInterrupt):
            try:
                train(model, optimizer, 0, [1])
            finally:
                optimizer.state_dict()
                optimizer.leave()
        return "interrupted"

    # No timeout ends the wait before the test counts as hung.
    with started(node, exact_swarm(round_timeout=1000, connect_timeout=1000)) as nodes:
        assert nodes[0].result() == "interrupted"


@pytest.mark.parametrize("method, topology", [("sgd", "complete"), ("choco", "ring")])
def test_a_killed_node_returns_with_the_current_model(method, topology):
    missed = context.Event()

    def node(swarm, seed=0, killed=False):
        model, optimizer = replica(swarm, seed)
        first, first_accuracy = optimizer.round, accuracy(model)

        def step(rate, batch):
            """Return True if all four nodes have taken part."""
            optimizer.param_groups[0]["lr"] = rate
            train(model.train(), optimizer, swarm.rank, [batch])
            if killed and (swarm.rank, optimizer.round) == (0, 20):
                os.kill(os.getpid(), signal.SIGKILL)
            return optimizer.mean(swarm.rank) == 1.5

        # The last 160 steps begin when the fourth node is back, however long that takes. Their batches are fixed.
        while not step(0.05 if optimizer.round < 40 else 0, optimizer.round) or optimizer.round < 40:
            if optimizer.round >= 40:
                missed.set()
        for left in range(160, 0, -1):
            assert step(0.05 * left / 200, 200 - left)
        optimizer.leave()
        return first, first_accuracy, accuracy(model), flat(model)

    swarm = exact_swarm(4, method=method, topology=topology, compressor="qinf:bits=4")
    undisturbed = run(node, swarm)[0][2]
    with started(lambda swarm: node(swarm, killed=True), swarm) as nodes:
        assert missed.wait(PATIENCE)
        with Process(node, swarm.replace(rank=0), 7) as restarted:
            first, first_accuracy, accuracies, models = zip(*(n.result() for n in [restarted, *nodes[1:]]))
    assert first[0] >= 40 and first_accuracy[0] > 0.9
    assert accuracies == pytest.approx([undisturbed] * 4, abs=0.005)
    assert np.ptp(models, axis=0).max() <= (0 if method == "sgd" else 0.01)


def test_a_node_that_joins_gets_the_present_constants():
    """A buffer changes from zeros to four ones after start-up. Node 2 must receive the ones when it rejoins."""
    changed, joined = context.Event(), context.Event()

    def node(swarm, late=False):
        model = network()
        model.register_buffer("codebook", torch.zeros(2, 2))
        optimizer = Optimizer(momentum(model), model, swarm)
        optimizer.connect()
        first = model.codebook.sum().item()
        if late:
            joined.set()
        model.codebook.fill_(1)
        while swarm.rank != 2 and not joined.is_set():
            train(model, optimizer, swarm.rank, [0])
            if optimizer.round > 1:
                changed.set()
        optimizer._connection.replica.node.suspend()
        return first

    swarm = exact_swarm(3)
    with started(node, swarm) as nodes:
        assert nodes[2].result() == 0 and changed.wait(PATIENCE)
        with Process(node, swarm.replace(rank=2), True) as late:
            assert late.result() == 4


def test_parameters_are_unfrozen_during_the_training():
    def node(swarm):
        model = network(swarm.rank)
        model[0].requires_grad_(False)
        optimizer = Optimizer(torch.optim.SGD(model[:4].parameters(), lr=0.1), model, swarm)
        train(model, optimizer, swarm.rank, range(3))
        before = flat(model)
        model[0].requires_grad_(True)
        train(model, optimizer, swarm.rank, range(3))
        optimizer.add_param_group({"params": model[5].parameters()})
        train(model, optimizer, swarm.rank, range(3))
        optimizer.leave()
        assert (flat(model) != before).all() and optimizer.round == 9
        return flat(model)

    assert np.ptp(run(node, exact_swarm(3)), axis=0).max() == 0
