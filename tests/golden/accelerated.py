#!/usr/bin/python3
"""Reference implementations of opapc, msda, acold and newton-tracking. Usage: accelerated.py FOLDER [SEED]

It writes golden cases for golden-run, and needs numpy. Another seed also gives other sizes and graphs.
The methods are in matrix form, with one row for each node. Unlike the library, they store nothing per edge, evaluate
Chebyshev polynomials on the eigenvalues, and msda has an exact dual oracle.
Each method yields the iterates after a round, and the nominal bits that a node has encoded in it.
"""
import itertools
import json
import os
import sys

import numpy as np
from numpy.linalg import eigh, eigvalsh, norm, solve


class Graph:
    def __init__(self, kind, n, rng):
        pairs = list(itertools.combinations(range(n), 2))
        self.edges = [
            (i, j)
            for i, j in pairs
            if j == i + 1
            or kind == "complete"
            or (kind == "ring" and j - i == n - 1)
            or (kind == "random" and rng.random() < 0.25)
        ]
        degree = np.bincount(np.ravel(self.edges))
        self.laplacian = np.zeros((n, n))
        for i, j in self.edges:
            self.laplacian[np.ix_((i, j), (i, j))] += np.array([[1, -1], [-1, 1]]) / (1 + max(degree[[i, j]]))
        self.W = np.eye(n) - self.laplacian
        self.diameter = next(k for k in range(n) if np.linalg.matrix_power(self.W, k).all())
        self.values, self.vectors = eigh(self.laplacian)
        self.chi = self.values[-1] / self.values[1]
        self.c1 = (self.chi**0.5 - 1) / (self.chi**0.5 + 1)

    def mixing(self, hops):
        """T(c2 (I - c3 laplacian)) / T(c2), with T the Chebyshev polynomial of degree hops."""
        if self.diameter == 1:
            return self.W
        c2, c3 = (self.chi + 1) / (self.chi - 1), 2 / (self.values[1] + self.values[-1])
        T = np.polynomial.Chebyshev.basis(hops)
        return self.vectors * (T(c2 * (1 - c3 * self.values)) / T(c2)) @ self.vectors.T


class Logistic:
    def __init__(self, n, d, mu, rng):
        self.A = np.round(rng.normal(size=(n, 5, d)) * np.geomspace(0.5, 2, d), 2)
        self.b = rng.choice([-1.0, 1.0], (n, 5))
        self.mu = mu
        self.bounds = self.hessians(np.zeros((n, d)))
        self.L = eigvalsh(self.bounds).max()

    def errors(self, x):
        return (1 - np.tanh(self.b * np.einsum("nmd,nd->nm", self.A, x) / 2)) / 2

    def gradients(self, x):
        return self.mu * x - ((self.b * self.errors(x))[..., None] * self.A).mean(1)

    def hessians(self, x):
        p = self.errors(x)
        return np.einsum("nm,nmd,nme->nde", p * (1 - p) / p.shape[1], self.A, self.A) + self.mu * np.eye(x.shape[1])

    def conjugate_gradients(self, z):
        x = np.zeros_like(z)
        while norm(r := self.gradients(x) - z) > 1e-14:
            x -= solve(self.bounds, r[..., None])[..., 0]
        return x


def opapc(graph, f, x):
    """Kovalev, Salim, Richtarik, arXiv:2006.11773."""
    hops = int(graph.chi**0.5 + 1e-6)
    c, x_f, y = graph.c1**hops, x, 0
    tau = min(1, (1 + c) / (2 * (f.L / f.mu) ** 0.5 * (1 - c)))
    eta = 1 / (4 * tau * f.L)
    theta = (1 + c * c) / (eta * (1 + c) ** 2)
    while True:
        x_g = tau * x + (1 - tau) * x_f
        g = f.gradients(x_g) - f.mu * x_g
        half = (x - eta * (g + y)) / (1 + eta * f.mu)
        y = y + theta * (half - graph.mixing(hops) @ half)
        new = (x - eta * (g + y)) / (1 + eta * f.mu)
        x, x_f = new, x_g + 2 * tau / (2 - tau) * (new - x)
        yield x, 64 * hops * x.shape[1]


def msda(graph, f, x):
    """Scaman, Bach, Bubeck, Lee, Massoulie, arXiv:1702.08704, Algorithm 2."""
    hops = int(graph.chi**0.5 + 1e-6)
    c, root, y, z = graph.c1**hops, (f.L / f.mu) ** 0.5, 0 * x, 0 * x
    eta = f.mu * (1 + c * c) / (1 + c) ** 2
    momentum = ((1 + c) * root - 1 + c) / ((1 + c) * root + 1 - c)
    while True:
        x = f.conjugate_gradients(z)
        new = z - eta * (x - graph.mixing(hops) @ x)
        y, z = new, (1 + momentum) * new - momentum * y
        yield x, 64 * hops * x.shape[1]


def acold(graph, f, x, gossip, dual, mu, k=None, l1=0):
    """As defined in p2popt-methods-gossip(7), in a run without an alarm of the safeguard. k: of the compressor topk."""
    (n, d), step, gap = x.shape, 1 / f.L, graph.values[1]
    lead = gossip * min(gap / 4, min(graph.W[edge] for edge in graph.edges) * np.sin(np.pi / n) ** 2)
    least = max((step * mu) ** 0.5, ((lead**2 + 4 * step * mu / (dual * gap)) ** 0.5 - lead) / 4)
    early = 2 if mu > 0 else max(8, 2 / (dual * gap))
    v, e, duals = x, 0, 0
    for r in itertools.count(1):
        tau = min(1, max(least, early / r))
        momentum = (1 - tau) / (1 + tau)
        theta = min(1, 1 - momentum + lead)
        y = v - step * (f.gradients(v) + duals)
        q = x + (y - x) / theta - e
        e = e + (q * (abs(q) >= np.sort(abs(q))[:, -k, None]) if k else q)
        duals = duals + theta * dual / step * graph.laplacian @ e
        new = y - theta * gossip * graph.laplacian @ e
        new = np.sign(new) * np.maximum(abs(new) - step * l1, 0)
        x, v = new, new + momentum * (new - x)
        yield x, k * (64 + (d - 1).bit_length()) if k else 64 * d


class TrustRegion:
    shift = 0

    def direction(self, H, g):
        radius = 100 * norm(g)
        if self.shift > 0:
            left = g @ self.last
            radius = max(
                norm(g) / (32 * len(g)), norm(self.last) * (0.5 if left < 0 else 1 + (left >= self.slope / 2))
            )
        values, vectors = eigh(H + 1e-9 * np.diag(np.diag(H)))
        self.shift = max(self.shift / 16, 1e-12)
        if self.shift <= -values[0]:
            self.shift *= 2 ** (np.floor(np.log2(-values[0] / self.shift)) + 2)
        while norm(p := vectors @ (g @ vectors / (values + self.shift))) > 2 * radius:
            self.shift *= 2
        self.last = p if norm(p) <= radius else p * radius / norm(p)
        self.slope = g @ self.last
        return self.last


def top_entries(M, k):
    """Keep the k entries of the upper triangle that contribute most to the Frobenius norm."""
    size = np.triu(M**2 * (2 - np.eye(len(M))))
    keep = size >= np.sort(size, None)[-k]
    return M * (keep | keep.T)


def newton_tracking(graph, f, x, k=None, gossip=None):
    """As defined in p2popt-methods-gossip(7). k: of the compressor topk."""
    (n, d), hops = x.shape, next(h for h in itertools.count(1) if graph.c1 ** h <= 0.02)
    mix, packed, regions = graph.mixing(hops), d * (d + 1) // 2, [TrustRegion() for _ in x]
    unit = np.einsum("ndd->nd", f.bounds).max(0) ** -0.5
    bits = hops * (128 * d + (k * (64 + (packed - 1).bit_length()) if k else 64 * packed))
    t = g = H = X = references = 0
    for r in itertools.count():
        t, g = mix @ (t + f.gradients(x) - g), f.gradients(x)
        if not k or r % min(256, 2 ** (r // 8).bit_length()) == 0:
            new = f.hessians(x) * np.outer(unit, unit)
            H, X = H + new - X, new
        for _ in range(hops if k else 0):
            references = references + np.array([top_entries(M, k) for M in H - references])
            H = H - gossip * np.tensordot(graph.laplacian, references, 1)
        H = H if k else np.tensordot(mix, H, 1)
        x = mix @ (x - [unit * regions[i].direction(H[i], unit * t[i]) for i in range(n)])
        yield x, bits + 64 * d * (graph.diameter if r == 0 else 1)


def case(method, kind, options, rng):
    n, d = int(rng.integers(4, 10)), int(rng.integers(3, 8))
    graph, f = Graph(kind, n, rng), Logistic(n, d, 0.001 if method is newton_tracking else 0.05, rng)
    x0 = np.round(rng.normal(size=(n, d)) + 2, 2)
    parameters = {
        opapc: dict(step=1 / f.L, mu=f.mu),
        msda: dict(step=1 / f.L, mu=f.mu, local=400),
        acold: dict(step=1 / f.L),
        newton_tracking: {},
    }[method]
    parameters.update({key: options[key] for key in options if key not in ("k", "l1")})
    if "l1" in options:
        parameters["prox"] = f"l1:lambda={options['l1']}"
    rounds, total = [], 0
    for r, (x, bits) in zip(range(1, 21), method(graph, f, x0, **options)):
        total += bits
        if r in (1, 2, 5, 10, 20):
            rounds.append(dict(round=r, X=x, bits_encoded=n * total, bits_sent=2 * len(graph.edges) * total))
    return dict(
        method=method.__name__.replace("_", "-"),
        n=n,
        d=d,
        edges=graph.edges,
        W=graph.W,
        seed=1,
        x0=x0,
        problem=dict(type="logistic", rows=f.A.reshape(-1, d), labels=f.b.ravel(), lambda_=f.mu),
        compressor=f"topk:k={options['k']}" if "k" in options else "identity",
        parameters=parameters,
        rounds=rounds,
    )


def main(folder, seed=1):
    rng = np.random.default_rng(int(seed))
    os.makedirs(folder, exist_ok=True)
    for method, name, options in [
        (opapc, "identity", {}),
        (msda, "identity", {}),
        (newton_tracking, "identity", {}),
        (newton_tracking, "topk", dict(k=4, gossip=0.5)),
        (acold, "identity", dict(gossip=0.6, dual=0.6, mu=0.002)),
        (acold, "topk-l1", dict(gossip=0.3, dual=0.15, mu=0.002, k=2, l1=0.05)),
    ]:
        for kind in "ring", "random", "complete":
            c = case(method, kind, options, rng)
            with open(f"{folder}/{c['method']}-{kind}-{name}.json", "w") as file:
                print(json.dumps(c, default=np.ndarray.tolist, separators=(",", ":")), file=file)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else sys.exit(__doc__)
