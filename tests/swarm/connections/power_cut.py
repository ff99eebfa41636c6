"""Two nodes are connected through servers that acknowledge all bytes. One node loses its power, and starts again.

The servers get no end of its connections. Argument: "relay", or "forwarder" for a forwarded port before each node.
"""

import contextlib
import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from forwarding import free_ports, in_thread

pairs, dead, waiting, lock, nodes = [], set(), {}, threading.Lock(), []


def copy(source, target, pair):
    try:
        while data := source.recv(1 << 16):
            time.sleep(0.01)
            if pair not in dead:
                target.sendall(data)
        if pair not in dead:
            target.shutdown(socket.SHUT_WR)
    except OSError:
        if pair not in dead:  # a reset must reach the other end too
            with contextlib.suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)


def join(*pair):
    pairs.append(pair)
    in_thread(copy, *pair, pair)
    in_thread(copy, *reversed(pair), pair)


def is_open(connection):
    try:
        return connection.recv(1, socket.MSG_PEEK | socket.MSG_DONTWAIT) != b""
    except OSError as error:
        return isinstance(error, BlockingIOError)


def relay(client):
    """Join two connections that have the same token and different sides."""
    _, _, token, _, _, side = client.makefile("rb", 0).readline().split()
    with lock:
        other_side, other = waiting.pop(token, (side, None))
        if other_side == side or not is_open(other):
            waiting[token] = side, client
            return
    client.sendall(b"ok\n")
    other.sendall(b"ok\n")
    join(client, other)


def forward(client, port):
    try:
        join(client, socket.create_connection(("127.0.0.1", port)))
    except OSError:
        client.close()


def serve(handler, *arguments):
    def accept():
        while True:
            in_thread(handler, server.accept()[0], *arguments)

    server = socket.create_server(("127.0.0.1", 0))
    in_thread(accept)
    return server.getsockname()[1]


def start(rank, name):
    command = f"p2popt node --swarm swarm/swarm.yaml --key swarm/node-{rank}.cert_secret {listen[rank]}"
    nodes.append(subprocess.Popen(command.split(), stderr=open(name, "w")))
    nodes[-1].log = name


def wait_for(pattern, name, running):
    """A node that has ended, for example because its port was taken, fails the test at once."""
    deadline = time.monotonic() + 120
    while not re.search(pattern, Path(name).read_text()):
        if time.monotonic() > deadline or any(node.poll() is not None for node in running):
            for node in nodes:
                print(
                    f"{node.log}, exit status {node.poll()}:",
                    *Path(node.log).read_text().splitlines()[-10:],
                    sep="\n",
                )
            sys.exit(f"{name} lacks {pattern!r}")
        time.sleep(0.1)


init = "p2popt init --nodes 2 --output swarm --force --method cold --problem quadratic --rounds 1000000"
init += " --tolerance 0"
init += " --round-timeout 1 --max-round-timeout 2 --connect-timeout 120 --report-every 5"
if sys.argv[1] == "relay":
    listen = ["", ""]
    subprocess.run((init + 2 * f" --host relay://127.0.0.1:{serve(relay)}").split(), check=True)
else:
    ports, swarm_file = free_ports(2), Path("swarm/swarm.yaml")
    listen, outer = [f"--listen tcp://127.0.0.1:{p}" for p in ports], (serve(forward, p) for p in ports)
    subprocess.run(init.split(), check=True)
    swarm_file.write_text(re.sub(r'tcp://[^"]*', lambda _: f"tcp://127.0.0.1:{next(outer)}", swarm_file.read_text()))
try:
    start(0, "zero.log")
    start(1, "one.log")
    wait_for("\nround ", "zero.log", nodes)
    dead.update(pairs)
    nodes[1].kill()
    nodes[1].wait()
    start(1, "again.log")
    # Only this log is new. Under load, node 0 may have logged a return before the cut.
    wait_for("node 0 is (up|back) from round(.|\n)*\nround ", "again.log", [nodes[0], nodes[2]])
finally:
    for node in nodes:
        node.kill()
        node.wait()
