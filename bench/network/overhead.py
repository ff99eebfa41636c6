"""The bytes that a node sends on the interface if its vectors are short: acold with 30 parameters on a ring of 8.

Usage: overhead.py [P2POPT [RUNS]], in the build folder. The output has rows for run-bench.sh, of the median run.
Each run has its own network namespace, so the counters of the kernel have only its packets.
"""

import json
import pathlib
import subprocess
import sys
import tempfile

NODES, NEIGHBOURS = 8, 2
SWARM = f"""--nodes {NODES} --topology ring --method acold --tolerance 1e-10 --rounds 20000 --report-every 20000
    --data sample:breast-cancer --problem logistic:lambda=1e-3 --shard by-label --optimum none --quiet --json"""
IN_NAMESPACE = 'ip link set lo up mtu 1500; "$@" >run.json; cat /proc/net/dev >dev; cat /proc/net/netstat >netstat'
HEADER, FRAME, TCP_IP = 6, 35, 52  # bytes; see src/core/wire/short_header.h and src/core/transport/traffic.c


def run(tool):
    """Returns the summary of a run, and the bytes, the packets and the packets with data of all its nodes."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        command = ["unshare", "-rn", "sh", "-ec", IN_NAMESPACE, "-", tool, "run", *SWARM.split()]
        subprocess.run(command, cwd=folder, check=True)
        total, packets = (folder / "dev").read_text().split("lo:")[1].split()[:2]
        names, values = (folder / "netstat").read_text().splitlines()[:2]
        with_data = dict(zip(names.split(), values.split()))["TCPOrigDataSent"]
        return json.loads((folder / "run.json").read_text()), int(total), int(packets), int(with_data)


def parts(summary, total, packets, with_data):
    """The bytes of one node. The first round sends no vector."""
    vectors = NEIGHBOURS * (summary["rounds"] - 1)
    payload = NEIGHBOURS * summary["bits_per_node"] / 8
    return {
        "payload": payload,
        "headers of the vectors": HEADER * vectors,
        "CURVE and frames of the vectors": FRAME * vectors,
        "checks, votes, start and end": summary["bytes_per_node"] - payload - (HEADER + FRAME) * vectors,
        "TCP/IP of packets with data": TCP_IP * with_data / NODES,
        "acknowledgements": TCP_IP * (packets - with_data) / NODES,
        "interface": total / NODES,
    }


def main(tool="./p2popt", runs="5"):
    results = sorted((run(pathlib.Path(tool).resolve()) for _ in range(int(runs))), key=lambda result: result[1])
    median = results[len(results) // 2]
    rows = parts(*median)
    rows.update({"interface, least": results[0][1] / NODES, "interface, most": results[-1][1] / NODES})
    for name, size in rows.items():
        print("row", "overhead", name, f"{median[0]['rounds']} rounds", size / 1000, "kB/node", sep="\t")


if __name__ == "__main__":
    main(*sys.argv[1:])
