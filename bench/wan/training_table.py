#!/usr/bin/python3
"""Prints the table of doc/PERFORMANCE.md that compares the training of train.py with DDP and PowerSGD on real TCP.

Run it as root in the build folder. Each cell has the medians of three seeds.
"""
import argparse
import math
from typing import Any

import table  # before NumPy, whose threads it limits
import network

CONTENDERS = {
    "`DataParallel`": "p2popt-dp",
    "`Optimizer`, every 16 steps": "p2popt-opt every=16",
    "DDP": "ddp",
    "PowerSGD, rank 1": "powersgd rank=1",
    "PowerSGD, rank 4": "powersgd rank=4",
    "FedAvg, every 16 steps": "fedavg every=16",
}
PROFILES = ["dsl", "ocean", "cell"]  # on radio, DDP would take two hours
LIMIT = 900  # seconds


def cell(runs: list[dict[str, Any]]) -> str:
    seconds = table.median(runs, "seconds")
    return "unfinished" if math.isinf(seconds) else f"{seconds:.0f}" + "†" * sum(not run["ok"] for run in runs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--profiles", nargs="+", default=PROFILES, choices=network.PROFILES)
    parser.add_argument("--steps", type=int, default=192)
    args = table.parse(parser)

    def commands(profile: str, words: str) -> list[str]:
        run = f"{profile} mlp {words} steps={args.steps}"
        return [f"{run} seed={seed} --seed {seed} --limit {LIMIT}" for seed in range(1, args.seeds + 1)]

    wanted = [run for words in CONTENDERS.values() for profile in args.profiles for run in commands(profile, words)]
    results = table.measure_all(wanted, args.jobs, args.results)
    print(
        "| training |", " | ".join(args.profiles), "| MB | accuracy |\n| --- |" + " --: |" * (len(args.profiles) + 2)
    )
    for name, words in CONTENDERS.items():
        groups = [[results[run] for run in commands(profile, words)] for profile in args.profiles]
        traffic, accuracy = table.median(groups[0], "kB") / 1000, 100 * table.median(groups[0], "accuracy")
        print(f"| {name} |", " | ".join(map(cell, groups)), f"| {traffic:.2g} | {accuracy:.1f} |")
    print(f"\nSeconds, and the traffic and accuracy on {args.profiles[0]}. † marks a seed that failed.")


if __name__ == "__main__":
    main()
