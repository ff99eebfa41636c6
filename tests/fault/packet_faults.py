"""The cases of packet_faults.sh. They change the firewall and the loopback device, so they need a network namespace."""

import json
import os
import re
import signal
import subprocess
import sys
import time

P2POPT = os.environ["P2POPT"]
VICTIM = 3
LIMIT = 240  # seconds after which a wait counts as a hang


def system(command):
    subprocess.run(command.split(), check=True)


def wait_until(condition, what):
    deadline = time.monotonic() + LIMIT
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.1)


def drop(match):
    system("nft add table ip faults")
    system("nft add chain ip faults input { type filter hook input priority 0 ; }")
    system(f"nft add rule ip faults input {match} drop")


def drop_nothing():
    system("nft delete table ip faults")


class Swarm:
    """Node processes on the loopback device."""

    next_port = 20000

    def __init__(self, size, options):
        self.folder = f"{sys.argv[1]}-{Swarm.next_port}"
        self.victim_port = Swarm.next_port + VICTIM
        options += " --problem logistic:lambda=0.001"
        system(f"{P2POPT} init -n {size} -o {self.folder} --port-base {Swarm.next_port} {options}")
        Swarm.next_port += size
        self.nodes = [self.start(rank) for rank in range(size)]

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        for rank, node in enumerate(self.nodes):
            node.kill()
            node.wait()
            if error:
                print(f"node {rank}:", *self.log(rank).splitlines()[-5:], sep="\n  ")

    def start(self, rank):
        base = f"{self.folder}/node-{rank}"
        command = [P2POPT, "node", "--swarm", f"{self.folder}/swarm.yaml", "--key", f"{base}.cert_secret"]
        with open(f"{base}.json", "w") as out, open(f"{base}.log", "w") as log:
            return subprocess.Popen(command + ["--json", "--report-every", "1"], stdout=out, stderr=log)

    def log(self, rank):
        with open(f"{self.folder}/node-{rank}.log") as file:
            return file.read()

    def has_logged(self, text):
        return any(text in self.log(rank) for rank in range(len(self.nodes)))

    def summary(self, rank):
        with open(f"{self.folder}/node-{rank}.json") as file:
            return json.load(file)

    def victim_round(self):
        try:
            with open(f"{self.folder}/result-{VICTIM}/node-{VICTIM}.jsonl.part") as trace:
                return int(re.findall(r'"round":(\d+),', trace.read())[-1])
        except (OSError, IndexError):
            return 0

    def suspend_victim(self, target):
        """Run the victim in short time slices, and leave it stopped once it has reached the target round."""
        node = self.nodes[VICTIM]
        while node.poll() is None:
            node.send_signal(signal.SIGSTOP)
            time.sleep(0.001)
            if self.victim_round() >= target:
                return
            node.send_signal(signal.SIGCONT)
            time.sleep(0.0005)

    def resume_victim(self):
        self.nodes[VICTIM].send_signal(signal.SIGCONT)

    def statuses(self, ranks=None):
        nodes = [self.nodes[rank] for rank in ranks or range(len(self.nodes))]
        wait_until(lambda: all(node.poll() is not None for node in nodes), "the nodes exit")
        return [node.returncode for node in nodes]


def woken():
    """The victim's own connections survive its sleep, but its neighbours have replaced theirs and must reconnect."""
    with Swarm(6, "--data sample:heart") as clean:
        assert clean.statuses() == [0] * 6
        last_round = clean.summary(0)["rounds"]
    for rounds_left in 1, 3, 4:
        with Swarm(6, "--data sample:heart") as swarm:
            swarm.suspend_victim(last_round - rounds_left)
            time.sleep(18)
            # Handshakes on the loopback device are instantaneous, so delay them as a real network would.
            drop(f"tcp sport {swarm.victim_port}")
            swarm.resume_victim()
            time.sleep(1)
            drop_nothing()
            assert swarm.statuses() == [0] * 6


def black_hole():
    """Handshakes and heartbeats reach the victim, but the preconditioner does not."""
    healthy = [0, 1, 2, 4, 5]
    with Swarm(6, "--data sample:breast-cancer --return-timeout 10 --round-timeout 2") as swarm:
        swarm.suspend_victim(1)
        drop(f"tcp dport {swarm.victim_port} ip length gt 1200")
        drop(f"ip daddr 127.1.0.{VICTIM} ip length gt 1200")  # the connections that the victim has dialled
        swarm.resume_victim()
        assert swarm.statuses(healthy) == [1] * len(healthy)
        assert all(swarm.summary(rank)["verdict"]["outcome"] == "partial" for rank in healthy)
        assert swarm.has_logged("check the MTU")


def slow():
    """After an outage, the probes of all three neighbours must pass a link of 9.6 kbit/s."""
    with Swarm(4, "--data sample:heart --topology complete --round-timeout 5") as swarm:
        swarm.suspend_victim(5)
        system("tc qdisc add dev lo root handle 1: htb")
        system("tc class add dev lo parent 1: classid 1:1 htb rate 9600bit quantum 1500")
        system(f"tc filter add dev lo parent 1: protocol ip u32 match ip dport {swarm.victim_port} 0xffff flowid 1:1")
        time.sleep(25)
        swarm.resume_victim()
        assert swarm.statuses() == [0] * 4
        assert swarm.has_logged(f"node {VICTIM} is back")


system("ip link set lo mtu 1500 up")
{"woken": woken, "black-hole": black_hole, "slow": slow}[sys.argv[1]]()
