"""Swarm and Node."""

import logging
import os
import signal
import subprocess

import numpy as np
import pytest
from processes import PATIENCE, context, local_swarm, run, started

import p2popt


@pytest.mark.parametrize("dtype", [np.float32, np.float64])
def test_nodes_find_the_mean_of_their_targets(dtype):
    def solve(swarm):
        x, g = np.zeros(5, dtype), np.zeros(5, dtype)
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1) as node:
            while node.next():
                g[:] = x - swarm.rank
            return x, node.end, node.report

    for x, end, report in run(solve, local_swarm(4, topology="ring", rounds=100, tolerance=0, search=False)):
        assert x == pytest.approx(1.5, abs=1e-5)
        assert (end, report.round) == ("rounds", 100)
        assert report.bytes_sent > report.bits_sent / 8 > 0


@pytest.mark.parametrize("call", ["close", "disconnect"])
@pytest.mark.slow
def test_ctrl_c_ends_the_wait_for_the_last_messages(call):
    """Node 1 is frozen, so node 0 cannot flush its large message when it closes. SIGALRM stands in for Ctrl-C."""
    connected, frozen, kept = context.Barrier(3), context.Event(), []

    def interrupted(function):
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        signal.setitimer(signal.ITIMER_REAL, 1)
        with pytest.raises(KeyboardInterrupt):
            function()

    def send(swarm):
        x, g = np.zeros(4_000_000), np.ones(4_000_000)  # a message is longer than the buffers of TCP
        kept.append(node := p2popt.Node(swarm, x, g))  # keeps the node open after `send` returns
        node.next()
        connected.wait()
        if swarm.rank == 1:
            signal.pause()
        frozen.wait()
        interrupted(node.next)
        interrupted(getattr(node, call))
        return "interrupted"

    swarm = local_swarm(2, method="sgd:step=1", compressor="identity", round_timeout=1000, search=False)
    with started(send, swarm) as nodes:
        connected.wait(PATIENCE)
        os.kill(nodes[1].pid, signal.SIGSTOP)
        frozen.set()
        assert nodes[0].result(patience=50) == "interrupted"  # the messages may take 60 seconds


def test_a_callback_cannot_disconnect_its_node():
    """A log handler makes the call here. In practice it could be a signal handler that runs during a callback."""

    def refusals(swarm):
        errors = []

        class Leaving(logging.Handler):
            def emit(self, _record):
                try:
                    node.disconnect()
                except p2popt.InvalidArgument as error:
                    errors.append(str(error))

        with p2popt.Node(swarm, np.zeros(2), np.ones(2)) as node:
            logging.getLogger("p2popt").setLevel(logging.DEBUG)
            logging.getLogger("p2popt").addHandler(Leaving())
            while node.next():
                pass
            return set(errors)

    for errors in run(refusals, local_swarm(2, method="sgd:step=1", rounds=2, search=False)):
        assert errors == {"p2p_node_disconnect: a callback of the node must not call this function"}


@pytest.mark.parametrize("mu", [1e-3, 0])
@pytest.mark.slow
def test_acold_solves_an_ill_conditioned_problem_in_an_own_loop(mu):
    curvature = np.geomspace(1e-3, 1, 8)

    def solve(swarm):
        x, g = np.zeros(8), np.zeros(8)
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=mu) as node:
            while node.next():
                g[:] = curvature * (x - swarm.rank)
            return x

    for x in run(solve, local_swarm(3, method="acold", rounds=800, search=False)):
        assert x == pytest.approx(1, abs=1e-4)


def test_acold_refuses_the_updates_of_an_optimiser():
    with pytest.raises(p2popt.Error, match="optimiser updates; use method cold"):
        with p2popt.Node(local_swarm(1, rank=0, method="acold"), np.zeros(3)) as node:
            node.next()


def test_mean_of_a_long_array_on_a_path():
    def average(swarm):
        with p2popt.Node(swarm, np.zeros(1)) as node:
            node.next()
            mean = node.mean(np.full((2, 3000), swarm.rank))
            while node.next():
                pass
            return mean

    for mean in run(average, local_swarm(3, topology="path", method="choco:step=1", rounds=3)):
        assert np.array_equal(mean, np.ones((2, 3000)))


def test_a_missing_neighbour_raises_timeout():
    with p2popt.Node(local_swarm(2, rank=0, method="choco:step=1", connect_timeout=0.2), np.zeros(1)) as node:
        with pytest.raises(p2popt.Timeout):
            node.next()
    with pytest.raises(p2popt.RunEnded):
        node.next()


def test_the_key_selects_the_rank(tmp_path):
    for name in "ab":
        command = ["init", "--nodes", "2", "--method", "cold", "--output", tmp_path / name]
        subprocess.run([os.environ["P2POPT"], *command], check=True)
    swarm = p2popt.Swarm.read(tmp_path / "a/swarm.yaml", tmp_path / "a/node-1.cert_secret", round_timeout=3)
    assert (len(swarm), swarm.rank, swarm["round-timeout"]) == (2, 1, "3")
    with pytest.raises(p2popt.Refused, match="no node"):
        swarm.replace(key=tmp_path / "b/node-1.cert_secret").rank
    with pytest.raises(p2popt.InvalidArgument, match="no encryption"):
        p2popt.Node(swarm.replace(security="insecure"), np.zeros(1), smoothness=1)


@pytest.mark.parametrize(
    "call, error, message",
    [
        (lambda: p2popt.Swarm(2, round=5), p2popt.InvalidArgument, "rounds"),
        (lambda: p2popt.Swarm("swarm.yaml"), p2popt.InvalidArgument, "Swarm.read"),
        (lambda: p2popt.Swarm(2, rank=2).rank, p2popt.InvalidArgument, "0 to 1"),
        (lambda: p2popt.Swarm.read("/no/swarm.yaml"), OSError, "/no/swarm.yaml"),
        (lambda: p2popt.Node(local_swarm(2, rank=0), np.zeros(4, int)), TypeError, "float32"),
        (lambda: p2popt.Node(local_swarm(2, rank=0), np.zeros(4)[::2]), ValueError, "contiguous"),
    ],
)
def test_wrong_input(call, error, message):
    with pytest.raises(error, match=message):
        call()


def orthogonalised(matrix):
    """Apply Muon's five Newton-Schulz iterations to the singular values, and restore the matrix's norm."""
    left, values, right = np.linalg.svd(matrix, full_matrices=False)
    values /= np.linalg.norm(values)
    for _ in range(5):
        values = 3.4445 * values - 4.775 * values**3 + 2.0315 * values**5
    return left * values @ right * np.linalg.norm(matrix) / np.linalg.norm(values)


@pytest.mark.parametrize("dtype, part, error", [("f8", 0, 1e-10), ("f4", 64, 1e-3)])
def test_muon_equals_its_definition_by_singular_values(dtype, part, error):
    shapes = {"wide": (3, 8), "tall": (6, 4), "vector": (24, 1), "unused": (2, 12)}
    swarm = local_swarm(1, rank=0, method="diloco:outer=(muon:beta=0.6),outer-step=0.5", chunk_size=part)
    x, expected, momentum = np.zeros((4, 24), dtype), np.zeros((4, 24)), 0
    with p2popt.Node(swarm, x, layers=shapes) as node:
        node.next()
        for update in np.random.default_rng(1).normal(size=(3, 3, 24)):
            x[:3] -= update
            node.next()
            momentum = 0.6 * momentum + update
            for row, direction, shape in zip(expected, update + 0.6 * momentum, shapes.values()):
                row -= 0.5 * orthogonalised(direction.reshape(shape)).ravel()
        assert x == pytest.approx(expected, abs=error)
    with pytest.raises(p2popt.NotSupported, match="whole matrices"):
        p2popt.fit(np.eye(4), np.ones(4), "ridge", method="streaming-diloco:outer=muon")


def test_round_0_has_no_state():
    with p2popt.Node(local_swarm(1, rank=0, method="sgd", compressor="identity"), np.zeros(4)) as node:
        with pytest.raises(p2popt.NotSupported, match="no round has completed"):
            node.next() and node.state()
