"""Real processes run the control loop of p2popt-coupled(7) with one configuration, and are killed at random.

The test is their clock: a process reads the number of each period from a pipe. One that is killed returns at once,
and in the next period, while the others are still solving the previous one.
"""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest

NODES, PERIODS = 3, 8

CONTROLLER = """
import json, os, signal, sys
import p2popt

CONFIG, KEY, loop = sys.argv[1:]
own_share = None

def wait_for_the_next_period():
    global now
    now = json.loads(sys.stdin.readline() or sys.exit())
    return now["period"]

def current_period():
    return now["period"]

def measure():
    return now["wish"]

def consumer(wish):
    def solve(w, t):
        now["calls"] -= 1
        if now["calls"] == 0:
            os.kill(os.getpid(), signal.SIGKILL)
        return (wish + w * t) / (1 + w)

    return p2popt.CoupledProblem(1, solve, share=[2])

def apply(plan):
    print(json.dumps(None if plan is None else plan[0]), flush=True)

exec(loop)
"""


def manual_loop():
    page = (Path(os.environ["SRCDIR"]) / "man/p2popt-coupled.7").read_text()
    return re.search(r"^\.Sh CONTROL LOOPS$.*?^\.Bd .*?\n(.*?)^\.Ed", page, re.S | re.M)[1]


def configure(folder, topology):
    init = f"init --nodes {NODES} --topology {topology} --rounds 2000 --tolerance 1e-6 --output".split()
    timeouts = "--round-timeout 2 --return-timeout 5 --connect-timeout 60".split()
    subprocess.run([os.environ["P2POPT"], *init, folder, *timeouts], check=True, capture_output=True)
    swarm = folder / "swarm.yaml"
    swarm.write_text(re.sub(r'tcp://[^"]*:', f"ipc://{folder}/", swarm.read_text()))


@pytest.mark.slow
@pytest.mark.parametrize("seed, topology", [(1, "complete"), (2, "path")])
def test_a_control_loop_has_no_wrong_success(seed, topology, tmp_path):
    """Even periods have a kill, during the start or in the first rounds. The odd ones must be solved."""
    random, processes = np.random.default_rng(seed), contextlib.ExitStack()
    wishes = random.uniform(3, 10, (PERIODS, NODES))
    best = wishes - (wishes.mean(axis=1, keepdims=True) - 2)

    def start(rank):
        files = tmp_path / "swarm.yaml", tmp_path / f"node-{rank}.cert_secret"
        command = [sys.executable, "-c", CONTROLLER, *files, manual_loop()]
        child = processes.enter_context(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        )
        processes.callback(child.kill)
        return child

    def begin(rank, period, calls=0):
        order = {"period": period, "wish": wishes[period, rank], "calls": calls}
        print(json.dumps(order), file=nodes[rank].stdin, flush=True)

    def plan_of(rank):
        return json.loads(nodes[rank].stdout.readline())

    configure(tmp_path, topology)
    with processes:
        nodes = [start(rank) for rank in range(NODES)]
        for period in range(0, PERIODS, 2):
            victim, calls = int(random.integers(NODES)), int(random.integers(1, 60))
            spare = start(victim)
            for rank in range(NODES):
                begin(rank, period, calls if rank == victim else 0)
            assert nodes[victim].wait() == -signal.SIGKILL
            nodes[victim] = spare
            for rank in range(NODES):
                begin(rank, period + 1)
            for rank in set(range(NODES)) - {victim}:
                assert plan_of(rank) in (None, pytest.approx(best[period, rank], abs=1e-3))
            assert [plan_of(rank) for rank in range(NODES)] == pytest.approx(best[period + 1], abs=1e-3)
