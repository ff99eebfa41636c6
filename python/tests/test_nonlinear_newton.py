"""Nonlinear minimisations whose Newton attempts need an accurate Hessian, many steps, or an early end.

An attempt is a sequence of Newton steps at the root of the convergence checks, from whose result the nodes restart.
"""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

sparse = pytest.importorskip("scipy.sparse")
linalg = pytest.importorskip("scipy.sparse.linalg")
optimize = pytest.importorskip("scipy.optimize")

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:overflow")


class Route:
    """A vehicle drives around a rectangle. Its odometry is more precise sideways than forwards."""

    POSES, LEGS, SIGMA = 900, [300, 100, 300, 100], np.array([0.1, 0.02, 0.002])

    def __init__(self):
        turns = np.clip((np.arange(self.POSES)[:, None] - np.cumsum(self.LEGS) + 10) / 10, 0, 1).sum(1) * np.pi / 2
        true = np.c_[np.cumsum(np.cos(turns)), np.cumsum(np.sin(turns)), turns]
        closures = [(i, sum(self.LEGS) + i) for i in range(0, self.POSES - sum(self.LEGS), 5)]
        self.edges = np.array([(i, i + 1) for i in range(self.POSES - 1)] + closures)
        noise = self.SIGMA * np.random.default_rng(1).normal(size=(len(self.edges), 3))
        self.measured = self.relative(*true[self.edges.T]) + noise
        forward, sideways, turn = self.measured[: self.POSES - 1].T
        headings = np.r_[0, np.cumsum(turn)]
        positions = np.r_[0, np.cumsum(np.exp(1j * headings[:-1]) * (forward + 1j * sideways))]
        self.odometry = np.c_[positions.real, positions.imag, headings].ravel()

    @staticmethod
    def relative(a, b):
        c, s, d = np.cos(a[:, 2]), np.sin(a[:, 2]), b - a
        return np.c_[c * d[:, 0] + s * d[:, 1], c * d[:, 1] - s * d[:, 0], d[:, 2]]

    def linearise(self, x, rows=slice(None)):
        """Return the weighted residuals, their derivatives, and the entries of x to which those belong."""
        a, b = x.reshape(-1, 3)[self.edges[rows].T]
        move, c, s, zero = self.relative(a, b), np.cos(a[:, 2]), np.sin(a[:, 2]), 0 * a[:, 2]
        of_turn = [zero, zero, zero - 1, zero, zero, zero + 1]
        slopes = np.array([[-c, -s, move[:, 1], c, s, zero], [s, -c, -move[:, 0], -s, c, zero], of_turn])
        entries = (3 * self.edges[rows, :, None] + np.arange(3)).reshape(-1, 6)
        return (move - self.measured[rows]) / self.SIGMA, slopes.transpose(2, 0, 1) / self.SIGMA[:, None], entries

    def gradient(self, x, rows):
        residuals, slopes, entries = self.linearise(x, rows)
        return np.bincount(entries.ravel(), np.einsum("ei,eij->ej", residuals, slopes).ravel(), len(x))

    def gauss_newton(self):
        x = self.odometry.copy()
        for _ in range(10):
            residuals, slopes, entries = self.linearise(x)
            where = np.repeat(np.arange(residuals.size), 6), np.repeat(entries, 3, axis=0).ravel()
            jacobian = sparse.csc_matrix((slopes.ravel(), where))[:, 3:]
            x[3:] -= linalg.spsolve((jacobian.T @ jacobian).tocsc(), jacobian.T @ residuals.ravel())
        return x


def test_a_pose_graph_with_unequal_weights_agrees_with_gauss_newton():
    """Forward differences of the length cbrt(epsilon) |x| would hide the flat directions of this graph."""
    route = Route()
    owners = route.edges[:, 1] * 3 // route.POSES
    regions = [lambda x, rows=np.flatnonzero(owners == rank): route.gradient(x, rows) for rank in range(3)]
    bounds = [(0, 0)] * 3 + [(None, None)] * (3 * route.POSES - 3)
    result = p2popt.minimize(None, route.odometry, jac=regions, bounds=bounds, rounds=500)
    assert result.verdict.outcome == "converged"
    assert_allclose(result.x, route.gauss_newton(), rtol=0, atol=1e-6)


MASSES, STIFFNESS = 1100, 1e5
SPAN = 0.8 * (MASSES + 1)


def chain_energy(x):
    lengths = abs(np.diff(np.r_[0, x[::2] + 1j * x[1::2], SPAN]))
    return STIFFNESS / 2 * ((lengths - 1) ** 2).sum() + x[1::2].sum()


def hang_chain(**settings):
    """Hangs unit weights on stiff springs, starting from a parabola. Returns the result and the solution."""
    share = np.arange(1, MASSES + 1) / (MASSES + 1)

    def gradient(x, first, end):
        points = np.r_[0, x[::2] + 1j * x[1::2], SPAN]
        links, g = np.diff(points[first : end + 1]), np.zeros_like(points)
        forces = STIFFNESS * (links - links / abs(links))
        g[first + 1 : end + 1] += forces + 1j
        g[first:end] -= forces
        return g[1:-1].view(float)

    def links_at(horizontal):
        """In equilibrium, all links have the same horizontal tension, and each mass adds 1 to the vertical one."""
        tension = horizontal + 1j * (np.arange(MASSES + 1) - MASSES / 2)
        return tension / abs(tension) + tension / STIFFNESS

    horizontal = optimize.brentq(lambda h: links_at(h).real.sum() - SPAN, 1e-3, 1e7, xtol=1e-13)
    ends = np.linspace(0, MASSES + 1, 4).astype(int)
    regions = [lambda x, pair=pair: gradient(x, *pair) for pair in zip(ends, ends[1:])]
    parabola = np.c_[SPAN * share, -1.3 * (MASSES + 1) * share * (1 - share)].ravel()
    result = p2popt.minimize(None, parabola, jac=regions, **settings)
    return result, np.cumsum(links_at(horizontal))[:-1].view(float)


def test_an_attempt_continues_while_it_descends():
    """The attempt needs over 100 steps, and begins among compressed springs, whose curvature is negative."""
    result, solution = hang_chain(rounds=1000)
    assert result.success
    assert_allclose(result.x, solution, rtol=0, atol=1e-6)


def test_an_unfinished_attempt_keeps_its_progress():
    """The round limit interrupts the attempt."""
    (result, solution), (alone, _) = (hang_chain(rounds=400, second_order=allowed) for allowed in ("auto", "no"))
    assert not result.success and result.verdict.diagnostics.newton_restart
    assert chain_energy(result.x) - chain_energy(solution) < (chain_energy(alone.x) - chain_energy(solution)) / 2


def test_an_attempt_does_not_hold_up_a_far_start():
    """The curvature of x + 1 / x grows by ten orders of magnitude, so every long Newton step hits the pole."""
    gradients = [lambda x, slope=slope: slope - 1 / x**2 for slope in (0.5, 1.5, 0.7, 1.3)]
    result = p2popt.minimize(None, np.linspace(1500, 3000, 200), jac=gradients, bounds=[(1e-12, None)], rounds=3000)
    assert result.success
    assert_allclose(result.x, 1, rtol=1e-6)


@pytest.mark.parametrize("side", [1, -1])
def test_an_attempt_approaches_a_barrier(side):
    """Each entry minimises w (x / best - log x), or its mirror image, from over a thousand times its solution.

    Every full Newton step ends on the bound, where the gradient is about 1e12. Eleven steps that halve x reach the
    solution, so that a run takes about 150 rounds. Without them, it takes about 700.
    """
    random = np.random.default_rng(0)
    best, weights = side * random.uniform(0.5, 2, 600), random.uniform(0.5, 1.5, (3, 600))
    gradients = [lambda x, w=w: w * (1 / best - 1 / x) for w in weights]
    bounds = [(1e-12, None) if side > 0 else (None, -1e-12)]
    result = p2popt.minimize(None, side * random.uniform(1500, 3000, 600), jac=gradients, bounds=bounds, rounds=400)
    assert result.success and result.verdict.diagnostics.newton_restart
    assert_allclose(result.x, best, rtol=1e-6)


@pytest.mark.parametrize(
    "dim, margin, seed", [(30, 1e-6, 1), (30, 1e-6, 2), (30, 1e-4, 2), (60, 1e-4, 3), (140, 1e-6, 1)]
)
def test_a_pole_in_single_precision_gives_no_false_success(dim, margin, seed):
    """Each entry is the load of a queue, whose delay w / (capacity - x) has a pole just beyond the upper bound.

    Many loads end within 0.1 % of their capacity, which single precision may be unable to solve.
    """
    random = np.random.default_rng(seed)
    weights, prices = 10 ** random.uniform(-1, 1, (3, dim)), 100 * 10 ** random.uniform(-1, 1, (3, dim))
    capacity = 10 ** random.uniform(0, 2, dim)
    gradients = [lambda x, w=w, price=price: w / (capacity - x) ** 2 - price for w, price in zip(weights, prices)]
    bounds = [(0, (1 - margin) * limit) for limit in capacity]
    result = p2popt.minimize(None, np.zeros(dim), jac=gradients, bounds=bounds, dtype="f32", rounds=1000)
    error = abs(result.x - capacity + np.sqrt(weights.sum(0) / prices.sum(0))).max()
    assert not result.success or error < 1e-3 * capacity.max()


def minimise_towards_zero(dim, lower, dtype):
    """Solve a strictly convex quadratic whose minimiser is 0 even without the lower bound."""
    random = np.random.default_rng(1)
    bases = [np.linalg.qr(random.normal(size=(dim, dim)))[0] for _ in range(3)]
    hessians, pulls = [q * np.logspace(0, -2, dim) @ q.T for q in bases], random.normal(size=(3, dim))
    gradients = [lambda x, h=h, pull=pull: h @ x + pull for h, pull in zip(hessians, pulls - pulls.mean(0))]
    return p2popt.minimize(None, np.ones(dim), jac=gradients, bounds=[(lower, None)], dtype=dtype, rounds=1000)


@pytest.mark.parametrize("dtype, lower", [("f32", 1e-12), ("f64", 1e-30)])
def test_a_tiny_bound_is_not_mistaken_for_a_pole(dtype, lower):
    result = minimise_towards_zero(20, lower, dtype)
    assert result.success and result.x.max() < 1e-4


def test_a_solution_at_zero_does_not_appear_unbounded():
    result = minimise_towards_zero(140, 0, "f64")
    assert "unbounded" not in result.message and result.x.max() < 1e-9


@pytest.mark.parametrize("seed", range(3))
def test_overshooting_rounds_get_an_attempt(seed):
    """Cubic springs join random pairs of variables, and a weak pull towards 1 makes x = 1 the only minimum.

    The springs are stiff at the far start, so the rounds overshoot. A run takes 110 to 170 rounds if an attempt may
    then begin, but seed 1 took almost 900 if it had to wait for the rounds to settle.
    """
    dim, nodes, random = 200, 3, np.random.default_rng(seed)
    other, start = random.integers(dim, size=dim), 30 * random.normal(size=dim)

    def gradient(x, own):
        force = own * (x - x[other]) ** 3
        return force - np.bincount(other, force, dim) + own * (x - 1) / 100

    gradients = [lambda x, rank=rank: gradient(x, np.arange(dim) % nodes == rank) for rank in range(nodes)]
    result = p2popt.minimize(None, start, jac=gradients, rounds=500)
    assert result.success
    assert_allclose(result.x, 1, rtol=1e-4)


def test_a_saturated_loss_is_solved():
    """A banded pseudo-Huber regression starts so far away that almost every residual is in the linear part."""
    random = np.random.default_rng(33008)
    dim = round(150 * (5000 / 150) ** random.random())  # 2,602
    rows = np.repeat(np.arange(4 * dim), 5)
    columns = (rows // 4 + random.integers(12, size=rows.size)) % dim
    A = sparse.csr_matrix((random.normal(size=rows.size) / 5**0.5, (rows, columns)))
    best, ridge = random.normal(size=dim), 10 ** random.uniform(-4, -2)
    labels = A @ best + 0.3 * random.normal(size=4 * dim)
    start = best + 100 * random.uniform(0.3, 1) * random.normal(size=dim)
    sites = [(A[own], A[own].T.tocsr(), labels[own]) for own in np.array_split(np.arange(4 * dim), 3)]

    def gradient(x, matrix, transpose, y):
        residuals = matrix @ x - y
        return transpose @ (residuals / np.hypot(1, residuals)) + ridge * x

    tilt = np.mean([gradient(best, *site) for site in sites], 0)  # makes `best` the minimum
    result = p2popt.minimize(None, start, jac=[lambda x, s=s: gradient(x, *s) - tilt for s in sites], rounds=1500)
    assert result.success
    assert_allclose(result.x, best, rtol=0, atol=1e-4)


def test_a_singular_minimum_needs_no_dense_hessian():
    """Only a quartic term resists a common displacement. Each cycle with a dense Hessian would take 200 rounds."""
    best = 1 + np.sin(np.arange(180) / 15)

    def gradient(x, share):
        stretch = np.diff(x - best)
        return share * (np.r_[0, stretch] - np.r_[stretch, 0] + (x - best) ** 3 / 100)

    result = p2popt.minimize(None, 0 * best, jac=[lambda x, s=s: gradient(x, s) for s in (0.5, 1, 1.5)], rounds=300)
    assert result.success
    assert_allclose(result.x, best, rtol=0, atol=1e-4)


def test_a_nonlinear_operator_keeps_its_pattern():
    """The sparsity pattern must be searched for only once, although this chain of quartic springs needs dozens of
    Hessians. A search is recognised by its probe that moves exactly the first quarter of x.
    """
    best, searches, recent = np.random.default_rng(0).normal(size=256), [], []

    def gradient(x):
        tension = np.diff(x - best) ** 3
        return np.r_[0, tension] - np.r_[tension, 0] + 0.01 * (x - best) ** 3

    def watched(x):
        searches.append(any(np.array_equal(x != last, np.arange(256) < 64) for last in recent))
        recent[:] = *recent[-30:], x.copy()
        return gradient(x)

    result = p2popt.minimize(None, np.zeros(256), jac=[watched, gradient], rounds=1000)
    assert result.success and result.verdict.diagnostics.newton_restart
    assert_allclose(result.x, best, rtol=0, atol=1e-6)
    assert sum(searches) == 1
