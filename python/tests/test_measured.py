"""The measured step size of the COLD methods, on sparse data and on data that change."""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

NODES = 4


def one_hot(rows, levels):
    """Returns the column of each field and row, and a rare click for each row. The levels follow a power law."""
    rng, columns, score, dim = np.random.default_rng(4), [], np.zeros(rows), 0
    for count in levels:
        law = 1 / (np.arange(count) + 1.0) ** 1.2
        level = np.searchsorted(np.cumsum(law / law.sum()), rng.random(rows)).clip(0, count - 1)
        score += 0.35 * rng.normal(size=count)[level]
        columns.append(dim + level)
        dim += count
    return np.array(columns), rng.random(rows) < 1 / (1 + np.exp(3 + score.mean() - score))


def regression_gradient(columns, clicks, mean, ridge, x):
    slope = (mean(x[columns].sum(0)) - clicks) / len(clicks)
    return np.bincount(columns.ravel(), np.tile(slope, len(columns)), len(x)) + ridge * x


def fit(columns, clicks, mean, ridge, **swarm):
    """Returns the norm of the gradient of all rows at the model of node 0, after a run without checks."""

    def site(swarm, rank):
        own = slice(rank * len(clicks) // NODES, (rank + 1) * len(clicks) // NODES)
        x, g = np.zeros(columns.max() + 1), np.zeros(columns.max() + 1)
        with p2popt.Node(swarm, x, g, strong_convexity=ridge) as node:
            while node.next():
                g[:] = regression_gradient(columns[:, own], clicks[own], mean, ridge, x)
        return x

    with p2popt.simulate(NODES, topology="complete", **swarm) as sim:
        return np.linalg.norm(regression_gradient(columns, clicks, mean, ridge, sim.run(site)[0]))


def logistic(score):
    return 1 / (1 + np.exp(-score))


@pytest.mark.parametrize("mean", [logistic, np.exp], ids=["logistic", "poisson"])
def test_acold_is_stable_on_one_hot_rows(mean):
    columns, clicks = one_hot(8000, (2, 3, 4, 7, 10, 24, 30, 100, 300, 1000, 2000))
    assert fit(columns, clicks, mean, 1 / 8000, method="acold", rounds=1000) < 1e-6


@pytest.mark.parametrize(
    "method, compressor", [("cold", "qinf:bits=2"), ("cold", "topk:k=10%"), ("dyna-cold", "binary")]
)
def test_cold_is_stable_on_one_hot_rows(method, compressor):
    columns, clicks = one_hot(2000, (2, 3, 4, 7, 10, 24, 30, 100, 300))
    assert fit(columns, clicks, np.exp, 0.01, method=method, compressor=compressor, rounds=800) < 1e-6


CURVATURE = np.array([1.0, 0.3, 0.1])
READINGS = np.array([[1.0, 2, 3], [2, 0, 1], [4, 1, 1], [1, 5, 3]])
JUMP = np.array([[0.0], [8], [0], [0]])


def follow(readings_in, method, rounds):
    """Four sensors fit a common value. readings_in(round, calls) has their readings. Returns all models."""

    def sensor(swarm, rank):
        x, g, calls = np.zeros(3), np.zeros(3), 0
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                calls += 1
                g[:] = CURVATURE * (x - readings_in(node.round, calls)[rank])
        return x

    with p2popt.simulate(NODES, method=method, rounds=rounds, tolerance=0, compute=0.01) as sim:
        return sim.run(sensor)


@pytest.mark.parametrize(
    "method, change", [("cold", 40), ("cold", 70), ("cold", 100), ("acold", 70), ("dyna-cold", 70)]
)
def test_the_swarm_follows_a_change_of_the_data(method, change):
    for x in follow(lambda round, calls: READINGS + JUMP * (round >= change), method, change + 400):
        assert_allclose(x, (READINGS + JUMP).mean(0), atol=1e-6)


def test_the_data_may_change_within_a_round():
    """Some of these changes fall between the gradients of a probe."""
    for change in range(100, 110):
        for x in follow(lambda round, calls: READINGS + JUMP * (calls >= change), "cold", 300):
            assert_allclose(x, (READINGS + JUMP).mean(0), atol=1e-4)


def test_the_data_may_change_in_each_round():
    def readings_in(round, calls):
        return READINGS + JUMP if round >= 200 else READINGS + JUMP * (-1) ** round

    for x in follow(readings_in, "cold", 600):
        assert_allclose(x, (READINGS + JUMP).mean(0), atol=1e-6)
