"""Gradients that are not finite everywhere, and sets on which one huge payoff hides the others."""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

METHODS = ["cold", "acold", "dyna-cold"]


def solve(nodes, method, gradient, start, swarm={}, **options):
    """Returns the result and the verdict of node 0."""

    def loop(swarm, rank):
        x, g = np.array(start, float), np.zeros(len(start))
        with p2popt.Node(swarm, x, g, **options) as node:
            while node.next():
                g[:] = gradient(rank, x)
        return x, node.verdict

    return p2popt.simulate(nodes, method=method, topology="ring", **swarm).run(loop)[0]


def test_a_check_discards_a_point_without_a_gradient():
    """The Cournot market of Murphy, Sherali and Soyster (1982), with their equilibrium.

    Because x shrinks far below its initial value, a convergence check tries x = 0, where the price is infinite.
    """
    cost, beta = np.array([10, 8, 6, 4, 2]), np.array([1.2, 1.1, 1, 0.9, 0.8])

    def cournot(i, x):
        price = (5000 / x.sum()) ** (1 / 1.1)
        return np.eye(5)[i] * (cost + (x / 5) ** (1 / beta) - price * (1 - x / (1.1 * x.sum())))

    x, verdict = solve(5, "cold-vi", cournot, [1e5] * 5, kind="variational inequality", lower=0)
    assert verdict.outcome == "converged"
    assert_allclose(x, [36.93, 41.82, 43.71, 42.66, 39.18], rtol=1e-3)


@pytest.mark.parametrize("method", METHODS)
def test_the_rate_of_waiting_times_has_no_gradient_at_its_bound(method):
    """The mean gradient is 5000 - 1 / x, which is infinite at the bound 0."""
    x, verdict = solve(3, method, lambda i, x: 5000 * (0.8 + 0.2 * i) - 1 / x, [1], lower=0)
    assert verdict.outcome == "converged"
    assert_allclose(x, [1 / 5000], rtol=1e-6)


@pytest.mark.parametrize("method", METHODS)
def test_logarithmic_utilities_have_no_gradient_at_the_edge_of_the_simplex(method):
    """On the simplex, the sum of w_i log x_i is largest where x is proportional to w = (1, 10, 100)."""

    def utility(i, x):
        return np.where(np.arange(3) == i, -(10.0**i) / x, 0)

    x, verdict = solve(3, method, utility, [1 / 3] * 3, set="simplex")
    assert verdict.outcome == "converged"
    assert_allclose(x, np.array([1, 10, 100]) / 111, rtol=1e-5)


@pytest.mark.parametrize("method", METHODS)
def test_a_run_fails_if_no_step_back_helps(method):
    """From a node's 60th call on, its gradient is NaN everywhere, so backtracking cannot find a valid point."""
    calls = []

    def broken(i, x):
        calls.append(i)
        return x - i if calls.count(i) < 60 else x * np.nan

    with pytest.raises(p2popt.Error, match="the gradient is not finite in layer"):
        solve(2, method, broken, [5.0], swarm={"rounds": 500})


@pytest.mark.parametrize("constants", [{}, {"smoothness": 30, "strong_convexity": 0.1}])
@pytest.mark.parametrize("method", METHODS)
def test_no_gradient_is_asked_outside_the_bounds(method, constants):
    curvature, lower, upper = np.array([30, 1, 0.1]), np.array([0.3, 0.7, -9]), np.array([0.9, 4.1, 0.1])

    def bowl(i, x):
        assert (lower <= x).all() and (x <= upper).all()
        return curvature * (x - [0.5, -i, 3 + i])

    x, _ = solve(3, method, bowl, [-2, 8, -20], lower=lower, upper=upper, **constants)
    assert_allclose(x, [0.5, 0.7, 0.1], atol=1e-6)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_a_closed_road_does_no_harm():
    """Traffic is split among three roads, and a fourth that is closed by a travel time of 1e20.

    The expected flows are from Sheffi, Urban Transportation Networks, 1985, multiplied by 1000.
    """
    free, capacity = np.array([10, 20, 25.0]), np.array([2e3, 4e3, 3e3])

    def times(_, x):
        return *(free * (1 + 0.15 * (x[:3] / capacity) ** 4)), 1e20

    limit = {"rounds": 1000, "tolerance": "auto"}
    x, verdict = solve(2, "cold", times, [0] * 4, swarm=limit, set="simplex:total=10000")
    assert verdict.outcome == "converged" and abs(x - [3583.3, 4645.1, 1771.6, 0]).max() < 0.1


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize("subsidy", [1, 1e20])
def test_an_entry_at_its_cap_leaves_no_gap_and_hides_none(subsidy):
    """The subsidised route fills its cap of 0.2, and the other two split the rest 3 : 1, which equalises their times.

    A huge subsidy may prevent convergence, but the verdict must still be truthful.
    """

    def times(_, x):
        return 1 + x[0], 1 + 3 * x[1], -subsidy

    limit = {"rounds": 1000, "tolerance": "auto"}
    x, verdict = solve(
        2, "cold-vi", times, [0, 1, 0], swarm=limit, kind="variational inequality", set="simplex", upper=[1, 1, 0.2]
    )
    assert (verdict.outcome == "converged") == (abs(x - [0.6, 0.2, 0.2]).max() < 1e-3)
    assert verdict.outcome == "converged" or subsidy > 1
