"""The problems of sparse.py, in raw units, each with a measure of the error that does not depend on p2popt.

Each of the n nodes owns one contiguous region, and m is the side of a grid. The images come with scikit-learn. The
public files are read from the current folder, and come from these repositories on GitHub:

    *.mps    coin-or-tools/Data-Netlib, unpacked
    *.m      power-grid-lib/pglib-opf
    *.g2o    david-m-rosen/SE-Sync
    sms.tsv  justmarkham/pycon-2016-tutorial (the UCI SMS Spam Collection)
"""

import re

import numpy as np
import scipy.sparse as sp
from numpy.linalg import norm
from numpy.random import default_rng
from public_vi_problems import INF, VI, affine, by_rows, dc_model, masks, netlib, opf, program, read_network
from scipy.fft import dct, idct
from scipy.optimize import Bounds, minimize
from scipy.sparse.linalg import splu
from scipy.spatial import KDTree
from scipy.special import expit


class Minimisation:
    game = False

    def __init__(self, gradients, solution, start=0.0, **feasible_set):
        self.operators, self.error, self.feasible_set = gradients, distance(solution), feasible_set
        self.start = start + np.zeros(len(solution))


# ---- Reference solutions


def distance(solution):
    """The relative Euclidean error, without any dual variables at the end of x."""
    return lambda x: norm(x[: len(solution)] - solution) / norm(solution)


def solve_linear(A, b):
    lu = splu(sp.csc_matrix(A), "MMD_AT_PLUS_A", diag_pivot_thresh=0.01)
    x = lu.solve(b)
    return x + lu.solve(b - A @ x)


def active_set(M, q, lower):
    """Solves the VI of M x + q on x >= lower by the primal-dual active set method."""
    M, x = sp.csr_matrix(M), np.maximum(0 * q, lower)
    for _ in range(300):
        projected = np.maximum(x - (M @ x + q) / M.diagonal(), lower)
        if norm(projected - x) <= 1e-13 * norm(x):
            return projected
        free = projected > lower
        x = np.where(free, 0, projected)
        x[free] = solve_linear(M[free][:, free], -(M @ x + q)[free])
    raise RuntimeError("the active set method has not converged")


def lbfgsb(value_and_gradient, dim, lower):
    bounds, options = Bounds(np.full(dim, lower), INF), {"maxfun": 4000, "ftol": 0, "gtol": 0}
    return minimize(value_and_gradient, np.zeros(dim), jac=True, method="L-BFGS-B", bounds=bounds, options=options).x


# ---- Building blocks


def difference(m):
    return sp.diags([-1, 1], [0, 1], (m - 1, m), "csr")


def on_both_axes(D):
    identity = sp.eye(D.shape[1])
    return sp.vstack([sp.kron(identity, D), sp.kron(D, identity)], "csr")


def region_order(A):
    """Orders the rows of a CSR matrix by their first column."""
    return np.argsort(A.indices[np.minimum(A.indptr[:-1], A.nnz - 1)], kind="stable")


def image(m, name="china.jpg"):
    from sklearn.datasets import load_sample_image

    k = 400 // m
    return load_sample_image(name)[: k * m, 100 : 100 + k * m].reshape(m, k, m, k, 3).mean((1, 3, 4)).ravel()


def noisy(values, deviation):
    return values + deviation * default_rng(0).normal(size=len(values))


def least_squares(terms, n, lower=None, direct=True):
    """Minimises the sum of |A x - b|^2 over the pairs (A, b). Unless `direct` is set, the reference is L-BFGS-B."""
    A = sp.vstack([A for A, _ in terms], "csr")
    b = np.concatenate([b + np.zeros(A.shape[0]) for A, b in terms])

    def gradient(A, b):
        transpose = n * A.T.tocsr()
        return lambda x: transpose @ (A @ x - b)

    def pooled(x):
        residual = A @ x - b
        return residual @ residual / 2, A.T @ residual

    bound = -INF if lower is None else lower
    solution = active_set(A.T @ A, -A.T @ b, bound) if direct else lbfgsb(pooled, A.shape[1], bound)
    gradients = [gradient(A[rows], b[rows]) for rows in np.array_split(region_order(A), n)]
    return Minimisation(gradients, solution, np.maximum(bound, 0), lower=lower)


def saddle_operators(Q, c, G, n):
    """The operators of min_x max_y x'Qx / 2 + c'x + y'Gx, where each node owns some rows of G."""
    parts = [sp.diags(mask) @ G for mask in masks(G.shape[0], n)]
    return [affine(sp.bmat([[Q, part.T], [-part, None]]), np.r_[c, np.zeros(G.shape[0])]) for part in parts]


def complementarity(M, q, lower, n):
    return VI(by_rows(M, q, n), lower + 0 * q, INF, distance(active_set(M, q, lower)), start=lower)


# ---- Minimisation


def deblur(m=48, *, n):
    kernel = sp.diags([0.06, 0.24, 0.4, 0.24, 0.06], range(-2, 3), (m, m))
    blur = sp.kron(kernel, kernel)
    observed = noisy(blur @ np.maximum(image(m) - 70, 0), 0.2)
    return least_squares([(blur, observed), (0.005 * on_both_axes(difference(m)), 0)], n, lower=0, direct=False)


def tomo(m=48, views=16, *, n):
    """Limited-angle tomography, in which each pixel contributes to the two nearest detectors of a view."""
    u, v = np.mgrid[:m, :m].reshape(2, -1) - m / 2

    def view(angle):
        share, detector = np.modf(u * np.cos(angle) + v * np.sin(angle) + 0.75 * m)
        rows = np.r_[detector, detector + 1].astype(int)
        return sp.csr_matrix((np.r_[1 - share, share], (rows, np.tile(np.arange(m * m), 2))))

    radon = sp.vstack([view(angle) for angle in np.linspace(0, 2.4, views)])
    observed = noisy(radon @ (image(m, "flower.jpg") * (np.hypot(u, v) < 0.42 * m)), 1)
    return least_squares([(radon, observed), (0.1 * on_both_axes(difference(m)), 0)], n, lower=0, direct=False)


def denoise(m=50, weight=1, *, n):
    return least_squares([(sp.eye(m * m), noisy(image(m), 20)), (weight * on_both_axes(difference(m)), 0)], n)


def obstacle(m=64, *, n):
    """A membrane with a fixed boundary, stretched over an obstacle."""
    s = np.arange(1, m + 1) / (m + 1)
    heights = np.outer(np.sin(9.2 * s), np.sin(9.3 * s)).ravel() ** 3 - 0.2
    return least_squares([(on_both_axes(difference(m + 2)[:, 1:-1]), 0)], n, lower=heights)


def plate(m=50, *, n):
    """A thin-plate surface through scattered heights."""
    known, D = default_rng(0).choice(m * m, m * m // 40, replace=False), difference(m)
    heights = sp.eye(m * m, format="csr")[known], 400 + image(m)[known]
    return least_squares([heights, (on_both_axes(difference(m - 1) @ D), 0), (1.41 * sp.kron(D, D), 0)], n)


def heat(m=14, *, n):
    """Conduction between two edges of a cube with log-normal conductivities."""
    I, D, cells = sp.eye(m), difference(m), sp.eye(m**3, format="csr")
    G = sp.vstack([sp.kron(sp.kron(a, b), c) for a, b, c in [(D, I, I), (I, D, I), (I, I, D)]])
    weights = sp.diags(default_rng(0).lognormal(0, 1.5, G.shape[0]))
    return least_squares([(weights @ G, 0), (cells[:m], 20), (cells[-m:], 90)], n)


def grid(name, n):
    """DC state estimation from all line flows and a third of the injections."""
    bus, gen, _, branch = read_network(name)
    supply, injection, flow = dc_model(bus, gen, branch)
    free, demand, capacity, rng = bus[:, 1] != 3, bus[:, 2], gen[:, 8], default_rng(0)
    surplus = supply @ capacity * demand.sum() / capacity.sum() - demand
    angles = solve_linear(injection[free][:, free], surplus[free])
    A = sp.vstack([flow, injection[rng.random(len(bus)) < 1 / 3]], "csr")[:, free]
    return least_squares([(A, A @ angles + rng.normal(size=A.shape[0]))], n)


class PoseGraph:
    """The weighted squared errors of some g2o edges. x contains the position and heading of each pose but the first."""

    def __init__(self, edges, headings, weight=1):
        i, j = edges[:, :2].T.astype(int)
        poses = sp.eye(len(headings), format="csr")[:, 1:]
        self.source, self.change = poses[i], poses[j] - poses[i]
        dx, dy, turn, xx, xy, _, yy, _, angular = edges[:, 2:].T
        self.move = dx + 1j * dy
        self.turn = turn + 2 * np.pi * np.round((headings[j] - headings[i] - turn) / (2 * np.pi))
        isotropic = 2 * (xx * yy - xy**2) / (xx + yy)
        self.weights = weight * np.c_[isotropic, isotropic, angular]

    def rotated_moves(self, x):
        return np.exp(1j * (self.source @ x[2::3])) * self.move

    def gradient(self, x):
        move = self.rotated_moves(x)
        forces = self.weights * (self.change @ x.reshape(-1, 3) - np.c_[move.real, move.imag, self.turn])
        gradient = self.change.T @ forces
        gradient[:, 2] += self.source.T @ (forces[:, 0] * move.imag - forces[:, 1] * move.real)
        return gradient.ravel()

    def gauss_newton(self, x):
        heading = sp.kron(self.source, [[0, 0, 1]] * 3, "csr")
        for _ in range(300):
            move = self.rotated_moves(x)
            levers = sp.diags(np.c_[move.imag, -move.real, np.zeros(len(move))].ravel())
            J = sp.kron(self.change, sp.eye(3), "csr") + levers @ heading
            step = solve_linear(J.T @ sp.diags(self.weights.ravel()) @ J, self.gradient(x))
            x = x - step
            if norm(step) < 1e-10 * norm(x):
                return x
        raise RuntimeError("the Gauss-Newton method has not converged")


def pose(name, n):
    """A planar pose graph, started at the odometry."""
    edges = np.array([line.split()[1:] for line in open(name + ".g2o") if line.startswith("EDGE")], float)
    edges = edges[np.argsort(edges[:, :2].max(1), kind="stable")]
    odometry = np.zeros((int(edges[:, :2].max()) + 1, 3))
    for i, j, dx, dy, turn in edges[edges[:, 1] == edges[:, 0] + 1, :5]:
        move = np.exp(1j * odometry[int(i), 2]) * (dx + 1j * dy)
        odometry[int(j)] = odometry[int(i)] + [move.real, move.imag, turn]
    start, headings = odometry[1:].ravel(), odometry[:, 2]
    gradients = [PoseGraph(part, headings, n).gradient for part in np.array_split(edges, n)]
    return Minimisation(gradients, PoseGraph(edges, headings).gauss_newton(start), start)


def text(l1=0, ridge=0.01, *, n):
    """Logistic regression on the word counts of text messages, which are sorted by length."""
    messages = sorted((line.split("\t", 1) for line in open("sms.tsv", encoding="utf-8")), key=lambda m: len(m[1]))
    vocabulary, entries = {}, []
    for row, (label, message) in enumerate(messages):
        for word in [*re.findall(r"\w\w+", message.lower()), "(intercept)"]:
            entries.append((1.0 if label == "ham" else -1.0, row, vocabulary.setdefault(word, len(vocabulary))))
    signs, rows, columns = zip(*entries)
    A = sp.csr_matrix((signs, (rows, columns)))
    A = A[:, A.getnnz(0) >= 3]
    dim = A.shape[1]

    def pooled(x):
        return np.logaddexp(0, A @ x).sum() + ridge * x @ x / 2, A.T @ expit(A @ x) + ridge * x

    def split_by_sign(z):
        value, gradient = pooled(z[:dim] - z[dim:])
        return value + l1 * z.sum(), np.r_[gradient, -gradient] + l1

    parts = [A[own] for own in np.array_split(range(len(messages)), n)]
    gradients = [lambda x, B=B: n * (B.T @ expit(B @ x)) + ridge * x for B in parts]
    if not l1:
        return Minimisation(gradients, lbfgsb(pooled, dim, -INF))
    z = lbfgsb(split_by_sign, 2 * dim, 0)
    return Minimisation(gradients, z[:dim] - z[dim:], set=f"l1:lambda={l1}")


def dense(dim=2100, condition=100, as_vi=0, *, n):
    """A quadratic whose Hessian has no zeros but is cheap to apply, so measuring it does not pay."""
    rng = default_rng(0)
    spectrum, solution = rng.permutation(np.geomspace(1, condition, dim)), rng.normal(size=dim)
    shares = n * spectrum * rng.dirichlet([2] * n, dim).T
    problem = Minimisation([lambda x, share=share: idct(share * dct(x - solution)) for share in shares], solution)
    problem.game = bool(as_vi)
    return problem


# ---- Variational inequalities


def transport(m=50, seed=0, *, n):
    """A linear program that ships goods from m sources, with 5 % of spare capacity, to m destinations."""
    rng, ones = default_rng(seed), np.ones((1, m))
    supply, demand = rng.lognormal(4, 1, (2, m))
    demand *= supply.sum() / demand.sum()
    cost = 1000 * norm(rng.random((m, 1, 2)) - rng.random((m, 2)), axis=2).ravel()
    least, most = np.r_[np.full(m, -INF), demand], np.r_[1.05 * supply, demand]
    return program(None, cost, on_both_axes(ones), least, most, np.zeros(m * m), np.full(m * m, INF), n)


def tv(m=32, weight=30, *, n):
    """Total variation denoising as a saddle point. The reference is restarted accelerated ascent on the dual."""
    G, observed = on_both_axes(difference(m)), noisy(image(m), 20)
    G = G[region_order(G)]
    dual = ahead = np.zeros(G.shape[0])
    for k in np.arange(6000) % 500:
        previous, dual = dual, np.clip(ahead + G @ (observed - G.T @ ahead) / 8, -weight, weight)
        ahead = dual + k / (k + 3) * (dual - previous)
    upper = np.r_[np.full(m * m, INF), np.full(len(dual), weight)]
    return VI(saddle_operators(sp.eye(m * m), -observed, G, n), -upper, upper, distance(observed - G.T @ dual))


def game(sites=1000, *, n):
    """A search game in which each patrol covers the eight nearest sites. The error is the relative duality gap."""
    rng = default_rng(0)
    places = rng.random((sites, 2))
    places = places[np.argsort(places[:, 0])]
    nearest = KDTree(places).query(places, 8)[1].ravel()
    A = sp.csr_matrix((rng.uniform(0.2, 1, 8 * sites), nearest, 8 * np.arange(sites + 1)))

    def gap(z):
        return 1 - (A.T @ z[sites:]).min() / (A @ z[:sites]).max()

    operators = saddle_operators(None, np.zeros(sites), A, n)
    return VI(operators, np.zeros(2 * sites), INF, gap, 1 / sites, [(sites, "simplex")] * 2)


def cournot(firms=300, markets=200, *, n):
    """Each firm sells in eight nearby markets, and has a quadratic cost of its total output."""
    rng = default_rng(0)
    market = np.concatenate([i * markets // firms + rng.choice(30, 8, replace=False) for i in range(firms)]) % markets
    sales, slope = sp.eye(markets, format="csr")[market], rng.lognormal(-3, 1, markets)
    production = sp.kron(sp.diags(rng.lognormal(-3, 1, firms)), np.ones((8, 8)))
    M = sales @ sp.diags(slope) @ sales.T + sp.diags(slope[market]) + production
    return complementarity(M, rng.uniform(10, 40, 8 * firms) - rng.uniform(60, 120, markets)[market], 0, n)


def option(m=50, *, n):
    """A perpetual American put on two assets."""
    h, prices, D = 4 / m, 100 * np.exp(np.linspace(-2, 2, m)), difference(m)
    drift = 0.02 / h * (sp.eye(m, k=1) - sp.eye(m))
    M = sp.kronsum(*[(volatility / h) ** 2 / 2 * D.T @ D - drift for volatility in (0.3, 0.45)])
    payoff = np.maximum(100 - np.add.outer(prices, prices).ravel() / 2, 0)
    return complementarity(M + 0.05 * sp.eye(m * m), np.zeros(m * m), payoff, n)


def smooth(m=50, weight=1, *, n):
    """A well-conditioned convection-diffusion problem with x >= 0."""
    G, convection = on_both_axes(difference(m)), sp.eye(m * m, k=1) - sp.eye(m * m, k=-1)
    return complementarity(sp.eye(m * m) + weight * (G.T @ G + convection), 80 - image(m), 0, n)


GENERATED = [deblur, tomo, denoise, obstacle, plate, heat, dense, transport, tv, game, cournot, option, smooth]
PUBLIC = [grid, pose, text, opf, netlib]
FAMILIES = {family.__name__: family for family in GENERATED + PUBLIC}
ON_FOUR_NODES = """plate heat:14 pose:intel grid:2383wp_k opf:1354_pegase netlib:ship04l netlib:sctap2 netlib:stocfor2
    netlib:ganges transport:45:1""".split()
GROUPS = {
    "hard": [
        *"deblur tomo obstacle grid:2869_pegase pose:CSAIL text text:1 transport opf:588_sdet netlib:25fv47".split(),
        *"tv game cournot option".split(),
        *ON_FOUR_NODES,
    ],
    "easy": """denoise:50:1 denoise:50:4 smooth:50:0.2 smooth:50:2 smooth:24:0.2 dense:2100:100 dense:2100:2000
        dense:2100:30:1 dense:600:30:1""".split(),
}


def parse_argument(word):
    if word.isdigit():
        return int(word)
    return float(word) if "." in word else word


def make(name):
    """Builds the problem FAMILY[:ARGUMENT]..."""
    family, *arguments = name.split(":")
    return FAMILIES[family](*map(parse_argument, arguments), n=4 if name in ON_FOUR_NODES else 3)
