"""Compares the bytes that two nodes report with their TCP streams. Arguments: options of `p2popt init`."""

import json
import re
import subprocess
import sys
from pathlib import Path

from forwarding import Forwarder, free_ports


def start(rank, port):
    key = Path(f"swarm/node-{rank}.cert_secret")
    identity = ["--rank", str(rank)] if "none" in sys.argv else ["--key", key]
    command = ["p2popt", "node", "--swarm", swarm_file, *identity, "--listen", f"tcp://127.0.0.1:{port}", "--json"]
    return subprocess.Popen(command, stdout=subprocess.PIPE)


subprocess.run(["p2popt", "init", "--nodes", "2", "--output", "swarm", "--force", *sys.argv[1:]], check=True)
ports = free_ports(2)
forwarders = [Forwarder(port) for port in ports]
swarm_file, outer = Path("swarm/swarm.yaml"), (forwarder.port for forwarder in forwarders)
swarm_file.write_text(re.sub(r'tcp://[^"]*', lambda _: f"tcp://127.0.0.1:{next(outer)}", swarm_file.read_text()))
nodes = [start(rank, port) for rank, port in enumerate(ports)]
try:
    results = [json.loads(node.communicate(timeout=300)[0]) for node in nodes]
finally:
    for node in nodes:
        node.kill()
reported = sum(result["bytes_sent"] for result in results)
passed = sum(forwarder.passed() for forwarder in forwarders)
print(f"reported: {reported}, in the streams: {passed}")
sys.exit(abs(reported / passed - 1) > 0.05)
