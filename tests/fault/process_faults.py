"""The cases of process_faults.sh: four node processes, one of which is killed, paused or cut off in a chosen round.

    process_faults.py sgd-restart
    process_faults.py random FIRST_SEED EPISODES

The victim's connections pass through proxies. Before forwarding any data, they look up the victim's round, so a fault hits
the chosen round however fast the machine is.
"""

import array
import contextlib
import dataclasses
import json
import math
import os
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).parent.parent / "swarm" / "connections"))
from forwarding import free_ports, in_thread

PORTS = threading.Lock()  # free_ports is not thread-safe
NODES = 4
PARALLEL_EPISODES = 9  # they spend most of their time waiting

# Seconds. A node that has lost all neighbours gives up RECONNECT after return-timeout; see p2popt-faults(7).
ROUND_TIMEOUT, RETURN_TIMEOUT, RECONNECT = 3, 25, 10
WORK = 45  # allowance for starting and for computing all rounds on a busy machine
LIMIT = ROUND_TIMEOUT + RETURN_TIMEOUT + RECONNECT + WORK

HEART = {"data": "sample:heart", "problem": "logistic:lambda=0.1"}
PROBLEMS = {
    "minimisation": HEART | {"tolerance": 1e-10},
    "sgd": HEART | {"batch": 16, "rounds": 100},
    "vi": {"problem": "quadratic-game:dim=4", "tolerance": 1e-6},
}
# Largest distance from the solution of a run without faults. The first follows from f - f* >= lambda |x - x*|^2 / 2.
# The residual of a variational inequality and the noise of SGD bound no distance, so the others are generous.
DISTANCES = {"minimisation": 2 * math.sqrt(2 * 1e-10 / 0.1), "sgd": 0.25, "vi": 1e-3}


@dataclasses.dataclass
class Fault:
    kind: str  # kill, pause or cut
    victim: int
    round: int
    seconds: float  # infinite: the victim is not restarted or reconnected, and wakes up only after the others have exited
    packets: int = 0  # that still pass after that round, which moves a fault into the final exchanges


class Swarm:
    def __init__(self, settings, fault=None):
        self.folder = Path(tempfile.mkdtemp(dir="."))
        self.fault, self.nodes, self.sockets = fault, {}, []
        self.struck, self.connected, self.lock = threading.Event(), threading.Event(), threading.Lock()
        self.connected.set()
        self.packets = 0
        self.settings = {"security": "none", "round-timeout": ROUND_TIMEOUT, "max-round-timeout": ROUND_TIMEOUT}
        self.settings |= {"return-timeout": RETURN_TIMEOUT} | settings

    def __enter__(self):
        with PORTS:
            ports = free_ports(NODES)
        for rank in range(NODES):
            lines = [f'{key}: "{value}"' for key, value in self.settings.items()] + ["nodes:"]
            for peer, port in enumerate(ports):
                is_proxied = self.fault and peer != rank and self.fault.victim in (rank, peer)
                lines.append(f'  - endpoint: "tcp://127.0.0.1:{self.proxy(port) if is_proxied else port}"')
            (self.folder / f"{rank}.yaml").write_text("\n".join(lines) + "\n")
        for rank in range(NODES):
            self.start(rank)
        return self

    def __exit__(self, *_):
        for node in self.nodes.values():
            node.kill()
            node.wait()
        self.connected.set()
        for each in self.sockets:
            hang_up(each)
            each.close()

    def start(self, rank):
        options = f"--swarm {rank}.yaml --rank {rank} --output {rank} --json --report-every 1"
        with open(self.folder / f"{rank}.json", "w") as out, open(self.folder / f"{rank}.log", "a") as log:
            command = [os.environ["P2POPT"], "node", *options.split()]
            self.nodes[rank] = subprocess.Popen(command, cwd=self.folder, stdout=out, stderr=log)

    def proxy(self, target):
        server = socket.create_server(("127.0.0.1", 0))
        self.sockets.append(server)
        in_thread(self.accept, server, target)
        return server.getsockname()[1]

    def accept(self, server, target):
        with contextlib.suppress(OSError):
            while True:
                near = server.accept()[0]
                try:
                    far = socket.create_connection(("127.0.0.1", target))
                except OSError:
                    near.close()
                    continue
                self.sockets += [near, far]
                for source, sink in (near, far), (far, near):
                    source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    in_thread(self.forward, source, sink)

    def forward(self, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                self.strike_if_due()
                self.connected.wait()
                sink.sendall(data)
        self.connected.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def victim_round(self):
        rank = self.fault.victim
        try:
            with open(self.folder / f"{rank}/node-{rank}.jsonl.part", "rb") as trace:
                trace.seek(max(0, trace.seek(0, os.SEEK_END) - 1000))
                return int(re.findall(rb'"round":(\d+),', trace.read())[-1])
        except (OSError, IndexError):
            return math.inf if self.has_model(rank) else 0

    def strike_if_due(self):
        with self.lock:
            if self.struck.is_set() or self.victim_round() < self.fault.round:
                return
            self.packets += 1
            if self.packets <= self.fault.packets and not self.has_model(self.fault.victim):
                return
            if self.fault.kind == "cut":
                self.connected.clear()
            else:
                self.nodes[self.fault.victim].send_signal(
                    signal.SIGKILL if self.fault.kind == "kill" else signal.SIGSTOP
                )
            self.struck.set()

    def has_model(self, rank):
        return (self.folder / f"{rank}/node-{rank}.npy").exists()

    def wait(self, ranks, seconds):
        deadline = time.monotonic() + seconds
        for rank in ranks:
            try:
                self.nodes[rank].wait(max(0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                raise AssertionError(f"node {rank} is still running after {seconds} s") from None

    def suffer(self):
        """Wait for the fault, end it, and wait for all processes. Returns their exit statuses."""
        fault = self.fault
        others = [rank for rank in range(NODES) if rank != fault.victim]
        assert self.struck.wait(LIMIT), "the victim has not reached the round of the fault"
        if math.isinf(fault.seconds):
            self.wait(range(NODES) if fault.kind == "cut" else others, LIMIT)
        else:
            time.sleep(fault.seconds)
            self.connected.set()
            # A node that has written its result has no reason to return.
            if fault.kind == "kill" and not self.has_model(fault.victim):
                self.nodes[fault.victim].wait()
                self.start(fault.victim)
        self.nodes[fault.victim].send_signal(signal.SIGCONT)
        self.wait(range(NODES), LIMIT)
        return [self.nodes[rank].returncode for rank in range(NODES)]

    def model(self, rank):
        data = (self.folder / f"{rank}/node-{rank}.npy").read_bytes()
        return array.array("d", data[data.index(b"\n") + 1 :])

    def logs(self):
        lines = []
        for rank in range(NODES):
            lines += [
                line for line in (self.folder / f"{rank}.log").read_text().splitlines() if " elapsed" not in line
            ][-8:]
        return "\n".join(lines)


def hang_up(connection):
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def without_fault(problem, topology):
    """Returns the number of rounds and the model."""
    with Swarm(PROBLEMS[problem] | {"topology": topology}) as swarm:
        swarm.wait(range(NODES), LIMIT)
        assert [node.returncode for node in swarm.nodes.values()] == [0] * NODES, swarm.logs()
        return json.loads((swarm.folder / "0.json").read_text())["rounds"], swarm.model(0)


def episode(seed, references):
    """Any 18 consecutive seeds give each problem each kind of fault twice, once in the first or last five rounds."""
    draw = random.Random(seed)
    problem, topology = list(PROBLEMS)[seed % 3], draw.choice(["ring", "complete"])
    rounds, solution = references[problem, topology]
    at_edge = draw.choice([draw.randint(1, 5), rounds - draw.randint(1, 5), rounds - draw.randint(1, 5)])
    fault = Fault(
        kind=["kill", "pause", "cut"][seed // 3 % 3],
        victim=draw.randrange(NODES),
        round=at_edge if seed // 9 % 2 == 0 else draw.randint(6, rounds - 6),
        seconds=draw.choice([ROUND_TIMEOUT / 3, 2 * ROUND_TIMEOUT, 2 * ROUND_TIMEOUT, math.inf]),
        packets=draw.randrange(12),
    )
    title = f"seed {seed}: {problem}, {topology}, {rounds} rounds, {fault}"
    with Swarm(PROBLEMS[problem] | {"topology": topology}, fault) as swarm:
        try:
            statuses = swarm.suffer()
            title += f": statuses {statuses}"
            allowed = (0, 1) if math.isinf(fault.seconds) else (0,)
            assert all(status in allowed or status == -signal.SIGKILL for status in statuses), "unexpected status"
            models = [swarm.model(rank) for rank in range(NODES) if statuses[rank] == 0]
            assert all(model == models[0] for model in models), "the models differ"
            assert all(math.dist(model, solution) <= DISTANCES[problem] for model in models), "a model is inaccurate"
        except AssertionError as error:
            return False, f"{title}: FAILED: {error}\n{swarm.logs()}"
    return True, title


def random_faults(first, count):
    references = {(p, t): without_fault(p, t) for p in PROBLEMS for t in ("ring", "complete")}
    with ThreadPoolExecutor(PARALLEL_EPISODES) as pool:
        results = list(pool.map(lambda seed: episode(seed, references), range(int(first), int(first) + int(count))))
    for _, text in sorted(results, key=lambda result: result[0]):  # failures first, because long output is cut
        print(text)
    failed = [int(first) + k for k, (passed, _) in enumerate(results) if not passed]
    assert not failed, f"repeat an episode with SEED=N EPISODES=1, for N in {failed}"


def sgd_restart():
    """Without waiting, the others would use up their rounds long before the restart."""
    settings = PROBLEMS["sgd"] | {"rounds": 300, "return-timeout": "auto", "round-timeout": 60}
    with Swarm(settings, Fault("kill", victim=3, round=200, seconds=3)) as swarm:
        assert swarm.suffer() == [0] * NODES, swarm.logs()


{"sgd-restart": sgd_restart, "random": random_faults}[sys.argv[1]](*sys.argv[2:])
