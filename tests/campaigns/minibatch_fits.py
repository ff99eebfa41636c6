"""Linear models on hard columns for user-defined SGD, as a family of transformed_problems.py.

SciPy fits standardised columns, and p2popt gets others with the same optimal loss. The error is the excess loss, where
the best constant has 1.
"""

import functools

import numpy as np
from scipy import optimize, special

import p2popt

ROWS, NODES, BATCH, PENALTY = 2400, 4, 16, 0.02
LOSSES = [
    (lambda s, y: (s - y) ** 2 / 2, lambda s, y: s - y),
    (lambda s, y: np.logaddexp(0, s) - y * s, lambda s, y: special.expit(s) - y),
]


def least_loss(A, y, pair, lower, penalties):
    """Each coefficient is the difference of two non-negative ones, which makes the 1-norm linear."""
    loss, slope = pair

    def objective(v):
        scores = A @ np.subtract(*np.split(v, 2))
        g = A.T @ slope(scores, y) / len(y)
        return loss(scores, y).mean() + np.tile(penalties, 2) @ v, np.r_[penalties + g, penalties - g]

    bounds = [(0, None)] * len(lower) + [(0, 0 if bound == 0 else None) for bound in lower]
    return optimize.minimize(objective, np.zeros(2 * len(lower)), jac=True, bounds=bounds).fun


def draw_columns(case):
    random = case.random
    Z = random.normal(size=(ROWS, random.integers(60, 150) if "wide" in case else random.integers(3, 25)))
    if "heavy tails" in case:
        Z = np.exp(Z) / 2
    if "dummies" in case:  # all levels, so that they are collinear with the intercept
        Z = np.c_[Z, np.eye(4)[random.choice(4, ROWS, p=[0.5, 0.3, 0.19, 0.01])]]
    return Z


def hard_fit(case):
    random = case.random
    Z, is_logistic = draw_columns(case), random.integers(2)
    loss, slope = LOSSES[is_logistic]
    dim = Z.shape[1]
    scores = Z @ (random.uniform(0.3, 1, dim) * random.choice([-1, 1, 1], dim)) * 2 / dim**0.5
    scores += 0.5 - scores.mean()
    y = 1.0 * (scores + random.logistic(size=ROWS) > 0) if is_logistic else scores + 0.6 * random.normal(size=ROWS)
    has_penalty = "l1" in case
    scales = 10 ** random.uniform(*((-1, 3) if has_penalty else (-3, 3)), dim)
    X = Z if has_penalty else Z + 10 ** random.uniform(-1, 2.5, dim) * (random.random() < 0.5)
    if "correlated" in case and not has_penalty and "bounds" not in case:
        X = X @ (np.linalg.qr(random.normal(size=(dim, dim)))[0] * np.geomspace(1, 1e-2, dim)).T
    A, lower = np.c_[X * scales, np.ones(ROWS)], np.r_[np.full(dim, 0 if "bounds" in case else -np.inf), -np.inf]
    penalties = PENALTY * has_penalty / np.r_[scales, 1]
    best = least_loss(np.c_[Z, np.ones(ROWS)], y, LOSSES[is_logistic], lower, penalties)
    constant = least_loss(A[:, -1:], y, LOSSES[is_logistic], lower[-1:], penalties[-1:])

    def gradient(rows, w):
        rows = rows[random.integers(len(rows), size=BATCH)]
        return A[rows].T @ slope(A[rows] @ w, y[rows]) / BATCH

    sites = np.split(np.argsort(Z[:, 0] + scores) if "sorted" in case else np.arange(ROWS), NODES)
    settings = {"bounds": optimize.Bounds(lower, np.inf)} if "bounds" in case else {}
    settings |= {"set": f"l1:lambda={PENALTY}"} if has_penalty else {}
    start = np.maximum(0.01 * random.normal(size=dim + 1) * ("random start" in case), lower)
    parts = [functools.partial(gradient, rows) for rows in sites]
    result = p2popt.minimize(None, start, jac=parts, batch=BATCH, **settings)
    value = loss(A @ result.x, y).mean() + PENALTY * has_penalty * abs(result.x).sum()
    case.accuracy = 0.05
    return "converged" if result.success else "not converged", (value - best) / (constant - best)


FAMILY = hard_fit, ["correlated", "heavy tails", "dummies", "bounds", "l1", "wide", "sorted", "random start"]
