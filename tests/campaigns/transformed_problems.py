"""transformed_problems.py [FIRST COUNT]: a metamorphic test of the verdict, with one problem per seed. Prints TAP.

Each seed draws a well-conditioned problem, which SciPy or HiGHS solves, and up to three transformations that keep its
optimal value. p2popt gets the transformed problem, and the model that it returns or writes is judged in the original
one. A test fails if a wrong model is "converged" or "stationary". Other wrong successes are only counted, and so are
the failures on problems with a solution: "lost" if the returned model is accurate, and otherwise "unsolved".

Seeds from 1000000 draw large sparse problems, most of which are so ill-conditioned that they need a Newton attempt.
From 500000 and from 1500000, half of the seeds draw borderline cases instead: a start at one site's optimum, a solution
that decays to zero, or a size next to a limit of p2popt-features(7). Seeds from 2000000 draw unbounded problems in
single precision that are large and slow enough for a descent attempt. Seeds from 3000000 draw the nonlinear fits
of curve_fits.py, seeds from 4000000 the plateaus, saddles, wrong gradients and offsets of deceptive_problems.py,
seeds from 5000000 the programs of programs_in_units.py, and seeds from 6000000 the quadratics of flat_quadratics.py.

Seeds from 8000000 draw the games with minibatch operators of stochastic_games.py.
Seeds from 9000000 draw user-defined SGD on columns with units from 1e-7 to 1e7, and seeds from 10000000 the
correlated, heavy-tailed and constrained fits of minibatch_fits.py.

transformed_problems.py --compare OLD NEW summarises the output of two builds for the same seeds.
"""

import collections
import functools
import json
import logging
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import warnings

import curve_fits
import deceptive_problems
import flat_quadratics
import minibatch_fits
import numpy as np
import programs_in_units
import stochastic_games
from scipy import optimize, sparse, special
from scipy.sparse import linalg as sparse_linalg

import p2popt

NODES, ROUNDS = 3, 1000
F32_ACCURACY, F64_ACCURACY = 1e-2, 1e-4
PADDED_DIM = 130  # just above the size up to which every problem gets a dense matrix
FIRST_LARGE_SEED, FIRST_BORDERLINE_SEED, FIRST_RAY_SEED = 1_000_000, 500_000, 2_000_000
FIRST_CURVE_SEED, FIRST_DECEPTIVE_SEED, FIRST_UNITS_SEED = 3_000_000, 4_000_000, 5_000_000
LARGE_DIMS = 1100, 3000
FIRST_FLAT_SEED, FIRST_SGD_SEED = 6_000_000, 9_000_000
FIRST_HARD_SGD_SEED = 10_000_000
# The large seeds are cheap ones that cover every family, both precisions, and an infeasible and an unbounded problem.
SAMPLE = [*range(30), *(FIRST_LARGE_SEED + k for k in (3, 9, 10, 13, 14, 25, 38, 57, 126, 144))]
SAMPLE += [FIRST_BORDERLINE_SEED + k for k in range(1, 13, 2)]
# Newton steps creep along a direction that is too flat for the precision.
SAMPLE += [600191, 600289, 600345, 600478, 600653, 700659, 700917, 800433]
# Only the valley test finds the force along such a direction.
SAMPLE += [600079, 612791, 613659, 646643, 800027, 800251, 800531]
# An offset dwarfs the scale of the nonlinearity, or that of the small entries.
SAMPLE += [700029, 700241, 700499, 700505, 700683, 800943, 1910037]
# An unfinished attempt follows the ray of an unbounded problem.
SAMPLE += [700397]
# An offset puts the minimum so far away that the way there looks like a ray.
SAMPLE += [900196, 900448]
# With a truncated Jacobian, rejected Newton steps alternate with steps that still gain digits.
SAMPLE += [1900043]
# An offset must not widen the range within which entries are snapped to zero.
SAMPLE += [950091]
# Only the probes for flat directions reveal the error.
SAMPLE += [830188, 560103, 560341]
# A descent attempt follows the ray of an unbounded problem.
SAMPLE += [FIRST_RAY_SEED + k for k in range(4)]
# SGD, with a faint slope, an oscillating entry, and an entry that is stuck on the wrong side of 0.
SAMPLE += [FIRST_SGD_SEED + k for k in (0, 3, 4, 24, 1108, 2112)]
# SGD from random points that are far away in the units of some entries.
SAMPLE += [FIRST_SGD_SEED + k for k in (4157, 4197)]
# Programs in extreme units. In the first one, the multipliers can grow until their rounding errors hide the costs.
SAMPLE += [FIRST_UNITS_SEED + k for k in range(40, 52)]
# These must be solved. In the first two, half of the first Jacobian vanishes in the rounding errors of the costs. In
# the third, rounding errors keep an entry of a degenerate solution away from 0. In the fourth, all non-zero
# right-hand sides are rounding noise.
REQUIRED = [5000806, 5000880, 5000953, 5020572]
# SGD with bounds, an L1 penalty, rare dummies and many columns.
REQUIRED += [FIRST_HARD_SGD_SEED + k for k in (3, 19, 32, 1048)]
# SGD whose steps are still gaining when their budget ends.
SAMPLE += [FIRST_HARD_SGD_SEED + 1003]
# Curve fits that end on a plateau or in another valley without the initial scales, or without the probes of a step.
REQUIRED += [FIRST_CURVE_SEED + k for k in (7, 16, 17, 25, 74, 168, 173, 199, 202, 208, 220, 231, 239, 280, 651, 890)]
# Plateaus whose edge only an axis reaches, from which the rounds leap to another one, and a valley with a poor matrix.
REQUIRED += [FIRST_DECEPTIVE_SEED + k for k in (35, 44, 128)]
# An entry overflows on a plateau, and one problem of each other family.
SAMPLE += [FIRST_DECEPTIVE_SEED + k for k in (2, 3, 4, 6, 7)]
# Only the search for a valley finds these errors: in floats, across a kink, and in a built-in problem.
SAMPLE += [570771, 570883, 570897, 570527]
# Without an objective, only the slopes show that the result is worse than the initial point.
SAMPLE += [570053]
# The same for a ray, a distant minimum and a saddle point. A level valley must pass.
SAMPLE += [FIRST_FLAT_SEED + k for k in (37, 127)]
REQUIRED += [FIRST_FLAT_SEED + k for k in (19, 61, 83, 178)]
# gossip-lbfgs finds these flat directions only by a displacement.
SAMPLE += [FIRST_FLAT_SEED + 67]
REQUIRED += [FIRST_FLAT_SEED + k for k in (86, 111)]
# Large built-in problems with an offset and nearly collinear columns, and a search that the round limit ends.
SAMPLE += [583127, 590365, 591337]
# A slope that only many samples, the last stride or an unrounded floor reveal.
SAMPLE += [590063, 590609, 592051]
# A minimum that floats blur, a kink on the way to the floor, and an offset that needs a longer displacement.
SAMPLE += [597749, 633533, 632679, 634989]
# These only resemble a blurred minimum: three level valleys, a fit with an offset, and a warm start.
REQUIRED += [597046, 652174, 741964, 596113, 650189]
# The displacement saturates a loss.
REQUIRED += [681253]
# Empty columns make a table look wide.
REQUIRED += [881285]
# The minimum is thousands of spans away.
SAMPLE += [621264]
# An offset leaves a VI few digits, and the order of summation changes a gradient that the walk test repeats.
REQUIRED += [590481, 592639]
# These run out of rounds if they idle at the noise level, or get no Newton attempt after the hand-over.
REQUIRED += [592305, 592453, 592457, 592555, 592667]
# Two stochastic games of each family.
REQUIRED += [stochastic_games.FIRST_SEED + k for k in range(6)]
# Nearly collinear columns or an offset put the minimum far along a flat valley, which must not cost many cycles.
REQUIRED += [596245, 596554, 596674, 597449, 597603, 622047]
# Far along such a valley, the residual is small too early, and cancellation looks like single precision.
SAMPLE += [622201, 622974, 631732]
# These run out of rounds if the hand-over discards a distant solution, or if a cycle leaves none for the final test.
REQUIRED += [740725, 740039]
# A rough floor overstates the curvature of a valley, and an offset widens a snap.
SAMPLE += [761003, 760931]
# Offsets make an independent column look collinear.
REQUIRED += [760122]
# The tail of a decaying solution must be snapped despite an offset.
REQUIRED += [781469, 780741]
# A search for a valley follows the rounding errors of a warm start, or circles on a saturated loss.
REQUIRED += [781893, 781479]
# The usual step of finite differences is far too long for a variable in tiny units.
REQUIRED += [FIRST_DECEPTIVE_SEED + 131]
# With NumPy's kernels for AVX-512, a Newton step leaps along a ray to where rounding hides its slope.
SAMPLE += [570981]
SAMPLE += REQUIRED
# The name, the loss and its slope, as functions of the scores and the labels.
LOSSES = [
    ("least-squares", lambda s, y: (s - y) ** 2 / 2, lambda s, y: s - y),
    ("logistic", lambda s, y: np.logaddexp(0, s) - y * s, lambda s, y: special.expit(s) - y),
]


class Case:
    """The random numbers and the transformations of one seed."""

    def __init__(self, seed, names):
        self.random = np.random.default_rng(seed)
        self.names = sorted(self.random.choice(names, self.random.integers(1, 4), replace=False))
        if "pad" in self and self.random.random() < 0.7:  # these cost ten times as much
            self.names.remove("pad")
        self.dtype, self.accuracy = (np.float32, F32_ACCURACY) if "f32" in self else (np.float64, F64_ACCURACY)
        self.precision = "f32" if "f32" in self else "f64"
        self.ranks = self.random.permutation(NODES) if "ranks" in self else np.arange(NODES)
        self.has_newton_restart = self.has_lbfgs_restart = False
        self.dim = None  # the family chooses the size
        self.rounds = None  # of the run, for comparisons between units

    def __contains__(self, name):
        return name in self.names

    def draw_variant(self, name, probability):
        """Decides whether the original problem has a feature, and if so adds it to the description."""
        if self.random.random() < probability:
            self.names.append(name)
        return name in self

    def draw_size(self, limits):
        """Chooses the largest size within one of these limits, or the smallest beyond it."""
        self.dim = int(self.random.choice(limits) + self.random.integers(2))
        self.names.append(f"{self.dim} entries")

    def scales(self, count):
        return 10 ** self.random.uniform(-3, 3, count) if "scale" in self else np.ones(count)

    def offsets(self, count):
        """An offset takes up to half of the digits, so that the transformed data still determine the answer."""
        largest = np.finfo(self.dtype).eps ** -0.5
        return largest ** self.random.uniform(0.3, 1, count) * (self.random.random(count) < 0.5) * ("shift" in self)

    def product(self, matrix, vector):
        order = self.random.permutation(len(vector)) if "order" in self else slice(None)
        return matrix[:, order] @ vector[order]

    def solve(self, operator, start, lower=None, game=False, upper=np.inf, objective=None):
        """Returns x and the outcome of a minimisation, or of a VI if `game` is set."""
        parts = [lambda x, rank=rank: operator(rank, x.astype(self.dtype)) for rank in self.ranks]
        settings = {"rounds": ROUNDS, "dtype": self.precision}
        if lower is not None and np.isfinite(lower).any():
            settings["bounds"] = optimize.Bounds(lower, upper)
        if game:
            result = p2popt.solve_vi(parts, start, **settings)
        else:
            values = objective and [functools.partial(objective, rank) for rank in self.ranks]
            result = p2popt.minimize(values, start, jac=parts, **settings)
        self.rounds = result.verdict.rounds
        self.has_newton_restart = result.verdict.diagnostics.newton_restart
        self.has_lbfgs_restart = result.verdict.diagnostics.lbfgs_restart
        return result.x.astype(float), result.verdict.outcome


class Regression:
    """The transformed columns X span the same space as the original ones, together with the intercept."""

    def __init__(self, case):
        random = case.random
        self.name, self.loss, self.slope = LOSSES[random.integers(len(LOSSES))]
        X = random.normal(size=(180, random.integers(2, 6)))
        self.y = X @ random.normal(size=X.shape[1]) / 2 + random.logistic(size=len(X)) + 0.5
        if self.name == "logistic":
            self.y = 1.0 * (self.y > 0)
        A = np.c_[X, np.ones(len(X))]
        self.best = optimize.minimize(lambda w: self.loss(A @ w, self.y).mean(), np.zeros(A.shape[1])).fun
        if "difference" in case:  # like the start and the end of a short job
            X[:, 1] = X[:, 0] + X[:, 1] * np.finfo(case.dtype).eps ** random.uniform(0.1, 0.4)
        X = (X + case.offsets(X.shape[1])) * case.scales(X.shape[1])
        if "redundant" in case:
            X = np.c_[X, 2 * X[:, 0]]
        if case.dim or "pad" in case:  # the intercept is one of case.dim entries
            X = np.c_[X, np.zeros((len(X), (case.dim - 1 if case.dim else PADDED_DIM) - X.shape[1]))]
        order = np.arange(len(X)).reshape(NODES, -1)[case.ranks].ravel()
        self.X, self.y = X[order], self.y[order]

    def error(self, weights, intercept):
        return self.loss(self.X @ weights + intercept, self.y).mean() / self.best - 1


def written_model(case):
    """A built-in model from the command, on either raw or standardised columns."""
    fit = Regression(case)
    names = [f"x{k}" for k in range(fit.X.shape[1])]
    data = f"csv:label=y,scale={case.random.choice(['none', 'standard'])}:rows.csv"
    command = f"run --transport sim -n {NODES} --data {data} --problem {fit.name} --dtype {case.precision} -o out"
    with tempfile.TemporaryDirectory() as folder:
        header = ",".join([*names, "y"])
        np.savetxt(f"{folder}/rows.csv", np.c_[fit.X, fit.y], "%.17g", ",", header=header, comments="")
        words = [os.environ["P2POPT"], *command.split(), f"--rounds={ROUNDS}", "--tolerance=auto"]
        run = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
        assert run.returncode in (0, 1), run.stderr
        if run.returncode != 0:
            return "not converged", np.nan
        model = json.loads(pathlib.Path(folder, "out", "model.json").read_text())
    outcome = "stationary" if "stationary:" in run.stdout else "converged"
    return outcome, fit.error([model["coefficients"].get(name, 0) for name in names], model["intercept"])


def user_defined_fit(case):
    """An inactive constraint on the first weight turns the fit into a VI, with a multiplier as its last entry."""
    fit = Regression(case)
    parts = np.split(np.c_[fit.X, np.ones(len(fit.X))].astype(case.dtype), NODES)
    labels, dim = np.split(fit.y.astype(case.dtype), NODES), parts[0].shape[1]
    first, limit = np.eye(dim)[0], 100 / fit.X[:, 0].std()

    def gradient(rank, w):
        return case.product(parts[rank].T, fit.slope(parts[rank] @ w, labels[rank])) / len(labels[rank])

    def operator(rank, z):
        return np.append(gradient(rank, z[:dim]) + z[dim] * first, limit - z[0])

    if "inactive" in case:
        x, outcome = case.solve(operator, np.zeros(dim + 1), lower=np.r_[np.full(dim, -np.inf), 0], game=True)
    else:
        x, outcome = case.solve(gradient, np.zeros(dim))
    return outcome, fit.error(x[: dim - 1], x[dim - 1])


def linear_program(case):
    """min c x with A x >= b and x >= 0, whose first row is an equation. The error is None if it has no solution."""
    random = case.random
    rows, dim = random.integers(2, 6, 2)
    A = random.integers(-3, 4, (rows, dim)) * (random.random((rows, dim)) < 0.8)
    b, c = random.integers(-4, 2, rows), random.integers(-2, 5, dim)
    best = optimize.linprog(c, -A[1:], -b[1:], A[:1], b[:1], options={"presolve": False})
    if "inequalities" in case:
        A, b = np.r_[A, -A[:1]], np.r_[b, -b[0]]
    if "inactive" in case:
        A, b = np.r_[A, np.ones((1, dim))], np.r_[b, -1000]
    if "redundant" in case:
        A, c = np.c_[A, A[:, 0]], np.r_[c, c[0]]
    if "pad" in case:
        A, c = np.c_[A, np.zeros((len(A), PADDED_DIM))], np.r_[c, np.ones(PADDED_DIM)]
    rows, dim = A.shape
    scales = case.scales(dim + rows)
    start = (np.r_[case.offsets(dim), np.zeros(rows)] / scales).astype(case.dtype)
    matrix = np.block([[np.zeros((dim, dim)), -A.T], [A, np.zeros((rows, rows))]]) * np.outer(scales, scales)
    matrix, constant = matrix.astype(case.dtype), (scales * np.r_[c, -b]).astype(case.dtype)
    lower, owners = start.astype(float), np.arange(dim + rows) % NODES
    lower[dim] = 0 if "inequalities" in case else -np.inf

    def operator(rank, z):
        return (owners == rank) * (case.product(matrix, z - start) + constant)

    z, outcome = case.solve(operator, start, lower=lower, game=True)
    if not best.success:
        return outcome, None
    x = (scales * (z - start))[:dim]
    return outcome, max(abs(c @ x - best.fun) / (1 + abs(best.fun)), *(b - A @ x), A[0] @ x - b[0])


def sparse_product(case, matrix):
    """Returns x -> matrix x in the precision of x. The entries must be exact in f32, or the solution would move."""
    terms = [sparse.tril(matrix, -1), sparse.diags(matrix.diagonal()), sparse.triu(matrix, 1)]
    terms = [term.tocsr().astype(np.float32) for term in (terms if "order" in case else [matrix])]
    return lambda x: sum(terms[k] @ x for k in case.random.permutation(len(terms)))


def solve_transformed(case, operator, lower, game):
    """Solves a problem whose lower bounds are 0 or -inf in transformed variables, and returns the original ones.

    A redundant variable is split into the sum of two. For a multiplier, this duplicates its constraint.
    """
    dim = len(lower)
    source = np.r_[np.arange(dim), case.random.choice(dim, 20 * ("redundant" in case))]
    scales, dtype = case.scales(len(source)), case.dtype
    start = (case.offsets(len(source)) / scales).astype(dtype).astype(float)
    if "f32 operator" in case:  # the nodes are not told about the lower precision
        dtype, case.accuracy = np.float32, F32_ACCURACY
    # A block of rows is not a gradient, so the nodes of a minimisation have unequal shares of the whole function.
    shares = [scales * (source * NODES // dim == rank if game else rank + 1) for rank in range(NODES)]

    def original(z):
        return np.bincount(source, scales * (z - start))

    def transformed(rank, z):
        return shares[rank] * operator(original(z).astype(dtype))[source]

    z, outcome = case.solve(transformed, start, start + lower[source], game)
    return original(z), outcome


def springs(case, game=False):
    """A chain or grid of springs, loaded so that `best` is the equilibrium.

    Only a weak ridge resists a common displacement, so a small residual can hide a large error. Without the ridge, a
    net force leaves the problem with no solution.
    """
    random = case.random
    dim = case.dim or random.integers(*LARGE_DIMS)
    identity = sparse.eye(dim, format="csr")
    strides = [1, int(dim**0.5)] if case.draw_variant("grid", 0.4) else [1]
    edges = sparse.vstack([identity[k:] - identity[:-k] for k in strides])
    matrix = edges.T @ sparse.diags(random.integers(32, 129, edges.shape[0]) / 64) @ edges
    if game and case.draw_variant("skew", 0.5):
        rotation = identity[np.roll(np.arange(dim), 1)]
        matrix += (rotation - rotation.T) / 8
    product = sparse_product(case, matrix)
    ridge = 0 if case.draw_variant("unbounded", 0.15) else 10 ** random.uniform(-8, -3)
    # A sparse Jacobian omits this faint rank-one term, although it outweighs the ridge.
    faint = random.uniform(0.5, 1.5, dim) * np.sqrt(10 * ridge / dim) * case.draw_variant("rank one", 0.25)
    # One-sided springs change the sparsity pattern as they engage.
    left, right = random.integers(dim, size=(2, 50 * case.draw_variant("contacts", 0.25)))
    best = 2 + np.sin(np.linspace(0, 7, dim)) + 0.1 * random.normal(size=dim)
    lower = np.full(dim, -np.inf)
    if case.draw_variant("bounds", 0.3):
        best, lower = np.maximum(best - 1.2, 0), np.zeros(dim)

    def force(x):
        tension = np.maximum(x[left] - x[right] - 0.25, 0)
        contacts = np.bincount(left, tension, dim) - np.bincount(right, tension, dim)
        return product(x) + contacts + ridge * x + faint * (faint @ x)

    reactions = random.random(dim) * (best == lower)
    load = force(best) + (10 ** random.uniform(-3, 0) if "unbounded" in case else -reactions)
    x, outcome = solve_transformed(case, lambda x: force(x) - load, lower, game)
    return outcome, None if "unbounded" in case else abs(x - best).max() / best.max()


def springs_as_vi(case):
    return springs(case, game=True)


def banded_program(case):
    """min c x with A x >= b and x >= 0. A single row or column may make it infeasible or unbounded."""
    random = case.random
    dim = random.integers(*LARGE_DIMS) // 2
    A = sparse.diags([random.integers(-3, 4, dim) for _ in range(4)], [0, 1, 3, 8], (dim, dim), "csr", float)
    primal, dual, surplus, reduced_cost = random.integers(0, 3, (4, dim))
    b, c = A @ primal - surplus, A.T @ dual + reduced_cost
    chosen, gap = 1.0 * (abs(np.arange(dim) - random.integers(dim)) < 3), 10 ** random.uniform(-1, 1)
    if case.draw_variant("infeasible", 0.2):
        A, b = sparse.vstack([A, -(chosen @ A)[None]]), np.r_[b, gap - chosen @ b]
    elif case.draw_variant("unbounded", 0.2):
        A, c = sparse.hstack([A, -(A @ chosen)[:, None]]), np.r_[c, -gap - chosen @ c]
    best = optimize.linprog(c, -A, -b)
    assert best.success != ("infeasible" in case or "unbounded" in case), best.message
    product, constant = sparse_product(case, sparse.bmat([[None, -A.T], [A, None]])), np.r_[c, -b]
    z, outcome = solve_transformed(case, lambda z: product(z) + constant, np.zeros(len(constant)), game=True)
    if not best.success:
        return outcome, None
    x = z[:dim]
    return outcome, max(abs(c @ x - best.fun) / (1 + abs(best.fun)), *(b - A @ x) / (1 + abs(b)))


def fit_from_own_optimum(case):
    """Starts from the model of site 0, whose gradient there is a rounding error that varies from call to call."""
    fit = Regression(case)
    if case.draw_variant("equal sites", 0.25):  # every node starts at its optimum
        fit.X, fit.y = np.tile(fit.X, (NODES, 1)), np.tile(fit.y, NODES)
    parts, labels = np.split(np.c_[fit.X, np.ones(len(fit.X))], NODES), np.split(fit.y, NODES)
    basis, triangle = np.linalg.qr(parts[0])
    own = optimize.root(lambda v: basis.T @ fit.slope(basis @ v, labels[0]), np.zeros(len(triangle)), tol=1e-14).x

    def gradient(rank, w):
        order = case.random.permutation(len(labels[rank]))
        rows, y = parts[rank][order].astype(case.dtype), labels[rank][order].astype(case.dtype)
        return rows.T @ fit.slope(rows @ w, y) / len(y)

    x, outcome = case.solve(gradient, np.linalg.solve(triangle, own), game=case.draw_variant("VI", 0.3))
    return outcome, fit.error(x[:-1], x[-1])


def absorption(case):
    """Diffusion from one source, whose solution falls by a constant factor from each entry to the next."""
    random = case.random
    dim, drift = case.dim or random.integers(20, 200), case.draw_variant("skew", 0.5) / 4
    diagonal = 2 + 2.0 ** random.integers(-4, 6)
    matrix = sparse.diags([-1 - drift, diagonal, drift - 1], [-1, 0, 1], (dim, dim), "csc")
    source = 1.0 * (np.arange(dim) == random.integers(dim))
    lower, product = np.full(dim, 0 if case.draw_variant("bounds", 0.3) else -np.inf), sparse_product(case, matrix)
    best = sparse_linalg.spsolve(matrix, source)
    x, outcome = solve_transformed(case, lambda x: product(x) - source, lower, game=True)
    return outcome, abs(x - best).max() / best.max()


def regulator(case):
    """The optimality conditions for steering a double integrator to 0, with a multiplier for each state."""
    random = case.random
    steps, period = (case.dim or random.integers(100, 500)) // 5, 2.0 ** random.integers(-2, 1)
    A, B = np.array([[1, period], [0, 1]]), np.array([[period**2 / 2], [period]])
    of_states = sparse.eye(2 * steps) - sparse.kron(sparse.eye(steps, k=-1), A)
    dynamics = sparse.hstack([of_states, -sparse.kron(sparse.eye(steps), B)])
    weights = sparse.diags(np.r_[np.ones(2 * steps), np.full(steps, 2.0 ** random.integers(-6, 1))])
    matrix = sparse.bmat([[weights, dynamics.T], [-dynamics, None]], "csc")
    constant = np.r_[np.zeros(3 * steps), A @ random.normal(size=2), np.zeros(2 * steps - 2)]
    best, product = sparse_linalg.spsolve(matrix, -constant)[: 3 * steps], sparse_product(case, matrix)
    z, outcome = solve_transformed(case, lambda z: product(z) + constant, np.full(5 * steps, -np.inf), game=True)
    return outcome, abs(z[: 3 * steps] - best).max() / abs(best).max()


def unbounded_fit(case):
    """A convex loss of fewer scores than variables, plus a linear term that falls along their null space."""
    random = case.random
    case.dtype, case.precision = np.float32, "f32"
    dim = random.choice([4, 12, 30])
    A = (random.normal(size=(dim - 1, dim)) * 10 ** random.uniform(-1, 1, dim)).astype(np.float32)
    slope = A.T @ random.normal(size=dim - 1) + 10 ** random.uniform(-2, 0) * random.normal(size=dim)
    pulls = random.normal(size=(NODES, dim))
    pulls = (pulls - pulls.mean(0) + slope).astype(np.float32)

    def gradient(rank, x):
        scores = case.product(A, x[:dim])
        return np.r_[A.T @ (scores + np.tanh(scores)) - pulls[rank], x[dim:]]

    return case.solve(gradient, np.zeros(PADDED_DIM))[1], None


def minibatch_fit(case):
    """User-defined SGD on columns in any units. The error is the excess loss, where the best constant has 1."""
    random = case.random
    _, loss, slope = LOSSES[is_logistic := random.integers(2)]
    dim, batch = random.integers(2, 12), int(random.choice([8, 16, 32]))
    X = random.normal(size=(1800, dim))
    y = X @ random.uniform(0.3, 1, dim) + random.logistic(size=len(X)) + 0.5
    y = 1.0 * (y > 0) if is_logistic else y
    A = np.c_[X, np.ones(len(X))]
    best, constant = (
        optimize.minimize(lambda w, A=A: loss(A @ w, y).mean(), np.zeros(A.shape[1])).fun for A in (A, A[:, -1:])
    )
    digits = 7 if "scale" in case else random.uniform(0, 3)
    A[:, :-1] = (X + random.uniform(0, 3, dim) * ("shift" in case)) * 10 ** random.uniform(-digits, digits, dim)
    sites = np.split(np.argsort(X[:, 0]) if "sorted" in case else np.arange(len(X)), NODES)

    def gradient(rows, w):
        rows = rows[random.integers(len(rows), size=batch)]
        return A[rows].T @ slope(A[rows] @ w, y[rows]) / batch

    start = 0.01 * random.normal(size=dim + 1) * ("random start" in case)
    parts = [functools.partial(gradient, rows) for rows in sites]
    result = p2popt.minimize(None, start, jac=parts, batch=batch, rounds=ROUNDS // 2, dtype=case.precision)
    case.accuracy = 0.05  # sampling noise leaves up to 0.03 even on well-scaled columns
    # A success of SGD is "unchecked", but a wrong one must fail the test.
    return "converged" if result.success else "not converged", (loss(A @ result.x, y).mean() - best) / (
        constant - best
    )


def near_limits(family, *limits):
    """Returns a family whose sizes lie on both sides of these limits."""

    @functools.wraps(family)
    def resized(case):
        case.draw_size(limits)
        return family(case)

    return resized


COMMON = ["ranks", "shift", "scale", "redundant", "f32", "pad"]
FAMILIES = [
    (written_model, [*COMMON, "difference"]),
    (user_defined_fit, [*COMMON, "order", "inactive"]),
    (linear_program, [*COMMON, "order", "inactive", "inequalities"]),
]
LARGE_FAMILIES = [
    (family, ["ranks", "shift", "scale", "redundant", "f32", "f32 operator", "order"])
    for family in (springs, springs_as_vi, banded_program)
]
# A redundant variable would change the size.
SIZED = ["ranks", "shift", "scale", "f32", "order"]
BORDERLINE_FAMILIES = [
    (fit_from_own_optimum, ["ranks", "shift", "scale", "f32"]),
    (absorption, [*SIZED, "redundant"]),
    (near_limits(springs, 128, 512), SIZED),
    (fit_from_own_optimum, ["ranks", "shift", "scale", "f32"]),
    (regulator, [*SIZED, "redundant"]),
    (near_limits(springs_as_vi, 128), SIZED),
    (near_limits(written_model, 128, 256, 512), ["ranks", "shift", "scale", "f32", "difference"]),
]
LARGE_BORDERLINE_FAMILIES = [
    (near_limits(springs, 2048), SIZED),
    (near_limits(springs_as_vi, 1024, 2048), SIZED),
    (near_limits(absorption, 1024, 2048), SIZED),
    (near_limits(regulator, 1024, 2049), SIZED),  # its size is rounded down to a multiple of 5
    (near_limits(written_model, 1024, 2048), ["ranks", "shift", "scale", "f32", "difference"]),
]
DEFECTS = ("wrongly converged", "wrongly stationary", "refused")  # the classes of results that fail the test
SUCCESSES = "converged", "stationary", "approximate", "unchecked"


def family_of(seed):
    if seed >= FIRST_HARD_SGD_SEED:
        return minibatch_fits.FAMILY
    if seed >= FIRST_SGD_SEED:
        return minibatch_fit, ["scale", "shift", "sorted", "random start", "f32"]
    if seed >= stochastic_games.FIRST_SEED:
        return stochastic_games.FAMILIES[seed % len(stochastic_games.FAMILIES)]
    if seed >= FIRST_FLAT_SEED:
        return flat_quadratics.FAMILIES[seed % len(flat_quadratics.FAMILIES)]
    if seed >= FIRST_UNITS_SEED:
        return programs_in_units.FAMILIES[seed % len(programs_in_units.FAMILIES)]
    if seed >= FIRST_DECEPTIVE_SEED:
        return deceptive_problems.FAMILIES[seed % len(deceptive_problems.FAMILIES)]
    if seed >= FIRST_CURVE_SEED:
        return curve_fits.FAMILY
    if seed >= FIRST_RAY_SEED:
        return unbounded_fit, ["ranks", "order", "f32"]
    is_large = seed >= FIRST_LARGE_SEED
    if seed % FIRST_LARGE_SEED >= FIRST_BORDERLINE_SEED and seed % 2:
        families, seed = LARGE_BORDERLINE_FAMILIES if is_large else BORDERLINE_FAMILIES, seed // 2
    else:
        families = LARGE_FAMILIES if is_large else FAMILIES
    return families[seed % len(families)]


def judge(seed):
    """Returns the class of the result, and a description."""
    family, names = family_of(seed)
    case = Case(seed, names)
    try:
        outcome, error = family(case)
    except p2popt.Diverged:
        outcome, error = "diverged", np.nan
    except p2popt.InvalidArgument:
        outcome, error = "refused", np.nan
    is_accurate = error is not None and error <= case.accuracy
    if outcome in SUCCESSES:
        result = "solved" if is_accurate else f"wrongly {outcome}"
    elif outcome == "refused":
        result = outcome
    elif error is None:
        result = "no solution"
    else:
        result = "lost" if is_accurate else "unsolved"
    restart = (
        " after a Newton restart" * case.has_newton_restart + " after an L-BFGS restart" * case.has_lbfgs_restart
    )
    return result, f"seed {seed}, {family.__name__} ({', '.join(case.names)}): {result}{restart}, error {error}"


def compare(*paths):
    """Prints the number of results in each class, and the seeds whose result has changed to anything but "solved"."""
    pattern = r"- seed (\d+), .*\): (.*?)(?: after an? \S+ restart)*, error"
    old, new = (dict(re.findall(pattern, pathlib.Path(path).read_text())) for path in paths)
    seeds = [seed for seed in old if seed in new]
    print(f"{len(seeds)} seeds\n{'':20} {'old':>5} {'new':>5}")
    for result in sorted({*old.values(), *new.values()}):
        print(f"{result:20}", *(f"{sum(run[seed] == result for seed in seeds):5}" for run in (old, new)))
    for seed in seeds:
        if new[seed] not in (old[seed], "solved"):
            print(f"seed {seed}: {old[seed]}, now {new[seed]}")


def main(seeds):
    warnings.simplefilter("ignore")
    logging.disable(logging.ERROR)
    counts, has_failed = collections.Counter(), False
    print(f"1..{len(seeds)}")
    for number, seed in enumerate(seeds, 1):
        result, description = judge(seed)
        counts[result] += 1
        is_failure = result in DEFECTS or (seed in REQUIRED and result != "solved")
        has_failed |= is_failure
        print("not ok" if is_failure else "ok", number, "-", description, flush=True)
    print("#", ", ".join(f"{count} {result}" for result, count in counts.most_common()))
    return int(has_failed or counts["solved"] == 0)


if __name__ == "__main__":
    if len(sys.argv) == 1:
        sys.exit(main(SAMPLE))
    if sys.argv[1] == "--compare":
        sys.exit(compare(*sys.argv[2:]))
    first, count = map(int, sys.argv[1:])
    sys.exit(main(range(first, first + count)))
