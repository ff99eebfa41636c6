"""Large sparse problems, which need a Newton attempt with a sparse Jacobian or Hessian.

In an attempt, the nodes find the sparsity pattern and measure the matrix, and the root of the convergence checks
takes Newton steps. All nodes then restart from its result.

Most dimensions are chosen to exceed a limit of the library. Above 1024 variables, an easy problem gets no attempt
just to confirm its verdict. Above 2048, the preconditioner cannot have a dense Hessian.
"""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

sparse = pytest.importorskip("scipy.sparse")
linalg = pytest.importorskip("scipy.sparse.linalg")
optimize = pytest.importorskip("scipy.optimize")

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")


def assert_solved(result, expected, error=1e-6):
    assert result.verdict.outcome == "converged" and result.verdict.diagnostics.newton_restart, result.message
    assert_allclose(result.x, expected, rtol=0, atol=error)


def differences(dim):
    return sparse.eye(dim - 1, dim, 1) - sparse.eye(dim - 1, dim)


def springs(dim, ridge):
    """Return the stiffness matrix of a chain of unequal springs, and a solution to plant."""
    rng, D = np.random.default_rng(11), differences(dim)
    matrix = D.T @ sparse.diags(rng.uniform(1, 3, dim - 1)) @ D + ridge * sparse.eye(dim)
    return matrix.tocsr(), 3 + np.cos(np.linspace(0, 5, dim)) + rng.normal(0, 0.1, dim)


def solve_vi(force, load, rounds=500, **settings):
    """Each of three nodes owns a block of rows."""
    owners = 3 * np.arange(len(load)) // len(load)
    operators = [lambda x, own=owners == rank: own * (force(x) - load) for rank in range(3)]
    return p2popt.solve_vi(operators, np.zeros(len(load)), rounds=rounds, **settings)


def minimize(force, load, rounds=500, **settings):
    gradients = [lambda x, share=share: share * (force(x) - load) for share in (1, 2)]
    return p2popt.minimize(None, np.zeros(len(load)), jac=gradients, rounds=rounds, **settings)


def test_a_thin_plate_is_fitted_to_surveyed_heights():
    side, rng = 47, np.random.default_rng(7)
    slope, bend, eye = differences(side), differences(side - 1) @ differences(side), sparse.eye(side)
    survey = sparse.eye(side**2).tocsr()[rng.choice(side**2, 40, replace=False)]
    terms = survey, sparse.kron(eye, bend), sparse.kron(bend, eye), 2**0.5 * sparse.kron(slope, slope)
    A = sparse.vstack(terms).tocsr()
    b = np.r_[rng.normal(500, 50, 40), np.zeros(A.shape[0] - 40)]
    gradients = [lambda x, H=A[i::3].T @ A[i::3], g=A[i::3].T @ b[i::3]: H @ x - g for i in range(3)]
    result = p2popt.minimize(None, np.zeros(side**2), jac=gradients, rounds=2000)
    assert_solved(result, linalg.spsolve(A.T @ A, A.T @ b), 1e-4)


def test_a_transport_problem_agrees_with_highs():
    sites, rng = 40, np.random.default_rng(7)
    supply, demand = rng.lognormal(4, 1, (2, sites))
    c = 1000 * np.linalg.norm(rng.random((sites, 1, 2)) - rng.random((sites, 2)), axis=2).ravel()
    eye, ones = sparse.eye(sites), np.ones((1, sites))
    A = sparse.vstack([sparse.kron(eye, ones), -sparse.kron(ones, eye)]).tocsr()
    b = np.r_[1.05 * demand.sum() / supply.sum() * supply, -demand]

    def operator(rank):
        own = 3.0 * (3 * np.arange(len(b)) // len(b) == rank)
        rows = sparse.diags(own) @ A
        matrix, offset = sparse.bmat([[None, rows.T], [-rows, None]]).tocsr(), np.r_[c, own * b]
        return lambda z: matrix @ z + offset

    result = p2popt.solve_vi([*map(operator, range(3))], np.zeros(sum(A.shape)), bounds=[(0, None)], rounds=2000)
    x = result.x[: len(c)]
    assert result.success and all(A @ x - b < 1e-5 * abs(b))
    assert_allclose(c @ x, optimize.linprog(c, A, b).fun, rtol=1e-5)


@pytest.mark.parametrize("variation", ["noise", "float32", "contacts", "faint dense term"])
def test_the_pattern_of_an_awkward_operator_is_found(variation):
    """The pattern is found by moving some entries of x and noting which rows of the force change.

    Noise and a faint dense term change every row, so the matrix looks full. With float32, the shortest moves are lost
    in rounding, and the solution is less accurate. A contact couples two entries only while its gap is closed, so the
    pattern depends on x. In each case, the run must reach the planted solution with a Newton restart.
    """
    (A, best), rng = springs(1300, 1e-4), np.random.default_rng(0)
    eye, single, gaps = sparse.eye(1300).tocsr(), A.astype("f"), rng.uniform(0, 0.5, 300)
    pairs = eye[rng.integers(1300, size=300)] - eye[rng.integers(1300, size=300)]
    force = {
        "noise": lambda x: A @ x * rng.normal(1, 1e-15, 1300),
        "float32": lambda x: (single @ x.astype("f")).astype(float),
        "contacts": lambda x, push=10 * pairs.T: A @ x + push @ np.maximum(pairs @ x - gaps, 0),
        "faint dense term": lambda x: A @ x + 1e-6 * x.mean(),
    }[variation]
    assert_solved(solve_vi(force, force(best)), best, 1e-2 if variation == "float32" else 1e-6)


def test_an_omitted_dense_term_leaves_no_hidden_error():
    """The term is too faint for the first pattern, but ten times as strong as the flattest direction."""
    A, best = springs(1030, 1e-5)
    force = lambda x: A @ x + 1e-4 * x.mean()
    assert_solved(solve_vi(force, force(best), 1200), best)


def test_a_direction_that_floats_cannot_resolve_allows_no_success():
    (A, best), rng = springs(1030, 1e-7), np.random.default_rng(0)
    terms = [sparse.diags(A.diagonal(k), k, dtype="f") for k in (-1, 0, 1)]
    result = solve_vi(lambda x: sum(terms[i] @ x.astype("f") for i in rng.permutation(3)), A @ best)
    assert not result.success or abs(result.x - best).max() < 1e-2


@pytest.mark.parametrize(
    "block, outcome",
    [
        ([[2, 1], [1, 2]], "converged"),
        ([[1, 1], [1, 1]], "stationary"),
        ([[1, 1], [1, 1 + 1e-14]], "stationary"),
        ([[1, 1.001], [1.001, 1]], "stationary"),
    ],
    ids=["minimum", "collinear", "nearly collinear", "saddle"],
)
def test_only_an_isolated_minimum_is_reported_as_converged(block, outcome):
    """The gradient of the last two entries is 0 from the start, so only the verdict can notice their curvature."""
    A, best = springs(2100, 1e-5)
    result = minimize(sparse.block_diag([A, block], "csr").dot, np.r_[A @ best, 0, 0])
    assert result.verdict.outcome == outcome and result.verdict.diagnostics.newton_restart
    assert_allclose(result.x[:-2], best, rtol=1e-6)


def test_a_chain_that_can_move_as_a_whole_is_only_stationary():
    A, best = springs(2100, 0)
    result = minimize(A.dot, A @ best)
    assert result.verdict.outcome == "stationary" and result.verdict.diagnostics.newton_restart
    assert np.ptp(result.x - best) < 1e-6


def test_a_solved_problem_gets_no_expensive_hessian(caplog):
    caplog.set_level("DEBUG")
    A, best = springs(1030, 0)
    result = minimize(A.dot, A @ best)
    assert result.success and np.ptp(result.x - best) < 1e-6
    assert "dense Hessian" not in caplog.text


@pytest.mark.parametrize("solve", [solve_vi, minimize])
@pytest.mark.parametrize(
    "ridge, second_order, asks", [(1e-5, "auto", True), (1e-5, "no", False), (30, "auto", False)]
)
def test_only_a_hard_problem_with_consent_requests_a_matrix(solve, ridge, second_order, asks, caplog):
    caplog.set_level("DEBUG")
    A, best = springs(1030, ridge)
    result = solve(A.dot, A @ best, second_order=second_order)
    assert result.success == (second_order == "auto")
    assert ("beginning a Newton attempt" in caplog.text) == result.verdict.diagnostics.newton_restart == asks
    assert "too dense" not in caplog.text


@pytest.mark.parametrize("solve, settings", [(solve_vi, {}), (minimize, {"method": "acold"})])
def test_the_nodes_refuse_a_dense_matrix(solve, settings, caplog):
    caplog.set_level("DEBUG")
    rng = np.random.default_rng(0)
    spectrum = rng.permutation(np.geomspace(1e-4, 1, 1025))
    solve(lambda x: np.fft.irfft(spectrum * np.fft.rfft(x)), rng.normal(size=2048), 200, **settings)
    assert caplog.text.count("beginning a Newton attempt") == caplog.text.count("could not afford its Jacobian") > 0
    assert caplog.text.count("too dense for a Newton restart") == 1


@pytest.mark.parametrize("game", [False, True])
def test_an_application_resumes_from_the_middle_of_an_attempt(game, caplog):
    caplog.set_level("DEBUG")
    A, best = springs(300, 1e-5)

    def work(swarm, rank, state=None):
        x, g, saved = np.zeros(300), np.zeros(300), {}
        with p2popt.Node(swarm, x, g, kind="variational inequality" if game else "minimisation", state=state) as node:
            while node.next():
                if state is None and "beginning a Newton attempt" in caplog.text and node.round not in saved:
                    saved[node.round] = node.state()
                g[:] = (1 + rank) * (A @ (x - best))
        assert node.verdict.outcome == "converged"
        assert_allclose(x, best, rtol=1e-6)
        return saved

    saved = p2popt.simulate(2, rounds=1000, tolerance="auto").run(work)
    for at in sorted(saved[0].keys() & saved[1].keys())[:4:3]:
        p2popt.simulate(2, rounds=1000, tolerance="auto").run(lambda swarm, rank: work(swarm, rank, saved[rank][at]))


def test_an_offset_does_not_prevent_the_attempt_of_a_minimisation():
    matrix, best = springs(2100, 1e-7)
    start, load = np.full(2100, 5e7), matrix @ best
    result = p2popt.minimize(None, start, jac=[lambda x: matrix @ (x - start) - load] * 2, rounds=400)
    assert result.success and result.verdict.diagnostics.newton_restart
    assert_allclose(result.x - start, best, rtol=0, atol=0.01)  # the rounds alone leave an error of 4
