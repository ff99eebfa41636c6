"""Four real nodes with an Averager end with equal replicas, or with a clear error. check_averager.c has more schedules."""

import contextlib
import os
import select
import signal
import socket
import time

import numpy as np
from processes import Process, context, free_ports, local_swarm, started, wait_until

import p2popt

LAYERS, WIDTH = 4, 30_000  # each layer is a message of its own
SHAPES = {f"layer {index}": (WIDTH,) for index in range(LAYERS)}


def train(swarm, during=lambda steps: None, is_done=lambda outcome: True):
    """Minimise the distance of every entry from the node's rank, so that the optimum is the mean of the live ranks.

    `during` is called after the layers of a step have been submitted. The training ends after 30 consecutive steps in
    which is_done was true at all nodes; state[0] counts them.
    """
    state, mean = np.zeros(LAYERS * WIDTH + 1, np.float32), np.zeros(WIDTH, np.float32)
    x, outcome = state[1:].reshape(LAYERS, WIDTH), None

    def take(data):
        state[:] = np.frombuffer(data, np.float32)

    with p2popt.averager.Averager(swarm, SHAPES) as averager:
        while averager.sync(lambda _: state, take) or state[0] < 30:
            for index in reversed(range(LAYERS)):
                averager.put(index, x[index] - swarm.rank)
            during(averager.steps)
            if outcome := averager.step(flag=bool(outcome) and is_done(outcome)):
                state[0] = state[0] + 1 if outcome.all_flags else 0
                for index in range(LAYERS):
                    averager.get(index, mean)
                    x[index] -= 0.3 * mean
        averager.leave(lambda _: state, take)
    return x


def expect_replicas(nodes, ranks):
    models = [nodes[rank].result() for rank in ranks]
    assert len({model.tobytes() for model in models}) == 1
    assert abs(models[0] - np.mean(ranks)).max() < 0.2 and abs(models[0].mean() - np.mean(ranks)) < 0.05


def killing(ranks, **arguments):
    def node(swarm):
        def during(steps):
            if steps == 3 and swarm.rank in ranks:
                os.kill(os.getpid(), signal.SIGKILL)

        return train(swarm, during, **arguments)

    return node


def test_the_owner_of_a_slice_is_killed():
    with started(killing([0]), local_swarm(4)) as nodes:
        expect_replicas(nodes, [1, 2, 3])


def test_two_nodes_are_killed():
    with started(killing([0, 2]), local_swarm(4)) as nodes:
        expect_replicas(nodes, [1, 3])


def test_the_steps_keep_their_speed_without_a_failed_node():
    """Node 2 stops after five steps. The others must not wait for the 4 s timeout in each of the remaining 95."""

    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {"x": (4,)}) as averager:
            while averager.steps < (5 if rank == 2 else 100):
                averager.sync(lambda _: b"", lambda _: None)
                averager.put(0, np.ones(4, np.float32))
                averager.step()
        return sim.seconds

    sim = p2popt.simulate(3, latency=0.001, round_timeout=4, return_timeout="1h")
    assert max(sim.run(node)) < 10


def is_complete(outcome):
    return not outcome.missing


def test_a_latecomer_gets_the_state():
    swarm = local_swarm(4)
    with started(killing([1], is_done=is_complete), swarm) as nodes:
        wait_until(lambda: not nodes[1].is_alive())
        with Process(lambda: train(swarm.replace(rank=1), is_done=is_complete)) as nodes[1]:
            expect_replicas(nodes, [0, 1, 2, 3])


def forward(listeners, cut):
    """Pass on the connections of each listener to its port. After the cut, all bytes are lost."""
    partners = {}
    while not cut.is_set():
        for ready in select.select([*listeners, *partners], [], [], 0.02)[0]:
            with contextlib.suppress(OSError):
                if ready in listeners:
                    client, server = ready.accept()[0], socket.create_connection(("127.0.0.1", listeners[ready]))
                    partners.update({client: server, server: client})
                elif data := ready.recv(1 << 16):
                    partners[ready].sendall(data)
                else:
                    partners.pop(ready).shutdown(socket.SHUT_WR)
    time.sleep(3600)


def test_one_end_of_a_cut_link_fails_and_names_it():
    """The link between nodes 0 and 3 passes through a proxy, which drops all traffic from step 3 onwards."""
    cut = context.Event()
    with socket.create_server(("127.0.0.1", 0)) as to_0, socket.create_server(("127.0.0.1", 0)) as to_3:
        ports, detours = free_ports(4), {(3, 0): to_0.getsockname()[1], (0, 3): to_3.getsockname()[1]}

        def node(swarm):
            endpoints = [f"tcp://127.0.0.1:{detours.get((swarm.rank, rank), ports[rank])}" for rank in range(4)]
            try:
                return train(swarm.replace(nodes=endpoints), lambda steps: steps == 3 and cut.set(), is_cut)
            except p2popt.Timeout as error:
                return str(error)

        def is_cut(outcome):
            return outcome.missing == (3,)

        with Process(forward, {to_0: ports[0], to_3: ports[3]}, cut), started(node, local_swarm(4)) as nodes:
            expect_replicas(nodes, [0, 1, 2])
            assert "its link to node 0 is broken" in nodes[3].result()
