"""Problems of transformed_problems.py in which a small gradient deceives, and honest ones that look similar.

The error is the excess of the objective, relative to its minimum.
"""

import numpy as np
from scipy import optimize, special

import p2popt

NODES, ROWS, ROUNDS = 3, 150, 2000


def solve(case, pair, start, bounds=None):
    """`pair(rows, x)` returns the mean loss of these rows and its gradient. The variables get the units of the case."""
    units = case.scales(len(start))
    case.accuracy = 1e-2

    def site(rank):
        def scaled(z):
            value, gradient = pair(slice(rank, None, NODES), (z * units).astype(case.dtype))
            return value, gradient * units

        return scaled

    pairs = [site(rank) for rank in case.ranks]
    functions, jac = pairs, True
    if "differences" in case:
        functions, jac = [lambda z, f=f: f(z)[0] for f in pairs], None
    elif "no objective" in case:
        functions, jac = None, [lambda z, f=f: f(z)[1] for f in pairs]
    settings = {"method": "acold"} if "acold" in case else {}
    with np.errstate(all="ignore"):
        result = p2popt.minimize(
            functions, start / units, jac=jac, bounds=bounds, rounds=ROUNDS, dtype=case.precision, **settings
        )
    case.rounds = result.verdict.rounds
    return result.x * units, result.verdict.outcome


def fit(case, model, t, truth, start):
    """`model(t, p)` returns the predictions and their Jacobian."""
    y = model(t, truth)[0]
    y = y + 0.02 * y.std() * case.random.normal(size=ROWS)

    def pair(rows, p):
        predictions, jacobian = model(t[rows], p)
        r = predictions - y[rows]
        return r @ r / len(r), 2 * r @ jacobian / len(r)

    best = optimize.least_squares(lambda p: model(t, p)[0] - y, truth).cost * 2 / ROWS
    x, outcome = solve(case, pair, start)
    return outcome, pair(slice(None), x)[0] / best - 1


def plateau(case):
    """A growth curve that is saturated at all times, at the customary initial point."""

    def growth(t, p):
        s = special.expit(p[1] * (t - p[2]))
        return p[0] * s, np.c_[s, p[0] * s * (1 - s) * (t - p[2]), -p[0] * s * (1 - s) * p[1]]

    first, width = case.random.uniform(60, 400), case.random.uniform(40, 200)
    truth = np.array([case.random.uniform(1, 50), 10 / width, first + width / 2])
    return fit(case, growth, first + width * case.random.random(ROWS), truth, np.ones(3))


def saddle(case):
    """A product of two vectors, from 0."""
    random = case.random
    left, right = random.integers(1, 100 if "pad" in case else 6, 2)
    a, b = random.normal(size=(ROWS * 4, left)), random.normal(size=(ROWS * 4, right))
    truth = random.normal(size=left + right)
    y = (a @ truth[:left]) * (b @ truth[left:])

    def pair(rows, x):
        u, v = a[rows] @ x[:left], b[rows] @ x[left:]
        r = u * v - y[rows]
        return r @ r / len(r), 2 * np.r_[(r * v) @ a[rows], (r * u) @ b[rows]] / len(r)

    x, outcome = solve(case, pair, np.zeros(left + right))
    # The problem has other local minima, so only the saddle itself is wrong.
    return outcome, float(not x.any())


def ridge_pair(columns, y, slip=0):
    def pair(rows, w):
        r = columns[rows].astype(w.dtype) @ w - y[rows].astype(w.dtype)
        return r @ r / len(r) + 0.01 * w @ w, 2 * r @ columns[rows].astype(w.dtype) / len(r) + 0.02 * w + slip * w

    return pair


def wrong_gradient(case):
    """The gradient has a further penalty on some entries."""
    random = case.random
    dim = random.integers(130, 400) if "pad" in case else random.integers(2, 60)
    columns = random.normal(size=(4 * dim + 3 - dim % 3, dim))
    y = columns @ random.normal(size=dim) + random.normal(size=len(columns))
    slip = 10 ** random.uniform(-1.5, 0.5) * (np.arange(dim) < random.choice([1, dim]))
    x, outcome = solve(case, ridge_pair(columns, y, slip), np.zeros(dim))
    best = np.linalg.solve(columns.T @ columns / len(y) + 0.01 * np.eye(dim), columns.T @ y / len(y))
    value, least = (ridge_pair(columns, y)(slice(None), w)[0] for w in (x, best))
    return outcome, value / least - 1


def offset(case):
    """A line through times with an offset of up to 3e7 times their range."""
    span = 10 ** case.random.uniform(0, 6)
    origin, u = span * 10 ** case.random.uniform(3, 7.5), case.random.random(ROWS)
    t, y = origin + span * u, 20 + 5 * u + 0.1 * case.random.normal(size=ROWS)

    def pair(rows, w):
        r = w[0] + w[1] * t[rows] - y[rows]
        return r @ r / len(r), 2 * np.r_[r.sum(), r @ t[rows]] / len(r)

    x, outcome = solve(case, pair, np.zeros(2))
    return outcome, pair(slice(None), x)[0] / np.mean((np.polyval(np.polyfit(u, y, 1), u) - y) ** 2) - 1


def honest(case):
    """Least squares with features that resemble a fault: redundant or unused columns, exact fits and warm starts."""
    random = case.random
    columns = random.normal(size=(ROWS, random.integers(2, 7)))
    y = columns @ random.normal(size=columns.shape[1]) + random.normal(size=ROWS) * case.draw_variant("noise", 0.7)
    if case.draw_variant("collinear", 0.5):
        columns = np.c_[columns, columns[:, 0] + columns[:, 1]]
    columns = np.c_[columns, np.zeros((ROWS, 130 if "pad" in case else random.integers(2)))]
    is_bounded, digits = case.draw_variant("bounds", 0.3), 2 if case.draw_variant("rounded", 0.15) else 30
    best = optimize.nnls(columns, y)[0] if is_bounded else np.linalg.lstsq(columns, y, rcond=None)[0]

    def pair(rows, w):
        r = columns[rows].astype(w.dtype) @ w - y[rows].astype(w.dtype)
        return round(float(r @ r / len(r)), digits), 2 * r @ columns[rows].astype(w.dtype) / len(r)

    start = best * case.draw_variant("warm", 0.25)
    x, outcome = solve(case, pair, start, [(0, None)] * len(best) if is_bounded else None)
    return outcome, np.mean((columns @ (x - best)) ** 2) / y.var()


FAMILIES = [
    (plateau, ["ranks", "scale", "acold", "differences", "f32"]),
    (saddle, ["ranks", "scale", "acold", "no objective", "f32", "pad"]),
    (wrong_gradient, ["ranks", "scale", "acold", "f32", "pad"]),
    (offset, ["ranks", "acold", "differences"]),
    (honest, ["ranks", "scale", "acold", "no objective", "f32", "pad"]),
    (honest, ["ranks", "scale", "acold", "no objective", "f32", "pad"]),
]
