"""Random numbers, graphs, problems, compressors and file output for the reference implementations.

There are n nodes and d variables. A capital letter such as X is an n x d matrix whose row i belongs to node i, and W is
the n x n mixing matrix. All arithmetic is in float64.
"""
import argparse
import itertools
import json
from enum import IntEnum
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np

FLOAT_BITS = 64
RECORDED_SEED = 1  # of the files in tests/golden. Any other seed also selects other sizes and graphs
RECORDED_ROUNDS = 0, 1, 2, 5, 10, 30


# ---- random numbers


class Stream(IntEnum):
    """The library's stream numbers, which keep different uses of randomness independent."""

    DATA = 0
    COMPRESS = 2
    ATTACK = 4
    METHOD = 5
    INITIAL_POINT = 7
    SHARED = 8


STREAMS_PER_SLOT = 256  # a node's second message of a round has slot 1, and so uses other streams


class Random(NamedTuple):
    """Philox4x32-10 (Salmon et al., SC 2011) with the library's keys, so that both make the same random choices.

    The generator has no state: every call starts at the beginning of the sequence.
    """

    seed: int
    node: int
    round: int
    stream: int

    def words(self, count):
        mask, words = 0xFFFFFFFF, []
        for block in range((count + 3) // 4):
            c0, c1, c2, c3 = block, self.stream, self.round, self.node
            k0, k1 = self.seed & mask, self.seed >> 32 & mask
            for _ in range(10):
                p0, p1 = 0xD2511F53 * c0, 0xCD9E8D57 * c2
                c0, c1, c2, c3 = (p1 >> 32) ^ c1 ^ k0, p1 & mask, (p0 >> 32) ^ c3 ^ k1, p0 & mask
                k0, k1 = (k0 + 0x9E3779B9) & mask, (k1 + 0xBB67AE85) & mask
            words += [c0, c1, c2, c3]
        return np.array(words[:count], np.uint32)

    def uniform(self, count, low=0.0, high=1.0):
        """Only the top 24 bits of a word are used, so that float32 gives the same numbers."""
        return low + (high - low) * ((self.words(count) >> 8) / 2**24)

    def normal(self, count):
        """The Box-Muller transform of consecutive pairs."""
        first, second = self.uniform(count + count % 2).reshape(-1, 2).T
        radius, angle = np.sqrt(-2 * np.log(1 - first)), 2 * np.pi * second
        return np.column_stack([radius * np.cos(angle), radius * np.sin(angle)]).ravel()[:count]

    def permutation(self, count):
        """The Fisher-Yates shuffle, from the last index down."""
        order = np.arange(count)
        for i, u in zip(range(count - 1, 0, -1), self.uniform(count - 1)):
            j = int(u * (i + 1))
            order[i], order[j] = order[j], order[i]
        return order


def initial_points(n, d, seed):
    return np.stack([Random(seed, i, 0, Stream.INITIAL_POINT).uniform(d, -1, 1) for i in range(n)])


# ---- graphs


def without_duplicates(edges):
    return sorted({(min(edge), max(edge)) for edge in edges})


def torus(n):
    """A torus with two rows."""
    width = n // 2
    along = [(first + j, first + (j + 1) % width) for first in (0, width) for j in range(width)]
    return without_duplicates(along + [(j, width + j) for j in range(width)])


def exponential(n):
    return without_duplicates((i, (i + 2**k) % n) for i in range(n) for k in range(index_bits(n)))


EDGES = {
    "ring": lambda n: [(i, (i + 1) % n) for i in range(n)],
    "path": lambda n: [(i, i + 1) for i in range(n - 1)],
    "star": lambda n: [(0, i) for i in range(1, n)],
    "complete": lambda n: list(itertools.combinations(range(n), 2)),
    "torus": torus,
    "exponential": exponential,
    "directed": lambda n: [(i, (i + hop) % n) for i in range(n) for hop in (1, 3)],
}


def mixing_matrix(topology, n):
    """Metropolis weights, or for the directed graph a column-stochastic matrix with equal shares."""
    edges = EDGES[topology](n)
    if topology == "directed":
        W = np.eye(n)
        for sender, receiver in edges:
            W[receiver, sender] = 1
        return W / W.sum(0)
    W, degrees = np.zeros((n, n)), np.bincount(np.ravel(edges))
    for i, j in edges:
        W[i, j] = W[j, i] = 1 / (1 + max(degrees[i], degrees[j]))
    return W + np.diag(1 - W.sum(1))


# ---- problems. Row i of gradients(X) is the gradient of f_i at row i of X, and `record` goes into the golden file


class Quadratic:
    """f_i(x) = (x - c_i)' D_i (x - c_i) / 2, where D_i is diagonal with entries from 1 to max_curvature."""

    def __init__(self, n, d, seed, max_curvature=10.0):
        self.D = np.stack([Random(seed, i, 0, Stream.DATA).uniform(d, 1, max_curvature) for i in range(n)])
        self.c = np.stack([Random(seed, i, 1, Stream.DATA).uniform(d, -1, 1) for i in range(n)])
        self.L = self.D.max()
        self.record = dict(type="quadratic", D=self.D, c=self.c)

    def gradients(self, X):
        return self.D * (X - self.c)


class Logistic:
    """f_i(x) is the mean of log(1 + exp(-b a'x)) over the node's rows a and labels b, plus PENALTY |x|^2 / 2."""

    ROWS_PER_NODE, PENALTY = 6, 0.1

    def __init__(self, n, d, seed):
        rows = np.stack([Random(seed, row, 2, Stream.DATA).normal(d) for row in range(n * self.ROWS_PER_NODE)])
        truth, noise = Random(seed, 0, 3, Stream.DATA).normal(d), Random(seed, 0, 4, Stream.DATA).normal(len(rows))
        labels = np.where(rows @ truth + 0.5 * noise >= 0, 1.0, -1.0)
        self.shards = list(zip(np.split(rows, n), np.split(labels, n)))
        self.L = max(np.linalg.norm(A, 2) ** 2 / (4 * len(A)) for A, _ in self.shards) + self.PENALTY
        self.record = dict(type="logistic", rows=rows, labels=labels, lambda_=self.PENALTY)

    def gradients(self, X):
        of_losses = [A.T @ (-b / (1 + np.exp(b * (A @ x)))) / len(A) for (A, b), x in zip(self.shards, X)]
        return np.stack(of_losses) + self.PENALTY * X


class Consensus:
    """f_i = 0, so that the nodes only average their initial points."""

    def __init__(self, n, d, seed):
        self.L = 1  # leaves the step sizes unscaled
        self.record = dict(type="zero")

    def gradients(self, X):
        return np.zeros_like(X)


# ---- compressors. Each maps a vector and a Random to the decoded vector and the nominal size of the message in bits


def index_bits(count):
    return (count - 1).bit_length()


def identity(v, random):
    return v, FLOAT_BITS * v.size


def topk(v, random, k):
    """Keep the k entries of largest magnitude. Ties go to the lower index."""
    kept = np.argsort(-abs(v), kind="stable")[:k]
    decoded = np.zeros_like(v)
    decoded[kept] = v[kept]
    return decoded, k * (FLOAT_BITS + index_bits(v.size))


def scaled_sign(v, random):
    return abs(v).mean() * np.where(v >= 0, 1, -1), v.size + FLOAT_BITS


def qinf(v, random, bits):
    """Unbiased stochastic rounding of a nonzero vector, relative to its largest entry."""
    largest, levels = abs(v).max(), 2 ** (bits - 1)
    rounded = np.floor(levels * abs(v) / largest + random.uniform(v.size))
    return largest / levels * np.sign(v) * rounded, v.size * (bits + 1) + FLOAT_BITS


def mid_rise(v, random, bits=1):
    """Divide [-1, 1] into 2^bits cells, and round to the nearest centre of a cell."""
    per_unit = 2 ** (bits - 1)
    return (np.clip(np.floor(v * per_unit), -per_unit, per_unit - 1) + 0.5) / per_unit, v.size * bits


def compressor(spec):
    """Return the compressor for a spec of a golden file, such as "topk:k=2"."""
    name, _, option = spec.partition(":")
    key, _, value = option.partition("=")
    functions = {
        "identity": identity,
        "topk": topk,
        "sign-l1": scaled_sign,
        "qinf": qinf,
        "binary": mid_rise,
        "uniform": mid_rise,
    }
    return partial(functions[name], **{key: int(value)}) if option else functions[name]


def compress_rows(compress, V, seed, round, slot=0):
    """Compress row i as node i would. Return the decoded matrix and the bits of each row."""
    stream = Stream.COMPRESS + STREAMS_PER_SLOT * slot
    decoded, bits = zip(*(compress(v, Random(seed, i, round, stream)) for i, v in enumerate(V)))
    return np.stack(decoded), np.array(bits)


# ---- golden files


def snapshots(start, iterates, network=None):
    """Run a method, which yields its iterate after each round. Return the recorded rounds, with their traffic."""
    recorded = []
    for round, X in zip(range(max(RECORDED_ROUNDS) + 1), itertools.chain([start], iterates)):
        if round in RECORDED_ROUNDS:
            recorded.append(dict(round=round, X=X, **(network.traffic if network else {})))
        if network:
            network.round = round
    return recorded


def library_name(function):
    return function.__name__.replace("_", "-")


def to_json(value):
    """Convert arrays to lists, and the numbers that JSON lacks to "nan", "inf" and "-inf"."""
    if isinstance(value, (np.ndarray, np.generic)):
        value = value.tolist()
    if isinstance(value, dict):
        return {key: to_json(member) for key, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_json(entry) for entry in value]
    return str(value) if isinstance(value, float) and not np.isfinite(value) else value


def main(cases):
    """Write one file for each name and case that cases(seed) yields."""
    parser = argparse.ArgumentParser(description="Writes golden cases for golden-run.")
    parser.add_argument("folder", type=Path)
    parser.add_argument(
        "seed", type=int, nargs="?", default=RECORDED_SEED, help="default: that of the recorded cases"
    )
    arguments = parser.parse_args()
    arguments.folder.mkdir(parents=True, exist_ok=True)
    for name, case in cases(arguments.seed):
        (arguments.folder / f"{name}.json").write_text(json.dumps(to_json(case), separators=(",", ":")) + "\n")
