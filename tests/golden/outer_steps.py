#!/usr/bin/python3
"""Reference implementations of diloco, sparseloco, noloco and streaming-diloco. Usage: outer_steps.py FOLDER [SEED]

It writes golden cases for golden-run, and needs numpy and torch. Another seed also gives other sizes and graphs.
The methods follow the algorithms of the papers, with one row for each node. The optimisers are those of torch.optim.
Each method yields the iterates after a round, and the sizes of the vectors that a node has sent in it.
"""
import itertools
import json
import os
import sys

import numpy as np
import torch

from accelerated import Graph, Logistic

OPTIMISERS = {
    "sgd": (torch.optim.SGD, {}),
    "nesterov": (torch.optim.SGD, dict(momentum=0.9, nesterov=True)),
    "(heavy-ball:beta=0.6)": (torch.optim.SGD, dict(momentum=0.6)),
    "(adam:eps=0.1)": (torch.optim.Adam, dict(eps=0.1)),
    "(adamw:wd=0.1,beta2=0.95)": (torch.optim.AdamW, dict(weight_decay=0.1, betas=(0.9, 0.95))),
}
SGD, NESTEROV, HEAVY_BALL, ADAM, ADAMW = OPTIMISERS


def optimiser(spec, lr, array):
    """Return a function that updates the array in place along a gradient."""
    kind, options = OPTIMISERS[spec]
    tensor = torch.from_numpy(array)
    instance = kind([tensor], lr=lr, **options)

    def step(gradient):
        tensor.grad = torch.tensor(gradient)
        instance.step()

    return step


class Workers:
    """The local models. The state of the inner optimiser is never reset or sent."""

    def __init__(self, f, x, inner, step):
        self.f, self.models = f, x.copy()
        self.update = optimiser(inner, step, self.models)

    def train(self, steps, start=None):
        if start is not None:
            self.models[:] = start
        for _ in range(steps):
            self.update(self.f.gradients(self.models))
        return self.models


def top(rows, k):
    return rows * (abs(rows) >= np.sort(abs(rows))[:, [-k]]) if k else rows.copy()


def diloco(workers, x, mixing, tau, outer, outer_step):
    """Douillard et al., arXiv:2311.08105, Algorithm 1."""
    theta = x[0]
    update = optimiser(outer, outer_step, theta)
    while True:
        update((theta - workers.train(tau, theta)).mean(0))
        yield theta, [len(theta)]


def sparseloco(workers, x, mixing, tau, outer_step, error_decay, k, down):
    """Sarfi et al., arXiv:2508.15706, Algorithm 1."""
    theta, error = x[0], 0
    while True:
        error = error_decay * error + theta - workers.train(tau, theta)
        sent = top(error, k)
        theta, error = theta - outer_step * sent.mean(0), error - sent
        yield theta, [len(theta)]


def noloco(workers, phi, mixing, tau, outer_step, gossip=None):
    """Kolehmainen et al., arXiv:2506.10911, with the signs and defaults of the authors' code. W averages a group."""
    delta = 0
    for W in mixing:
        change = workers.train(tau, phi) - phi
        delta = 0.5 * delta + outer_step * W @ change - (gossip or outer_step) * (phi - W @ phi)
        phi = phi + delta
        yield phi, [phi.shape[1]]


def streaming_diloco(workers, x, mixing, tau, outer, outer_step, fragments, overlap, mix, k=None):
    """Douillard et al., arXiv:2501.18512, Algorithm 2, with H = fragments * tau. topk gets error feedback."""
    theta, error = x[0], np.zeros_like(x)
    cuts = len(theta) * np.arange(fragments * max(overlap, 1) + 1) // (fragments * max(overlap, 1))
    ends = cuts[:: max(overlap, 1)]
    updates = [(a, b, optimiser(outer, outer_step, theta[a:b])) for a, b in itertools.pairwise(ends)]
    for a, b, update in itertools.cycle(updates):
        error[:, a:b] += (theta - workers.train(tau - overlap))[:, a:b]
        messages = [top(error[:, i:j], k) for i, j in itertools.pairwise(cuts) if a <= i < b]
        error[:, a:b] -= np.hstack(messages)
        local = workers.train(overlap)
        update(np.hstack(messages).mean(0))
        local[:, a:b] = mix * local[:, a:b] + (1 - mix) * theta[a:b]
        yield theta, [message.shape[1] for message in messages]


def network(kind, n, rng):
    """Return the edges, and the mixing matrices of one period."""
    if kind == "one-peer":
        return [], [(np.eye(n) + np.roll(np.eye(n), 2**i, 0)) / 2 for i in range((n - 1).bit_length())]
    if kind == "star":
        W = np.eye(n) * (1 - 1 / n)
        W[0] = W[:, 0] = 1 / n
        return [(0, i) for i in range(1, n)], [W]
    graph = Graph(kind, n, rng)
    return graph.edges, [graph.W]


def bits(kind, n, edges, sizes, k):
    """Return the nominal bits that all nodes have encoded, and that they have sent."""
    up, down = sum(k * (64 + (size - 1).bit_length()) if k else 64 * size for size in sizes), 64 * sum(sizes)
    if kind == "star":
        return n * up + down, (n - 1) * (up + down)
    return n * up, (n if kind == "one-peer" else 2 * len(edges)) * up


def case(rng, method, kind, inner, options):
    n, d, k = int(rng.integers(4, 8)), int(rng.integers(18, 24)), options.get("k")
    f, (edges, mixing) = Logistic(n, d, 0.05, rng), network(kind, n, rng)
    x0 = np.tile(np.round(rng.normal(size=d), 2), (n, 1))
    run = method(Workers(f, x0, inner, 0.03), x0.copy(), itertools.cycle(mixing), **options)
    rounds, total = [], np.zeros(2)
    for r, (x, sizes) in zip(range(1, 21), run):
        total += bits(kind, n, edges, sizes, k)
        if r in (2, 20):
            rounds.append(dict(round=r, X=x + 0 * x0, bits_encoded=total[0], bits_sent=total[1]))
    parameters = {key.replace("_", "-"): value for key, value in options.items() if key != "k"}
    return dict(
        method=method.__name__.replace("_", "-"),
        n=n,
        d=d,
        graph=kind,
        edges=edges,
        W=mixing[0],
        seed=1,
        x0=x0,
        problem=dict(type="logistic", rows=f.A.reshape(-1, d), labels=f.b.ravel(), lambda_=f.mu),
        rounds=rounds,
        compressor=f"topk:k={k}" if k else "identity",
        parameters=dict(parameters, inner=inner, step=0.03),
    )


STREAM = dict(outer=NESTEROV, outer_step=0.4, fragments=3, mix=0.5)
CASES = [
    (diloco, "complete", ADAMW, dict(tau=5, outer=NESTEROV, outer_step=0.7)),
    (diloco, "star", HEAVY_BALL, dict(tau=3, outer=ADAM, outer_step=0.3)),
    (diloco, "complete", SGD, dict(tau=1, outer=HEAVY_BALL, outer_step=1.5)),
    (sparseloco, "complete", ADAMW, dict(tau=5, outer_step=0.8, error_decay=0.95, k=3, down="nonzeros")),
    (sparseloco, "star", SGD, dict(tau=2, outer_step=1, error_decay=0.5, k=2, down="none")),
    (noloco, "one-peer", ADAMW, dict(tau=5, outer_step=0.7)),
    (noloco, "ring", SGD, dict(tau=1, outer_step=0.7, gossip=1.1)),
    (noloco, "random", NESTEROV, dict(tau=3, outer_step=0.5, gossip=0.8)),
    (streaming_diloco, "complete", ADAMW, dict(STREAM, tau=4, overlap=1)),
    (streaming_diloco, "complete", SGD, dict(STREAM, tau=1, overlap=1)),
    (streaming_diloco, "complete", HEAVY_BALL, dict(STREAM, tau=3, overlap=2, mix=0.25, k=1)),
    (streaming_diloco, "star", ADAM, dict(STREAM, tau=2, overlap=0, mix=0, fragments=4, outer=ADAM)),
]


def main(folder, seed=1):
    rng = np.random.default_rng(int(seed))
    os.makedirs(folder, exist_ok=True)
    for method, kind, inner, options in CASES:
        c = case(rng, method, kind, inner, options)
        with open(f"{folder}/{c['method']}-{kind}-{inner.lstrip('(').split(':')[0]}.json", "w") as file:
            print(json.dumps(c, default=np.ndarray.tolist, separators=(",", ":")), file=file)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else sys.exit(__doc__)
