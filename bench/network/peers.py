#!/usr/bin/python3
"""Compares the rounds of eight processes with the dense exchange of Gloo. See doc/PERFORMANCE.md.

Run it in the build folder. It needs torch and Open MPI, and prints rows for run-bench.sh.
"""
import argparse
import multiprocessing
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

import torch
import torch.distributed as dist

NODES = 8
WARM_ROUNDS = 3
SWARMS = {  # method, compressor, security
    "dense": ("dgd", "identity", "none"),
    "dense-encrypted": ("dgd", "identity", "curve"),
    "topk": ("choco", "topk:k=1%", "none"),
    "topk-encrypted": ("choco", "topk:k=1%", "curve"),
    "4-bits": ("cold", "qinf:bits=4", "none"),
    "sign": ("choco", "sign", "none"),
}
CASES = ["mpi", *SWARMS, "overlap"]


def gloo_node(rank, store, dim, rounds):
    torch.set_num_threads(1)
    dist.init_process_group("gloo", f"file://{store}", rank=rank, world_size=NODES)
    x, a, b = torch.ones(dim), torch.empty(dim), torch.empty(dim)
    left, right = (rank - 1) % NODES, (rank + 1) % NODES
    for k in range(-WARM_ROUNDS, rounds):
        if k == 0:
            begun = time.perf_counter()
        for request in [dist.isend(x, left), dist.isend(x, right), dist.irecv(a, left), dist.irecv(b, right)]:
            request.wait()
        x.add_(a).add_(b).div_(3)
    seconds = time.perf_counter() - begun
    dist.barrier()
    return seconds / rounds


def gloo(dim, rounds):
    with tempfile.TemporaryDirectory() as folder, multiprocessing.get_context("fork").Pool(NODES) as pool:
        return max(pool.starmap(gloo_node, [(rank, f"{folder}/store", dim, rounds) for rank in range(NODES)], 1))


def slowest_node(*command):
    return max(map(float, subprocess.check_output([str(word) for word in command]).split()))


def mpi(dim, rounds):
    options = "--allow-run-as-root --oversubscribe --mca pml ob1 --mca btl tcp,self --mca btl_tcp_if_include lo"
    return slowest_node("mpirun", *options.split(), "-n", NODES, "bench/peers_mpi", dim, rounds)


def swarm(name, dim, rounds, sleep=0):
    method, compressor, security = SWARMS[name]
    keys = "method", method, "compressor", compressor, "security", security
    return slowest_node("bench/peers_ring", NODES, dim, rounds, sleep, *keys)


def turn(cases, dim, rounds):
    """Returns the seconds of a round and its yardstick for each case."""
    yardstick, results = gloo(dim, rounds), {}
    for name in cases:
        if name == "overlap":
            exchange = results["dense"][0] if "dense" in results else swarm("dense", dim, rounds)
            results[name] = swarm("dense", dim, rounds, exchange), exchange
        else:
            results[name] = mpi(dim, rounds) if name == "mpi" else swarm(name, dim, rounds), yardstick
    return results


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--entries", type=float, nargs="+", default=[1e5, 1e6, 1e7, 2.5e7])
    parser.add_argument("--cases", choices=CASES, nargs="+", default=CASES)
    parser.add_argument("--turns", type=int, default=3)
    parser.add_argument("--rounds", type=int, help="default: 6 to 160, by the number of entries")
    args = parser.parse_args()
    os.environ["GLOO_SOCKET_IFNAME"] = "lo"
    if "mpi" in args.cases:
        subprocess.check_call(
            ["mpicc", "-O3", "-o", "bench/peers_mpi", pathlib.Path(__file__).with_name("peers_mpi.c")]
        )
    for dim in map(int, args.entries):
        turns = [turn(args.cases, dim, args.rounds or max(6, min(160, 32_000_000 // dim))) for _ in range(args.turns)]
        for name in args.cases:
            _, seconds, yardstick = statistics.median_high((t[name][0] / t[name][1], *t[name]) for t in turns)
            print("row", "peers", name, f"{dim} f32", f"{seconds:.4g}", "s", f"{yardstick:.4g}", sep="\t", flush=True)


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"peers.py: {error}")
