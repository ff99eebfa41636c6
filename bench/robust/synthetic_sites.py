"""Synthetic IID and non-IID sites for poisoned_sites.py, with their exact objectives and three ways to poison one.

The error of a model is its excess loss on the honest sites' rows: 0 at their optimum, 1 for their best constant.
"""

import numpy as np
from scipy.special import expit, logsumexp, softmax

PENALTY = {"linear": 0, "logistic": 0, "softmax": 1e-3}  # the defaults of `p2popt run`
MODELS = ("linear", "logistic", "softmax")
SPLITS = ("iid", "dir0.5", "dir0.1", "shift", "wide", "concept")
SIZES = (5, 6, 7, 8, 10)
UNITS = (100, 2.54, 10, 0.01, 1000, 2.2)


def population(model, random, rows=30000):
    """Correlated features on their own scales. No model is exactly right: classes have two clusters, and y bends."""
    d, classes = (8, 4) if model == "softmax" else (12, 2)
    mix = np.eye(d) + 0.3 * random.normal(size=(d, d))
    if model == "linear":
        z = random.normal(size=(rows, d))
        score = z @ random.normal(size=d) / np.sqrt(d)
        y = score + 0.15 * score**2 + random.uniform(0.4, 1) * score.std() * random.normal(size=rows)
        group = np.searchsorted(np.quantile(y, [0.25, 0.5, 0.75]), y)
    else:
        y = group = random.integers(classes, size=rows)
        centres = random.normal(size=(classes, 1, d)) * random.uniform(1.1, 1.8) + 0.7 * random.normal(
            size=(classes, 2, d)
        )
        z = centres[y, random.integers(2, size=rows)] / np.sqrt(d) + random.normal(size=(rows, d))
    a = z @ mix
    return (a / a.std(0) + random.uniform(0, 4, d)) * 10 ** random.uniform(-1, 1.5, d), y, group


def split(a, y, group, n, kind, random, rows=(250, 350)):
    """Label skew draws each site's shares of the classes, or of the quartiles of y. `shift` selects rows by their
    features and adds an instrument offset and gain. `concept` gives each site its own rotation of the features."""
    k, d, sd, mean = group.max() + 1, a.shape[1], a.std(0), a.mean(0)
    while True:
        shares = random.dirichlet([float(kind[3:])] * k, n) if kind.startswith("dir") else np.full((n, k), 1 / k)
        if shares[:-1].mean(0).min() > 0.04:
            break
    parts = []
    for share in shares:
        p = (share / np.bincount(group))[group] if kind.startswith("dir") else np.ones(len(y))
        if kind == "shift":
            p = np.exp(np.clip((a - mean) / sd @ random.normal(size=d) * 0.8 / np.sqrt(d), -4, 4))
        take = random.choice(len(y), random.integers(*rows), p=p / p.sum())
        part = a[take]
        if kind == "shift":
            part = mean + (part - mean) * np.exp(0.15 * random.normal(size=d)) + 0.3 * sd * random.normal(size=d)
        if kind == "concept":
            part = mean + (part - mean) / sd @ (np.eye(d) + 0.4 * random.normal(size=(d, d)) / np.sqrt(d)) * sd
        parts.append((part, y[take]))
    return parts


class Swarm:
    """Sites in coordinates that standardise the honest rows. The last `bad` sites are not honest."""

    def __init__(self, model, parts, bad, classes=None):
        self.model, self.parts, self.n, self.bad = model, parts, len(parts), bad
        pooled = np.vstack([a for a, _ in parts[: self.n - bad]])
        self.mean, self.sd = pooled.mean(0), pooled.std(0)
        self.sd[self.sd == 0] = 1
        self.a = [np.c_[(a - self.mean) / self.sd, np.ones(len(a))] for a, _ in parts]
        self.y = [y for _, y in parts]
        self.k = classes or (int(max(y.max() for y in self.y)) + 1 if model == "softmax" else 1)
        self.rows = np.array([len(y) for y in self.y], float)
        self.free = np.tile(np.arange(pooled.shape[1] + 1) == pooled.shape[1], self.k)  # the intercepts
        self.dim = len(self.free)
        self.honest = (np.arange(self.n) < self.n - bad) * 1.0
        self.best = self.fit(self.honest)
        self.least = self.loss(self.best, self.honest)
        self.scale = self.constant(self.honest) - self.least

    def site(self, i, x, order=2):
        """The summed loss of one site, with its gradient and Hessian."""
        a, y, ridge = self.a[i], self.y[i], self.rows[i] * PENALTY[self.model] * ~self.free
        s = a @ x.reshape(self.k, -1).T
        if self.model == "softmax":
            value = (logsumexp(s, 1) - s[np.arange(len(y)), y]).sum()
        else:
            s = s[:, 0]
            value = ((s - y) ** 2).sum() / 2 if self.model == "linear" else (np.logaddexp(0, s) - y * s).sum()
        value += ridge @ x**2 / 2
        if order == 0:
            return value
        if self.model == "softmax":
            p = softmax(s, 1)
            g, b = ((p - np.eye(self.k)[y]).T @ a).ravel(), (p[:, :, None] * a[:, None]).reshape(len(y), -1)
            h, m = -b.T @ b, a.shape[1]
            for c in range(self.k):
                h[c * m : c * m + m, c * m : c * m + m] += b[:, c * m : c * m + m].T @ a
            h += np.outer(self.free, self.free) * self.rows[i] * 1e-3  # the common intercept has no effect
        else:
            p = s if self.model == "linear" else expit(s)
            g, h = a.T @ (p - y), a.T @ a if self.model == "linear" else a.T * (p * (1 - p)) @ a
        return value, g + ridge * x, h + np.diag(ridge + 1e-9)

    def stats(self, x):
        return [np.array(column) for column in zip(*(self.site(i, x) for i in range(self.n)))]

    def loss(self, x, w):
        return sum(w[i] * self.site(i, x, 0) for i in range(self.n) if w[i])

    def constant(self, w):
        y = np.concatenate([y for y, keep in zip(self.y, w) if keep])
        counts = None if self.model == "linear" else np.unique(y, return_counts=True)[1]
        return len(y) * y.var() / 2 if counts is None else -counts @ np.log(counts / len(y))

    def fit(self, w, x=None):
        x = np.zeros(self.dim) if x is None else x
        for _ in range(60):
            f, g, h = (np.tensordot(w, t, 1) for t in self.stats(x))
            step, t = -np.linalg.solve(h, g), 1
            if -g @ step < 1e-6:
                break
            while t > 1e-6 and self.loss(x + t * step, w) > f + 1e-4 * t * g @ step:
                t /= 2
            x = x + t * step
        return x

    def error(self, x):
        return max(0, (self.loss(x, self.honest) - self.least) / self.scale)


def corrupt(model, parts, attack, random, unit=100, target=0.1):
    """Replace the last site's file. `tailored` has wide features, and labels from a wrong model that is chosen so
    that the pooled fit has the error `target`, which the default tolerance accepts."""
    a, y = parts[-1]
    if attack == "labels":
        centre = np.concatenate([y for _, y in parts]).mean()
        classes = int(max(y.max() for _, y in parts)) + 1
        return parts[:-1] + [(a, 2 * centre - y if model == "linear" else (y + 1) % classes)]
    clean = Swarm(model, parts, 1)
    if attack == "unit":
        column = np.abs(clean.best.reshape(clean.k, -1)[:, :-1]).sum(0).argmax()
        return parts[:-1] + [(a * np.where(np.arange(a.shape[1]) == column, unit, 1), y)]
    if attack != "tailored":
        return parts
    pooled = np.vstack([a for a, _ in parts[:-1]])
    wide = clean.mean + 3 * (pooled[random.choice(len(pooled), len(y))] - clean.mean)
    z, way = np.c_[(wide - clean.mean) / clean.sd, np.ones(len(y))], random.normal(size=clean.dim)
    noise = random.gumbel(size=(len(y), clean.k)) if model == "softmax" else random.logistic(size=(len(y), 1))
    low, high = 1e-3, 10
    for _ in range(8):
        t = np.sqrt(low * high)
        s = z @ (clean.best + t * way).reshape(clean.k, -1).T
        labels = (
            s[:, 0]
            if model == "linear"
            else (s + noise).argmax(1)
            if model == "softmax"
            else (s + noise > 0)[:, 0] * 1
        )
        trial = Swarm(model, parts[:-1] + [(wide, labels)], 1)
        low, high = (t, high) if trial.error(trial.fit(np.ones(trial.n), trial.best)) < target else (low, t)
    return trial.parts


def widen(model, parts, random, factor=5):
    """Give the first site features of a much wider range, with labels from the model that the others fit."""
    others, a = Swarm(model, parts[1:], 0), parts[0][0]
    a = others.mean + factor * (a - others.mean)
    s = np.c_[(a - others.mean) / others.sd, np.ones(len(a))] @ others.best.reshape(others.k, -1).T
    if model == "linear":
        y = s[:, 0] + np.sqrt(2 * others.least / others.rows.sum()) * random.normal(size=len(a))
    else:
        y = (
            (s + random.gumbel(size=s.shape)).argmax(1)
            if model == "softmax"
            else (s[:, 0] + random.logistic(size=len(a)) > 0) * 1
        )
    return [(a, y)] + parts[1:]


def make(model, kind, attack, seed, sites=None):
    """All attacks of a seed share the honest sites, and `none` is the same swarm without the attacker's site.

    If `sites` is given, every swarm has that size, as a torus requires, so `none` leaves the last site intact.
    """
    random = np.random.default_rng([seed, MODELS.index(model), sum(kind.encode())])
    parts = split(
        *population(model, random), sites or SIZES[seed % len(SIZES)], "shift" if kind == "wide" else kind, random
    )
    if kind == "wide":
        parts = widen(model, parts, random)
    if attack == "none":
        return Swarm(model, parts if sites else parts[:-1], 0)
    return Swarm(model, corrupt(model, parts, attack, random, UNITS[seed % len(UNITS)]), 1)
