"""minimize without jac, on functions whose values are noisy; see p2popt-python(7)."""

import functools
import math
import types

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

COUNTS = np.random.RandomState(1).negative_binomial(5, 5 / 105, 40)
DISPERSION = 0.169  # from scipy.optimize.minimize_scalar


def negative_binomial(counts, x):
    """x is the logarithm of the dispersion. The terms cancel if the dispersion is small."""
    a, mean = math.exp(-x[0]), COUNTS.mean()
    gammas = sum(math.lgamma(count + a) - math.lgamma(a) for count in counts)
    return -gammas - len(counts) * a * math.log(a / (a + mean)) - sum(counts) * math.log(mean / (a + mean))


def fit_dispersion(least):
    sites = [functools.partial(negative_binomial, half.tolist()) for half in np.split(COUNTS, 2)]
    return p2popt.minimize(sites, [math.log(least)], bounds=[(math.log(least), 2.3)], rounds=600)


def bowl(x, centre=1.3):
    return float(np.sum((x[:1] - centre) ** 2 + 0.7))


def ripple(x):
    """A bowl whose slope is hidden by much larger pseudo-random noise."""
    return 1 + 1e-9 * bowl(x) + 1e-6 * math.sin(1e15 * x[0])


@pytest.mark.parametrize("least", [1e-8, 5e-8, 1e-7, 2e-7, 1e-6])
@pytest.mark.slow
def test_a_fit_leaves_a_bound_at_which_its_terms_cancel(least):
    result = fit_dispersion(least)
    assert result.success and math.exp(result.x[0]) == pytest.approx(DISPERSION, rel=0.01)


@pytest.mark.parametrize(
    "noisy", [lambda x: round(bowl(x), 2), lambda x: round(bowl(x), 5), lambda x: bowl(x.astype(np.float32))]
)
def test_one_node_may_round_its_values(noisy):
    """The optimum lies midway between the centres 2.7 and 1.3. Because of the noise, the message recommends `jac`."""
    result = p2popt.minimize([functools.partial(bowl, centre=2.7), noisy], [0], rounds=400)
    assert result.verdict.outcome == "converged" and "jac" in result.message
    assert_allclose(result.x, 2, rtol=1e-4)


def test_a_check_and_its_probes_see_the_same_noise():
    centres = np.random.default_rng(2).normal(size=(2, 2))
    sites = [lambda x, c=c: round(float(np.log(np.cosh(x - c)).sum() + 0.3 * x.sum() ** 2), 5) for c in centres]
    result = p2popt.minimize(sites, [2, 2], rounds=300)
    assert result.success
    assert_allclose(np.tanh(result.x - centres).mean(0) + 0.6 * result.x.sum(), 0, atol=1e-3)


def test_an_active_bound_and_an_unused_entry_are_not_hidden_slopes():
    result = p2popt.minimize([lambda x: round(bowl(x), 4)], [0, 0], bounds=[(0, 1)], rounds=400)
    assert result.success and result.x[0] == 1


@pytest.mark.parametrize("fun", [ripple, lambda x: round(bowl(x) / 10, 1)])
@pytest.mark.parametrize("has_swarm", [False, True])
def test_a_hidden_slope_is_not_a_success(fun, has_swarm):
    solve = functools.partial(p2popt.minimize, x0=[0.4], bounds=[(0, 4)], rounds=200)
    with pytest.warns(p2popt.ToleranceWarning):
        result = p2popt.simulate(1).run(lambda swarm, _: solve(fun, swarm=swarm))[0] if has_swarm else solve([fun])
    assert not result.success and result.verdict.outcome == "not converged" and "jac" in result.message


def run_swarm(functions, x0=(0.4,), jacs=(None, None), **settings):
    """Return the results of all nodes of a swarm, which cannot call each other's functions."""

    def node(swarm, rank):
        return p2popt.minimize(functions[rank], x0, jac=jacs[rank], swarm=swarm, bounds=[(0, 4)], **settings)

    return p2popt.simulate(len(functions), rounds=200).run(node)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
@pytest.mark.parametrize(
    "other, settings",
    [
        (lambda x: 1e-9 * bowl(x, 3), {}),
        (lambda x: 1e-9 * bowl(x, 3), {"method": "acold"}),
        (None, {"jacs": [lambda x: 2e-9 * (x - 3), None]}),
        (lambda x: (x[1] - 3) ** 2, {"x0": [0.4, 0.4]}),
        (lambda x: (x[0] + x[1] - 3) ** 2, {"x0": [0.4, 0.4]}),
        (lambda x: 0.0, {"constraints": types.SimpleNamespace(A=[[1.0]], lb=[-np.inf], ub=[3.5])}),
    ],
)
def test_all_nodes_of_a_swarm_fail_if_one_has_a_hidden_slope(other, settings):
    results = run_swarm([other, ripple], **settings)
    assert [result.success for result in results] == [False, False]
    assert results[0].verdict.reason == results[1].verdict.reason and "jac" in results[1].message


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_clear_slopes_that_cancel_in_a_swarm_are_hidden():
    assert not any(
        result.success for result in run_swarm([lambda x: -1e-3 * x[0], lambda x: 1e-3 * x[0] + ripple(x)])
    )


@pytest.mark.parametrize(
    "other, settings, best",
    [
        (lambda x: bowl(x, 3), {}, 3),
        (lambda x: bowl(x, 3), {"method": "acold"}, 3),
        (None, {"jacs": [lambda x: 2 * (x - 3), None]}, 3),
        (lambda x: -x[0], {}, 4),
    ],
)
def test_other_nodes_make_a_hidden_slope_harmless(other, settings, best):
    for result in run_swarm([other, ripple], **settings):
        assert result.success and result.x[0] == pytest.approx(best, abs=1e-4)


@pytest.mark.parametrize("fun", [bowl, lambda x: 1 + (x[0] - 1) ** 4, lambda x: max(1 - x[0], 0) ** 2])
def test_a_flat_minimum_is_not_noise(fun):
    result = p2popt.minimize([fun], [1])
    assert result.success and "jac" not in result.message
