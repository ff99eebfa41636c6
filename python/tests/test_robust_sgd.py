"""Robust SGD keeps a network useful while an attacker pushes it steadily along its flat directions."""

import itertools

import numpy as np
import pytest

import p2popt

INPUTS, HIDDEN, CLASSES, SITES, ROWS = 20, 12, 4, 5, 60


def loss_and_gradient(x, rows, labels):
    """A ReLU network without biases, which can fit the training rows exactly."""
    first, second = x[: INPUTS * HIDDEN].reshape(INPUTS, HIDDEN), x[INPUTS * HIDDEN :].reshape(HIDDEN, CLASSES)
    hidden = np.maximum(rows @ first, 0)
    scores = hidden @ second
    logs = scores - np.logaddexp.reduce(scores, 1, keepdims=True)
    errors = (np.exp(logs) - np.eye(CLASSES)[labels]) / len(rows)
    gradients = rows.T @ (errors @ second.T * (hidden > 0)), hidden.T @ errors
    return -logs[np.arange(len(rows)), labels].mean(), np.concatenate(gradients, axis=None)


def held_out_loss(dtype):
    random = np.random.default_rng(0)
    labels = random.integers(CLASSES, size=SITES * ROWS + 1000)
    rows = 0.7 * random.normal(size=(CLASSES, INPUTS))[labels] + random.normal(size=(len(labels), INPUTS))
    x0, push = random.normal(size=(2, (INPUTS + CLASSES) * HIDDEN)) * [[0.3], [1000]]

    def gradient(site):
        batches = itertools.cycle(np.random.default_rng(site).integers(site * ROWS, (site + 1) * ROWS, (2000, 8)))
        return lambda x: loss_and_gradient(x, rows[batch := next(batches)], labels[batch])[1]

    jac = [lambda x: push, *map(gradient, range(1, SITES))]
    result = p2popt.minimize(None, x0, jac=jac, batch=8, dtype=dtype, max_byzantine=1)
    return loss_and_gradient(result.x, rows[-1000:], labels[-1000:])[0]


@pytest.mark.parametrize("dtype", ["f64", "f32"])
@pytest.mark.slow
def test_a_constant_attacker_does_not_ruin_a_network(dtype):
    """The loss is about 0.54 without an attacker, and 1.39 for uniform guessing."""
    assert held_out_loss(dtype) < 0.8


@pytest.mark.parametrize("method", ["byz-ef21", "robust-choco"])
def test_a_resumed_run_continues_with_the_same_pull(method):
    """Robust SGD adds a "pull", a weight decay towards the initial point, while the honest gradients lead back to it.

    The minimum jumps back to that point in round 280, so the pull is active in the checkpoints of round 300.
    """
    states = {}

    def site(swarm, rank):
        x, g = np.zeros(3), np.zeros(3)
        with p2popt.Node(swarm, x, g, state=states.get(rank)) as node:
            while node.next():
                if node.round == 300 and rank not in states:
                    states[rank] = node.state()
                g[:] = x - 5 * (node.round < 280) + np.random.default_rng([rank, node.round]).normal(size=3)
        return x

    settings = dict(max_byzantine=1, method=method, compressor="identity", batch=1, rounds=350)
    whole, resumed = (p2popt.simulate(5, **settings).run(site)[0] for _ in range(2))
    assert resumed == pytest.approx(whole, rel=1e-9)
