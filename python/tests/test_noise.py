"""User-defined problems with stochastic gradients; see p2popt-sgd(7)."""

import numpy as np
import p2popt
import pytest


def noisy(rank):
    """Return a noisy gradient of |x - rank|^2 / 2. The optimum of four nodes is their mean rank, 1.5."""
    rng = np.random.default_rng(rank)
    return lambda x: x - rank + rng.uniform(-0.5, 0.5, x.shape)


@pytest.mark.parametrize("settings", [{}, {"step": 0.1}, {"method": "acold:local=2"}, {"batch": 1}])
def test_minimize_succeeds(settings):
    result = p2popt.minimize(None, [0], jac=[noisy(rank) for rank in range(4)], rounds=100, **settings)
    assert result.success and result.verdict.outcome == "unchecked"
    assert result.x == pytest.approx([1.5], abs=0.1)


@pytest.mark.parametrize("bound", [1e-8, 1e-12])
def test_a_start_at_a_tiny_bound_is_as_good_as_zero(bound):
    result = p2popt.minimize(None, [0], jac=[noisy(1), noisy(3)], bounds=[(bound, None)], rounds=100)
    assert result.x == pytest.approx([2], abs=0.1)


@pytest.mark.parametrize("solution, settings", [(100, {"rounds": 50}), (1, {"rounds": 5, "step": 25})])
def test_a_run_that_ends_on_its_way_has_no_success(solution, settings):
    result = p2popt.minimize(None, [0], jac=[noisy(solution - 1), noisy(solution + 1)], **settings)
    assert not result.success and "still moving" in result.message


def test_a_start_at_the_solution_has_success():
    assert p2popt.minimize(None, [2], jac=[noisy(1), noisy(3)], rounds=100).success


def noisy_market(**settings):
    """The Cournot market of p2popt-vi(7). Returns the result and its relative error."""
    cost, beta, noise = [10, 8, 6, 4, 2], [1.2, 1.1, 1, 0.9, 0.8], np.random.default_rng(0)

    def margin(i, x):
        revenue = (5000 / x.sum()) ** (1 / 1.1) * (1 - x[i] / (1.1 * x.sum()))
        return np.eye(5)[i] * (cost[i] + 0.1 * noise.normal() + (x[i] / 5) ** (1 / beta[i]) - revenue)

    firms = [lambda x, i=i: margin(i, x) for i in range(5)]
    result = p2popt.solve_vi(firms, [10] * 5, bounds=[(1e-3, None)], **settings)
    return result, np.abs(result.x / [36.93, 41.82, 43.71, 42.66, 39.18] - 1).max()


def test_a_noisy_game_that_slows_down_on_its_way_has_no_success():
    with pytest.warns(p2popt.ToleranceWarning, match="not converged: x is still moving steadily; allow more rounds"):
        result, error = noisy_market(step=0.01)
    assert not result.success and error > 0.3


def test_a_game_at_its_noise_floor_has_success():
    result, error = noisy_market(step=0.5)
    assert result.success and result.verdict.outcome == "unchecked" and error < 0.02


def loop(swarm, rank, rounds=np.inf, **keywords):
    """Run a node with noisy gradients. Return x, and a checkpoint if the loop was cut short after `rounds`."""
    x, g, gradient = np.zeros(2), np.zeros(2), noisy(rank)
    with p2popt.Node(swarm, x, g, **keywords) as node:
        while node.next():
            if node.round >= rounds:
                return x, node.state()
            g[:] = gradient(x)
    return x, None


@pytest.mark.parametrize(
    "settings, kind",
    [
        ({"method": "cold-vi"}, "variational inequality"),
        ({"rounds": "unlimited"}, "minimisation"),
        ({"method": "cold"}, "minimisation"),
    ],
)
def test_the_advice_works_as_printed(settings, kind):
    def application(swarm, rank):
        return loop(swarm, rank, 100, kind=kind)[0]

    with pytest.raises(p2popt.Error, match="as step=0.1"):
        p2popt.simulate(4, **settings).run(application)
    assert np.allclose(p2popt.simulate(4, step=0.1, **settings).run(application), 1.5, atol=0.3)


def test_an_own_loop_resumes_and_ends_with_one_model():
    saved = p2popt.simulate(4, rounds=100).run(lambda swarm, rank: loop(swarm, rank, 10)[1])
    models = p2popt.simulate(4, rounds=100).run(lambda swarm, rank: loop(swarm, rank, state=saved[rank])[0])
    assert np.all(models == models[0]) and np.allclose(models, 1.5, atol=0.1)


def test_a_mean_works_at_each_gradient():
    """At its k-th gradient, from k = 0, a node contributes rank + k. The mean of the ranks is 2."""

    def application(swarm, rank):
        x, g, gradient, means = np.zeros(2), np.zeros(2), noisy(rank), []
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = gradient(x)
                means.append(node.mean([rank + len(means)])[0])
        return means

    assert p2popt.simulate(5, rounds=2).run(application) == [list(range(2, 14))] * 5


def test_an_averager_refuses_a_step_size():
    with pytest.raises(p2popt.NotSupported, match="step 0.1"):
        p2popt.simulate(2, step=0.1).run(lambda swarm, rank: p2popt.averager.Averager(swarm, {"x": (4,)}))
