"""Usage: regressions_loop.py DIM ROUNDS METHOD COMPRESSOR

A training loop with a cheap noisy gradient on three simulated nodes. Prints JSON for regressions.py.
"""
import json
import sys
import time

import numpy as np
import p2popt

NODES = 3


def main(dim: int, rounds: int, method: str, compressor: str) -> None:
    noise = np.random.default_rng(0).standard_normal(dim + NODES * (rounds + 1), "f4")
    clock = {}  # the CPU time at which the first node reached each round

    def train(swarm, rank):
        x, g = np.ones(dim, "f4"), np.zeros(dim, "f4")
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                np.subtract(x, noise[NODES * node.round + rank :][:dim], out=g)
                clock.setdefault(node.round, time.process_time())
            return node.round, node.report.bytes_sent

    with p2popt.simulate(NODES, method=method, compressor=compressor, rounds=rounds) as simulation:
        completed, sent = zip(*simulation.run(train))
    half, margin = rounds // 2, max(1, rounds // 40)  # the margin excludes start-up and shutdown
    early, late = (clock[first + half - margin] - clock[first + margin] for first in (0, half))
    print(json.dumps({"rounds": max(completed), "bytes_per_node": np.mean(sent), "late / early CPU": late / early}))


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), *sys.argv[3:])
