"""The problems of public_vis.py, each with a measure of the error that does not depend on p2popt.

The files are read from the current folder, and come from these repositories on GitHub:

    *.mps   coin-or-tools/Data-Netlib, unpacked
    *.mat   qpsolvers/maros_meszaros_qpbenchmark
    *.m     power-grid-lib/pglib-opf
    *.dat   siconos/siconos
    *.tntp  bstabler/TransportationNetworks

The regressions use the data sets of scikit-learn, and the other problems are given by formulas. n is the number of nodes.
"""
import itertools
import re
from functools import partial

import numpy as np
import scipy.io
import scipy.sparse as sp
from scipy.optimize import linprog, root
from scipy.sparse.csgraph import dijkstra

INF = np.inf


class VI:
    """One operator per node. `sets` lists the size and the set of each layer, and replaces the bounds."""

    game = True

    def __init__(self, operators, lower, upper, error, start=0.0, sets=()):
        self.operators, self.error, self.start = operators, error, start + np.zeros(len(lower))
        self.feasible_set = {"lower": lower, "upper": upper}
        if sets:
            layers = {f"part{k}": (size,) for k, (size, _) in enumerate(sets)}
            self.feasible_set = {"layers": layers, "set": "|".join(name for _, name in sets)}


def affine(M, q):
    M = sp.csr_matrix(M)
    M.eliminate_zeros()
    return lambda x: M @ x + q


def masks(m, n):
    """Returns each node's weights for m rows: n for its own rows, and 0 for the others."""
    return [n * np.isin(np.arange(m), p).astype(float) for p in np.array_split(np.arange(m), n)]


def by_rows(M, q, n):
    return [affine(sp.diags(w) @ M, w * q) for w in masks(len(q), n)]


def distance(solution):
    return lambda x: abs(x - solution).max() / abs(solution).max()


def by_players(F, d, n, lo, hi, error, x0):
    return VI([lambda x, w=w: np.where(w > 0, n * F(x), 0) for w in masks(d, n)], lo + np.zeros(d), hi, error, x0)


def lemke(M, q):
    """Solves a linear complementarity problem by Lemke's pivoting method."""
    d = len(q)
    T = np.c_[np.eye(d), -M, -np.random.default_rng(0).uniform(1, 2, d), q]
    basis = np.arange(d)
    enter, r = 2 * d, np.argmax(q / T[:, -2])
    for _ in range(20 * d + 100):
        row = T[r] / T[r, enter]
        nz = np.flatnonzero(T[:, enter])
        T[nz] -= np.outer(T[nz, enter], row)
        T[r] = row
        left, basis[r] = basis[r], enter
        if left == 2 * d:
            break
        enter = (left + d) % (2 * d)
        c = T[:, enter]
        ok = c > 1e-13 * abs(c).max()
        r = np.argmin(np.where(ok, T[:, -1] / np.where(ok, c, 1), INF))
    z = np.zeros(2 * d + 1)
    z[basis] = T[:, -1]
    return z[d : 2 * d]


def lcp(M, q, n, unique=True):
    """Redundant contacts have unique velocities, but no unique forces."""
    z = lemke(M + (0 if unique else 1e-11) * np.diag(np.diag(M)), q)
    assert abs(np.minimum(np.diag(M) * z, M @ z + q)).max() < 1e-6 * abs(q).max()
    return VI(
        by_rows(M, q, n),
        np.zeros(len(q)),
        INF,
        distance(z) if unique else lambda x: abs(M @ (x - z)).max() / abs(q.min()),
    )


def read_lcp(name):
    t = open(name + ".dat").read().split()
    d = int(t[0])
    v = np.array(t[6 : 6 + d * d + d], float)
    return v[: d * d].reshape(d, d).T, v[d * d :]


def contact(name, n):
    """The normal part of a frictional contact problem of siconos."""
    t = iter(open(name + ".dat").read().split())
    take = lambda k, f=int: [f(next(t)) for _ in range(k)]
    _, d, _, _, _, blocks, _, _ = take(8)
    take(2 * d)
    a, b = take(2)
    start, col = take(a), take(b)
    M = sp.csr_matrix(([take(10, float)[1] for _ in range(blocks)], col, start), (d, d)).toarray()
    return lcp(M, np.array(take(3 * d, float))[::3], n, False)


def highs(c, A, l, u, lo, hi):
    """Returns the minimum of c'x subject to l <= A x <= u and lo <= x <= hi."""
    A = sp.csr_matrix(A)
    e = l == u
    a, b = ~e & (u < INF), ~e & (l > -INF)
    r = linprog(c, sp.vstack([A[a], -A[b]]), np.r_[u[a], -l[b]], A[e], u[e], np.c_[lo, hi])
    assert r.status == 0
    return r.fun


def program(P, c, A, l, u, lo, hi, n, best=None, const=0, owner=None):
    """Each node owns some constraint rows. The error is the larger of the relative objective error and infeasibility."""
    A = sp.csr_matrix(A)
    k = len(c)
    a, b = np.flatnonzero(u < INF), np.flatnonzero((l > -INF) & (l < u))
    if P is None:
        P, best = sp.csr_matrix((k, k)), highs(c, A, l, u, lo, hi) if best is None else best
    G, h, rows = sp.vstack([A[a], -A[b]]), np.r_[u[a], -l[b]], np.r_[a, b]
    W = masks(len(l), n) if owner is None else [n * 1.0 * (owner == i) for i in range(n)]
    terms = [
        affine(sp.bmat([[P, (sp.diags(w[rows]) @ G).T], [-sp.diags(w[rows]) @ G, None]]), np.r_[c, w[rows] * h])
        for w in W
    ]

    def error(z):
        x = z[:k]
        f = c @ x + x @ (P @ x) / 2 + const
        g = c + P @ x
        gap = (
            abs(f - best) / (abs(best) or 1) if best is not None else abs(g @ x - highs(g, A, l, u, lo, hi)) / abs(f)
        )
        return max(gap, (np.maximum(A @ x - u, l - A @ x) / (1 + abs(A) @ abs(x))).max())

    return VI(terms, np.r_[lo, np.where(l == u, -INF, 0)[rows]], np.r_[hi, np.full(len(h), INF)], error)


def netlib(name, n):
    """A linear program in MPS format."""
    rows, kinds, cols, E, side, B = {}, [], {}, [], {"RHS": {}, "RANGES": {}}, []
    for line in open(name + ".mps"):
        t = line.split()
        if not t or line[0] == "*":
            continue
        if line[0] != " ":
            part = t[0]
        elif part == "ROWS":
            rows[t[1]] = len(rows)
            kinds.append(t[0])
        elif part == "COLUMNS":
            E += [(rows[r], cols.setdefault(t[0], len(cols)), float(v)) for r, v in zip(t[1::2], t[2::2])]
        elif part == "BOUNDS":
            B.append((t[0], cols[t[2]], float(t[3]) if len(t) > 3 else 0))
        else:
            t = t[len(t) % 2 :]
            side[part].update({rows[r]: float(v) for r, v in zip(t[::2], t[1::2])})
    A = np.zeros((len(rows), len(cols)))
    K = np.array(kinds)
    lo, hi = np.zeros(len(cols)), np.full(len(cols), INF)
    for i, j, v in E:
        A[i, j] = v
    b = np.array([side["RHS"].get(i, 0.0) for i in range(len(K))])
    l, u = np.where(K == "L", -INF, b), np.where(K == "G", INF, b)
    for i, v in side["RANGES"].items():
        if K[i] == "L" or K[i] == "E" and v < 0:
            l[i] = b[i] - abs(v)
        else:
            u[i] = b[i] + abs(v)
    for k, j, v in B:
        if k in ("UP", "FX"):
            hi[j] = v
        if k in ("LO", "FX"):
            lo[j] = v
        if k in ("FR", "MI"):
            lo[j] = -INF
    return program(None, A[K == "N"][0], A[K != "N"], l[K != "N"], u[K != "N"], lo, hi, n)


PUBLISHED = dict(
    HS118=664.82045,
    HS268=0,
    DUALC1=6155.2508,
    CVXQP1_S=11590.718,
    QPCBLEND=-7.8425409e-3,
    PRIMALC1=-6155.2508,
    QADLITTL=480318.86,
    LOTSCHD=2398.4159,
    DPKLO1=0.37009622,
    DUALC2=3551.3077,
    CVXQP3_S=11943.432,
    QSCAGR7=2.6865949e7,
    QAFIRO=-1.5907818,
    CVXQP2_S=8120.9405,
    QSHARE2B=11703.692,
    DUAL2=3.3733676e-2,
)


def maros(name, n):
    """A quadratic program of Maros and Meszaros. The last rows of its matrix are the bounds."""
    m = scipy.io.loadmat(open(name + ".mat", "rb"))
    q, l, u = (m[k].ravel().astype(float) for k in "qlu")
    k = len(q)
    l[l < -9e19] = -INF
    u[u > 9e19] = INF
    return program(
        m["P"].astype(float),
        q,
        m["A"].astype(float).tocsr()[:-k],
        l[:-k],
        u[:-k],
        l[-k:],
        u[-k:],
        n,
        PUBLISHED[name],
        float(m["r"]),
    )


def read_network(name):
    """Returns the MATPOWER tables of buses, active generators, costs and branches, with buses numbered from 0."""
    text = re.sub("%.*", "", open("pglib_opf_case" + name + ".m").read())
    bus, gen, cost, br = (
        np.array([r.split() for r in re.search(rf"mpc\.{k} = \[(.*?)\]", text, re.S)[1].split(";")[:-1]], float)
        for k in ("bus", "gen", "gencost", "branch")
    )
    at = {b: i for i, b in enumerate(bus[:, 0])}
    for column in gen[:, 0], br[:, 0], br[:, 1]:
        column[:] = [at[b] for b in column]
    on = (gen[:, 7] > 0) & (gen[:, 8] > 0)
    return bus, gen[on], cost[on], br


def dc_model(bus, gen, br):
    """Returns the matrices that map generation to injections, angles to injections, and angles to line flows."""
    I = sp.eye(len(bus), format="csr")
    C = I[br[:, 0].astype(int)] - I[br[:, 1].astype(int)]
    flow = sp.diags(100 / br[:, 3]) @ C
    return I[gen[:, 0].astype(int)].T, (C.T @ flow).tocsr(), flow


def opf(name, n):
    """DC optimal power flow in MW and radians. A node owns the balances and lines of one range of buses."""
    bus, gen, cost, br = read_network(name)
    supply, injection, flow = dc_model(bus, gen, br)
    z = np.zeros(len(bus))
    free = np.where(bus[:, 1] == 3, 0, INF)
    area = np.arange(len(bus)) * n // len(bus)
    return program(
        sp.diags(np.r_[2 * cost[:, 4], z]) if cost[:, 4].any() else None,
        np.r_[cost[:, 5], z],
        sp.bmat([[supply, -injection], [None, flow]]),
        np.r_[bus[:, 2], -br[:, 5]],
        np.r_[bus[:, 2], br[:, 5]],
        np.r_[gen[:, 9], -free],
        np.r_[gen[:, 8], free],
        n,
        owner=np.r_[area, area[br[:, 0].astype(int)]],
    )


def traffic(name, pairs, n):
    """Path flows for the largest demands, scaled to the total demand. A node owns some roads. The error is the relative gap."""
    L = np.array([l.split()[:7] for l in open(name + "_net.tntp") if re.match(r"\s*\d", l)], float)
    a, b = L[:, :2].T.astype(int)
    link = {e: i for i, e in enumerate(zip(a, b))}
    D = sorted(
        (
            (float(v), int(p.split()[0]), int(t))
            for p in open(name + "_trips.tntp").read().split("Origin")[1:]
            for t, v in re.findall(r"(\d+)\s*:\s*([\d.]+)", p)
        ),
        reverse=True,
    )
    more = sum(v for v, *_ in D) / sum(v for v, *_ in D[:pairs])
    paths, sets, x0 = [], [], []
    for v, o, t in D[:pairs]:
        w, found = L[:, 4].copy(), set()
        for _ in range(30):
            before = dijkstra(sp.csr_matrix((w, (a, b))), indices=o, return_predecessors=True)[1]
            p, k = [], t
            while k != o:
                p.append(link[before[k], k])
                k = before[k]
            found.add(tuple(p))
            w[p] *= 1.5
            if len(found) == 4:
                break
        v = round(v * more)
        paths += sorted(found)
        sets.append((len(found), f"simplex:total={v}"))
        x0 += [v / len(found)] * len(found)
    R = np.array([np.isin(np.arange(len(L)), p) for p in paths], float)
    d = len(R)
    ends = np.cumsum([s[0] for s in sets])[:-1]

    def gap(x):
        c = R @ (L[:, 4] * (1 + L[:, 5] * (x @ R / L[:, 2]) ** 4))
        return abs(
            1 - sum(u.sum() * v.min() for u, v in zip(np.split(np.array(x0), ends), np.split(c, ends))) / (c @ x)
        )

    def travel_times(roads):
        uses, (capacity, free_time, slope) = R[:, roads], L[roads].T[[2, 4, 5]]
        return lambda x: uses @ (n * free_time * (1 + slope * (x @ uses / capacity) ** 4))

    return VI([travel_times(p) for p in np.array_split(np.arange(len(L)), n)], np.zeros(d), INF, gap, x0, sets)


def table(name):
    import sklearn.datasets as ds

    if name == "diabetes":
        X, y = ds.load_diabetes(return_X_y=True, scaled=False)
    else:
        Z = getattr(ds, "load_" + name)().data
        X, y = Z[:, 1:], Z[:, 0]
    return np.c_[X, np.ones(len(y))], y


def huber(name, n):
    """Huber regression, compared with iteratively reweighted least squares."""
    X, y = table(name)
    w = np.linalg.lstsq(X, y, rcond=None)[0]
    s = np.median(abs(X @ w - y)) * 2
    d = len(w)
    for _ in range(300):
        r = np.minimum(1, s / abs(X @ w - y)) ** 0.5
        w = np.linalg.lstsq(X * r[:, None], y * r, rcond=None)[0]
    parts = zip(np.array_split(X, n), np.array_split(y, n))
    return VI(
        [lambda x, A=A, b=b: np.clip(A @ x - b, -s, s) @ A for A, b in parts], np.full(d, -INF), INF, distance(w)
    )


def lad(name, n):
    """Least absolute deviations, as min_w max_|u|<=1 u'(Xw - y)."""
    X, y = table(name)
    m, d = X.shape
    best = -highs(y, X.T, np.zeros(d), np.zeros(d), -np.ones(m), np.ones(m))
    hi = np.r_[np.full(d, INF), np.ones(m)]
    return VI(
        [
            affine(
                sp.bmat([[None, sp.csr_matrix(X.T * w)], [sp.csr_matrix(-X * w[:, None]), None]]),
                np.r_[np.zeros(d), w * y],
            )
            for w in masks(m, n)
        ],
        -hi,
        hi,
        lambda z: abs(X @ z[:d] - y).sum() / best - 1,
    )


def policy(kind, n):
    """The TD fixed point for Sutton and Barto's walk on 1,000 states (example 9.1), or their gridworld (example 3.5)."""
    if kind == "grid":
        P, r, B = np.zeros((25, 25)), np.zeros(25), np.eye(25)
        for s, (a, b) in itertools.product(range(25), [(0, 1), (1, 0), (0, -1), (-1, 0)]):
            t, v = {1: (21, 10), 3: (13, 5)}.get(
                s, (s + 5 * a + b, 0) if 0 <= s // 5 + a < 5 and 0 <= s % 5 + b < 5 else (s, -1)
            )
            P[s, t] += 0.999 / 4
            r[s] += v / 4
        w = np.linalg.matrix_power(P / 0.999, 4096)[0]
    else:
        s = np.arange(1000)
        P = ((abs(s[:, None] - s) <= 100) - np.eye(1000)) / 200
        r = (np.maximum(0, s - 899) - np.maximum(0, 100 - s)) / 200
        w = np.linalg.solve(np.eye(1000) - P, 1.0 * (s == 499))
        B = np.vander(s / 999, 6) if kind == "poly" else np.cos(np.pi * np.outer(s / 999, np.arange(21)))
    T = [((B.T * w * k) @ (B - P @ B), -(B.T * w * k) @ r) for k in masks(len(r), n)]
    return VI(
        [affine(*term) for term in T],
        np.full(B.shape[1], -INF),
        INF,
        distance(np.linalg.solve(sum(t[0] for t in T), -sum(t[1] for t in T))),
    )


def cournot(c, beta, L, gamma):
    """The oligopoly of Murphy, Sherali and Soyster."""
    c, beta = np.array(c), np.array(beta)
    F = lambda q: c + (L * q) ** (1 / beta) - (5000 / q.sum()) ** (1 / gamma) * (1 - q / gamma / q.sum())
    r = root(lambda u: F(np.exp(u)), np.full(len(c), 2.0), tol=1e-12)
    assert abs(r.fun).max() < 1e-8
    return by_players(F, len(c), 5, 0, INF, distance(np.exp(r.x)), np.ones(len(c)))


def josephy():
    """Josephy's nonlinear complementarity problem."""

    def F(x):
        a, b, c, d = x
        return np.array(
            [
                3 * a * a + 2 * a * b + 2 * b * b + c + 3 * d - 6,
                2 * a * a + a + b * b + 3 * c + 2 * d - 2,
                3 * a * a + a * b + 2 * b * b + 2 * c + 3 * d - 1,
                a * a + 3 * b * b + 2 * c + 3 * d - 3,
            ]
        )

    return by_players(F, 4, 4, 0, INF, distance(np.array([1.5**0.5, 0, 0, 0.5])), np.ones(4))


def obstacle(m, n):
    """A membrane over an obstacle, on a grid of m by m points."""
    T = 2 * np.eye(m) - np.eye(m, k=1) - np.eye(m, k=-1)
    M = np.kron(T, np.eye(m)) + np.kron(np.eye(m), T)
    s = np.arange(1, m + 1) / (m + 1)
    return lcp(M, M @ np.outer(np.sin(3.2 * s), np.sin(3.3 * s)).ravel() - (m + 1.0) ** -2, n)


def game(A, n):
    """A matrix game. The error is the most that a player can lose against the value of the game."""
    a, b = A.shape
    v = highs(
        np.r_[np.zeros(a), 1],
        np.r_[np.c_[A.T, -np.ones(b)], [np.r_[np.ones(a), 0]]],
        np.r_[np.full(b, -INF), 1],
        np.r_[np.zeros(b), 1],
        np.r_[np.zeros(a), -INF],
        np.full(a + 1, INF),
    )
    return VI(
        [
            affine(sp.bmat([[None, sp.csr_matrix(A * w[:, None])], [sp.csr_matrix(-A.T * w), None]]), np.zeros(a + b))
            for w in masks(a, n)
        ],
        np.zeros(a + b),
        INF,
        lambda z: max((z[:a] @ A).max() - v, v - (A @ z[a:]).min()),
        np.r_[np.full(a, 1 / a), np.full(b, 1 / b)],
        sets=[(a, "simplex"), (b, "simplex")],
    )


def blotto(a, b, n):
    """Colonel Blotto, with a against b soldiers on three fields."""
    S = lambda t: np.array([(i, j, t - i - j) for i in range(t + 1) for j in range(t + 1 - i)])
    return game(1.0 * np.sign(S(b)[None] - S(a)[:, None]).sum(2), n)


def family(make, n, names, prefix=""):
    return {prefix + name: partial(make, name, n) for name in names.split()}


PROBLEMS = {
    **family(netlib, 4, "afiro adlittle kb2 sc105 share2b israel blend share1b stocfor1"),
    **family(netlib, 5, "scagr7 boeing2 lotfi sc205 recipe brandy vtpbase"),
    **family(maros, 4, "HS118 HS268 DUALC1 CVXQP1_S QPCBLEND LOTSCHD DPKLO1 DUALC2 CVXQP3_S QSCAGR7"),
    **family(maros, 6, "PRIMALC1 QADLITTL"),
    **family(opf, 4, "14_ieee 24_ieee_rts 118_ieee", "opf"),
    "opf30_as": lambda: opf("30_as", 5),
    "opf39_epri": lambda: opf("39_epri", 8),
    "opf57_ieee": lambda: opf("57_ieee", 6),
    "lcp-mmc": lambda: lcp(*read_lcp("lcp_mmc"), 4),
    "boxes": lambda: contact("BoxesStack1-i100000-32.hdf5", 4),
    "capsules": lambda: contact("Capsules-i100-889", 8),
    "confeti03": lambda: contact("Confeti-ex03-Fc3D-SBM", 4),
    "confeti13": lambda: contact("Confeti-ex13-Fc3D-SBM", 6),
    "oneobject": lambda: contact("OneObject-i100000-316.hdf5", 5),
    "rockpile": lambda: contact("RockPile_tob1", 4),
    "obstacle": lambda: obstacle(31, 4),
    "sioux": lambda: traffic("SiouxFalls", 40, 4),
    "massachusetts": lambda: traffic("EMA", 60, 6),
    "huber-diabetes": lambda: huber("diabetes", 8),
    "huber-cancer": lambda: huber("breast_cancer", 4),
    "huber-wine": lambda: huber("wine", 6),
    **family(lad, 4, "wine diabetes", "lad-"),
    "td-poly": lambda: policy("poly", 4),
    "td-fourier": lambda: policy("cos", 8),
    "td-grid": lambda: policy("grid", 5),
    "nash5": lambda: cournot([10, 8, 6, 4, 2], [1.2, 1.1, 1, 0.9, 0.8], 0.2, 1.1),
    "nash10": lambda: cournot(
        [5, 3, 8, 5, 1, 3, 7, 4, 6, 3], [1.2, 1, 0.9, 0.6, 1.5, 1, 0.7, 1.1, 0.95, 0.75], 10, 1.2
    ),
    "josephy": josephy,
    "blotto": lambda: blotto(10, 8, 4),
    # These ten played no part in the development of the Newton attempts.
    **family(netlib, 4, "sc50a beaconfd e226 bore3d"),
    **family(maros, 4, "QAFIRO CVXQP2_S QSHARE2B DUAL2"),
    **family(opf, 4, "30_ieee 73_ieee_rts", "opf"),
}
