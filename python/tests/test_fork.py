"""A child that is forked while a node is open, such as the worker of a pool, does not keep the node's endpoint."""

import concurrent.futures
import os
import signal

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt
from processes import PATIENCE, Process, context, local_swarm, run, started


@pytest.mark.slow
def test_a_process_pool_does_not_block_the_next_run():
    def site(swarm):
        means = []
        # The pool forks its worker at the first gradient, and keeps it for both runs.
        with concurrent.futures.ProcessPoolExecutor(1, context) as pool:
            for shift in 0, 10:

                def gradient(x):
                    return pool.submit(np.subtract, x, swarm.rank + shift).result()

                means.append(p2popt.minimize(None, np.zeros(3), jac=gradient, swarm=swarm).x)
        return means

    for means in run(site, local_swarm(2)):
        assert_allclose(means, [[0.5] * 3, [10.5] * 3], atol=1e-4)


@pytest.fixture
def fork_worker():
    """Provide a function that forks a worker. The worker outlives its parent, and ends with the test."""
    reader, writer = os.pipe()

    def fork():
        running = context.Event()
        if os.fork() == 0:
            running.set()
            os.close(writer)
            os.read(reader, 1)
            os._exit(0)
        assert running.wait(PATIENCE)

    yield fork
    os.close(writer)
    os.close(reader)


def test_a_killed_node_rejoins_while_its_worker_lives(fork_worker):
    def site(swarm, is_killed=False):
        x, g = np.zeros(3), np.zeros(3)
        with p2popt.Node(swarm, x, g) as node:
            steps = 0
            while node.next():
                g[:] = x - swarm.rank
                steps += 1
                if is_killed and steps == 3:
                    fork_worker()
                    killed.set()
                    os.kill(os.getpid(), signal.SIGKILL)
        return node.verdict.outcome, x

    killed = context.Event()
    # The neighbours must notice the closed connections, because no timeout expires during the test.
    swarm = local_swarm(3, tolerance="auto", round_timeout=1000, return_timeout=1000)
    with started(lambda swarm: site(swarm, swarm.rank == 2), swarm) as nodes:
        assert killed.wait(PATIENCE)
        nodes[2].join()
        with Process(site, swarm.replace(rank=2)) as restarted:
            for outcome, x in (node.result() for node in [restarted, *nodes[:2]]):
                assert outcome == "converged"
                assert_allclose(x, 1, atol=1e-4)
