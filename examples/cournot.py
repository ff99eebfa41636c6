#!/usr/bin/python3
"""Five firms find their Nash equilibrium. Each one knows only its own costs; see p2popt-vi(7)."""

from functools import partial

import numpy as np

import p2popt

COST, BETA = [10, 8, 6, 4, 2], [1.2, 1.1, 1, 0.9, 0.8]


def margin(i, x):
    """Given the outputs x of all firms, return firm i's marginal cost minus its marginal revenue in entry i."""
    price, f = (5000 / x.sum()) ** (1 / 1.1), np.zeros(5)
    f[i] = COST[i] + (x[i] / 5) ** (1 / BETA[i]) - price * (1 - x[i] / (1.1 * x.sum()))
    return f


market = p2popt.solve_vi([partial(margin, i) for i in range(5)], [10] * 5, bounds=[(0, None)] * 5)
print(market.x.round(2), market.message)
