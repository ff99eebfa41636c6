#!/usr/bin/python3
"""A DC optimal power flow: three regions find the cheapest way to supply a grid of 30 buses.

    power_flow.py                  # all regions in this process

    p2popt init --nodes 3 --output grid
    for i in 0 1 2; do power_flow.py grid/swarm.yaml grid/node-$i.cert_secret & done; wait

The grid and the loads are public, and each region supplies only the costs of its own generators. This does not keep
them secret: the node that computes the Newton steps can infer them from the sums; see p2popt-security(7).
x holds the outputs of the generators in MW, followed by the voltage angles of the buses in radians.
"""

import sys

import numpy as np
from scipy.optimize import LinearConstraint

import p2popt

# Each region is a ring of ten buses with two chords and three generators. Two weak lines lead to the next region.
REGIONS, BUSES = 3, 30
RING = [(k, (k + 1) % 10) for k in range(10)] + [(0, 5), (2, 7)]
INNER = [(first + a, first + b) for first in (0, 10, 20) for a, b in RING]
TIES = [(first + a, (first + b) % BUSES) for first in (0, 10, 20) for a, b in [(4, 11), (8, 16)]]
LIMITS = np.repeat([90.0, 35.0], [len(INNER), len(TIES)])  # MW
SUSCEPTANCES = 400 + 150 * (np.arange(len(LIMITS)) % 7)  # MW per radian
LOADS = 10.0 + 7 * np.arange(BUSES) % 23  # MW
GENERATORS, CAPACITY = [0, 3, 7, 10, 13, 17, 20, 23, 27], 130  # their buses, and the MW of each
COUNT = len(GENERATORS)

INCIDENCE = np.array([np.eye(BUSES)[a] - np.eye(BUSES)[b] for a, b in INNER + TIES])
FLOWS = np.c_[np.zeros((len(LIMITS), COUNT)), SUSCEPTANCES[:, None] * INCIDENCE]
SUPPLY = np.c_[np.eye(BUSES)[:, GENERATORS], np.zeros((BUSES, BUSES))]
CONSTRAINTS = [LinearConstraint(SUPPLY - INCIDENCE.T @ FLOWS, LOADS, LOADS), LinearConstraint(FLOWS, -LIMITS, LIMITS)]
BOUNDS = [(0, CAPACITY)] * COUNT + [(0, 0)] + [(None, None)] * (BUSES - 1)  # bus 0 is the reference for the angles


def cost_of(region):
    """Return the region's function, which gives its hourly cost and the gradient. Real prices would come from a file."""
    prices = np.array([[12, 15, 19], [24, 28, 35], [31, 38, 55]][region])
    own = slice(3 * region, 3 * region + 3)

    def cost(x):
        gradient = np.zeros_like(x)
        gradient[own] = prices + 0.08 * x[own]
        return prices @ x[own] + 0.04 * x[own] @ x[own], gradient

    return cost


def main(*files):
    swarm = p2popt.Swarm.read(*files) if files else None
    costs = cost_of(swarm.rank) if files else [cost_of(region) for region in range(REGIONS)]
    result = p2popt.minimize(
        costs, np.zeros(len(BOUNDS)), jac=True, bounds=BOUNDS, constraints=CONSTRAINTS, swarm=swarm
    )
    prices = -REGIONS * result.multipliers[:BUSES]  # the objective is the mean of the costs
    print(f"{result.message}, after {result.nit} rounds")
    print("outputs in MW:", *result.x[:COUNT].round(2))
    print("congested lines:", *(line for line, price in zip(INNER + TIES, result.multipliers[BUSES:]) if price))
    print(f"prices per MWh: {prices.min():.2f} to {prices.max():.2f}")
    return result


if __name__ == "__main__":
    sys.exit(not main(*sys.argv[1:]).success)
