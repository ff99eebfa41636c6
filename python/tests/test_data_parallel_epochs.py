"""Nodes with unequal data end with the same model, or say that they do not."""

import pytest

torch = pytest.importorskip("torch")

from torch import nn
from training import hooked

import p2popt


def simulated(function, nodes=2):
    return p2popt.simulate(nodes, compute=0.01, latency=0.01).run(function)


class Site:
    """The optimum of node r has the slope 1 + 2 r. Node r has 20 + 10 r batches."""

    def __init__(self, swarm):
        torch.manual_seed(0)
        self.model, self.sync = hooked(nn.Linear(1, 1), swarm)
        self.optimizer, self.slope = torch.optim.SGD(self.model.parameters(), 0.02), 1 + 2 * swarm.rank
        self.batches = torch.randn(20 + 10 * swarm.rank, 16, 1, generator=torch.Generator().manual_seed(swarm.rank))

    def step(self, x):
        self.optimizer.zero_grad()
        (self.model(x) - self.slope * x).square().mean().backward()
        self.optimizer.step()


def three_epochs(swarm, rank, joins):
    site, means = Site(swarm), []
    for _ in range(3):
        for x in site.sync.join(site.batches) if joins else site.batches:
            site.step(x)
        means.append(float(site.sync.mean(10 * rank)))
    site.sync.leave()
    return site.model.weight.item(), means, site.sync.state_dict()


def test_join_repeats_the_short_loader(caplog):
    """Both nodes take 30 steps per epoch, so their slopes 1 and 3 have equal weight."""
    first, second = simulated(lambda swarm, rank: three_epochs(swarm, rank, True))
    assert first == second == (pytest.approx(2, abs=0.15), [5] * 3, {"round": 90, "epoch": 3})
    assert not caplog.messages


def test_without_join_both_nodes_say_that_they_differ(caplog):
    """The epochs have different lengths, so a mean may lack the other node and differ from 5. Each such
    mean warns.
    """
    first, second = simulated(lambda swarm, rank: three_epochs(swarm, rank, False))
    assert first[0] != second[0]
    for rank, (_, means, _) in enumerate([first, second]):
        own = [message for message in caplog.messages if message.startswith(f"node {rank}")]
        partial = [message for message in own if "the mean" in message and f"nodes {1 - rank}," in message]
        assert len(partial) == sum(mean != 5 for mean in means) > 0
        assert own[-1] not in partial


def test_join_completes_an_accumulation():
    """The loaders have 2 and 7 batches, and a round accumulates 3. Both are therefore repeated up to 9 batches."""

    def node(swarm, rank):
        site, seen = Site(swarm), []
        for count, batch in enumerate(site.sync.join(range(2 + 5 * rank)), 1):
            site.sync.require_backward_grad_sync = count % 3 == 0
            site.model(site.batches[batch]).sum().backward()
            seen.append(batch)
        site.sync.leave()
        return seen, site.sync.round

    assert simulated(node) == [([0, 1] * 4 + [0], 3), ([*range(7), 0, 1], 3)]


def test_a_node_that_returns_has_the_epoch_of_the_swarm():
    """Node 0 restarts in round 12. The run has 12 epochs, each of at least the 5 batches of the longer loader."""

    def node(swarm, rank, fails=True):
        site = Site(swarm)
        while site.sync.epoch < 12:
            for x in site.sync.join(site.batches[: 4 + rank]):
                site.step(x)
                if fails and (rank, site.sync.round) == (0, 12):
                    site.sync.close()
                    return node(swarm, rank, False)
        site.sync.leave()
        return site.model.weight.item(), site.sync.round

    first, second = simulated(node)
    assert first == second and first[1] >= 60


@pytest.mark.parametrize(
    "loader, trains, words",
    [([], True, "yields no batches"), (iter([0]), True, "read repeatedly"), ([0, 1], False, "has no backward pass")],
)
def test_a_loop_over_join_that_would_not_end_is_an_error(loader, trains, words):
    def node(swarm, _rank):
        site = Site(swarm)
        for batch in site.sync.join(loader):
            with site.sync.no_sync():
                trains and site.step(site.batches[batch])

    with pytest.raises(p2popt.Error, match=words):
        simulated(node, 1)


def test_the_mean_keeps_its_shape_and_an_overflow():
    def node(swarm, rank):
        site = Site(swarm)
        with pytest.raises(p2popt.InvalidArgument, match="shapes"):
            site.sync.mean(torch.ones(1 + rank))
        return site.sync.mean(torch.tensor([[rank, torch.inf if rank else 0]])).tolist()

    assert simulated(node) == [[[0.5, torch.inf]]] * 2


def test_weights_that_differ_at_the_end_become_equal_with_a_message(caplog):
    def node(swarm, rank):
        site = Site(swarm)
        site.step(site.batches[0])
        site.model.bias.data += rank
        site.sync.leave()
        return site.model.bias.item()

    assert len(set(simulated(node))) == 1
    assert any(message.startswith("node 1 ended with a different model from node 0") for message in caplog.messages)
