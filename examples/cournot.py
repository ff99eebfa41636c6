#!/usr/bin/python3
"""Five firms find their Nash equilibrium. Each one knows only its own costs; see p2popt-own-game(7)."""

import numpy as np

import p2popt

COST, BETA = [10, 8, 6, 4, 2], [1.2, 1.1, 1, 0.9, 0.8]


def firm(swarm, i):
    x, g = np.full(5, 10.0), np.zeros(5)  # the outputs of all firms
    with p2popt.Node(swarm, x, g, game=True, lower=0) as node:
        while node.next():
            price = (5000 / x.sum()) ** (1 / 1.1)
            g[:] = 0  # entry i is the marginal cost minus the marginal revenue
            g[i] = COST[i] + (x[i] / 5) ** (1 / BETA[i]) - price * (1 - x[i] / (1.1 * x.sum()))
    return x, node.verdict


outputs, verdict = p2popt.simulate(5, method="cold-vi", topology="ring").run(firm)[0]
print(outputs.round(2), verdict)
