"""minimize and solve_vi with linear constraints."""

import tracemalloc
import warnings

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

optimize = pytest.importorskip("scipy.optimize")
sparse = pytest.importorskip("scipy.sparse")
Linear = optimize.LinearConstraint
pytestmark = pytest.mark.filterwarnings("error")

SQUARES = [lambda x: (x @ x, 2 * x)] * 2


def test_a_linear_program_has_the_solution_and_the_multipliers_of_scipy():
    costs, rows, limits = np.array([[-4, 0, 1], [0, -6, 1]]), [[1, 1, 0], [0, 1000, 0], [1, 0, 0]], [10, 4000, 1e30]
    best = optimize.linprog(costs.mean(0), rows, limits, [[1, 0, -1]], [2])
    constraints = [Linear(sparse.csr_matrix(rows), -np.inf, limits), Linear([1, 0, -1], 2, 2)]
    functions, seen = [lambda x, c=c: (c @ x, c) for c in costs], []
    result = p2popt.minimize(
        functions, [0, 0, 0], jac=True, bounds=[(0, None)], constraints=constraints, callback=seen.append
    )
    assert result.success and result.fun == pytest.approx(best.fun, rel=1e-5) and seen[-1].shape == (3,)
    assert_allclose(result.x, best.x, rtol=1e-4)
    assert_allclose(-result.multipliers, np.r_[best.ineqlin.marginals, best.eqlin.marginals], rtol=1e-4)


def test_a_node_of_a_swarm_meets_either_limit_of_a_row():
    """Minimising |x|^2 puts x_0 at its lower limit and x_1 at its upper limit. The multipliers equal -2 x."""
    ranges = Linear(np.eye(4), [1, -5, -1, -np.inf], [5, -2, 1, np.inf])
    work = lambda swarm, _: p2popt.minimize(SQUARES[0], np.ones(4), jac=True, constraints=ranges, swarm=swarm)
    for result in p2popt.simulate(2).run(work):
        assert result.success and result.fun == pytest.approx(5, rel=1e-5)
        assert_allclose([result.x, result.multipliers], [[1, -2, 0, 0], [-2, 4, 0, 0]], atol=1e-4)


def test_players_share_a_constraint():
    """The players would choose 4 and 2, but row 0 limits their sum to 3.5.

    The expected values solve F_0 = F_1 = -price on that row. The library averages the two operators, so its
    multiplier is half the price.
    """
    players = [lambda x: np.array([2 * x[0] + x[1] - 10, 0]), lambda x: np.array([0, 3 * x[1] - x[0] / 2 - 4])]
    shared = Linear([[1, 1], [1, 0]], -np.inf, [3.5, 9])
    result = p2popt.solve_vi(players, [0, 0], bounds=[(0, None)], constraints=shared)
    assert result.success and result.fun is None
    assert_allclose([result.x, 2 * result.multipliers], [[26 / 9, 11 / 18], [65 / 18, 0]], atol=1e-4)


def test_an_infeasible_problem_is_no_success():
    apart = Linear([[1, 1], [1, 1]], [1.01, -np.inf], [np.inf, 1])
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        assert not p2popt.minimize(SQUARES, [0, 0], jac=True, constraints=apart, options={"maxiter": 2000}).success


def test_an_infeasible_dispatch_ends_early_and_names_its_rows():
    """Three generators have 300 MW, and must deliver 400. Row 0 has no part in the conflict.

    The diagnosis takes about 1400 rounds. The limit separates it from a run that uses all 5000.
    """
    costs = [lambda x, i=i: np.eye(3)[i] * (10 * i + 10 + 0.1 * x[i]) for i in range(3)]
    rows = Linear([[1, -1, 0], [1, 1, 1], [0, 0, 1]], [-50, 400, -np.inf], [50, 400, 100])
    with pytest.warns(p2popt.ToleranceWarning, match="appears to have no solution"):
        result = p2popt.minimize(
            None, np.zeros(3), jac=costs, bounds=[(0, 100), (0, 100), (0, None)], constraints=rows, rounds=5000
        )
    assert not result.success and result.nit < 4000 and "infeasible" in result.message
    assert "rows [1, 2] " in result.message or "rows [2, 1] " in result.message


def test_an_unbounded_program_ends_early_and_names_its_entries():
    """The cost -x_0 falls without bound along x_0 = 2 x_1.

    The diagnosis takes about 1400 rounds. The limit separates it from a run that uses all 5000.
    """
    costs = [lambda x: np.array([-1, 0, x[2] - 1])] * 2
    with pytest.warns(p2popt.ToleranceWarning, match="appears to have no solution"):
        result = p2popt.minimize(
            None, np.zeros(3), jac=costs, constraints=Linear([1, -2, 0], -np.inf, 1), rounds=5000
        )
    assert result.nit < 4000
    assert "unbounded" in result.message
    assert sorted(result.verdict.diagnostics.suspect_entries) == [0, 1]


@pytest.mark.parametrize(
    "gradient, rows, keywords",
    [
        (lambda x: 1e-12 * x - 1, Linear([1, -1], 0, 0), {}),
        (lambda x: -np.ones(2), Linear([[1, -1], [1, 0]], [0, -np.inf], [0, 1e12]), {}),
        (lambda x: -np.ones(2), Linear([1, -1], 0, 0), {"bounds": [(0, 1e12), (0, None)]}),
        (lambda x: np.full(2, 1e12), Linear([1, 1], 1, np.inf), {"bounds": [(0, 1)]}),
        (lambda x: x - 1e20, Linear([1, -1], 0, 0), {}),
        (lambda x: x, Linear([[1, 0], [1, 0]], [0.3, 0.1 + 0.2], [0.3, 1]), {"tol": 1e-30}),
    ],
    ids=["weak curvature", "far row", "far bound", "large price", "hidden slope", "rounded limits"],
)
def test_a_problem_with_a_solution_shows_no_ray(gradient, rows, keywords):
    """The iterates of these problems drift for a long time, but must not be diagnosed as infeasible or unbounded."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", p2popt.ToleranceWarning)
        result = p2popt.minimize(None, [0, 0], jac=[gradient], constraints=rows, rounds=2000, **keywords)
    assert "seem" not in result.message


def test_a_smaller_tolerance_shows_a_small_conflict_of_large_entries():
    """The rows demand x_0 - x_1 >= 1 and x_0 - x_1 <= 0. With x near 1e7, that is a relative violation
    of only 1e-7.
    """
    far, apart = [lambda x: 2 * (x - 1e7)] * 2, Linear([[1, -1], [1, -1]], [1, -np.inf], [np.inf, 0])
    with pytest.warns(p2popt.ToleranceWarning, match="not converged"):
        result = p2popt.minimize(None, [0, 0], jac=far, constraints=apart, tol=1e-9, options={"maxiter": 1000})
    assert not result.success


def test_sparse_constraints_stay_sparse():
    """A dense copy would allocate 32 kB per variable. One dense row must not cause such a copy either."""
    dim = 4000
    rows = [Linear(sparse.diags([-1.0, 1.0], [0, 1], (dim - 1, dim)), 1, 2), Linear(np.ones(dim), 0, 0)]
    tracemalloc.start()
    try:
        with pytest.warns(p2popt.ToleranceWarning):
            result = p2popt.minimize(
                SQUARES, np.zeros(dim), jac=True, bounds=[(-dim, dim)], constraints=rows, rounds=3
            )
        allocated = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert result.multipliers.shape == (dim,) and allocated < 2000 * dim


def test_nodes_may_store_the_same_constraints_in_different_formats():
    dense = np.array([[1, -0.0, 2], [0, 3, 0]])
    untidy = sparse.csr_matrix(([1.5, 0, 1, 0.5, 3], [2, 1, 0, 2, 1], [0, 4, 5]))  # unsorted, a zero and a duplicate
    formats = [dense, untidy, sparse.csc_array(dense.astype(int))]

    def work(swarm, rank):
        rows = Linear(formats[rank], [5, 9], np.inf)
        return p2popt.minimize(SQUARES[0], np.zeros(3), jac=True, constraints=rows, swarm=swarm)

    for result in p2popt.simulate(3).run(work):
        assert result.success
        assert_allclose(result.x, [1, 3, 2], rtol=1e-5)
    assert untidy.indices.tolist() == [2, 1, 0, 2, 1]


@pytest.mark.parametrize("other", [Linear([1, 0], 2, 5), Linear([2, 0], 1, 5), Linear([0, 1], 1, 5)])
def test_nodes_with_different_constraints_are_refused(other):
    def work(swarm, rank):
        rows = other if rank else Linear([1, 0], 1, 5)
        return p2popt.minimize(SQUARES[0], [0, 0], jac=True, constraints=rows, swarm=swarm)

    with pytest.raises(p2popt.Refused, match="with constraints.*solve_coupled"):
        p2popt.simulate(2).run(work)


@pytest.mark.parametrize(
    "keywords, message",
    [
        ({"constraints": {"type": "eq", "fun": sum}}, "contains a dict: expected a scipy.optimize.LinearConstraint"),
        ({"constraints": optimize.NonlinearConstraint(sum, 0, 1)}, "contains a NonlinearConstraint.*solve_coupled"),
        ({"constraints": Linear([1, 1, 1], 0, 1)}, r"shape \(1, 3\): expected 2 columns"),
        ({"constraints": Linear(np.eye(2), [0, 2], 1)}, "row 1 of the constraints has the limits 2.0 and 1.0"),
        ({"constraints": Linear([[1, 1], [0, np.inf]], 0, 1)}, "row 1 .* finite coefficients"),
        ({"constraints": Linear(sparse.csc_array([[1, 1], [np.nan, 0]]), 0, 1)}, "row 1 .* finite coefficients"),
        ({"constraints": Linear([1, 1], 0, 1, keep_feasible=True)}, "keep_feasible"),
        ({"constraints": Linear([1, 1], 0, 1), "set": "simplex"}, "do not work with set or layers"),
    ],
)
def test_wrong_constraints_are_refused(keywords, message):
    with pytest.raises(p2popt.InvalidArgument, match=message):
        p2popt.minimize(SQUARES, [0, 0], jac=True, **keywords)
