"""Optimizer learns at the rate of its user with every method that it accepts, and names the nodes that a mean lacks."""

import functools
import itertools

import pytest

torch = pytest.importorskip("torch")

import test_own_method  # registers two methods written in Python, so that METHODS includes them
from torch import nn
from training import network, samples, train

import p2popt
from p2popt._library import lib, text
from p2popt.torch import Optimizer

ENTRIES = (lib.p2p_family_entry(lib.P2P_FAMILY_METHOD, index) for index in itertools.count())
METHODS = [text(entry.name) for entry in itertools.takewhile(bool, ENTRIES)]
NOTICE = "its step size replaces the learning rate"


def on_a_fitting_graph(node, method, nodes=2):
    """Return the results of the nodes, or None if the method refuses all graphs."""
    for topology in "complete", "star", "one-peer":
        try:
            return p2popt.simulate(nodes, method=method, topology=topology).run(node)
        except (p2popt.NotSupported, p2popt.InvalidArgument):
            pass
    return None


def loss(model):
    x, y = samples(99, 0, 500)
    return nn.functional.cross_entropy(model(x), y).item()


@functools.cache
def progress(method):
    """Return the least decrease of the loss at a node in 40 steps. None: the method is refused."""

    def node(swarm, rank):
        model = network()
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=0.1), model, swarm)
        train(model, optimizer, rank, range(40))
        optimizer.leave()
        return loss(network()) - loss(model)

    results = on_a_fitting_graph(node, method)
    return results and min(results)


@pytest.mark.parametrize("method", METHODS)
def test_an_accepted_method_lowers_the_loss(method):
    """The threshold is low because methods that send 1 % of the entries, or replace the learning rate,
    start slowly.
    """
    assert progress(method) is None or progress(method) > 0.02


def test_the_usual_methods_are_accepted():
    assert all(map(progress, ["cold", "choco", "sgd", "diloco", "byz-ef21", "robust-choco", "one-peer", "adam"]))


@pytest.mark.parametrize("method", ["ef-sgd", "liec-sgd"])
def test_no_theorem_shortens_the_steps(method):
    """The default must apply the optimizer's whole update, as step=1 does, and not a smaller step size from the
    theory.
    """
    assert progress(method) == progress(method + ":step=1") > 0.5 * progress("sgd")


@pytest.mark.parametrize(
    "method, reason",
    [
        ("choco-gossip", "would ignore the application's updates"),
        ("scafflix:step=1", "needs gradients"),
        *((name, "needs gradients") for name in ("adiana", "canita", "marina", "dasha-page", "3pcv5", "ec-lsvrg")),
    ],
)
def test_a_method_that_cannot_learn_from_updates_is_refused(method, reason):
    with pytest.raises(p2popt.NotSupported, match=f"{reason}.* use method a?cold"):
        p2popt.simulate(2, method=method, topology="complete").run(slide)


def slide(swarm, rank, steps=100, rate=0.01):
    """Return the only weight after `steps` steps that each add `rate` to it. With the defaults, plain SGD gives 1."""
    model = nn.ParameterList([torch.zeros(1)])
    optimizer = Optimizer(torch.optim.SGD(model.parameters(), rate), model, swarm)
    optimizer.connect()
    for _ in range(steps):
        model[0].grad = -torch.ones(1)
        optimizer.step()
    optimizer.leave()
    return model[0].item()


@pytest.mark.parametrize("topology, nodes", [("complete", 4), ("torus", 9)])
def test_max_byzantine_keeps_the_length_of_equal_updates(topology, nodes):
    assert p2popt.simulate(nodes, max_byzantine=1, topology=topology).run(slide) == pytest.approx(
        [1] * nodes, abs=0.02
    )


@pytest.mark.parametrize("method", ["heavy-ball", "nesterov", "squarm", "gmc", "def:up=topk:k=1%", "choco-opt"])
def test_a_momentum_of_the_method_only_delays_the_updates(method):
    """100 steps of 0.01 would reach 1. A momentum of 0.9 lags by 0.9 / (1 - 0.9) = 9 steps."""
    assert on_a_fitting_graph(slide, method) == pytest.approx([0.91] * 2, abs=0.02)


@pytest.mark.parametrize(
    "method",
    ["sgd", "adam", "lamb", "signsgd-mv", "signum", "demo", "onebit-adam", "sketched-ams", "diloco:outer=adam"],
)
def test_a_method_that_ignores_the_learning_rate_says_so(method, caplog):
    """Doubling the learning rate doubles the move of sgd. Every method for which it does not must log the notice."""
    slow, fast = (on_a_fitting_graph(functools.partial(slide, steps=2, rate=rate), method)[0] for rate in (1, 2))
    assert (fast < 1.5 * slow or slow == 0) == (NOTICE in caplog.text) == (method != "sgd")


@pytest.mark.parametrize("tolerate", [0, 1])
def test_a_mean_names_the_nodes_that_it_leaves_out(tolerate, caplog):
    """The nodes average their ranks. Node 4 leaves after two steps, and node 3 skips the fifth mean."""

    def node(swarm, rank):
        model, means = network(norm=nn.BatchNorm1d), []
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=0.1), model, swarm, every=1)
        for step in range(2 if rank == 4 else 6):
            train(model, optimizer, rank, [step])
            if (rank, step) != (3, 4):
                means.append(optimizer.mean(rank).item())
        optimizer.leave()
        return means

    assert p2popt.simulate(5, topology="complete", max_byzantine=tolerate).run(node)[0] == [2, 2, 1.5, 1.5, 1, 1.5]
    warnings = [message.split(": ")[1] for message in caplog.messages if message.startswith("node 0: the mean")]
    assert warnings == [f"the mean leaves out {nodes}" for nodes in ("node 4", "nodes 3, 4", "node 4")]
