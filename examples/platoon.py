#!/usr/bin/python3
"""Distributed model predictive control of a vehicle platoon; see p2popt-coupled(7).

Positions are deviations from each car's place in the formation. Each car plans its next positions under an
acceleration limit, using a copy of the plan of the car in front. All cars then apply the first step of their plans
and plan again, warm-started from the previous plans.
"""

import numpy as np
from scipy.optimize import lsq_linear

import p2popt

HORIZON, STEP, LIMIT, EFFORT = 8, 0.5, 1.0, 0.1  # steps, seconds, m/s^2, weight of the acceleration
RESPONSE = STEP**2 * np.tri(HORIZON) @ np.tri(HORIZON)  # maps accelerations to positions


def coasting(position, speed):
    return position + speed * STEP * np.arange(1, HORIZON + 1)


def car(rank, position, speed):
    """Return a car's problem. x holds its plan, then that of the car in front. The leader tracks position 0."""
    drift, follows = coasting(position, speed), rank > 0

    def solve(w, t):
        # Eliminate the copy, whose optimum is a weighted mean of its target and this car's plan. What remains is a
        # bounded least-squares problem in the accelerations.
        own, copy = slice(HORIZON), slice(HORIZON, None)
        pull, ahead = (w[copy] / (1 + w[copy]), t[copy]) if follows else (1, 0)
        weight = w[own] + pull
        target = (w[own] * t[own] + pull * ahead) / weight
        matrix = np.vstack([np.sqrt(weight)[:, None] * RESPONSE, np.sqrt(EFFORT) * np.eye(HORIZON)])
        wanted = np.r_[np.sqrt(weight) * (target - drift), np.zeros(HORIZON)]
        plan = drift + RESPONSE @ lsq_linear(matrix, wanted, (-LIMIT, LIMIT), "bvls").x
        return np.r_[plan, (plan + w[copy] * t[copy]) / (1 + w[copy])] if follows else plan

    copies = [(HORIZON + k, rank - 1, k) for k in range(HORIZON) if follows]
    dim = HORIZON + len(copies)
    return p2popt.CoupledProblem(dim, solve, shared=dim, copies=copies)


def plan(positions, speeds, start):
    """Return the accelerations, and the warm start for the next step.

    Only a successful run has a feasible plan. After any other, the cars coast, and the next run starts cold.
    """
    cars = [car(rank, *state) for rank, state in enumerate(zip(positions, speeds))]
    results = p2popt.solve_coupled(cars, start=start, topology="path", rounds=2000, tolerance=1e-6)
    if not all(result.verdict.success for result in results):
        return 0, None
    return np.array([result.x[0] for result in results] - positions - STEP * speeds) / STEP**2, results


if __name__ == "__main__":
    positions, speeds, start = np.array([1.5, -2.0, 0.5, 2.5]), np.zeros(4), None
    for step in range(1, 9):
        accelerations, start = plan(positions, speeds, start)
        speeds = speeds + STEP * accelerations
        positions = positions + STEP * speeds
        print(f"{step * STEP:.1f} s:", *(f"{position:9.5f}" for position in positions))
