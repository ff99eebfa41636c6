"""The iterates of the library satisfy the theorems of doc/THEORY.md, whose notation this file uses.

An application sees only X. The tests reconstruct D and E with the recursion of the proof, and check in every round that
it predicts the library's next X.
"""
import numpy as np
import p2popt
import pytest
from numpy.linalg import eigvalsh, inv, norm, pinv

SEED, ROUNDS = 1, 100
MU, L = 0.3, 1.0
SMALLEST_INNOVATION = 1e-6  # below this, rounding errors could change the compressor's choices
RANK_TOLERANCE = 1e-10  # separates the zero eigenvalue of A from the others


def soft_threshold(x, threshold):
    return np.sign(x) * np.maximum(abs(x) - threshold, 0)


class Problem:
    """Heterogeneous f_i with a known optimum, and psi = l1 |x|_1. Along each of its own random axes, f_i has the
    curvature MU on one side of the optimum and L on the other, so it is not quadratic and attains both constants."""

    def __init__(self, topology, n, d, l1=0):
        rng = np.random.default_rng(SEED)
        self.topology, self.n, self.d, self.l1 = topology, n, d, l1
        self.A = np.eye(n) - p2popt.Topology(topology, n).W
        self.alpha, self.beta = eigvalsh(self.A)[[1, -1]]
        self.axes = [np.linalg.qr(rng.normal(size=(d, d)))[0] for _ in range(n)]
        self.x_star = np.append(rng.normal(size=d - 1), 0)
        self.D_star = self.A @ rng.normal(size=(n, d))
        self.gradients_at_optimum = -l1 * np.sign(self.x_star) - self.D_star

    def gradient(self, i, x):
        along = self.axes[i] @ (x - self.x_star)
        return self.axes[i].T @ (np.where(along > 0, L, MU) * along) + self.gradients_at_optimum[i]


class Gains:
    """The three step sizes, and the constants that follow from them."""

    def __init__(self, problem, gamma, tau, sigma):
        assert gamma < 2 / L and sigma <= tau < 1 / problem.beta
        self.gamma, self.tau, self.sigma = gamma, tau, sigma
        self.theta, self.t = sigma / tau, tau * problem.beta
        self.T = self.t / (1 - self.t)
        self.q = max(abs(1 - gamma * MU), abs(1 - gamma * L))
        self.lam = min(1 - self.q**2, (1 - self.t) * sigma * problem.alpha)
        self.B = np.eye(problem.n) - tau * problem.A
        self.K = tau * problem.A @ inv(self.B)
        self.M = pinv(self.theta * self.K, RANK_TOLERANCE)


class State:
    def __init__(self, problem, gains, X, D, E):
        gradients = np.array([problem.gradient(i, x) for i, x in enumerate(X)])
        self.X, self.D, self.E = X, D, E
        self.Y = X - gains.gamma * (gradients + D)
        self.r = self.Y - E
        self.x = X - problem.x_star
        self.u = gains.gamma * (D - problem.D_star)
        self.g = gains.gamma * (gradients - problem.gradients_at_optimum)
        self.V = norm(self.x - self.g) ** 2 + np.vdot(self.u, gains.M @ self.u)


def initial_state(problem, gains):
    return State(problem, gains, *np.zeros((3, problem.n, problem.d)))


def library_iterates(problem, method, compressor):
    def run(swarm, rank):
        x, g, seen = np.zeros(problem.d), np.zeros(problem.d), []
        with p2popt.Node(swarm, x, g, set=f"l1:lambda={problem.l1}" if problem.l1 else None) as node:
            while node.next():
                seen.append(x.copy())
                g[:] = problem.gradient(rank, x)
        return seen

    settings = dict(topology=problem.topology, tolerance=0, rounds=ROUNDS, seed=SEED)
    with p2popt.simulate(problem.n, method=method, compressor=compressor, **settings) as simulation:
        return np.stack(simulation.run(run), axis=1)


def library_states(problem, gains, compressor, method="cold", options="", range_of=lambda r, k: 1):
    """Return the state before each round. range_of(r, k) is the quantiser's range for the innovation r of round k."""
    method += f":step={gains.gamma},gossip={gains.tau},dual={gains.sigma}{options}"
    compress = p2popt.Compressor(compressor, problem.d, np.float64, seed=SEED, scale=1)
    states = [initial_state(problem, gains)]
    for k, X in enumerate(library_iterates(problem, method, compressor)[1:]):
        s = states[-1]
        if norm(s.r) < SMALLEST_INNOVATION:
            break
        E = s.E + [range_of(r, k) * compress(r / range_of(r, k), node=i, round=k) for i, r in enumerate(s.r)]
        predicted = soft_threshold(s.Y - gains.tau * problem.A @ E, gains.gamma * problem.l1)
        assert abs(predicted - X).max() < 1e-10, f"round {k} departs from the recursion"
        if not problem.l1:  # X then reveals the library's A E, which stops our rounding errors from accumulating
            E += pinv(gains.tau * problem.A, RANK_TOLERANCE) @ (predicted - X)
        states.append(State(problem, gains, X, s.D + gains.sigma / gains.gamma * problem.A @ E, E))
    assert len(states) > 30
    return states


def assert_contracts(values, rate):
    values = np.array(values)
    assert rate > 0 and (values > 0).all()
    assert (values[:-1] / values[1:]).min() >= 1 + rate


@pytest.mark.parametrize(
    "topology, n, compressor, steps",
    [
        ("ring", 8, "qinf:bits=4", (1, 0.5, 0.5)),
        ("path", 4, "qinf:bits=6", (1.9, 0.5, 0.5)),
        ("star", 5, "qinf:bits=3", (1, 0.1, 0.05)),
    ],
)
def test_theorem_1_lyapunov_function_decreases_with_an_unbiased_compressor(topology, n, compressor, steps):
    """The theorem bounds only the expectation, but an error with n d independent entries stays close to it."""
    problem = Problem(topology, n, d=20)
    gains = Gains(problem, *steps)
    c = np.sqrt(p2popt.Compressor(compressor, problem.d, np.float64).omega)
    G = 2 / (2 - gains.gamma * L) + gains.T
    chi = 2 * gains.t * G * c**2 / (1 - c) ** 2
    assert c < 1 and chi < 1
    nu = (1 - chi) / 2
    b = (1 - nu) * (1 - c) / G

    Phi = [(1 + nu * gains.lam) * s.V + b * norm(s.r) ** 2 for s in library_states(problem, gains, compressor)]
    assert_contracts(Phi, nu * min(gains.lam, 1 - c))


@pytest.mark.parametrize("topology, compressor", [("ring", "topk:k=5"), ("path", "topk:k=1"), ("star", "sign")])
def test_theorem_2_lyapunov_function_decreases_with_a_biased_compressor(topology, compressor):
    problem = Problem(topology, n=4, d=6)
    h = 1 - np.sqrt(1 - p2popt.Compressor(compressor, problem.d, np.float64).delta)
    tau = h / 6 / problem.beta
    gains = Gains(problem, 1 / L, tau, tau * h**2 / 144)

    def Phi(s):
        bregman = np.vdot(s.g, s.x) / 2  # because f_i is quadratic along each ray from the optimum
        Lambda = bregman + np.vdot(s.u, s.x) + np.vdot(s.x, gains.K @ s.x) / 2
        return s.V + 36 / h**2 * Lambda + 6 / h * norm(gains.B @ s.E - s.X) ** 2

    assert_contracts([Phi(s) for s in library_states(problem, gains, compressor)], gains.lam / 5)


@pytest.mark.parametrize("is_scheduled", [True, False])
@pytest.mark.parametrize(
    "n, compressor, c, steps, l1",
    [
        (4, "levels:bits=8", 2**-8, (1, 0.2, 0.1), 0),
        (4, "levels:bits=8", 2**-8, (1, 0.2, 0.1), 0.3),
        (2, "binary", 0.5, (1.5, 0.0005, 0.0005), 0.3),
    ],
)
def test_theorem_3_innovations_stay_in_the_shrinking_range(n, compressor, c, steps, l1, is_scheduled):
    problem = Problem("ring", n, d=3, l1=l1)
    gains = Gains(problem, *steps)
    N, lam, rho = np.sqrt(n * problem.d), gains.lam, 1 - gains.lam / 8
    assert N * c * (2 * gains.t + 6 * gains.theta * gains.T / np.sqrt(lam)) <= (rho - c) * (1 - gains.q / rho)
    start = initial_state(problem, gains)
    first_move = norm(soft_threshold(gains.B @ start.Y, gains.gamma * l1) - start.X)
    least_range = max(abs(start.r).max(), np.sqrt(lam * start.V) / (4 * N * c), first_move / (rho - c))
    R = 1.001 * least_range * rho ** np.arange(ROUNDS)  # the margin covers rounding in round 0

    if is_scheduled:
        options, range_of = f",scale={R[0]},decay={rho}", lambda r, k: R[k]
    else:
        options, range_of = "", lambda r, k: float(np.float32(abs(r).max()))
    states = library_states(problem, gains, compressor, "dyna-cold", options, range_of)
    for s, after, R_k in zip(states, states[1:], R):
        a = N * c * R_k
        assert (1 + lam / 2) * after.V <= s.V + 2 * norm(after.E - s.Y) ** 2
        assert abs(s.r).max() <= R_k
        assert s.V <= 16 * a**2 / lam
        assert norm(after.x) <= 5 * a / np.sqrt(lam)
