#!/usr/bin/python3
"""Prints the table of doc/PERFORMANCE.md that compares p2popt with its competitors on real TCP.

Run it as root in the build folder. Each cell is the median of three seeds. Several runs take place at once.
"""
import argparse
import json
import math
import multiprocessing
import random
import statistics
import sys
from pathlib import Path

import run  # before NumPy, whose threads it limits
import network
import regression

TUNED = "dtype=float32 memory=100"
CONTENDERS = {
    "default": "p2popt",
    "tree-lbfgs": "p2popt method=tree-lbfgs",
    "gloo": "gloo",
    "gloo, tuned": f"gloo sum=all-to-all {TUNED}",
    "MPI": f"mpi {TUNED}",
    "sockets": "sockets dtype=int8 memory=100",
    "default, simulated": "sim",
    "tree-lbfgs, simulated": "sim method=tree-lbfgs",
}
STABLE = [f"{profile} {data}" for profile in network.PROFILES for data in regression.PROBLEMS]
FAULTY = "cell digits"
# The options of run.py, the timeout in seconds that suited gloo best, and those that can take part. An MPI
# job cannot restart or reach a site behind NAT, and the competitors have no way to find a listening site's new address.
RESTARTING = ["default", "tree-lbfgs", "gloo, tuned", "sockets"]
SOCKETS_TIMEOUT = 10  # its restart is so cheap that this beat 40 and 300 s
FAULTS = {
    "random outages": ("--outages 10", 300, [*RESTARTING, "MPI"]),
    "outage of 30 s": ("--event 4:down:2 --event 34:up:2", 40, [*RESTARTING, "MPI"]),
    "killed for 10 s": ("--event 4:kill:2 --event 14:start:2", 40, RESTARTING),
    "NAT expires in an outage": ("--nat 3:20 --event 4:down:3 --event 34:up:3", 10, RESTARTING),
    "NAT changes its address": ("--nat 3:20 --event 4:move:3", 10, RESTARTING),
    "site changes its address": ("--event 4:move:2", 10, RESTARTING[:2]),
}
# The runs of these contenders take minutes, nearly all of it waiting. The others are short, or poll, as MPI does, and
# a crowd of them doubles their times on two cores.
SLOW = {"gloo", "ddp", "powersgd", "p2popt-dp"}
SLOW_JOBS_FACTOR = 4


def commands():
    """Map each row and column of the table to the arguments of run.py."""
    cells = {(row, column): f"{row} {words}" for row in STABLE for column, words in CONTENDERS.items()}
    for row, (events, timeout, columns) in FAULTS.items():
        for column in columns:
            seconds = {"gloo, tuned": timeout, "sockets": SOCKETS_TIMEOUT}.get(column)
            option = f" timeout={seconds}" if seconds else ""
            cells[row, column] = f"{FAULTY} {CONTENDERS[column]}{option} {events}"
    return cells


def measure(command):
    return {"command": command, **run.measure(run.parse(command.split()))}


def contender(command: str) -> str:
    return command.split()[2]


def measure_all(wanted, jobs, path):
    """Return the result of each command. Those that the file already has are not repeated."""
    results = {r["command"]: r for r in map(json.loads, path.read_text().splitlines())} if path.exists() else {}
    missing = [command for command in wanted if command not in results]
    random.Random(0).shuffle(missing)  # the runs on fast links compute most, and must not coincide
    for data in regression.PROBLEMS:  # the workers inherit the data and the imports
        regression.load(data, 4)
    if "gloo" in map(contender, missing):
        import torch.distributed  # noqa: F401
    if any(" mlp " in command for command in missing):
        import train

        train.load()
    slow = [command for command in missing if contender(command) in SLOW]
    short = sorted((command for command in missing if command not in slow), key=contender)  # groups the MPI runs
    for group, workers in (short, jobs), (slow, SLOW_JOBS_FACTOR * jobs):
        with multiprocessing.Pool(workers, maxtasksperchild=1) as pool, path.open("a") as file:
            for result in pool.imap_unordered(measure, group):
                results[result["command"]] = result
                print(json.dumps(result), file=file, flush=True)
    return results


def median(runs, key):
    return statistics.median(r[key] if r["ok"] else math.inf for r in runs)


def cell(runs):
    if not runs:
        return ""
    seconds, failures = median(runs, "seconds"), sum(not r["ok"] for r in runs)
    if math.isinf(seconds):
        return "unfinished"
    return f"{seconds:.{int(seconds < 9.95)}f} / {median(runs, 'kB'):.0f}" + "†" * failures


def print_table(runs, columns):
    print("| scenario |", " | ".join(columns), "|\n| --- |" + " --: |" * len(columns))
    for row in dict.fromkeys(row for row, _ in runs):
        print(f"| {row} |", " | ".join(cell(runs.get((row, column))) for column in columns), "|")
    print("\nSeconds / kB sent per site. † marks a seed that failed or took over 300 s.")
    pairs = [
        (ours, other) for ours in ("default", "tree-lbfgs") for other in ("sockets", "MPI", f"{ours}, simulated")
    ]
    for pair in pairs:
        rows = [row for row in STABLE if all((row, column) in runs for column in pair)]
        ratios = [median(runs[row, pair[0]], "seconds") / median(runs[row, pair[1]], "seconds") for row in rows]
        if ratios:
            mean = statistics.geometric_mean(ratios)
            print(f"{pair[0]} / {pair[1]}: {mean:.2f} in the geometric mean, {min(ratios):.2f} to {max(ratios):.2f}")


def parse(parser):
    """Add the options that every table has, and parse the command line."""
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("--jobs", type=int, default=3, help="simultaneous runs; four times as many of the slow ones")
    parser.add_argument(
        "--results", type=Path, default=Path("bench/wan.jsonl"), help="keeps all runs; delete it to measure again"
    )
    args = parser.parse_args()
    if not network.is_available():
        sys.exit(f"{parser.prog}: this needs root, network namespaces and /dev/net/tun")
    return args


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", nargs="+", default=[*STABLE, *FAULTS], choices=[*STABLE, *FAULTS], metavar="ROW")
    parser.add_argument("--columns", nargs="+", default=list(CONTENDERS), choices=CONTENDERS, metavar="COLUMN")
    args = parse(parser)
    seeded = {
        (row, column): [f"{command} --seed {seed + 1}" for seed in range(args.seeds)]
        for (row, column), command in commands().items()
        if row in args.rows and column in args.columns
    }
    results = measure_all(sum(seeded.values(), []), args.jobs, args.results)
    print_table({place: [results[command] for command in group] for place, group in seeded.items()}, args.columns)


if __name__ == "__main__":
    main()
