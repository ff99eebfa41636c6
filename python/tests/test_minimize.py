"""minimize and solve_vi: their arguments, results and errors."""

import contextlib
import itertools
import logging
import signal
import sqlite3
import threading

import numpy as np
import processes
import pytest
from numpy.testing import assert_allclose

import p2popt

ROWS = np.array([[1.0, 2], [3, -8], [5, 0]])
GRADIENTS = [lambda x, scale=1, row=row: [1, 30] * (x - scale * row) for row in ROWS]
VALUES = [lambda x, scale=1, row=row: [0.5, 15] @ (x - scale * row) ** 2 for row in ROWS]
PAIRS = [lambda *given, f=f, g=g: (f(*given), g(*given)) for f, g in zip(VALUES, GRADIENTS)]
# The mean of VALUES is smallest at the mean row, (3, -2). Passing scale=2 doubles that point and quadruples this
# minimum.
LEAST = 4 / 3 + 280


def test_the_result_has_the_members_of_scipy():
    iterates, start = [], np.zeros(2)
    result = p2popt.minimize(None, start, 2, jac=GRADIENTS, callback=iterates.append)
    assert result.success and result.message == str(result.verdict) and not start.any()
    assert len(iterates) == result.nit <= result.njev
    assert_allclose([result.x, iterates[-1]], [[6, -4]] * 2, rtol=1e-6)
    assert not np.allclose(iterates[0], result.x)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("fun, jac", [(VALUES, None), (VALUES, GRADIENTS), (PAIRS, True)])
def test_the_calls_of_scipy_give_the_minimum_and_its_value(fun, jac):
    result = p2popt.minimize(fun, [0, 0], (2,), jac, method=None, constraints=())
    assert result.verdict.outcome == "converged" and result.fun == pytest.approx(4 * LEAST)
    assert_allclose(result.x, [6, -4], rtol=1e-6)


def test_each_node_of_a_real_swarm_gets_the_mean_value():
    def node(swarm):
        return p2popt.minimize(PAIRS[swarm.rank], [0, 0], jac=True, swarm=swarm).fun

    assert_allclose(processes.run(node, processes.local_swarm(3)), [LEAST] * 3)


def test_values_of_one_entry_are_no_gradient():
    assert_allclose(p2popt.minimize([lambda x: (x - 3) ** 2 + 1] * 2, [4], bounds=[(0, 10)]).x, [3], rtol=1e-6)


def test_finite_differences_stay_within_the_bounds():
    def fun(x):
        assert x[0] >= 0 and x[1] <= 1 and x[2] == 5
        return x[0] ** 2.5 + x[0] + (x[1] - 1 + 3e-6) ** 2 + x[2]

    result = p2popt.minimize([fun] * 2, [1, 7, 5], bounds=[(0, None), (None, 1), (5, 5)])
    assert result.success
    assert_allclose(result.x, [0, 1 - 3e-6, 5], rtol=2e-7)


@pytest.mark.filterwarnings("ignore:overflow")
def test_finite_differences_follow_the_unit_of_an_entry():
    result = p2popt.minimize([lambda x: np.exp(1e6 * x[0]) - 2e6 * x[0] + (x[1] - 1) ** 2] * 2, [1e-6, 1e-14])
    assert_allclose(result.x, [np.log(2) / 1e6, 1], rtol=1e-6)


@pytest.mark.filterwarnings("ignore:overflow")
@pytest.mark.parametrize(
    "fun, best",
    [
        (lambda x: np.exp(1e5 * x) - 2e5 * x, np.log(2) / 1e5),
        (lambda x: (x / 1e12 - 3) ** 2, 3e12),
        (lambda x: (x.astype(np.float32) - 1000) ** 2, 1000),
    ],
)
def test_finite_differences_find_their_step_from_0(fun, best):
    assert_allclose(p2popt.minimize([fun], [0], rounds=1500).x, [best], rtol=1e-6)


def test_a_long_difference_does_not_see_a_distant_slope():
    """The function is constant up to x = 5, so the initial point is already optimal."""
    assert p2popt.minimize([lambda x: np.pi + max(x[0] - 5, 0)], [1]).x == 1


def test_a_wrong_gradient_gives_a_warning():
    with pytest.warns(RuntimeWarning, match="the gradient does not agree with the objective"):
        p2popt.minimize([lambda x: x @ x], [1, 2], jac=[lambda x: x - 0.1])


def test_a_value_that_is_not_a_number_gives_a_warning():
    with pytest.warns(RuntimeWarning, match="fun is NaN at the initial point"):
        p2popt.minimize([lambda x: np.nan], [1, 2], jac=[lambda x: x - 0.1])


def test_tol_and_maxiter_end_the_run():
    assert p2popt.minimize(None, [0, 0], jac=GRADIENTS, tol=1e-2).verdict.tolerance == 1e-2
    with pytest.warns(p2popt.ToleranceWarning):
        result = p2popt.minimize(None, [0, 0], jac=GRADIENTS, options={"maxiter": 5})
    assert not result.success and result.nit == 5 and result.message.startswith("not converged")
    assert p2popt.minimize(None, [0, 0], jac=GRADIENTS, options={"maxiter": 5000}).success


@pytest.mark.parametrize("fun, jac", [(VALUES, GRADIENTS), (PAIRS, np.True_)])
def test_a_callback_can_take_the_intermediate_result_of_scipy(fun, jac):
    seen = []

    def callback(*, intermediate_result):
        seen.append((intermediate_result.x, intermediate_result.fun))

    result = p2popt.minimize(fun, [0, 0], 2, jac=jac, callback=callback)
    assert all(value == pytest.approx(np.mean([f(x, 2) for f in VALUES])) for x, value in seen)
    assert len(seen) == result.nit and seen[-1][1] == pytest.approx(4 * LEAST)
    assert result.nfev == p2popt.minimize(fun, [0, 0], 2, jac=jac, callback=len).nfev


def test_a_callback_stops_the_run():
    """The first call stops the run, which ends after 2 rounds. The limit is a loose allowance for spreading the stop."""

    def stop(_x):
        raise StopIteration

    result = p2popt.minimize(None, [0, 0], jac=GRADIENTS, callback=stop)
    assert not result.success and result.nit < 20


def test_the_result_reports_the_work_of_the_run():
    calls = []
    result = p2popt.minimize(VALUES, [0, 0], jac=[lambda x: calls.append(x) or GRADIENTS[0](x), *GRADIENTS[1:]])
    verdict = result.verdict
    assert (verdict.rounds, verdict.gradients, verdict.bytes_sent) == (result.nit, len(calls), result.bytes_sent)
    assert result.njev == len(calls) and result.bytes_sent > result.nit and result.execution_time > 0
    assert verdict.objective == pytest.approx(LEAST)


def test_ctrl_c_interrupts_finite_differences_at_once():
    calls = itertools.count(1)

    def simulation(x):
        if next(calls) == 5:
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
        return x @ x

    previous, threads = signal.signal(signal.SIGINT, signal.default_int_handler), set(threading.enumerate())
    try:
        with pytest.raises(KeyboardInterrupt):
            p2popt.minimize([simulation] * 2, np.ones(30))
    finally:
        signal.signal(signal.SIGINT, previous)
    assert next(calls) == 6 and set(threading.enumerate()) <= threads


def test_ctrl_c_in_a_log_handler_ends_the_call(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(logging.getLogger("p2popt"), "log", interrupt)
    with pytest.raises(KeyboardInterrupt):
        p2popt.minimize(None, [0, 0], jac=GRADIENTS, tolerance=0, rounds=4 * 10**9)


def test_functions_keep_their_denormal_numbers():
    """tiny / 2 is denormal, so it would be 0 if the library's flush-to-zero mode were active in a callback."""
    halves, tiny = [], np.finfo(float).tiny

    def note(x):
        halves.append(tiny / 2)
        return x

    p2popt.minimize([lambda x: note(x) @ x / 2] * 2, [1], jac=[note] * 2, callback=note)
    assert min(halves) > 0


def test_a_setting_may_contain_blanks():
    assert p2popt.minimize(None, [0, 0], jac=GRADIENTS, name="three sites rounds=1").success


@pytest.mark.parametrize("network", [dict(latency="1min"), dict(bandwidth=1)])
def test_the_keywords_of_simulate_describe_the_network(network):
    assert p2popt.minimize(None, [0, 0], jac=GRADIENTS, connect_timeout=5, latency="1ms", compute="1ms").success
    with pytest.raises(p2popt.Timeout):
        p2popt.minimize(None, [0, 0], jac=GRADIENTS, connect_timeout=5, **network)


@pytest.mark.slow
def test_the_verdict_lists_more_missing_ranks_than_the_c_struct():
    jac = [lambda x: x - 1] * 35 + [lambda x: x * np.nan] * 17
    with pytest.warns(RuntimeWarning):
        result = p2popt.minimize(None, [0], jac=jac, max_byzantine=17, method="byz-ef21:step=0.5", rounds=3)
    assert result.verdict.diagnostics.ranks("missing") == tuple(range(35, 52))


def test_all_functions_may_use_a_connection_of_the_calling_thread():
    with contextlib.closing(sqlite3.connect(":memory:")) as database:

        def offset(x):
            return x - database.execute("select 3").fetchone()

        fit = p2popt.minimize([lambda x: offset(x) ** 2 / 2] * 2, [0], jac=[offset] * 2, callback=offset)
        assert_allclose([fit.x, p2popt.solve_vi([offset] * 2, [0]).x], 3, rtol=1e-5)


@pytest.mark.parametrize("solve", [p2popt.minimize, p2popt.solve_vi])
def test_the_errstate_of_the_caller_applies(solve):
    with np.errstate(divide="raise"), pytest.raises(FloatingPointError, match="divide by zero"):
        solve([np.log] * 2, [0])


def test_a_stationary_point_is_a_success_that_names_what_is_unknown():
    result = p2popt.minimize(None, [0, 0], jac=[lambda x, c=c: np.full(2, x.sum() - c) for c in range(3)])
    assert result.success
    assert result.message == "stationary: the gradient has vanished, but the error of the solution is unknown"


def test_none_is_no_bound():
    assert_allclose(
        p2popt.minimize(None, [9, 9], jac=GRADIENTS, bounds=[(None, 2), (None, None)]).x, [2, -2], rtol=1e-6
    )
    assert_allclose(p2popt.minimize(None, 0, jac=[lambda x: x - 3], bounds=[(None, 2)]).x, [2])


@pytest.mark.parametrize("call, method", [(1, "auto"), (2, "auto"), (4, "auto"), (5, "auto"), (40, "acold")])
def test_an_exception_of_the_gradient_arrives(call, method):
    calls = []

    def failing(x):
        calls.append(x)
        return x if len(calls) != call else {}["sensor"]

    with pytest.raises(KeyError, match="sensor"):
        p2popt.minimize(None, [1, 1], jac=[*GRADIENTS, failing], method=method)


@pytest.mark.parametrize(
    "arguments, message",
    [
        (dict(jac=[lambda x: np.ones(3)]), r"the gradient has the shape \(3,\): expected \(2,\)"),
        (dict(jac=[lambda x: 1.0]), r"the gradient has the shape \(1,\)"),
        (dict(jac=[lambda x: None]), "the gradient is None"),
        (dict(jac=[lambda x: (1.0, x)]), r"the gradient from jac is a tuple.*the shape \(2,\).*jac=True"),
        (dict(jac=GRADIENTS[0]), "expected one function and a swarm"),
        (dict(jac=[]), "expected one function and a swarm"),
        (dict(swarm=p2popt.Swarm(3)), "expected one function and a swarm"),
        (dict(x0=[]), r"x0 has the shape \(0,\)"),
        (dict(x0=[0, np.nan]), "entry 1 of x0 is nan"),
        (dict(bounds=[(0, 1)] * 3), r"bounds has the shape \(3, 2\)"),
        (dict(bounds=[(0, 1), (2, 1)]), "entry 1 has the bounds 2 and 1"),
        (dict(bounds=[(0, 0.25)] * 2, set="simplex"), "has the total 1: its bounds allow 0 to 0.5"),
        (dict(options={"gtol": 1}), "options has the key 'gtol'"),
        (dict(jac=None), "fun is None"),
        (dict(fun=GRADIENTS, jac=None), r"the shape \(2,\): expected a scalar. Pass a gradient as jac="),
        (dict(fun=GRADIENTS), "expected a scalar"),
        (dict(fun=PAIRS, jac=None), "the type tuple: expected a scalar.*jac=True"),
        (dict(fun=VALUES, jac=True), "fun did not return a pair"),
        (dict(fun=VALUES[:2]), "fun has 2 functions, and jac has 3"),
        (dict(hess=np.diag), "hess is a SciPy keyword that p2popt does not support"),
        (dict(method="L-BFGS-B"), "is a SciPy method that p2popt does not support"),
        (dict(jac="cs"), "is a SciPy option that p2popt does not support"),
    ],
)
def test_wrong_arguments_are_refused(arguments, message):
    with pytest.raises(p2popt.InvalidArgument, match=message):
        p2popt.minimize(**{"fun": None, "jac": GRADIENTS, "x0": [0, 0], **arguments})


def test_nodes_with_different_dimensions_refuse_each_other():
    with pytest.raises(p2popt.Refused, match="dimension"):
        p2popt.simulate(2).run(
            lambda swarm, rank: p2popt.minimize(None, np.ones(2 + rank), jac=lambda x: x, swarm=swarm)
        )


def test_all_nodes_begin_at_the_start_of_node_0():
    """The objective has minima at -1 and 1, and only node 0 starts on the side of 1."""

    def node(swarm):
        return p2popt.minimize(None, [1.2 if swarm.rank == 0 else -1.4], jac=lambda x: x**3 - x, swarm=swarm).x

    assert_allclose(processes.run(node, processes.local_swarm(3)), [[1]] * 3, rtol=1e-6)


def test_an_exception_ends_only_its_node_of_a_real_swarm():
    def node(swarm):
        calls = itertools.count()

        def gradient(x):
            return {}["sensor"] if swarm.rank == 0 and next(calls) == 20 else GRADIENTS[swarm.rank](x)

        try:
            return p2popt.minimize(None, [0, 0], jac=gradient, swarm=swarm)
        except KeyError as error:
            return error

    failed, *others = processes.run(node, processes.local_swarm(3, return_timeout=0))
    assert isinstance(failed, KeyError)
    assert [(r.success, r.verdict.outcome, r.verdict.diagnostics.ranks("missing")) for r in others] == [
        (False, "partial", (0,))
    ] * 2


def test_the_swarm_may_come_from_a_launcher(monkeypatch):
    def node(rank):
        monkeypatch.setenv("P2POPT_RANK", str(rank))
        return p2popt.minimize(None, [0, 0], jac=GRADIENTS[rank], swarm=p2popt.Swarm.launched()).x

    monkeypatch.setenv("P2POPT_MEET", f"127.0.0.1:{processes.free_ports(1)[0]}")
    monkeypatch.setenv("P2POPT_NODES", "2")
    monkeypatch.setenv("P2POPT_SECRET", "a secret of this test")
    with processes.Process(node, 0) as first, processes.Process(node, 1) as second:
        assert_allclose([first.result(), second.result()], [[2, -3]] * 2, rtol=1e-6)
