"""Ctrl-C ends each long call, also if another thread than the main thread gets the signal."""

import functools
import signal
import threading
import time

import numpy as np
import pytest

import p2popt
from p2popt._swarm_run import SwarmRun
from p2popt._waiting import interruptible
from processes import Process, local_swarm

ENDLESS = 4 * 10**9


@functools.cache
def interrupt_once():
    time.sleep(0.2)  # the main thread has usually begun its wait by now. An earlier signal also ends the call
    signal.pthread_kill(threading.get_ident(), signal.SIGINT)


def start():
    interruptible(lambda: interrupt_once() or threading.Event().wait())


def invite():
    def send(_ticket):
        threading.Thread(target=interrupt_once).start()

    p2popt.Swarm.invite(2, host="127.0.0.1", approve=True, send=send)


def solve():
    SwarmRun._add_row = lambda *_: interrupt_once()
    p2popt.fit(np.eye(4), np.arange(4.0), "ridge", 2, method="cold", rounds=ENDLESS, tolerance=0)


def solve_coupled():
    interrupting = p2popt.CoupledProblem(1, lambda w, t: interrupt_once() or t, share=[1])
    p2popt.solve_coupled(
        [interrupting, p2popt.CoupledProblem(1, lambda w, t: t, share=[1])], rounds=ENDLESS, tolerance=0
    )


def simulate():
    def work(swarm, _rank):
        with p2popt.Node(swarm, np.zeros(2)) as node:
            while node.next():
                interrupt_once()

    p2popt.simulate(2, method="sgd", rounds=ENDLESS).run(work)


def without_a_neighbour():
    threading.Thread(target=interrupt_once).start()
    return local_swarm(2, connect_timeout="14d").replace(rank=0)


def minimize():
    p2popt.minimize(None, [1.0], jac=lambda x: x, swarm=without_a_neighbour())


def solve_vi():
    p2popt.solve_vi(lambda x: x, [1.0], swarm=without_a_neighbour())


def minimize_in_process():
    threading.Thread(target=interrupt_once).start()
    p2popt.minimize(None, [1.0], jac=[lambda x: x] * 2, rounds=ENDLESS, tolerance=0)


@pytest.mark.parametrize(
    "call", [start, invite, solve, solve_coupled, simulate, minimize, solve_vi, minimize_in_process]
)
def test_a_signal_of_another_thread_ends_the_call(call):
    def in_child():
        signal.signal(signal.SIGINT, signal.default_int_handler)
        with pytest.raises(KeyboardInterrupt):
            call()

    with Process(in_child) as process:
        process.result()
