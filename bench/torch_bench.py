"""Prints the rows of `make bench BENCH=torch`. Arguments select parts: loopback, link, costs."""

import statistics
import subprocess
import sys

import torch_costs
import torch_training

SYSTEMS = ["DDP", "DDP+PowerSGD", "p2popt"]
SUMS = ["identity", "powersgd:rank=4", "maxnorm", "clt"]
MESSAGES = ["identity", "qinf:bits=4", "topk:k=1%", "sign"]
MEMORY_CASES = [
    *(("sgd", "complete", c) for c in [*MESSAGES, "ef14(topk:k=1%+qinf:bits=4)"]),
    *(("sgd", "ring", c) for c in SUMS),
    *(("sgd", "star", c) for c in MESSAGES),
    *((method, "ring", c) for method in ("choco", "cold") for c in [*MESSAGES, "randk:k=10%"]),
    *((method, "complete", c) for method in ("diloco", "streaming-diloco") for c in MESSAGES),
    ("diloco:outer=(muon:beta=0.6),outer-step=1", "complete", "topk:k=27%+sign"),
    ("sparseloco", "complete", "auto"),
    ("noloco", "complete", "auto"),
    ("dgd", "ring", "identity"),
]
SHAPING = "ip link set lo up mtu 1500 && tc qdisc add dev lo root tbf rate 50mbit burst 16kb latency 2s"


def row(name, size, value, unit, yardstick=0):
    print("row", "torch", name, size, f"{value:.6g}", unit, f"{yardstick:.6g}", 0, sep="\t", flush=True)


def compare(link, seeds):
    """The systems take turns, so that other load affects all of them."""
    data, results = torch_training.read_pictures(), {system: [] for system in SYSTEMS}
    for seed in seeds:
        for system in SYSTEMS:
            seconds, accuracy = torch_training.measure(system, seed, *data)
            results[system].append({"time": seconds, "accuracy": accuracy})
            print(f"{link}, seed {seed}, {system}: {seconds:.1f} s, {accuracy:.2f} %", file=sys.stderr)
    for figure, unit in ("time", "s"), ("accuracy", "%"):
        means = {system: statistics.mean(result[figure] for result in results[system]) for system in SYSTEMS}
        for system in SYSTEMS:
            row(f"{system}, {figure}", link, means[system], unit, means["DDP"])


def link():
    """All four processes share the loopback device of a new network namespace."""
    command = ["sh", "-c", SHAPING + ' && exec "$@"', "sh", sys.executable, "-B", __file__, "shaped"]
    if subprocess.run(["unshare", "--map-root-user", "--net", *command]).returncode != 0:
        sys.exit("torch_bench.py: the run on the slow link has failed. It needs network namespaces, ip and tc")


def costs():
    for tensors in 8, 62, 300, 1000:
        row("step of one node", f"{tensors} tensors", torch_costs.step_time(tensors), "us", 50)
    for method, topology, compressor in MEMORY_CASES:
        by_layers = {"granularity": "layer"} if method in ("choco", "cold") else {}  # sgd and diloco do so themselves
        vectors = torch_costs.peak_vectors(method=method, topology=topology, compressor=compressor, **by_layers)
        row(
            f"peak memory, {method}, {topology}, {compressor}",
            "65 MB",
            vectors,
            "vectors",
            4 if method == "sgd" else 6,
        )


PARTS = {
    "loopback": lambda: compare("loopback", [1, 2, 3]),
    "link": link,
    "shaped": lambda: compare("50 Mbit/s", [1]),
    "costs": costs,
}

if __name__ == "__main__":
    for part in sys.argv[1:] or ["loopback", "link", "costs"]:
        PARTS[part]()
