#!/usr/bin/python3
"""Four sites fit least absolute deviations, a nonsmooth loss, in the three ways of p2popt-verdict(7)."""

from functools import partial

import numpy as np

import p2popt

SITES, ROWS, DIM = 4, 20, 3
random = np.random.default_rng(0)
A = random.normal(size=(SITES, ROWS, DIM))
B = A @ [1.0, -2, 3] + random.standard_t(3, (SITES, ROWS))


def subgradient(i, x):
    return A[i].T @ np.sign(A[i] @ x - B[i]) / ROWS


def smoothed_gradient(i, width, x):
    """Replace |r| with Huber's function, which is quadratic for |r| < width."""
    return A[i].T @ np.clip((A[i] @ x - B[i]) / width, -1, 1) / ROWS


def saddle_operator(i, z):
    """|r| is the maximum of u r over -1 <= u <= 1. z holds x, followed by one u for each row of each site."""
    x, own, f = z[:DIM], slice(DIM + i * ROWS, DIM + (i + 1) * ROWS), np.zeros_like(z)
    f[:DIM], f[own] = A[i].T @ z[own], B[i] - A[i] @ x
    return f / ROWS


# 1. The stochastic method takes subgradients as they are, but does not check its result.
stochastic = p2popt.minimize(None, np.zeros(DIM), jac=[partial(subgradient, i) for i in range(SITES)], batch=1)

# 2. Each smoothed problem is checked, and its solution is the initial point of the next.
start = np.zeros(DIM)
for width in 1e-1, 1e-2, 1e-3:
    smoothed = p2popt.minimize(None, start, jac=[partial(smoothed_gradient, i, width) for i in range(SITES)])
    start = smoothed.x

# 3. The saddle point is exact, but reveals the signs of the residuals to all sites.
bounds = [(None, None)] * DIM + [(-1, 1)] * (SITES * ROWS)
saddle = p2popt.solve_vi([partial(saddle_operator, i) for i in range(SITES)], np.zeros(len(bounds)), bounds=bounds)

for result in stochastic, smoothed, saddle:
    print(f"loss {abs(A @ result.x[:DIM] - B).mean():.8f}, {result.message}")
