"""Nonlinear least-squares fits for transformed_problems.py, with terms that saturate and parameters in mixed units.

A step that is too long in one parameter lands on a plateau, where the gradient vanishes, or in another valley. The
error compares the loss with the one that SciPy reaches from the same rough guess.
"""

import numpy as np
from scipy import optimize, special


def growth(t, height, rate, middle):
    rise = special.expit(rate * (t - middle))
    slope = height * rise * (1 - rise)
    return height * rise, [rise, slope * (t - middle), -slope * rate]


def bump(t, height, sharpness, middle):
    u = (t - middle) * sharpness
    shape = np.exp(-u * u)
    return height * shape, [shape, -2 * height * shape * u * (t - middle), 2 * height * shape * u * sharpness]


def decay(t, height, rate):
    shape = np.exp(np.minimum(-rate * t, 50))
    return height * shape, [shape, -height * shape * t]


def saturation(t, height, rate):
    shape = np.tanh(rate * t)
    return height * shape, [shape, height * (1 - shape * shape) * t]


# The terms of each curve, with their rates and positions on a time axis from 0 to 1.
CURVES = [
    [(growth, 20, 0.4)],
    [(growth, 36, 0.25), (bump, 15, 0.7)],
    [(growth, 30, 0.25), (growth, 25, 0.7)],
    [(bump, 10, 0.3), (bump, 12, 0.65)],
    [(decay, 6), (bump, 12, 0.6)],
    [(saturation, 8), (bump, 14, 0.65)],
]


def curve_fit(case):
    """Each site has one part of the time axis, unless the rows are shuffled."""
    random = case.random
    terms = CURVES[random.integers(len(CURVES))]
    duration, height = 10 ** random.uniform(-3, 4, 2) if "units" in case else (60, 2500)
    t = duration * (random.random(120) if "shuffled" in case else np.linspace(0, 1, 120))
    units = [np.array([height, 1 / duration, duration])[: len(term)] for term in terms]
    truth = [unit * [random.uniform(0.3, 1), *term[1:]] for unit, term in zip(units, terms)]
    ends = np.cumsum([len(part) for part in truth])[:-1]

    def model(p, rows):
        parts = [term[0](t[rows], *own) for term, own in zip(terms, np.split(p, ends))]
        return sum(value for value, _ in parts), np.column_stack([c for _, columns in parts for c in columns])

    every, truth = np.arange(len(t)), np.concatenate(truth)
    y = model(truth, every)[0] + 0.01 * height * random.normal(size=len(t))
    start = truth * np.exp((0.2 if "rough" in case else 0.1) * random.normal(size=len(truth)))
    sites = np.split(every, len(case.ranks))

    def loss(p, rows):
        return np.sum((model(p, rows)[0] - y[rows]) ** 2) / 2

    def gradient(rank, p):
        value, jacobian = model(p, sites[rank])
        return jacobian.T @ (value - y[sites[rank]])

    objective = (lambda rank, p: loss(p, sites[rank])) if "objective" in case else None
    best = optimize.least_squares(lambda p: model(p, every)[0] - y, start, x_scale=truth).cost
    x, outcome = case.solve(gradient, start, objective=objective)
    return outcome, loss(x, every) / best - 1


FAMILY = curve_fit, ["units", "shuffled", "rough", "objective", "f32"]
