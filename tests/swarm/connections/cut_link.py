"""The link between nodes 0 and 1 of a complete graph breaks for good, early in the run.

Arguments: "one" or "both" directions, followed by swarm settings as KEY=VALUE.
"""

import json
import subprocess
import sys
from pathlib import Path

from forwarding import Forwarder, break_link, free_ports, in_thread

NODES = 4
keys = {"topology": "complete", "problem": "logistic:lambda=0.01", "data": "sample:heart", "shard": "by-label"}
keys |= {
    "rounds": 1000,
    "tolerance": 0,
    "report-every": 0,
    "search": "no",
    "security": "none",
    "round-timeout": 60,
}
keys |= dict(argument.split("=") for argument in sys.argv[2:])
ports = free_ports(NODES)
link = {rank: Forwarder(ports[1 - rank], limit=8000) for rank in ((0, 1) if sys.argv[1] == "both" else (0,))}
if sys.argv[1] == "both":
    in_thread(break_link, link.values())
else:  # node 1 keeps its connection, so only a timeout shows it the break. A shorter one could drop other nodes.
    keys |= {"round-timeout": 10, "max-round-timeout": 10}


def start(rank):
    seen = list(ports)
    if rank in link:
        seen[1 - rank] = link[rank].port
    lines = [f'{key}: "{value}"' for key, value in keys.items()]
    lines += ["nodes:", *(f'  - endpoint: "tcp://127.0.0.1:{port}"' for port in seen)]
    Path(f"{rank}.yaml").write_text("\n".join(lines) + "\n")
    command = f"p2popt node --swarm {rank}.yaml --rank {rank} --output cut-{rank} --force --json"
    return subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=open(f"{rank}.log", "w"))


nodes = [start(rank) for rank in range(NODES)]
try:
    outputs = [node.communicate(timeout=300)[0] for node in nodes]
finally:
    for node in nodes:
        node.kill()
logs = [Path(f"{rank}.log").read_text() for rank in range(NODES)]
print(*logs, sep="\n")
staying = range(NODES) if "max-byzantine" in keys else (0, 2, 3)
results = [json.loads(outputs[rank]) for rank in staying]
print(results)
assert all(result["end"] == "rounds" for result in results)
if "max-byzantine" in keys:
    assert all(result["unconfirmed_sites"] == [0, 1] for result in results)
else:
    assert all(node.returncode == 1 for node in nodes)
    assert all([site["rank"] for site in result["failed_sites"]] == [1] for result in results)
    assert len({Path(f"cut-{rank}/node-{rank}.npy").read_bytes() for rank in staying}) == 1
    assert "its link to node 0 is broken" in logs[1]
