"""Variational inequalities whose operators are minibatch estimates, for transformed_problems.py.

Each game has a finite set of rows at every site, so linear algebra, HiGHS or SLSQP gives its exact solution. p2popt
gets no option but `batch`, and sees the game in other units. The error is 0 at the solution and 1 at the initial point.
"""

from typing import Any

import numpy as np
from scipy import optimize

import p2popt

FIRST_SEED = 8_000_000
SITES, ROWS, BATCH = 4, 200, 8
ACCURACY = 0.1
TRANSFORMATIONS = ["operator-units", "common-units", "player-units", "entry-units", "f32", "plain"]


class Bilinear:
    """min over u, max over v of v'(A u - b) + c'u, where A and b are the moments of an instrumental regression."""

    set = None

    def __init__(self, random: np.random.Generator) -> None:
        dim = int(random.integers(2, 9))
        self.sizes, self.start, self.is_free = (dim, dim), np.zeros(2 * dim), np.full(2 * dim, True)
        self.z = random.normal(size=(SITES, ROWS, dim)) * random.uniform(0.7, 1.4, (SITES, 1, dim))
        mixing = np.linalg.qr(random.normal(size=(dim, dim)))[0] * random.uniform(0.4, 1.5, dim)
        self.a = self.z @ mixing + 0.3 * random.normal(size=self.z.shape)
        self.y = self.a @ random.normal(size=dim) + random.normal(size=(SITES, ROWS)) * 10 ** random.uniform(-1, 0)
        self.c = random.normal(size=dim) * random.integers(2)
        A = np.einsum("sri,srj->ij", self.z, self.a) / (SITES * ROWS)
        b = np.einsum("sri,sr->i", self.z, self.y) / (SITES * ROWS)
        self.solution = np.r_[np.linalg.solve(A, b), -np.linalg.solve(A.T, self.c)]

    def operator(self, site: int, rows: np.ndarray, x: np.ndarray) -> np.ndarray:
        z, a, u, v = self.z[site, rows], self.a[site, rows], x[: len(self.c)], x[len(self.c) :]
        return np.concatenate([(z @ v) @ a / len(rows) + self.c, (self.y[site, rows] - a @ u) @ z / len(rows)])

    def distance(self, x: np.ndarray) -> float:
        return float(np.linalg.norm(x - self.solution))


class MatrixGame:
    """A zero-sum game whose payoff matrix is the mean of noisy observations, which differ between the sites."""

    set = "simplex|simplex"

    def __init__(self, random: np.random.Generator) -> None:
        self.sizes = m, n = tuple(int(size) for size in random.integers(3, 11, 2))
        self.start, self.is_free = np.r_[np.full(m, 1 / m), np.full(n, 1 / n)], np.full(m + n, False)
        sites = random.normal(size=(m, n)) + 0.5 * random.normal(size=(SITES, 1, m, n))
        self.payoffs = sites + random.normal(size=(SITES, ROWS, m, n)) * 10 ** random.uniform(-0.5, 0.3)
        self.mean = self.payoffs.mean((0, 1))

    def operator(self, site: int, rows: np.ndarray, x: np.ndarray) -> np.ndarray:
        A = self.payoffs[site, rows].mean(0)
        return np.concatenate([A @ x[len(A) :], -x[: len(A)] @ A])

    def distance(self, x: np.ndarray) -> float:
        """The duality gap, for which each player's best response is a pure strategy."""
        u, v = np.split(x, self.sizes[:1])
        return float((u @ self.mean).max() - (self.mean @ v).min())


class WorstGroup:
    """Least squares for the group with the largest loss. The second player weights the groups, one at each site."""

    set = "none|simplex"

    def __init__(self, random: np.random.Generator) -> None:
        dim = int(random.integers(2, 9))
        self.sizes, self.start = (dim, SITES), np.r_[np.zeros(dim), np.full(SITES, 1 / SITES)]
        self.is_free = np.arange(dim + SITES) < dim
        self.a = random.normal(size=(SITES, ROWS, dim))
        weights = random.normal(size=dim) + 0.3 * random.normal(size=(SITES, dim))
        noise = random.normal(size=(SITES, ROWS)) * random.uniform(0.2, 0.8, (SITES, 1))
        self.y = np.einsum("sri,si->sr", self.a, weights) + noise
        below = {"type": "ineq", "fun": lambda z: z[-1] - self.losses(z[:-1])}
        self.best = optimize.minimize(lambda z: z[-1], np.zeros(dim + 1), constraints=below, tol=1e-10).fun

    def losses(self, w: np.ndarray) -> np.ndarray:
        return ((self.a @ w - self.y) ** 2).mean(1) / 2

    def operator(self, site: int, rows: np.ndarray, x: np.ndarray) -> np.ndarray:
        a, dim, f = self.a[site, rows], self.sizes[0], np.zeros(len(x))
        errors = a @ x[:dim] - self.y[site, rows]
        f[:dim], f[dim + site] = x[dim + site] * errors @ a, -errors @ errors / 2
        return f * (SITES / len(rows))

    def distance(self, x: np.ndarray) -> float:
        return float(self.losses(x[: self.sizes[0]]).max() - self.best)


Game = Bilinear | MatrixGame | WorstGroup


def error_of(game: Game, x: np.ndarray) -> float:
    return game.distance(x) / game.distance(game.start)


def draw_units(case: Any, game: Game) -> tuple[np.ndarray, float]:
    """Returns the unit of each variable and that of the payoff. Probabilities have no unit."""
    random, units = case.random, np.ones(len(game.start))
    if "common-units" in case:
        units *= 10 ** random.uniform(-3, 3)
    if "player-units" in case:
        units *= np.repeat(10 ** random.uniform(-2, 2, 2), game.sizes)
    if "entry-units" in case:
        units *= 10 ** random.uniform(-1.5, 1.5, len(units))
    return np.where(game.is_free, units, 1), 10 ** random.uniform(-6, 6) if "operator-units" in case else 1


def solve(case: Any, game: Game) -> tuple[str, float]:
    units, payoff = draw_units(case, game)

    def operator_of(site: int) -> Any:
        random = np.random.default_rng(case.random.integers(2**32))
        return lambda x: payoff * units * game.operator(site, random.integers(ROWS, size=BATCH), units * x)

    sets = {"layers": dict(zip("uv", game.sizes)), "set": game.set} if game.set else {}
    operators = [operator_of(site) for site in range(SITES)]
    result = p2popt.solve_vi(operators, game.start / units, batch=BATCH, dtype=case.precision, **sets)
    case.accuracy, case.rounds = ACCURACY, result.verdict.rounds
    return result.verdict.outcome, error_of(game, units * result.x)


def bilinear_game(case: Any) -> tuple[str, float]:
    return solve(case, Bilinear(case.random))


def matrix_game(case: Any) -> tuple[str, float]:
    return solve(case, MatrixGame(case.random))


def worst_group_regression(case: Any) -> tuple[str, float]:
    return solve(case, WorstGroup(case.random))


FAMILIES = [(family, TRANSFORMATIONS) for family in (bilinear_game, matrix_game, worst_group_regression)]
