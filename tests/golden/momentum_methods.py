#!/usr/bin/python3
"""Reference implementations of motef and demo. Usage: momentum_methods.py FOLDER [SEED]

It writes golden cases for golden-run, and needs numpy and scipy. The methods are in matrix form, with one row for each
node. Unlike the library, motef stores nothing per edge, and demo stores its momentum without the transform.
Each method yields the iterates after a round. momentum_authors.py runs the code of the authors on the same cases.
"""
import itertools
import json
import os
import sys

import numpy as np
from scipy.fft import dctn, idctn

from accelerated import Graph

ROUNDS = (1, 3, 30)


class Quadratic:
    """Each node has its own curvatures and its own minimiser."""

    def __init__(self, n, d, rng):
        self.D, self.c = np.round(rng.uniform(0.2, 2, (n, d)), 2), np.round(rng.normal(size=(n, d)), 3)

    def gradients(self, x):
        return self.D * (x - self.c)


def largest(v, k):
    """Return the mask of the k entries of largest magnitude."""
    return abs(v) >= np.sort(abs(v), axis=None)[-min(k, v.size)]


def top(rows, k):
    return np.array([row * largest(row, k) for row in rows])


def motef(f, x, W, k, step, gossip, weight):
    """Islamov, Gao, Stich, arXiv:2405.20114, with the momentum weight `weight` and topk."""
    h = g = np.zeros_like(x)
    v = m = f.gradients(x)
    while True:
        x = x + gossip * (W @ h - h) - step * v
        h = h + top(x - h, k)
        m, m_before = (1 - weight) * m + weight * f.gradients(x), m
        v = v + gossip * (W @ g - g) + m - m_before
        g = g + top(v - g, k)
        yield x


def chunks(layers, side):
    """Yield the places of the entries of each chunk, as a matrix."""
    offset = 0
    for rows, cols in layers:
        h, w = (max(i for i in range(1, side + 1) if n % i == 0) for n in (rows, cols))
        places = offset + np.arange(rows * cols).reshape(rows, cols)
        for i, j in itertools.product(range(0, rows, h), range(0, cols, w)):
            yield places[i : i + h, j : j + w]
        offset += rows * cols


def demo(f, x, layers, step, k, chunk, momentum, wd, halving=0):
    """Peng, Quesnelle, Kingma, arXiv:2411.19870v1. halving: rounds after which the step size is halved."""
    m = np.zeros_like(x)
    for r in itertools.count():
        lr = step * 0.5 ** (r // halving if halving else 0)
        m = momentum * m + lr * f.gradients(x)
        x = (1 - lr * wd) * x
        for places in chunks(layers, chunk):
            coefficients = dctn(m[:, places], axes=(1, 2), norm="ortho")
            sent = np.array([largest(c, k) for c in coefficients])
            m[:, places] -= idctn(coefficients * sent, axes=(1, 2), norm="ortho")
            x[:, places] -= lr * np.sign(
                idctn((coefficients * sent).sum(0) / np.maximum(sent.sum(0), 1), norm="ortho")
            )
        yield x


def case(name, f, graph, kind, x0, run, bits, **more):
    """bits: the nominal bits that a node encodes in a round."""
    n, d = x0.shape
    rounds = [
        dict(round=r, X=np.round(x, 13), bits_encoded=r * n * bits, bits_sent=r * 2 * len(graph.edges) * bits)
        for r, x in zip(range(1, ROUNDS[-1] + 1), run)
        if r in ROUNDS
    ]
    return dict(
        method=name,
        n=n,
        d=d,
        graph=kind,
        edges=graph.edges,
        W=graph.W,
        seed=1,
        x0=x0,
        rounds=rounds,
        problem=dict(type="quadratic", D=f.D, c=f.c),
        **more,
    )


def motef_case(rng, method, kind, n, d, k, step, gossip, weight):
    f, graph, x0 = Quadratic(n, d, rng), Graph(kind, n, rng), np.tile(np.round(rng.normal(size=d), 2), (n, 1))
    bits = 2 * (k * (64 + (d - 1).bit_length()) if k < d else 64 * d)
    return case(
        "motef",
        f,
        graph,
        kind,
        x0,
        method(f, x0.copy(), graph.W, k, step, gossip, weight),
        bits,
        compressor=f"topk:k={k}" if k < d else "identity",
        parameters={"step": step, "gossip": gossip, "lambda": weight},
    )


def demo_case(rng, method, n, layers, halving=0, **options):
    d = sum(rows * cols for rows, cols in layers)
    f, x0 = Quadratic(n, d, rng), np.tile(np.round(rng.normal(size=d), 2), (n, 1))
    bits = sum(
        min(options["k"], places.size) * (64 + (rows * cols - 1).bit_length())
        for rows, cols in layers
        for places in chunks([(rows, cols)], options["chunk"])
    )
    schedule = dict(schedule="step", every=halving, factor=0.5) if halving else {}
    return case(
        "demo",
        f,
        Graph("complete", n, rng),
        "complete",
        x0,
        method(f, x0.copy(), layers, halving=halving, **options),
        bits,
        layers=layers,
        compressor="auto",
        parameters=options | schedule,
    )


MOTEF = {
    "ring": dict(kind="ring", n=5, d=9, k=3, step=0.05, gossip=0.4, weight=0.1),
    "random": dict(kind="random", n=6, d=7, k=1, step=0.02, gossip=0.2, weight=0.6),
    "plain": dict(kind="path", n=4, d=5, k=5, step=0.2, gossip=0.5, weight=0.02),
}
# The sides 6, 7 and 10 have smaller chunks. Their cosines have zeros, so with another seed the sign of a rounding error
# may decide an entry.
DEMO = {
    "matrices": dict(n=3, layers=[(8, 6), (10, 1), (7, 4), (1, 8)], step=0.05, k=2, chunk=4, momentum=0.999, wd=0),
    "schedule": dict(n=4, layers=[(8, 8), (4, 1)], step=0.1, k=3, chunk=5, momentum=0.8, wd=0.1, halving=8),
    "defaults": dict(n=3, layers=[(64, 1), (2, 64)], step=0.01, k=32, chunk=64, momentum=0.999, wd=0),
}


def write(folder, suffix, make, method, cases, seed):
    rng = np.random.default_rng(int(seed))
    os.makedirs(folder, exist_ok=True)
    for name, options in cases.items():
        c = make(rng, method, **options)
        with open(f"{folder}/{c['method']}-{name}-{suffix}.json", "w") as file:
            print(json.dumps(c, default=np.ndarray.tolist, separators=(",", ":")), file=file)


def main(folder, seed=1):
    write(folder, "numpy", motef_case, motef, MOTEF, seed)
    write(folder, "numpy", demo_case, demo, DEMO, seed)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else sys.exit(__doc__)
