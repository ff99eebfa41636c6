"""Compares the bytes that two nodes report with their TCP streams. Arguments: options of `p2popt init`."""

import json
import re
import socket
import subprocess
import sys
import threading
from pathlib import Path

passed = []


def copy(source, target):
    try:
        while data := source.recv(1 << 16):
            passed.append(len(data))
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def forward(server, port):
    while True:
        near = server.accept()[0]
        try:
            far = socket.create_connection(("127.0.0.1", port))
        except OSError:
            near.close()
            continue
        for source, target in (near, far), (far, near):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy, args=(source, target), daemon=True).start()


def start(rank, port):
    key = Path(f"swarm/node-{rank}.cert_secret")
    identity = ["--rank", str(rank)] if "none" in sys.argv else ["--certificate", key]
    command = ["p2popt", "node", "--swarm", description, *identity, "--listen", f"tcp://127.0.0.1:{port}", "--json"]
    return subprocess.Popen(command, stdout=subprocess.PIPE)


subprocess.run(["p2popt", "init", "--nodes", "2", "--output", "swarm", "--force", *sys.argv[1:]], check=True)
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
ports = [s.getsockname()[1] for s in sockets]
description, outer = Path("swarm/swarm.yaml"), iter(ports)
description.write_text(re.sub(r'tcp://[^"]*', lambda _: f"tcp://127.0.0.1:{next(outer)}", description.read_text()))
for rank in 0, 1:
    sockets[2 + rank].close()
    threading.Thread(target=forward, args=(sockets[rank], ports[2 + rank]), daemon=True).start()
nodes = [start(rank, ports[2 + rank]) for rank in (0, 1)]
try:
    results = [json.loads(node.communicate(timeout=300)[0]) for node in nodes]
finally:
    for node in nodes:
        node.kill()
reported = sum(result["bytes_out"] for result in results)
print(f"reported: {reported}, in the streams: {sum(passed)}")
sys.exit(abs(reported / sum(passed) - 1) > 0.05)
