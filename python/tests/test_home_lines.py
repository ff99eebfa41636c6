"""Real nodes train on lines of 1 Mbit/s, each in its own network namespace. This needs root, ip and tc."""

import contextlib
import ctypes
import itertools
import logging.handlers
import os
import re
import shutil
import subprocess
import time

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import Process, context
from torch import nn
from training import flat

import p2popt
from p2popt.torch import DataParallel, Optimizer

NODES, VICTIM = 4, 3
PATIENCE = 600  # seconds after which a swarm counts as hung
LINE = "root tbf rate 1mbit burst 8kb latency 200ms"
CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None)


@contextlib.contextmanager
def entered(namespace):
    """Move this thread, and the processes that it starts, into a network namespace, or into a new one for None."""
    with open("/proc/thread-self/ns/net") as earlier:
        if libc.setns(namespace.fileno(), CLONE_NEWNET) if namespace else libc.unshare(CLONE_NEWNET):
            pytest.skip("network namespaces need root")
        try:
            yield
        finally:
            assert libc.setns(earlier.fileno(), CLONE_NEWNET) == 0


def configure(namespace, *commands):
    with entered(namespace):
        for command in commands:
            subprocess.run(command.split(), check=True)


def new_namespace(stack):
    with entered(None):
        return stack.enter_context(open("/proc/thread-self/ns/net"))


def new_homes(stack):
    """Return a namespace for each node. Its line to the bridge is slow in both directions."""
    hub, *homes = [new_namespace(stack) for _ in range(1 + NODES)]
    try:
        configure(hub, "ip link add hub up type bridge", "ip link add name a type veth", f"tc qdisc add dev a {LINE}")
    except subprocess.CalledProcessError:
        pytest.skip("the kernel lacks bridge, veth or tbf")
    for rank, home in enumerate(homes):
        peer = f"peer name line netns /proc/{os.getpid()}/fd/{home.fileno()}"
        configure(
            hub, f"ip link add port{rank} up master hub type veth {peer}", f"tc qdisc add dev port{rank} {LINE}"
        )
        configure(home, f"ip address add 10.0.0.{1 + rank}/24 dev line", f"tc qdisc add dev line {LINE}")
        configure(home, "ip link set line up", "ip link set lo up")
    return homes


def new_model(seed):
    torch.manual_seed(seed)
    return nn.Linear(500, 500, bias=False)  # 1 MB


def optimum(rank):
    """The optima of the nodes differ as much as their first weights."""
    return new_model(100 + rank).weight.detach()


class Training:
    """One swarm with its own lines. The node that returns chooses the last round."""

    def __init__(self, stack, wrapper, **keys):
        self._stack, self._wrapper, self._homes = stack, wrapper, new_homes(stack)
        endpoints = [f"tcp://10.0.0.{1 + rank}:7000" for rank in range(NODES)]
        self._swarm = p2popt.Swarm(endpoints, security="insecure", **keys)
        self._rounds, self._last = context.RawArray("q", NODES), context.RawValue("q", 2**31)
        self._nodes = [self._start(rank, seed=rank) for rank in range(NODES)]
        self._killed_in, self.has_restarted = None, False

    def _start(self, rank, seed):
        with entered(self._homes[rank]):
            return self._stack.enter_context(Process(self._train, rank, seed))

    def _train(self, rank, seed):
        logging.getLogger("p2popt").addHandler(log := logging.handlers.BufferingHandler(10**6))
        inputs, targets = torch.eye(500), optimum(rank).t()
        model, swarm = new_model(seed), self._swarm.replace(rank=rank)
        optimizer = torch.optim.SGD(model.parameters(), lr=0.05)
        if self._wrapper is Optimizer:
            sync = optimizer = Optimizer(optimizer, model, swarm)
        else:
            sync = DataParallel(model, swarm)
        sync.connect()
        first = flat(model)
        if seed != rank:
            self._last.value = sync.round + 5
        while sync.round < self._last.value:
            optimizer.zero_grad()
            ((model(inputs) - targets).square().sum() / 2).backward()
            optimizer.step()
            self._rounds[rank] = sync.round
        last = flat(model)  # before leave, which could hide differences between the nodes
        sync.leave()
        return first, last, "\n".join(record.getMessage() for record in log.buffer)

    def advance(self):
        """Kill a node after two rounds, and start it again when the other nodes have done some rounds without it."""
        for node in self._nodes[:VICTIM]:
            assert self.has_restarted or not node.reader.poll(), node.result()[2]
        if self._killed_in is None and min(self._rounds) >= 2:
            self._nodes[VICTIM].kill()
            self._nodes[VICTIM].join()
            self._killed_in = max(self._rounds)
        if self._killed_in and not self.has_restarted and min(self._rounds[:VICTIM]) >= self._killed_in + 3:
            self._nodes[VICTIM] = self._start(VICTIM, seed=77)
            self.has_restarted = True

    def results(self):
        return zip(*(node.result(PATIENCE) for node in self._nodes))


@pytest.fixture(scope="module")
def trainings():
    """Run the three swarms concurrently, because they spend most of their time waiting for the slow links."""
    if not shutil.which("ip") or not shutil.which("tc"):
        pytest.skip("ip or tc is missing")
    with contextlib.ExitStack() as stack:
        swarms = {
            "DataParallel": Training(stack, DataParallel),
            "sparseloco": Training(stack, Optimizer, method="sparseloco", topology="complete"),
            "gossip": Training(stack, Optimizer),
        }
        deadline = time.monotonic() + PATIENCE
        while not all(swarm.has_restarted for swarm in swarms.values()):
            assert time.monotonic() < deadline, "a swarm does not continue without the killed node"
            time.sleep(0.05)
            for swarm in swarms.values():
                swarm.advance()
        yield swarms


@pytest.mark.parametrize("name", ["DataParallel", "sparseloco", "gossip"])
def test_a_swarm_loses_a_node_and_takes_it_back(trainings, name):
    firsts, lasts, logs = trainings[name].results()
    start, mean = flat(new_model(0)), sum(map(optimum, range(NODES))).reshape(-1).numpy() / NODES
    assert all(np.array_equal(first, start) for first in firsts[:VICTIM])
    # The restarted node must begin with the swarm's partly trained weights, and not its own from seed 77.
    assert (
        np.corrcoef(firsts[VICTIM], start)[0, 1] > 0.2 > abs(np.corrcoef(firsts[VICTIM], flat(new_model(77)))[0, 1])
    )
    assert np.linalg.norm(lasts[0] - mean) < np.linalg.norm(start - mean)
    spread = max(np.linalg.norm(a - b) for a, b in itertools.combinations(lasts, 2))
    apart = (optimum(0) - optimum(1)).norm().item()
    assert spread <= (0.3 * apart if name == "gossip" else 0)
    assert set(re.findall(r"node (\d) is absent", "\n".join(logs))) == {str(VICTIM)}, "\n".join(logs)
