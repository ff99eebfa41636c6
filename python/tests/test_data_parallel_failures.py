"""DataParallel continues without a node, and a node that returns gets the state of the training."""

import asyncio
import contextlib
import functools
import logging
import os
import signal
import subprocess
import sys

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import PATIENCE, Process, context, free_ports, local_swarm, started
from torch import nn
from training import flat, hooked, loss_of, momentum, network, train

import p2popt
from p2popt.torch import Optimizer

STEPS = 60


class Training:
    def __init__(self, swarm, seed=0, registers=True, width=16):
        self.rank, model = swarm.rank, network(seed, nn.BatchNorm1d, width)
        model.table = nn.Parameter(torch.randn(30000), requires_grad=False)  # It needs several messages.
        self.model, self.sync = hooked(model, swarm)
        self.optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
        self.schedulers = [
            torch.optim.lr_scheduler.MultiStepLR(self.optimizer, [5, 50]),
            torch.optim.lr_scheduler.OneCycleLR(self.optimizer, 0.01, total_steps=10**6),
        ]
        if registers:
            self.sync.register(self.optimizer, *self.schedulers)

    def step(self):
        self.optimizer.zero_grad()
        loss_of(self.model, self.rank, self.sync.round).backward()
        self.optimizer.step()
        for scheduler in self.schedulers:
            scheduler.step()

    def until(self, steps):
        while self.sync.round < steps:
            self.step()
        return self

    def until_all_are_back(self):
        """Train until all four nodes take part, which makes the mean of 1 + rank 2.5, and then for five
        more steps.
        """
        while self.sync.mean(1 + self.rank) != 2.5:
            self.step()
        return self.until(self.sync.round + 5)

    def result(self):
        """Return the state as it was before `leave`, because that call makes the replicas equal and would hide a
        drift.
        """
        result = [*flat(self.model), self.schedulers[0].last_epoch, self.optimizer.param_groups[0]["lr"]]
        self.sync.leave()
        return result


def are_equal(results):
    return all(np.array_equal(results[0], other) for other in results)


# ---- on the virtual clock


def simulated(function, nodes=3):
    return p2popt.simulate(nodes, compute=0.1, latency=0.01, round_timeout=1).run(function)


@pytest.mark.parametrize("nodes, failing", [(3, 0), (3, 2), (2, 0)])
def test_a_node_returns_with_the_model_the_optimizer_and_the_schedulers(nodes, failing, caplog):
    def node(swarm, rank):
        if rank != failing:
            return Training(swarm).until(STEPS).result()
        Training(swarm).until(8).sync.close()
        training = Training(swarm, seed=7)
        assert 8 <= training.sync.round < STEPS - 10
        return training.until(STEPS).result()

    assert are_equal(simulated(node, nodes)) and "discards" not in caplog.text and "drift" not in caplog.text


@pytest.mark.parametrize("uses_optimizer", [False, True])
def test_the_steps_keep_their_speed_without_a_failed_node(uses_optimizer):
    """Node 2 stops after five steps. The others must not wait for the 4 s timeout in each of the remaining 95."""

    def node(swarm, rank):
        steps = 5 if rank == 2 else 100
        if uses_optimizer:
            model = network(0, nn.BatchNorm1d)
            train(model, Optimizer(momentum(model), model, swarm), rank, range(steps))
        else:
            Training(swarm).until(steps)
        return sim.seconds

    sim = p2popt.simulate(3, compute=0.01, latency=0.001, round_timeout=4, return_timeout="1h")
    assert max(sim.run(node)) < 10


def test_the_leader_fails_while_it_gives_its_state():
    """Node 2 restarts and needs the state. Node 0 is interrupted while serialising it, so node 1 must send it
    instead.
    """

    class Fuse:
        def state_dict(self):
            if self.burns:
                raise KeyboardInterrupt
            return {}

        def load_state_dict(self, _state):
            pass

    def start(swarm, seed=0):
        training, fuse = Training(swarm, seed), Fuse()
        fuse.burns = swarm.rank == 0
        training.sync.register(fuse)
        return training

    def node(swarm, rank):
        if rank == 2:
            start(swarm).until(8).sync.close()
        if rank > 0:
            return start(swarm, seed=7 * (rank == 2)).until(STEPS).result()
        with pytest.raises(KeyboardInterrupt):
            start(swarm).until(STEPS)

    assert are_equal(simulated(node)[1:])


def interrupt(*_arguments, **_keywords):
    raise KeyboardInterrupt


@pytest.mark.parametrize("place", ["backward pass", "wait"])
@pytest.mark.parametrize("continues", [False, True])
def test_a_script_catches_an_interrupt_within_a_round(place, continues, monkeypatch, caplog):
    """Node 1 is interrupted in its ninth step. It either trains on and ends with the common model, or leaves with a
    warning that its model may differ.
    """

    def step(averager, *arguments, original=p2popt.averager.Averager.step, **keywords):
        return (interrupt if averager.swarm.rank in waiting else original)(averager, *arguments, **keywords)

    def node(swarm, rank):
        training = Training(swarm).until(8)
        if rank == 1:
            waiting.append(rank)
            hook = training.model[0].bias.register_hook(interrupt if place != "wait" else lambda _: None)
            with hook, pytest.raises(KeyboardInterrupt):
                training.step()
            waiting.clear()
        return (training.until(STEPS) if continues or rank != 1 else training).result()

    waiting = []
    monkeypatch.setattr(p2popt.averager.Averager, "step", step)
    results = simulated(node)
    assert are_equal(results[::2]) and are_equal(results) == continues == ("its model may differ" not in caplog.text)


def test_a_node_that_returns_without_its_optimizer_is_told_to_register_it(caplog):
    def node(swarm, rank):
        if rank == 1:
            Training(swarm, registers=False).until(8).sync.close()
        Training(swarm, registers=False).until(STEPS).result()

    simulated(node)
    assert "give all optimizers and schedulers to register" in caplog.text


@pytest.mark.parametrize("nodes", [2, 3])
def test_nodes_that_return_without_their_optimizers_do_not_end_the_last_one(nodes, caplog):
    def node(swarm, rank):
        if rank < nodes - 1:
            Training(swarm, registers=False).until(8).sync.close()
        return Training(swarm, registers=False).until(40).result()

    simulated(node, nodes)
    assert "give all optimizers and schedulers to register" in caplog.text


@pytest.mark.parametrize("counts_itself", [False, True])
def test_a_restarted_script_with_its_own_counter_is_warned(counts_itself, caplog):
    """A restarted script that counts 30 steps from 0, instead of reading sync.round, outlasts the other nodes."""

    def script(swarm, steps):
        model, sync = hooked(network(), swarm)
        sync.register(optimizer := momentum(model))
        for step in range(steps):
            train(model, optimizer, swarm.rank, [step])
            if not counts_itself and sync.round == steps:
                break
        return sync

    def node(swarm, rank):
        if rank == 1:
            script(swarm, 8).close()
        script(swarm, 30).leave()

    simulated(node)
    advice = [message for message in caplog.messages if "sync.round" in message]
    expected = ["node 1 jumped from round 0 to round", "node 1 trains alone from round 31,"] * counts_itself
    assert len(advice) == len(expected) and all(map(str.startswith, advice, expected))


@pytest.mark.parametrize("uses_optimizer", [False, True])
@pytest.mark.parametrize("steps, pause", [(0, 150), (3, 150), (3, 100)])
def test_a_node_that_has_waited_for_minutes_names_the_late_node(uses_optimizer, steps, pause, caplog):
    def node(swarm, rank):
        model = network()
        optimizer = Optimizer(momentum(model), model, swarm) if uses_optimizer else momentum(model)
        handle = optimizer if uses_optimizer else hooked(model, swarm)[1]
        train(model, optimizer, rank, range(steps))
        if rank == 1:
            sim.sleep(pause)
        train(model, optimizer, rank, range(steps, 6))
        handle.leave()

    sim = p2popt.simulate(3, latency=0.01, connect_timeout="1h", topology="complete")
    sim.run(node)
    expected = [f"node {rank}: this node has been waiting for 2 min for node 1" for rank in (0, 2) if pause > 120]
    assert sorted(message.partition(": you can stop it")[0] for message in caplog.messages) == expected


def test_the_mean_is_that_of_the_remaining_nodes():
    """The gradient equals the input. Node 2 last sees (1 + 3 + 50) / 3, and the others end with (1 + 3) / 2."""

    def node(swarm, rank):
        model, sync = hooked(nn.Linear(1, 1, bias=False), swarm)
        for _ in range(40 if rank == 2 else 42):
            model.zero_grad()
            model(torch.tensor([(1.0, 3.0, 50.0)[rank]])).backward()
        sync.leave()
        return model.weight.grad.item()

    assert simulated(node) == pytest.approx([2, 2, 18])


# ---- four processes


# This model is so wide that its last layers are sent before the backward pass reaches the first one.
Wide = functools.partial(Training, width=320)


def die(*_arguments):
    os.kill(os.getpid(), signal.SIGKILL)


def test_the_killed_owner_of_a_slice_is_started_again():
    def node(swarm):
        training = Wide(swarm).until(5)
        if swarm.rank == 0:
            training.model[0].bias.register_hook(die)  # The later layers have been sent.
            training.step()
        return training.until_all_are_back().result()

    swarm = local_swarm(4)
    with started(node, swarm) as nodes:
        nodes[0].join()
        with Process(lambda: Wide(swarm.replace(rank=0), seed=7).until_all_are_back().result()) as restarted:
            assert are_equal([process.result() for process in (restarted, *nodes[1:])])


def test_two_nodes_crash_in_one_round():
    def node(swarm):
        training = Wide(swarm).until(5)
        if swarm.rank in (0, 2):
            training.model[0 if swarm.rank else 3].bias.register_hook(die)
        return training.until(15).result()

    with started(node, local_swarm(4)) as nodes:
        assert are_equal([nodes[1].result(), nodes[3].result()])


def test_a_node_that_is_late_for_the_round_timeout_catches_up():
    def node(swarm):
        training = Wide(swarm).until(5)
        if swarm.rank == 3:
            os.kill(os.getpid(), signal.SIGSTOP)
        else:
            training.until(10)
            ahead.set()
        return training.until_all_are_back().result()

    ahead = context.Event()
    with started(node, local_swarm(4, round_timeout=3)) as nodes:
        assert ahead.wait(PATIENCE)
        os.kill(nodes[3].pid, signal.SIGCONT)
        assert are_equal([process.result() for process in nodes])


async def forward(targets):
    """Copy the connections of each port to its target port, until the process is killed."""

    async def copy(reader, writer):
        with contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def serve(target, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
            await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))

    servers = [await asyncio.start_server(functools.partial(serve, t), "127.0.0.1", p) for p, t in targets.items()]
    await servers[0].serve_forever()


def test_one_end_of_a_cut_link_sits_out():
    """Nodes 0 and 1 reach each other through a forwarder, which is killed in step 10.

    Node 1 then drops out. The optimum of node r is 3 r, so the others converge to (0 + 6 + 9) / 3 = 5.
    """

    def node(rank):
        warnings, handler = [], logging.Handler(logging.WARNING)
        handler.emit = lambda record: warnings.append(record.getMessage())
        logging.getLogger("p2popt").addHandler(handler)
        endpoints = [f"tcp://127.0.0.1:{ports[4 + r if rank + r == 1 else r]}" for r in range(4)]
        torch.manual_seed(0)
        swarm = p2popt.Swarm(endpoints, rank=rank, security="none")
        model, sync = hooked(nn.Linear(1, 1, bias=False), swarm)
        optimizer, steps = torch.optim.SGD(model.parameters(), 0.05), 0
        try:
            while sync.round < 150:
                optimizer.zero_grad()
                (model(torch.ones(1)) - 3 * rank).square().sum().backward()
                optimizer.step()
                steps += 1
                if (rank, steps) == (0, 10):
                    os.kill(forwarder.pid, signal.SIGKILL)
            sync.leave()
        except p2popt.Error as error:
            return str(error)
        return model.weight.item(), steps, warnings[-1]

    ports = free_ports(6)
    with contextlib.ExitStack() as stack:
        forwarder = stack.enter_context(Process(lambda: asyncio.run(forward(dict(zip(ports[4:], ports))))))
        results = [process.result() for process in [stack.enter_context(Process(node, rank)) for rank in range(4)]]
    assert "its link to node 0 is broken" in results.pop(1)
    weights, steps, warnings = zip(*results)
    assert len(set(weights)) == 1 and weights[0] == pytest.approx(5, abs=0.01) and min(steps) > 140
    assert all("nodes 1 were absent" in warning for warning in warnings)


INTERRUPTED = """
import os, signal, sys, torch, p2popt.torch
signal.signal(signal.SIGINT, signal.default_int_handler)
def train():
    model = torch.nn.Linear(1, 1)
    sync = p2popt.torch.DataParallel(model, p2popt.Swarm(sys.argv[1:], rank=1, security="none"))
    while sync.round < 10:
        model(torch.ones(1)).backward()
    os.kill(os.getpid(), signal.SIGINT)
    sync.leave()
try:
    train()
except KeyboardInterrupt:
    pass
"""


def test_an_application_can_restart_after_catching_an_interrupt():
    def node(rank):
        model, sync = hooked(
            nn.Linear(1, 1), p2popt.Swarm(endpoints, rank=rank, security="none", connect_timeout=300)
        )
        first = sync.round
        while rank == 0 or sync.round < first + 2:
            model(torch.ones(1)).backward()
        return first

    endpoints = [f"tcp://127.0.0.1:{port}" for port in free_ports(2)]
    with Process(node, 0):
        subprocess.run([sys.executable, "-c", INTERRUPTED, *endpoints], check=True, timeout=5 * PATIENCE)
        with Process(node, 1) as restarted:
            assert restarted.result() >= 10


@pytest.mark.parametrize(
    "keys", [{}, dict(method="sparseloco", topology="complete")], ids=["DataParallel", "Optimizer"]
)
def test_a_model_that_travels_for_minutes_ends_no_node(keys):
    def node(swarm, rank):
        torch.manual_seed(rank)
        model = nn.Linear(1000, 200, bias=False)  # 800 kB, which take 114 s at 56 kbit/s
        optimizer = torch.optim.SGD(model.parameters(), 0.01)
        if keys:
            optimizer = Optimizer(optimizer, model, swarm)
        sync = optimizer if keys else p2popt.torch.DataParallel(model, swarm, bandwidth="56kbit", latency="30ms")
        while sync.round < 2:
            optimizer.zero_grad()
            model(torch.randn(2, 1000)).square().mean().backward()
            optimizer.step()
        sync.leave()
        return model.weight.sum().item()

    assert len(set(p2popt.simulate(4, bandwidth="56kbit", latency="30ms", **keys).run(node))) == 1
