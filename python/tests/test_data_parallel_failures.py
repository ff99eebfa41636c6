"""DataParallel continues without a node, and a node that returns gets the state of the training."""

import os
import signal

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import Process, context, local_swarm, started
from torch import nn
from training import flat, loss_of, network

import p2popt
from p2popt.torch import DataParallel

STEPS = 60


class Training:
    def __init__(self, swarm, seed=0, registers=True):
        self.rank, module = swarm.rank, network(seed, nn.BatchNorm1d)
        module.table = nn.Parameter(torch.randn(30000), requires_grad=False)  # It needs several rounds.
        self.model = DataParallel(module, swarm)
        self.optimizer = torch.optim.AdamW(self.model.parameters(), lr=0.01)
        self.schedulers = [
            torch.optim.lr_scheduler.MultiStepLR(self.optimizer, [5, 50]),
            torch.optim.lr_scheduler.OneCycleLR(self.optimizer, 0.01, total_steps=10**5),
        ]
        if registers:
            self.model.register(self.optimizer, *self.schedulers)

    def step(self):
        self.optimizer.zero_grad()
        loss_of(self.model, self.rank, self.model.round).backward()
        self.optimizer.step()
        for scheduler in self.schedulers:
            scheduler.step()

    def until(self, steps):
        while self.model.round < steps:
            self.step()
        return self

    def fail(self):
        self.model._backward.link.node.suspend()

    def result(self):
        self.model.leave()
        return [*flat(self.model), self.schedulers[0].last_epoch, self.optimizer.param_groups[0]["lr"]]


def simulated(function, nodes=3):
    return p2popt.simulate(nodes, compute=0.1, latency=0.01, round_timeout=1).run(function)


def are_equal(results):
    return all(np.array_equal(results[0], other) for other in results)


@pytest.mark.parametrize("nodes, failing", [(3, 0), (3, 2), (2, 0)])
def test_a_node_returns_with_the_model_the_optimizer_and_the_schedulers(nodes, failing, caplog):
    def node(swarm, rank):
        if rank != failing:
            return Training(swarm).until(STEPS).result()
        Training(swarm).until(8).fail()
        training = Training(swarm, seed=7)
        assert 8 <= training.model.round < STEPS - 10
        return training.until(STEPS).result()

    assert are_equal(simulated(node, nodes)) and "discards" not in caplog.text and "drift" not in caplog.text


def test_the_leader_fails_while_it_sends_its_state(monkeypatch):
    def attach(node, rank, data, original=p2popt.Node.attach):
        pieces.extend([data] if node.swarm.rank == 0 and len(data) > 30000 else [])
        if len(pieces) == 2 and node.swarm.rank == 0:
            node.suspend()
        original(node, rank, data)

    def node(swarm, rank):
        if rank == 2:
            Training(swarm).until(8).fail()
        if rank > 0:
            return Training(swarm, seed=7 * (rank == 2)).until(STEPS).result()
        with pytest.raises(p2popt.RunEnded):
            Training(swarm).until(STEPS)

    pieces = []
    monkeypatch.setattr(p2popt.Node, "attach", attach)
    assert are_equal(simulated(node)[1:])


def test_nodes_with_different_means_become_equal_again(monkeypatch):
    """This happens if the last message of a node reaches only some of the others."""

    def next(node, original=p2popt.Node.next):
        running = original(node)
        if (node.swarm.rank, node.round) == (1, 9):
            models[1]._backward.link.result.x[0] += 1
        return running

    def node(swarm, rank):
        training = Training(swarm)
        models[rank] = training.model
        return training.until(12).result()

    models = {}
    monkeypatch.setattr(p2popt.Node, "next", next)
    assert are_equal(simulated(node))


def test_a_node_that_returns_without_its_optimizer_is_told_to_register_it(caplog):
    def node(swarm, rank):
        if rank == 1:
            Training(swarm, registers=False).until(8).fail()
        Training(swarm, registers=False).until(STEPS).result()

    simulated(node)
    assert "give all optimizers and schedulers to model.register" in caplog.text


def test_the_mean_is_that_of_the_remaining_nodes():
    def node(swarm, rank):
        model = DataParallel(nn.Linear(1, 1, bias=False), swarm)
        for _ in range(40 if rank == 2 else 42):
            model.zero_grad()
            model(torch.tensor([(1.0, 3.0, 50.0)[rank]])).backward()
        model.leave()
        return model.weight.grad.item()

    assert simulated(node) == pytest.approx([2, 2, 18])


def test_a_killed_process_is_started_again():
    def node(swarm):
        training = Training(swarm).until(5)
        if swarm.rank == 0:
            first = training.model.module[0].bias
            first.register_hook(lambda _: os.kill(os.getpid(), signal.SIGKILL))  # within a round
        while last.value == 0 or training.model.round < last.value:
            training.step()
        return training.result()

    def returning(swarm):
        training = Training(swarm, seed=7)
        last.value = training.model.round + 10
        return training.until(last.value).result()

    last, swarm = context.Value("i", 0), local_swarm(3, part=64, round_timeout=2)
    with started(node, swarm) as nodes:
        nodes[0].join()
        with Process(returning, swarm.replace(rank=0)) as restarted:
            assert are_equal([process.result() for process in (restarted, *nodes[1:])])
