"""Games with known solutions, for test_games.py. Each is a variational inequality with one operator per node."""

import dataclasses
import itertools
from typing import Callable

import numpy as np

import p2popt


@dataclasses.dataclass
class Game:
    nodes: int
    operator: Callable  # of x and the rank
    start: np.ndarray
    layers: tuple
    error: Callable  # relative, of x
    # The feasible set is either the box from `lower` to `upper`, or a product of simplices if `total` is set.
    lower: object = -np.inf
    upper: object = np.inf
    total: float = 0  # each layer is a simplex with this sum


def solve(game, size=1, force=1, dtype=np.float64, method="cold-vi", node={}, **settings):
    """Solve the game with x rescaled by `size` and F by `force`. Return node 0, and its x in the original units."""
    arguments = {"lower": size * np.array(game.lower), "upper": size * np.array(game.upper)}
    if game.total:
        arguments = {"set": "|".join([f"simplex:total={size * game.total!r}"] * len(game.layers))}
    arguments["layers"] = {f"player{k}": (entries,) for k, entries in enumerate(game.layers)}

    def work(swarm, rank):
        x = np.array(size * np.array(game.start), dtype)
        g = np.zeros_like(x)
        with p2popt.Node(swarm, x, g, kind="variational inequality", **{**arguments, **node}) as member:
            while member.next():
                g[:] = force * game.operator(x / size, rank)
        return member, x / size

    return p2popt.simulate(game.nodes, method=method, **{"topology": "ring", **settings}).run(work)[0]


def distance_to(solution):
    """Return a function that gives the relative error of the leading entries of x, in the maximum norm."""
    return lambda x: abs(x[: len(solution)] - solution).max() / abs(np.array(solution)).max()


def affine(matrices, offsets, layers, error=None, start=0, **bounds):
    """Return the game F_i(x) = matrices[i] x + offsets[i]. The default solution is the zero of their sum."""
    matrices, offsets = np.array(matrices, float), np.array(offsets, float)
    error = error or distance_to(np.linalg.solve(matrices.sum(0), -offsets.sum(0)))
    start = start + np.zeros(sum(layers))
    return Game(len(matrices), lambda x, rank: matrices[rank] @ x + offsets[rank], start, layers, error, **bounds)


def deal(array, nodes):
    """Split an array into parts whose mean is the array: each of n nodes gets every n-th row, times n."""
    parts = np.zeros((nodes, *np.shape(array)))
    for rank in range(nodes):
        parts[rank, rank::nodes] = nodes * np.array(array)[rank::nodes]
    return parts


def saddle(coupling, first=0, second=0):
    """Return the operator's matrix for min_u max_v first |u|^2 / 2 + u' coupling v - second |v|^2 / 2."""
    rows, cols = coupling.shape
    return np.block([[first * np.eye(rows), coupling], [-coupling.T, second * np.eye(cols)]])


def zero_sum(payoffs):
    """Return a matrix game with one payoff matrix per node. Its error is the duality gap over the range of payoffs."""
    mean = np.mean(payoffs, 0)
    rows, cols = mean.shape
    gap = lambda x: ((mean @ x[rows:]).max() - (x[:rows] @ mean).min()) / np.ptp(mean)
    start = np.repeat([1 / rows, 1 / cols], [rows, cols])
    return affine(
        [saddle(-a) for a in payoffs], np.zeros((len(payoffs), rows + cols)), (rows, cols), gap, start, total=1
    )


def cournot():
    """The oligopoly of five firms from Murphy, Sherali and Soyster, Math. Programming 24, 1982, with its
    equilibrium.
    """
    cost, beta = [10, 8, 6, 4, 2], [1.2, 1.1, 1, 0.9, 0.8]

    def margin(x, i):
        revenue = (5000 / x.sum()) ** (1 / 1.1) * (1 - x[i] / (1.1 * x.sum()))
        return np.eye(5)[i] * (cost[i] + (x[i] / 5) ** (1 / beta[i]) - revenue)

    return Game(5, margin, np.full(5, 10), (5,), distance_to([36.93251, 41.81814, 43.70658, 42.65924, 39.17895]), 0)


def transport():
    """The transport problem from Dantzig, Linear programming and extensions, 1963, as a primal-dual game.

    Several plans have the optimal cost of 153.675, so the error measures cost and feasibility instead of distance.
    """
    cost, limits = 0.09 * np.array([2.5, 1.7, 1.8, 2.5, 1.8, 1.4]), np.array([350, 600, -325, -300, -275])
    plants = np.kron(np.eye(2), np.ones(3))
    matrix = np.vstack([plants, -np.tile(np.eye(3), 2)])
    error = lambda x: max(abs(cost @ x[:6] / 153.675 - 1), (matrix @ x[:6] - limits).max() / 600)
    matrices = [2 * saddle((matrix * own).T) for own in plants]
    return affine(matrices, [np.r_[2 * cost * own, limits] for own in plants], (6, 5), error, lower=0)


def tournament():
    """Rock, paper, scissors with six moves: the payoff matrix is skew-symmetric."""
    wins = np.zeros((6, 6))
    wins[np.triu_indices(6, 1)] = [-1, -1, -1, 1, -1, 1, -1, -1, -1, -1, -1, 1, -1, -1, -1]
    return zero_sum(deal(wins - wins.T, 3))


def random_matrix():
    return zero_sum(np.random.default_rng(1).uniform(-1, 1, (4, 10, 10)))


def blotto():
    """A Colonel Blotto game with 6 against 5 soldiers on 3 battlefields of different values."""
    plans = lambda count: np.array([p for p in itertools.product(range(count + 1), repeat=3) if sum(p) == count])
    return zero_sum(deal(np.sign(plans(6)[:, None] - plans(5)) @ [1, 1.5, 2], 4))


def quadratic():
    """A strongly monotone game, whose coupling is larger than its curvature."""
    draw = np.random.default_rng(2).uniform
    matrices = [saddle(draw(-1, 1, (10, 10)) * 10**0.5, *draw(1, 1.9, (2, 10))) for _ in range(8)]
    return affine(matrices, draw(-1, 1, (8, 20)), (10, 10))


def bilinear():
    """A game without curvature, on which plain gradient descent-ascent diverges."""
    draw = np.random.default_rng(3).uniform
    matrices = [saddle(np.eye(10) + draw(-1, 1, (10, 10)) / 10) for _ in range(8)]
    return affine(matrices, draw(-1, 1, (8, 20)), (10, 10))


def discriminator():
    """A bilinear game in which the second player's initial point and solution are both 0."""
    draw = np.random.default_rng(7).uniform
    matrices = [saddle(np.eye(5) + draw(-1, 1, (5, 5)) / 2) for _ in range(4)]
    return affine(matrices, np.c_[np.zeros((4, 5)), draw(-1, 2, (4, 5))], (5, 5))


def max_entropy():
    """Find the distribution of a die with mean 4.5 and maximum entropy, which is geometric.

    x holds six probabilities and two multipliers. One node has the entropy, and the others have one constraint each.
    """
    faces = np.arange(1.0, 7)
    ratio = max(np.roots((faces - 4.5)[::-1]).real)

    def operator(x, rank):
        p = x[:6]
        if rank == 0:
            return np.r_[np.log(p) + 1, 0, 0]
        return np.r_[x[6] * faces, 4.5 - faces @ p, 0] if rank == 1 else np.r_[np.full(6, x[7]), 0, 1 - p.sum()]

    error = distance_to(ratio**faces / (ratio**faces).sum())
    return Game(3, operator, np.r_[np.full(6, 1 / 6), 0, 0], (6, 2), error, [1e-6] * 6 + [-np.inf] * 2)


def constant():
    """The operator does not depend on x, so the solution is a corner of the box."""
    offsets = np.random.default_rng(6).normal(size=(6, 8))
    return affine(np.zeros((6, 8, 8)), offsets, (8,), distance_to(-np.sign(offsets.sum(0))), lower=-1, upper=1)


def braess():
    """Six drivers choose among three routes. Each road is a node."""
    roads = np.array([[1, 0, 1], [0, 1, 0], [1, 0, 0], [0, 1, 1], [0, 0, 1]])
    matrices = [slope * np.outer(road, road) for slope, road in zip([10, 1, 1, 10, 1], roads)]
    return affine(matrices, roads * np.c_[[0, 50, 50, 0, 10]], (3,), distance_to([2, 2, 2]), [6, 0, 0], total=6)


def linear_program():
    """The error is the largest of the relative duality gap and the primal and dual infeasibilities."""
    draw = np.random.default_rng(5).uniform
    matrix, cost, limits = draw(0, 1, (8, 18)), -draw(10, 50, 18), draw(500, 900, 8)

    def error(x):
        primal, dual = x[:18], x[18:]
        gap = abs(1 + limits @ dual / (cost @ primal))
        return max(gap, (matrix @ primal / limits - 1).max(), (1 + dual @ matrix / cost).max())

    offsets = [np.r_[own, limits] for own in deal(cost, 6)]
    return affine([saddle(own) for own in deal(matrix.T, 6)], offsets, (18, 8), error, lower=0)


def planted_program(seed, curved=0, no_limit=None):
    """Minimise c'x + x'Qx / 2 with A x <= b and x >= 0. The units of the entries range from 1e-4 to 1e4."""
    rng = np.random.default_rng(seed)
    matrix, curvature = rng.normal(size=(8, 12)), curved * rng.random(12)
    best = rng.uniform(0.5, 2, 20) * np.r_[np.arange(12) < 4, np.arange(8) < 4]
    whole, units = saddle(matrix.T, curvature), 10 ** rng.uniform(-4, 4, 20)
    offset = (best == 0) * rng.uniform(0.1, 1, 20) - whole @ best
    offset[-1] = no_limit or offset[-1]
    matrices = [saddle(own.T, curvature) * np.outer(units, units) for own in deal(matrix, 2)]
    return affine(matrices, deal(offset * units, 2), (20,), lambda z: distance_to(best)(z * units), lower=0)


def robust_regression():
    """An adversary changes the labels, at a price."""
    draw = np.random.default_rng(4).normal
    rows = draw(size=(40, 5)) @ (np.eye(5) + 0.3)
    labels, shares = rows @ draw(size=5) + draw(size=40), deal(np.ones(40) / 40, 4)
    matrices = [np.block([[rows.T * s @ rows, -rows.T * s], [(rows.T * s).T, 3 * np.diag(s)]]) for s in shares]
    return affine(matrices, [np.r_[np.zeros(5), -4 * s * labels] for s in shares], (5, 40))


def complementarity():
    """A linear complementarity problem: find x >= 0 with F(x) >= 0 and x'F(x) = 0."""
    matrix = [[0, 0, -1, -1], [0, 0, 1, -2], [1, -1, 2, -2], [1, 2, -2, 4]]
    return affine(deal(matrix, 4), deal([2, 2, -2, -6], 4), (4,), distance_to([2.8, 0, 0.8, 1.2]), lower=0)


# The rounds that a prototype of the method in numpy needed to reach an error of 1e-6.
ROUNDS = {
    cournot: 200,
    transport: 730,
    tournament: 330,
    random_matrix: 850,
    quadratic: 420,
    max_entropy: 1520,
    constant: 30,
    discriminator: 380,
    braess: 310,
    linear_program: 4980,
    blotto: 1660,
    bilinear: 330,
    robust_regression: 220,
    complementarity: 840,
}
# Pairs of `size` and `force` for `solve`.
UNITS = (1, 1), (1e-6, 1), (1e6, 1), (1, 1e-6), (1, 1e6)

if __name__ == "__main__":
    print("game, rounds of the prototype; rounds to the verdict (error) with x and F times", *UNITS)
    for make, rounds in ROUNDS.items():
        runs = [solve(make(), *units) for units in UNITS]
        columns = [f"{n.round}{'' if n.end == 'tolerance' else ' NOT'} ({make().error(x):.0e})" for n, x in runs]
        print(make.__name__, rounds, *columns, sep="\t", flush=True)
