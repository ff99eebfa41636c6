#!/usr/bin/python3
"""Early stopping; see p2popt-sgd(7). Usage: early_stop.py [SWARM.yaml KEY]."""

import sys
from functools import partial

import numpy as np

import p2popt

rng = np.random.default_rng(0)
A = rng.normal(size=(320, 100))
b = 2 * A[:, 0] + rng.normal(size=320)
HELD_OUT, PATIENCE, losses = slice(120, None), 20, []


def gradient(rank, x):  # each site has only 30 rows, so the model overfits
    rows = 30 * rank + rng.integers(30, size=8)
    return A[rows].T @ (A[rows] @ x - b[rows]) / 8


def held_out_loss(x):
    return np.mean((A[HELD_OUT] @ x - b[HELD_OUT]) ** 2)


def stop_early(x):  # x is the iterate of this node alone
    losses.append(held_out_loss(x))
    if len(losses) > np.argmin(losses) + PATIENCE:
        raise StopIteration


swarm = p2popt.Swarm.read(*sys.argv[1:]) if sys.argv[1:] else None
jac = partial(gradient, swarm.rank) if swarm else [partial(gradient, rank) for rank in range(4)]
result = p2popt.minimize(None, np.zeros(100), jac=jac, swarm=swarm, batch=8, rounds=2000, callback=stop_early)
print(f"{result.nit} rounds, held-out loss {held_out_loss(result.x)}")
sys.exit(not result.success)
