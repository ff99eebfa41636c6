"""A restarted node of Optimizer gets the right state, for about one model's worth of traffic. All runs
are simulated.
"""

import contextlib
import copy
import functools

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from torch import nn
from training import flat, momentum, network, train

import p2popt
from p2popt.torch import DataParallel, Optimizer

MODEL = 4 * 100_000  # bytes, which take 8 s at 400 kbit/s
SPARSE = "topk:k=1%+sign"
SPARSELOCO = dict(method="sparseloco", topology="complete", compressor=SPARSE)


def kill(sync):
    """Imitate a crash, because simulated nodes have no process to kill."""
    if isinstance(sync, Optimizer):
        sync._connection.replica.node.suspend()
    else:
        sync.close()


class Swarm:
    """Four nodes on slow links. `models` holds a hash of each node's weights at the start of each round."""

    def __init__(self, wrapper=Optimizer, **keys):
        self.simulation = p2popt.simulate(4, bandwidth="400kbit", latency="30ms", compute="2s", **keys)
        self.wrapper, self.models = wrapper, [{} for _ in range(4)]

    def life(self, swarm, rounds, seed=1):
        torch.manual_seed(seed)
        model, draws = nn.Linear(1000, 100, bias=False), torch.Generator().manual_seed(swarm.rank)
        optimizer = torch.optim.SGD(model.parameters(), 0.01)
        if self.wrapper is Optimizer:
            sync = optimizer = Optimizer(optimizer, model, swarm)
        else:
            sync = DataParallel(model, swarm)
        while sync.round < rounds:
            loss = model(torch.randn(2, 1000, generator=draws)).square().mean()
            self.models[swarm.rank][sync.round] = hash(flat(model).tobytes())
            optimizer.zero_grad()
            loss.backward()
            optimizer.step()
        return sync

    def sent(self, returning):
        """Return the total traffic in multiples of the model's size. The ranks in `returning` restart with other
        weights.
        """

        def node(swarm, rank):
            if rank in returning:
                kill(self.life(swarm, 3))
                self.simulation.sleep(5)
            sync = self.life(swarm, 24, seed=7 if rank in returning else 1)
            sync.leave()
            return sync.report.bytes_sent

        return sum(self.simulation.run(node)) / MODEL

    def has_one_model(self):
        """Return True if all nodes took part in the last round, and in each round all participants had
        equal weights.
        """
        rounds = [{models[round] for models in self.models if round in models} for round in range(24)]
        return all(23 in models for models in self.models) and all(len(models) <= 1 for models in rounds)


@pytest.mark.parametrize(
    "keys, models",
    [
        (SPARSELOCO, 1),
        ({**SPARSELOCO, "topology": "star"}, 1),
        ({**SPARSELOCO, "method": "diloco"}, 2),  # with the outer momentum
        (dict(wrapper=DataParallel, compressor=SPARSE), 1),
        (dict(method="choco", topology="ring", compressor=SPARSE), 3),  # with the references of two neighbours
        (dict(method="cold", topology="ring", compressor=SPARSE), 5),  # and its own reference for both
    ],
    ids=str,
)
def test_a_return_costs_only_the_state_that_is_lacking(keys, models):
    swarm = Swarm(**keys)
    assert swarm.sent({3}) - Swarm(**keys).sent({}) == pytest.approx(models, abs=0.3)
    assert keys.get("topology") == "ring" or swarm.has_one_model()


@pytest.mark.parametrize("returning", [{0}, {2, 3}, {0, 1}, {0, 1, 3}], ids=str)
def test_any_nodes_return_at_once(returning):
    swarm = Swarm(**SPARSELOCO)
    assert swarm.sent(returning) - Swarm(**SPARSELOCO).sent({}) < len(returning) + 0.3
    assert swarm.has_one_model()


@pytest.mark.parametrize("last", range(4, 10))
def test_a_node_that_returns_too_late_never_trains_its_own_weights(last):
    def node(swarm, rank):
        if rank < 3:
            return nodes.life(swarm, last).leave()
        kill(nodes.life(swarm, 3))
        nodes.simulation.sleep(5)
        with contextlib.suppress(p2popt.Timeout, p2popt.RunEnded):
            nodes.life(swarm, 12, seed=7).leave()

    nodes = Swarm(**SPARSELOCO)
    nodes.simulation.run(node)
    torch.manual_seed(7)
    assert hash(flat(nn.Linear(1000, 100, bias=False)).tobytes()) not in nodes.models[3].values()


def small(method, topology, nodes=4):
    return p2popt.simulate(nodes, method=method, topology=topology, compute=0.1, latency=0.01, round_timeout=1)


@pytest.mark.parametrize("method, topology", [("diloco", "complete"), ("cold", "ring")])
@pytest.mark.parametrize("counts_itself", [False, True])
def test_a_restarted_script_with_its_own_counter_is_warned(counts_itself, method, topology, caplog):
    """A restarted script that counts 40 steps from 0, instead of reading optimizer.round, outlasts the
    other nodes.
    """

    def script(swarm, steps):
        model = network()
        optimizer = Optimizer(momentum(model), model, swarm)
        for step in range(steps):
            train(model, optimizer, swarm.rank, [step])
            if not counts_itself and optimizer.round == steps:
                break
        return optimizer

    def node(swarm, rank):
        if rank == 1:
            kill(script(swarm, 8))
        script(swarm, 40).leave()

    small(method, topology).run(node)
    advice = [message for message in caplog.messages if "optimizer.round" in message]
    expected = ["node 1 jumped from round 0 to round", "node 1 trains alone from round 41,"] * counts_itself
    assert len(advice) == len(expected) and all(map(str.startswith, advice, expected))


# ---- the initial state


@pytest.mark.parametrize("method, topology", [("diloco", "complete"), ("cold", "path"), ("sgd", "star")])
def test_the_weights_of_node_0_win_against_equal_other_ones(method, topology):
    def node(swarm, rank):
        model = network(min(rank, 1))
        Optimizer(momentum(model), model, swarm).connect()
        return np.array_equal(flat(model), start)

    start = flat(network(0))
    assert all(small(method, topology, 5).run(node))


@functools.cache
def checkpoints(method, topology):
    """Return the states of each node after 4 and after 40 rounds."""

    def node(swarm, rank):
        model, states = network(), {}
        optimizer = Optimizer(momentum(model), model, swarm)
        for rounds in 4, 40:
            train(model, optimizer, rank, range(optimizer.round, rounds))
            states[rounds] = copy.deepcopy([model.state_dict(), optimizer.state_dict()])
        return states

    return small(method, topology).run(node)


@pytest.mark.parametrize("method, topology", [("diloco", "complete"), ("cold", "ring"), ("sgd", "star")])
@pytest.mark.parametrize("rounds", [(40, 4, 4, 4), (4, 4, 40, 4), (4, 40, 40, 40)], ids=str)
def test_the_checkpoint_with_the_most_rounds_wins(method, topology, rounds, caplog):
    def node(swarm, rank):
        model = network(rank)
        optimizer = Optimizer(momentum(model), model, swarm)
        for target, state in zip([model, optimizer], copy.deepcopy(states[rank][rounds[rank]])):
            target.load_state_dict(state)
        first = optimizer.round, flat(model)
        while optimizer.round < 60:
            train(model, optimizer, rank, [0])
        optimizer.leave()
        return first

    def weights(count):
        (model := network()).load_state_dict(states[rounds.index(40)][count][0])
        return flat(model)

    states = checkpoints(method, topology)
    for round, first in small(method, topology).run(node):
        assert round >= 40 and np.linalg.norm(first - weights(40)) < 0.3 * np.linalg.norm(weights(4) - weights(40))
    assert caplog.text.count("covers 4 rounds, so it takes the model of a node that completed 40") == rounds.count(4)
