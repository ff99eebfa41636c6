"""The grace period lets an application-driven loop with exact gradients reach a verdict despite constant churn."""

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

NODES, DIM = 6, 5
ROWS = np.random.default_rng(0).normal(size=(NODES, 20, DIM)) * np.arange(1, DIM + 1)
LABELS = np.random.default_rng(1).normal(size=(NODES, 20)) + np.arange(NODES)[:, None]
BEST = np.linalg.lstsq(ROWS.reshape(-1, DIM), LABELS.ravel(), rcond=None)[0]


def simulate(**settings):
    return p2popt.simulate(NODES, latency=0.02, compute=0.02, tolerance="auto", **settings)


def life(simulation, swarm, seconds=np.inf, shift=0, start=0.0, order=slice(None), rounds=np.inf, **options):
    """Run a node, and return its verdict and its model. Return None if it is suspended after these seconds or rounds."""
    x, g, until = np.full(DIM, start), np.zeros(DIM), simulation.seconds + seconds
    rows, labels = ROWS[swarm.rank][order], (LABELS[swarm.rank] + shift)[order]
    with p2popt.Node(swarm, x, g, **options) as node:
        while node.next():
            g[:] = rows.T @ (rows @ x - labels) / len(rows)
            if simulation.seconds > until or node.round > rounds:
                return node.suspend()
    return node.verdict, x


def assert_solved(results):
    for verdict, x in results:
        assert verdict.outcome == "converged", str(verdict)
        assert_allclose(x, BEST, atol=1e-6)


@pytest.mark.parametrize("topology", ["exponential", "ring"])
@pytest.mark.parametrize("victims", [[0], [3], [0, 3]])
@pytest.mark.slow
def test_applications_that_keep_restarting_get_a_verdict(victims, topology):
    """Node 0 is the root. Two victims take turns, so the sites are never all present."""
    simulation = simulate(topology=topology)

    def work(swarm, rank):
        if rank not in victims:
            return life(simulation, swarm)
        seconds = 1 + 2 * victims.index(rank)
        while (result := life(simulation, swarm, seconds)) is None and simulation.seconds < 300:
            simulation.sleep(2.5)
            seconds = 1.6  # a node that leaves in the very last round finds the swarm gone
        return result

    assert_solved(simulation.run(work))


@pytest.mark.parametrize("shift", [0, 1])
@pytest.mark.parametrize("settings", [dict(method="acold"), dict(topology="ring")])
def test_an_application_that_returns_after_the_verdict(settings, shift):
    """Node 3 is suspended just before the end, whose time a first run measures, and returns 20 s later.

    It gets the model and the verdict only if its data have not changed, that is, if `shift` is 0. It returns with
    another initial point, so only its gradient at the result can show that. The default method waits for every
    node until its last trip, which on a ring takes several rounds.
    """
    simulation = simulate(**settings)
    simulation.run(lambda swarm, rank: life(simulation, swarm))
    last_rounds = simulation.seconds - 0.15

    def work(swarm, rank):
        if rank != 3:
            return life(simulation, swarm)
        assert life(simulation, swarm, last_rounds) is None
        simulation.sleep(20)
        return life(simulation, swarm, shift=shift, start=1.0)

    results = simulation.run(work)
    assert simulation.seconds < 60
    if shift:
        assert results.pop(3)[0].outcome == "not converged"
    assert_solved(results)


@pytest.mark.parametrize("settings", [{}, dict(method="acold", topology="ring")])
def test_a_process_with_other_data_does_not_join(settings):
    """Node 3 returns with labels that are 1 % larger. The others keep waiting, and it then brings the right ones."""
    simulation = simulate(**settings)

    def work(swarm, rank):
        if rank == 3:
            assert life(simulation, swarm, 0.3) is None
            with pytest.raises(p2popt.Refused, match="its gradient at the initial point has changed"):
                life(simulation, swarm, shift=0.01 * LABELS[3])
            simulation.sleep(5)
        return life(simulation, swarm)

    assert_solved(simulation.run(work))


@pytest.mark.parametrize("has_other_data", [False, True])
def test_minimize_rejoins_unless_its_data_have_changed(has_other_data):
    """Each restart sums the rows in another order, which changes the rounding errors of the gradient."""
    simulation = simulate(topology="complete")

    def fit(swarm, order, shift=0, calls=10**9):
        rows, labels, left = ROWS[swarm.rank][order], LABELS[swarm.rank][order] + shift, iter(range(calls))

        def gradient(x):
            if next(left, None) is None:
                raise InterruptedError
            return rows.T @ (rows @ x - labels) / len(rows)

        result = p2popt.minimize(None, np.zeros(DIM), jac=gradient, swarm=swarm)
        return result.verdict, result.x

    def work(swarm, rank):
        if rank == 3:
            with pytest.raises(InterruptedError):
                fit(swarm, np.arange(20), calls=5)
        if rank == 3 and has_other_data:
            with pytest.raises(p2popt.Refused, match="same data"):
                fit(swarm, np.arange(20), shift=1)
        return fit(swarm, np.arange(20)[::-1])

    assert_solved(simulation.run(work))


@pytest.mark.parametrize("has_other_data", [False, True])
def test_a_node_that_starts_at_its_own_optimum_may_return(has_other_data):
    """Its gradient there is a rounding error, which changes completely with the order of the rows."""
    simulation = simulate()
    start = np.linalg.lstsq(ROWS[3], LABELS[3], rcond=None)[0]

    def work(swarm, rank):
        if rank == 3:
            assert life(simulation, swarm, 0.3, start=start) is None
        if rank == 3 and has_other_data:
            with pytest.raises(p2popt.Refused, match="same data"):
                life(simulation, swarm, shift=0.01 * LABELS[3], start=start)
        return life(simulation, swarm, start=start, order=slice(None, None, -1))

    assert_solved(simulation.run(work))


@pytest.mark.parametrize("topology, others", [("path", [1]), ("path", [1, 2]), ("ring", [1, 5]), ("complete", [1])])
def test_other_data_are_noticed_after_the_neighbours_have_restarted(topology, others):
    """Node 0 and some others fail together. They return first, and then node 0 does with other labels."""
    simulation = simulate(topology=topology, method="acold", round_timeout=1)

    def work(swarm, rank):
        if rank == 0 or rank in others:
            assert life(simulation, swarm, 2) is None
            simulation.sleep(3 if rank == 0 else 1 / rank)
        if rank == 0:
            with pytest.raises(p2popt.Refused, match="same data"):
                life(simulation, swarm, shift=1)
        return life(simulation, swarm)

    assert_solved(simulation.run(work))


@pytest.mark.parametrize("other", [None, 0, 5])
def test_a_robust_run_notices_other_data(other):
    """Another node may restart meanwhile, and then has no mark for node 3 in its welcome."""
    simulation = p2popt.simulate(NODES, latency=0.1, tolerance="auto", max_byzantine=1, round_timeout=1, rounds=300)

    def work(swarm, rank):
        if rank in (3, other):
            assert life(simulation, swarm, rounds=10) is None
        if rank == 3:
            simulation.sleep(1.5)
            with pytest.raises(p2popt.Refused, match="same data"):
                life(simulation, swarm, shift=1)
        return life(simulation, swarm)

    results = simulation.run(work)
    assert len({verdict.outcome for verdict, _ in results}) == 1


def test_a_checkpoint_does_not_admit_other_data():
    simulation = simulate(method="acold", topology="ring")

    def work(swarm, rank):
        if rank != 3:
            return life(simulation, swarm)
        x, g = np.zeros(DIM), np.zeros(DIM)
        with p2popt.Node(swarm, x, g) as node:
            while node.next() and simulation.seconds < 1:
                g[:] = ROWS[3].T @ (ROWS[3] @ x - LABELS[3]) / 20
            state = node.state()
            node.suspend()
        with pytest.raises(p2popt.Refused, match="same data"):
            life(simulation, swarm, shift=1, state=state)
        return life(simulation, swarm, state=state)

    assert_solved(simulation.run(work))
