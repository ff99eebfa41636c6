"""The problems of sparse.py, in raw units, each with a measure of the error that does not depend on p2popt.

Each of the n nodes owns one contiguous region, and m is the side of a grid. The images come with scikit-learn. The
public files are read from the current folder, and come from these repositories on GitHub:

    *.mps    coin-or-tools/Data-Netlib, unpacked
    *.m      power-grid-lib/pglib-opf
    *.g2o    david-m-rosen/SE-Sync (kitti_06 to kitti_09 are in its history)
    sms.tsv  justmarkham/pycon-2016-tutorial (the UCI SMS Spam Collection)
"""

import re
from functools import partial

import numpy as np
import scipy.sparse as sp
from numpy.linalg import norm
from numpy.random import default_rng
from public_vi_problems import INF, VI, affine, by_rows, dc_model, masks, netlib, opf, program, read_network
from scipy.fft import dct, idct
from scipy.optimize import Bounds, minimize
from scipy.sparse.linalg import splu
from scipy.spatial import KDTree
from scipy.spatial.transform import Rotation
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


def levenberg_marquardt(linearise, x):
    """Returns the minimum and the number of steps. linearise(x) returns the residuals and their sparse Jacobian."""
    damping, (residuals, J) = 1e-12, linearise(x)
    for steps in range(1, 200):
        H = J.T @ J
        step = solve_linear(H + damping * sp.diags(H.diagonal()), J.T @ residuals)
        if norm(step) < 1e-9 * norm(x) and damping < 1e-9:
            return x - step, steps
        trial = linearise(x - step)
        if norm(trial[0]) <= (1 + 1e-12) * norm(residuals):
            x, (residuals, J), damping = x - step, trial, damping / 10
        else:
            damping = max(10 * damping, 1e-12)
    raise RuntimeError("the Levenberg-Marquardt method has not converged")


class Planar:
    """A pose has a position and a heading. An edge measures these in the frame of its first pose."""

    size, columns = 3, 3

    def __init__(self, moves):
        headings = np.r_[0, np.cumsum(moves[:, 2])]
        positions = np.r_[0, np.cumsum(np.exp(1j * headings[:-1]) * (moves[:, 0] + 1j * moves[:, 1]))]
        self.odometry = np.c_[positions.real, positions.imag, headings]

    def errors(self, poses, i, j, measured):
        """Returns the errors of the edges from i to j, and their derivatives with respect to both poses."""
        c, s, (dx, dy, turn) = np.cos(poses[i, 2]), np.sin(poses[i, 2]), (poses[j] - poses[i]).T
        forward, sideways, zero = c * dx + s * dy, c * dy - s * dx, 0 * c
        errors = np.c_[forward, sideways, turn] - measured
        errors[:, 2] -= 2 * np.pi * np.round(errors[:, 2] / (2 * np.pi))
        rows = (
            [-c, -s, sideways, c, s, zero],
            [s, -c, -forward, -s, c, zero],
            [zero, zero, zero - 1, zero, zero, zero + 1],
        )
        return errors, np.array(rows).transpose(2, 0, 1)


def cross_matrices(v):
    return np.cross(np.eye(3), v[:, None])


class Spatial:
    """A pose has a position and the Gibbs vector of its rotation relative to the odometry, as has an edge's error."""

    size, columns = 6, 7

    def __init__(self, moves):
        rotations, positions = [np.eye(3)], [np.zeros(3)]
        for move, turn in zip(moves[:, :3], Rotation.from_quat(moves[:, 3:]).as_matrix()):
            positions.append(positions[-1] + rotations[-1] @ move)
            rotations.append(rotations[-1] @ turn)
        self.rotations, self.odometry = (
            Rotation.from_matrix(rotations),
            np.c_[positions, np.zeros((len(positions), 3))],
        )

    def errors(self, poses, i, j, measured):
        gibbs = poses[:, 3:]
        rotations = self.rotations * Rotation.from_quat(np.c_[gibbs, np.ones(len(poses))])
        rates = 2 * (np.eye(3) - cross_matrices(gibbs)) / (1 + (gibbs**2).sum(1))[:, None, None]
        back, turn = rotations[i].inv().as_matrix(), rotations[i].inv() * rotations[j]
        move = np.einsum("eab,eb->ea", back, poses[j, :3] - poses[i, :3])
        error = (Rotation.from_quat(measured[:, 3:]).inv() * turn).as_quat()
        error *= np.sign(error[:, 3:])
        slope = (error[:, 3, None, None] * np.eye(3) + cross_matrices(error[:, :3])) / 2
        of_move = [-back, cross_matrices(move) @ rates[i], back, 0 * back]
        of_turn = [0 * back, -slope @ turn.inv().as_matrix() @ rates[i], 0 * back, slope @ rates[j]]
        return np.c_[move - measured[:, :3], error[:, :3]], np.block([of_move, of_turn])


def pose_graph(edges, kind, n):
    """Least squares on g2o edges with their information matrices. x has all poses but the first, from the odometry."""
    edges = edges[np.argsort(edges[:, :2].max(1), kind="stable")]
    (i, j), measured, size = edges[:, :2].T.astype(int), edges[:, 2 : 2 + kind.columns], kind.size
    _, consecutive = np.unique(np.where(j == i + 1, i, -1), return_index=True)
    model, information = kind(measured[consecutive[-j.max() :]]), np.zeros((len(edges), size, size))
    information[(..., *np.triu_indices(size)[::-1])] = edges[:, 2 + kind.columns :]
    roots = np.linalg.cholesky(information).transpose(0, 2, 1)
    entries = (size * np.c_[i, j][:, :, None] + np.arange(size)).reshape(len(edges), -1)

    def errors(x, own):
        return model.errors(np.r_[np.zeros(size), x].reshape(-1, size), i[own], j[own], measured[own])

    def gradient(x, own, weights):
        error, slopes = errors(x, own)
        terms = np.einsum("ea,eab->eb", np.einsum("eab,eb->ea", weights, error), slopes)
        return np.bincount(entries[own].ravel(), terms.ravel(), size + len(x))[size:]

    def linearise(x):
        error, slopes = errors(x, slice(None))
        where = np.repeat(np.arange(error.size), 2 * size), np.repeat(entries, size, axis=0).ravel()
        return (
            np.einsum("eab,eb->ea", roots, error).ravel(),
            sp.csc_matrix(((roots @ slopes).ravel(), where))[:, size:],
        )

    start, weights = model.odometry[1:].ravel(), n * roots.transpose(0, 2, 1) @ roots
    regions = np.array_split(np.arange(len(edges)), n)
    solution, steps = levenberg_marquardt(linearise, start)
    problem = Minimisation([partial(gradient, own=own, weights=weights[own]) for own in regions], solution, start)
    problem.remark = f"pooled Levenberg-Marquardt: {steps} steps"
    return problem


def pose(name, n):
    edges = [line.split() for line in open(name + ".g2o") if line.startswith("EDGE")]
    return pose_graph(
        np.array([edge[1:] for edge in edges], float), Planar if edges[0][0] == "EDGE_SE2" else Spatial, n
    )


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
ON_FOUR_NODES = """plate heat:14 grid:2383wp_k opf:1354_pegase netlib:ship04l netlib:sctap2 netlib:stocfor2
    netlib:ganges transport:45:1""".split()
POSE_GRAPHS = """kitti_00 kitti_02 kitti_05 kitti_06 kitti_07 kitti_09 intel manhattan CSAIL MIT
    smallGrid3D""".split()
GROUPS = {
    "hard": [
        *"deblur tomo obstacle grid:2869_pegase text text:1 transport opf:588_sdet netlib:25fv47".split(),
        *"tv game cournot option".split(),
        *ON_FOUR_NODES,
    ],
    "poses": ["pose:" + name for name in POSE_GRAPHS],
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
