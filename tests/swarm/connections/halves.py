"""The middle link of a path breaks for good, early in the run. Each half solves the problem of its own data."""

import json
import subprocess
from pathlib import Path

from forwarding import Forwarder, break_link, free_ports, in_thread

NODES = 4
keys = {"topology": "path", "problem": "logistic:lambda=0.01", "data": "sample:heart", "method": "cold"}
keys |= {"security": "none", "round-timeout": 60, "return-timeout": 3, "search": "no"}
ports = free_ports(NODES)
middle = {rank: Forwarder(ports[3 - rank], limit=4000) for rank in (1, 2)}
in_thread(break_link, middle.values())


def start(rank):
    seen = list(ports)
    if rank in middle:
        seen[3 - rank] = middle[rank].port
    lines = [f'{key}: "{value}"' for key, value in keys.items()]
    lines += ["nodes:", *(f'  - endpoint: "tcp://127.0.0.1:{port}"' for port in seen)]
    Path(f"{rank}.yaml").write_text("\n".join(lines) + "\n")
    command = f"p2popt node --swarm {rank}.yaml --rank {rank} --allow-missing --json"
    return subprocess.Popen(command.split(), stdout=subprocess.PIPE)


nodes = [start(rank) for rank in range(NODES)]
try:
    results = [json.loads(node.communicate(timeout=300)[0]) for node in nodes]
finally:
    for node in nodes:
        node.kill()
print(results)
assert [node.returncode for node in nodes] == NODES * [1]
assert all(result["end"] == "tolerance" and result["verdict"]["outcome"] == "partial" for result in results)
lower, upper = ["included"] * 2 + ["missing"] * 2, ["missing"] * 2 + ["included"] * 2
assert [result["verdict"]["diagnostics"]["participation"] for result in results] == [lower, lower, upper, upper]
