"""Control loops and sensor networks on the virtual clock. DAYS=7 runs the two long scenarios for a week."""

import contextlib
import logging
import os
import warnings

import numpy as np
import pytest

import p2popt
from p2popt import CoupledProblem, solve_coupled

HOURS = 24 * float(os.environ.get("DAYS", 0))
LIMITS = {"rounds": 2000, "tolerance": 1e-6}


class Crash(Exception):
    pass


@pytest.fixture(autouse=True)
def ignore_missed_tolerances():
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", p2popt.ToleranceWarning)
        yield


def charger(wish, share, spy=lambda w, x: x, curvature=1):
    """The cost is curvature (x - wish)^2 / 2 for x >= 0. `spy` sees the weights, and may replace the answer."""

    def solve(w, t):
        return spy(w, np.maximum(0, (curvature * np.asarray(wish) + w * t) / (curvature + w)))

    return CoupledProblem(np.size(wish), solve, share=share)


def pooled_plan(wishes, limit, curvatures=1):
    """Return the plans and the prices, by bisection on the price of each budget."""
    wishes = np.array(wishes, float).reshape(len(wishes), -1)
    low, high = np.zeros(wishes.shape[1]), np.full(wishes.shape[1], np.max(curvatures * wishes))
    for _ in range(200):
        price = (low + high) / 2
        is_over = np.maximum(0, wishes - price / curvatures).sum(0) > limit
        low, high = np.where(is_over, price, low), np.where(is_over, high, price)
    return np.maximum(0, wishes - low / curvatures), low


def wrong_answers(calls, value):
    count = iter(range(10**9))
    return lambda _w, x: np.full_like(x, value) if next(count) in calls else x


# ---- the penalty


def test_the_penalty_stays_put_while_a_budget_is_slack():
    results, weights = None, []
    for period in range(12):
        spy = lambda w, x: weights.append(w[0]) or x
        nodes = [charger(1 + np.sin(period + 2 * rank), [3], spy) for rank in range(4)]
        weights.clear()
        results = solve_coupled(nodes, start=results, **LIMITS)
        assert period == 0 or 0.3 < np.median(weights) < 3
    nodes = [charger(wish, [3]) for wish in (3, 5, 10, 8)]
    results = solve_coupled(nodes, start=results, **LIMITS)
    assert np.allclose([r.x[0] for r in results], np.array([0, 4, 19, 13]) / 3, atol=1e-4)
    assert results[0].rounds < 1.5 * solve_coupled(nodes, **LIMITS)[0].rounds


def test_the_penalty_adapts_late_in_a_continuous_run():
    """After 1500 rounds, the costs become 1000 times as steep, which the old penalty would take ages to follow."""
    plans = np.zeros(3)

    def consumer(swarm, rank):
        def solve(w, t):
            if sim.seconds > 1510:
                raise Crash
            curvature, wish = (1e3, (3, 5, 10)[rank]) if sim.seconds > 1500 else (1, (6, 5, 4)[rank])
            x = np.maximum(0, (curvature * wish + w * t) / (curvature + w))
            plans[rank] = x[0] if w[0] < 1e6 else plans[rank]  # the feasibility test uses larger weights
            return x

        with contextlib.suppress(Crash, p2popt.Error):
            CoupledProblem(1, solve, share=[4]).run(swarm)

    with p2popt.simulate(3, latency="10ms", rounds="unlimited") as sim:
        sim.run(consumer)
    assert np.allclose(plans, [1, 3, 8], atol=1e-4)


# ---- the convergence check


@pytest.mark.parametrize("unlimited", [1e6, 1e11, 1e20, np.inf])
def test_a_huge_budget_does_not_loosen_the_others(unlimited):
    wishes, share = [[3, 4, 6], [5, 2, 7], [10, 9, 8], [7, 1, 3]], np.array([3, unlimited, 3.75])
    results = solve_coupled([charger(wish, share) for wish in wishes], rounds=600, tolerance=1e-6)
    plan, prices = pooled_plan(wishes, 4 * share)
    assert results[0].verdict.success or 1e6 < unlimited < np.inf
    if results[0].verdict.success:
        assert np.allclose([r.x for r in results], plan, atol=1e-4)
        assert np.allclose([r.prices for r in results], prices, atol=1e-4)


def test_one_infinite_share_lifts_a_budget_that_was_binding():
    earlier = solve_coupled([charger([9, 9], [3, 3])] * 3)
    results = solve_coupled([charger([9, 9], [3, np.inf if rank == 2 else 3]) for rank in range(3)], start=earlier)
    assert results[0].verdict.success and np.allclose([r.x for r in results], [3, 9], atol=1e-4)
    with pytest.raises(p2popt.Diverged, match="budget 0 cannot be met"):
        solve_coupled([CoupledProblem(2, gradient=lambda x: x, smoothness=1, lower=5, share=[4, np.inf])] * 2)


@pytest.mark.parametrize("call", [36, 42, 51, 66])
def test_one_wrong_answer_of_a_solver_is_harmless(call):
    nodes = [charger(3, [4]), charger(5, [4], wrong_answers([call], 1e30)), charger(10, [4])]
    results = solve_coupled(nodes, rounds=200, tolerance=1e-6)
    assert results[0].verdict.success and np.allclose([r.x[0] for r in results], [1, 3, 8], atol=1e-4)


@pytest.mark.parametrize("value", [2.14e9, 1e30])
@pytest.mark.parametrize("has_copies", [False, True])
def test_repeated_wrong_answers_give_no_false_success(value, has_copies):
    def node(rank, wish, first):
        spy = wrong_answers(range(first, first + 3) if rank == 1 else (), value)
        coupling = {"shared": 1, "copies": [(0, (rank + 1) % 3, 0)]} if has_copies else {"share": [4]}
        return CoupledProblem(1, lambda w, t: spy(w, np.maximum(0, (wish + w * t) / (1 + w))), **coupling)

    for first in (33, 36, 48):
        results = solve_coupled([node(*site, first) for site in enumerate((3, 5, 10))], rounds=400, tolerance=1e-6)
        if results[0].verdict.success:
            assert np.allclose([r.x[0] for r in results], 6 if has_copies else [1, 3, 8], atol=1e-4)


@pytest.mark.parametrize("ratio", [1e9, 1e20])
def test_a_huge_copy_does_not_loosen_the_others(ratio):
    def node(rank, wish):
        copies = [(k, rank - 1, k) for k in range(2) if rank > 0]
        return CoupledProblem(2, lambda w, t: (np.array([ratio, wish]) + w * t) / (1 + w), shared=2, copies=copies)

    results = solve_coupled(
        [node(*site) for site in enumerate((1, 2, 6))], topology="path", rounds=400, tolerance=1e-6
    )
    assert not results[0].verdict.success or np.allclose([r.x[1] for r in results], 3, atol=1e-4)


def test_many_budgets_fit_into_a_check():
    wishes = np.random.default_rng(0).uniform(0, 6, (3, 300))
    results = solve_coupled([charger(wish, np.full(300, 3.0)) for wish in wishes], **LIMITS)
    assert results[0].verdict.success and np.allclose([r.x for r in results], pooled_plan(wishes, 9)[0], atol=1e-4)


# ---- waking up


def watch_sensors(reading, seconds, nodes=8, **problem):
    """Return the time, the round and the iterate of node 0 after each of its gradients."""

    def sensor(swarm, rank):
        x, g, iterate, history = np.zeros(1), np.zeros(1), np.zeros(1), []
        with p2popt.Node(swarm, x, g, **problem) as node:
            while node.next() and sim.seconds < seconds:
                g[:] = x - reading(rank, sim.seconds)
                if node._read(iterate):
                    history.append((sim.seconds, node.round, iterate[0]))
        return np.array(history).T

    with p2popt.simulate(nodes, topology="ring", rounds="unlimited", latency="10ms") as sim:
        return sim.run(sensor)[0]


@pytest.mark.parametrize("constants", [{"smoothness": 1, "strong_convexity": 1}, {"smoothness": 1}, {}])
@pytest.mark.parametrize("jumper", [0, 4])
def test_a_jump_wakes_an_idle_swarm(jumper, constants):
    times, _, x = watch_sensors(lambda rank, t: 20 + rank % 4 + 16 * (rank == jumper and t > 40.5), 50, **constants)
    assert abs(x[times > 43] - 23.5).max() < 0.05


@pytest.mark.parametrize("constants", [{"smoothness": 1, "strong_convexity": 1}, {"smoothness": 1}, {}])
@pytest.mark.parametrize("mean", [0, 20])
def test_an_idle_swarm_stays_idle(mean, constants):
    times, rounds, _ = watch_sensors(lambda rank, _t: mean + rank - 1.5, 200, 4, **constants)
    assert np.ptp(rounds[times > 20]) < 190


# ---- failures


def bowl(rank, x):
    return np.array([(1 + rank) * (x[0] - 10 * rank), 0.3 * (x[1] - rank)])


def restart_once(sim, victim, after_calls, pause):
    """Run `minimize` at each node. The victim's gradient raises an exception, whose handler starts it again."""

    def member(swarm, rank):
        calls = iter(range(10**9))

        def gradient(x):
            if rank == victim and next(calls) == after_calls:
                raise Crash
            return bowl(rank, x)

        try:
            return p2popt.minimize(None, np.zeros(2), jac=gradient, swarm=swarm)
        except Crash:
            sim.sleep(pause)
            return p2popt.minimize(None, np.zeros(2), jac=gradient, swarm=swarm)

    return sim.run(member)


@pytest.mark.parametrize("nodes, optimum", [(2, 20 / 3), (3, 40 / 3)])
def test_the_others_wait_after_an_exception(nodes, optimum):
    with p2popt.simulate(nodes, latency="5ms") as sim:
        for result in restart_once(sim, nodes - 1, 30, 20):
            assert result.verdict.outcome == "converged" and result.x[0] == pytest.approx(optimum)


def test_a_node_that_is_closed_in_an_unrelated_handler_leaves_for_good():
    def member(swarm, rank):
        x, g = np.zeros(2), np.zeros(2)
        try:
            raise Crash
        except Crash:
            with p2popt.Node(swarm, x, g) as node:
                while node.next() and (rank < 2 or node.round < 10):
                    g[:] = bowl(rank, x)

    with p2popt.simulate(3, latency="5ms", tolerance=1e-6) as sim, warnings.catch_warnings(action="ignore"):
        sim.run(member)
        assert sim.seconds < 30


def test_a_robust_run_waits_for_a_restart():
    with p2popt.simulate(5, latency="5ms", topology="complete", max_byzantine=1, return_timeout=60) as sim:
        results = restart_once(sim, 2, 30, 40)
    assert all(result.verdict.success and not result.verdict.missing for result in results)


@pytest.mark.parametrize("has_checkpoint", [False, True])
def test_a_node_that_restarts_too_late_does_not_wait_in_silence(has_checkpoint, caplog):
    def member(swarm, rank):
        x, g = np.zeros(2), np.zeros(2)
        with p2popt.Node(swarm, x, g, smoothness=3, strong_convexity=0.3) as node:
            while node.next() and (rank < 2 or node.round < 10):
                g[:] = bowl(rank, x)
            if rank < 2:
                return None
            state = node.state() if has_checkpoint else None
            node.suspend()
        sim.sleep(100)
        began = sim.seconds
        with pytest.raises(p2popt.Timeout) as error:
            p2popt.Node(swarm, x, g, smoothness=3, strong_convexity=0.3, state=state).next()
        return sim.seconds - began, str(error.value)

    with p2popt.simulate(3, latency="5ms", rounds=50, return_timeout=20, connect_timeout=100) as sim:
        waited, message = sim.run(member)[2]
    logged = " ".join(record.message for record in caplog.records if record.levelno >= logging.WARNING)
    assert waited == pytest.approx(30 if has_checkpoint else 100, abs=2)
    assert "the others may have finished" in (message if has_checkpoint else logged)


# ---- long scenarios


def test_a_charging_controller_keeps_working():
    """Five chargers plan four hours ahead every quarter of an hour, and one restarts without its state every 3 hours.

    The demand is low at night and jumps every five hours. One answer of one solver is wrong.
    """
    periods, nodes, rng = int(4 * HOURS) or 40, 5, np.random.default_rng(1)
    hours = np.arange(periods)[:, None, None] / 4 + np.arange(4)
    levels = rng.uniform(1, 9, (periods // 20 + 1, nodes, 1)).repeat(20, 0)[:periods]
    wishes, curvatures = levels * (0.6 - 0.5 * np.cos(2 * np.pi * hours / 24)), rng.uniform(0.5, 2, (nodes, 1))
    crashes = {period: (rng.integers(nodes), rng.integers(3, 40)) for period in range(6, periods, 12)}
    glitch = 2 * periods // 3 // 12 * 12

    def controller(swarm, rank):
        results, start = [], None
        for period in range(periods):
            calls = iter(range(10**9))

            def spy(_w, x):
                call = next(calls)
                if crashes.get(period) == (rank, call):
                    raise Crash
                return np.full_like(x, 2.14e9) if (period, rank, call) == (glitch, 1, 9) else x

            sim.sleep(max(900 * period - sim.seconds, 0))
            problem = charger(wishes[period, rank], [3] * 4, spy, curvatures[rank])
            try:
                result = problem.run(swarm, start)
            except Crash:
                sim.sleep(10 ** rng.uniform(-3, 1))
                result = None
                with contextlib.suppress(p2popt.Error):
                    result = problem.run(swarm)
            results.append(result if result and result.verdict.success else None)
            start = results[-1]
        return results

    with p2popt.simulate(nodes, latency="5ms", return_timeout=60, connect_timeout=300, **LIMITS) as sim:
        runs = list(zip(*sim.run(controller)))
    for period, results in enumerate(runs):
        plan, prices = pooled_plan(wishes[period], 3 * nodes, curvatures)
        for rank, result in enumerate(results):
            assert result is None or np.allclose([result.x, result.prices], [plan[rank], prices], atol=1e-4)
    calm = [results for period, results in enumerate(runs) if period not in crashes and period != glitch]
    rounds = np.array([results[0].rounds for results in calm if all(results)])
    first, *_, last = np.array_split(rounds, max(round(HOURS / 24), 2))
    print(f"failed: {sum(not all(r) for r in runs)} of {periods}; rounds: {first.mean():.0f}, {last.mean():.0f}")
    assert len(rounds) >= 0.99 * len(calm) and last.mean() < 1.5 * first.mean() and rounds.max() < 500


def test_a_sensor_network_keeps_working():
    """The readings jump in each period. In some periods a sensor has none or restarts, and one gradient is wrong."""
    length = 900 if HOURS else 60
    periods, nodes, rng = int(4 * HOURS) or 14, 4, np.random.default_rng(2)
    readings = rng.uniform(15, 25, (periods + 1, nodes))
    for period in range(2, periods, 5):
        readings[period, rng.integers(nodes)] = np.nan
    crashes = {period: rng.integers(nodes) for period in range(3, periods, 12 if HOURS else 4)}
    glitches, errors, rounds = {2 * periods // 3 // 12 * 12 + 5}, np.full((periods, nodes), np.inf), np.zeros(periods)

    def follow(swarm, rank):
        x, g, iterate, last = np.zeros(1), np.zeros(1), np.zeros(1), None
        with p2popt.Node(swarm, x, g, smoothness=1) as node:
            while node.next() and (period := int(sim.seconds // length)) < periods:
                if crashes.get(period) == rank:
                    del crashes[period]
                    raise Crash
                g[:] = np.nan_to_num(x - readings[period, rank])
                if rank == 1 and period in glitches:
                    g[:] = 2.14e9
                    glitches.clear()
                if node._read(iterate):
                    errors[period, rank] = abs(iterate[0] - np.nanmean(readings[period]))
                rounds[period] += rank == 0 and node.round != last
                last = node.round

    def sensor(swarm, rank):
        while sim.seconds < periods * length:
            try:
                follow(swarm, rank)
            except Crash:
                sim.sleep(10 ** rng.uniform(-3, 1))

    with p2popt.simulate(nodes, topology="ring", latency="10ms", rounds="unlimited") as sim:
        sim.run(sensor)
    first, *_, last = np.array_split(rounds, max(round(HOURS / 24), 2))
    print(f"largest error: {errors.max():.1e}; rounds: {first.mean():.0f}, {last.mean():.0f}")
    assert errors.max() < 1e-4 and np.median(last) < 1.5 * np.median(first)
