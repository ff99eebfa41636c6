"""Six nodes with keys form a ring, whose link 2-3 has a delay of 500 ms.

Once that link is on standby, the link 0-5 holds up the rounds while the test looks at node 2. With the argument "cut",
it then breaks for good.
"""

import http.client
import re
import subprocess
import sys
import threading
import time
from pathlib import Path

from forwarding import DelayingForwarder, free_ports

NODES, TIMEOUT = 6, 300
cuts = sys.argv[1] == "cut"
folder, has_looked = Path(f"slow-{sys.argv[1]}"), threading.Event()


def log(rank):
    return (folder / f"{rank}.log").read_text()


def slow_delay():
    """After its return, the link is fast, which shortens the test."""
    return 0 if "is up from round" in log(2) else 0.5


def detour_delay():
    if "is on standby" in log(2):
        has_looked.wait()
    return 0


def start(rank):
    """The nodes see each other at different endpoints, so model.json must identify them by name."""
    seen = (forwarders[rank, peer].port if (rank, peer) in forwarders else ports[peer] for peer in range(NODES))
    entries = (f'endpoint: "tcp://127.0.0.1:{port}"\n    name: site{peer}' for peer, port in enumerate(seen))
    text = re.sub(r'endpoint: "tcp.*', lambda _: next(entries), (folder / "swarm.yaml").read_text())
    (folder / f"{rank}.yaml").write_text(text)
    command = f"p2popt node --swarm {rank}.yaml --key node-{rank}.cert_secret --output {rank} --log-level notice"
    command += " --control control --metrics-listen 0" * (rank == 2)
    with open(folder / f"{rank}.log", "a") as out:
        return subprocess.Popen(command.split(), cwd=folder, stdout=out, stderr=out)


def status():
    return subprocess.run(["p2popt", "status", "control"], cwd=folder, capture_output=True, text=True).stdout


def metrics():
    connection = http.client.HTTPConnection(re.search(r"metrics at http://(.*)/metrics", log(2))[1])
    connection.request("GET", "/metrics")
    return connection.getresponse().read().decode()


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline and nodes[2].poll() is None
        time.sleep(0.2)


# A busy machine can spoil a survey. The short step makes the run last for several of them.
settings = f"--nodes {NODES} --topology ring --method cold:step=1 --data sample:heart --round-timeout 60"
settings += " --return-timeout 0"  # or the dual vector of the cut link would be retained for that long timeout
subprocess.run(["p2popt", "init", "--output", folder, *settings.split()], check=True)
(folder / "2.log").touch()
ports = free_ports(NODES)
delays = {(2, 3): slow_delay, (3, 2): slow_delay, (0, 5): detour_delay, (5, 0): detour_delay}
forwarders = {link: DelayingForwarder(ports[link[1]], delay) for link, delay in delays.items()}
nodes = [start(rank) for rank in range(NODES)]
try:
    wait_for(lambda: "is on standby" in log(2) and re.search(r"site3.* standby .*a round trip takes", status()))
    assert 'p2popt_neighbour_state{neighbour="3",state="standby"} 1' in metrics()
    if cuts:
        forwarders[0, 5].close()
        forwarders[5, 0].close()
    has_looked.set()
    assert [node.wait(TIMEOUT) for node in nodes] == [0] * NODES
finally:
    for node in nodes:
        node.kill()
    print(*map(log, range(NODES)), sep="\n")
(model,) = {(folder / f"{rank}/model.json").read_text() for rank in range(NODES)}
assert '"outcome": "converged"' in model and '"timing_dependent": true' in model
assert all(re.search(r"Standby +slow link between .*site2.*site3.*round trip", log(rank)) for rank in range(NODES))
assert "is up from round" in log(2) if cuts else "is absent" not in log(2)
