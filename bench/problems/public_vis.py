#!/usr/bin/python3
"""public_vis.py FOLDER [PROBLEM | SETTING=VALUE]...: variational inequalities and constrained programs in raw units.

FOLDER has the files that public_vi_problems.py names; a problem whose file is missing is skipped. An example of a
setting is second-order=no. The status is 1 if a run says "converged" although its error exceeds 1e-3.
"""

import logging
import os
import sys
import warnings

import numpy as np
import p2popt
from public_vi_problems import PROBLEMS

ACCURACY = 1e-3


def solve(problem, settings):
    """Returns the result, the verdict, and the mean number of bytes that a node has sent."""

    def work(swarm, rank):
        x, f = problem.start.copy(), np.zeros_like(problem.start)
        with p2popt.Node(
            swarm, x, f, kind="variational inequality" if problem.game else "minimisation", **problem.feasible_set
        ) as node:
            while node.next():
                f[:] = problem.operators[rank](x)
        return x, node.verdict

    results = p2popt.simulate(len(problem.operators), **{"rounds": 20000, "tolerance": "auto", **settings}).run(work)
    return *results[0], np.mean([verdict.bytes_sent for _, verdict in results])


def main(folder, *words):
    settings = {key.replace("-", "_"): value for key, value in (word.split("=", 1) for word in words if "=" in word)}
    names = [word for word in words if "=" not in word] or PROBLEMS
    if unknown := set(names) - set(PROBLEMS):
        return f"{unknown.pop()}: expected one of {', '.join(PROBLEMS)}"
    os.chdir(folder)
    rounds, tried, false = [], 0, 0
    print(f"{'problem':16} entries  {'outcome':13} rounds      kB    error")
    for name in names:
        try:
            problem = PROBLEMS[name]()
        except FileNotFoundError as missing:
            print(f"{name:16} skipped: no {missing.filename}")
            continue
        x, verdict, sent = solve(problem, settings)
        error = problem.error(x)
        print(
            f"{name:16} {x.size:7}  {verdict.outcome:13} {verdict.rounds:6} {sent / 1e3:7.0f} {error:8.0e}",
            flush=True,
        )
        tried += 1
        if verdict.outcome == "converged" and error <= ACCURACY:
            rounds.append(verdict.rounds)
        elif verdict.outcome == "converged":
            false += 1
    print(f"{len(rounds)} of {tried} solved, in a median of {np.median(rounds):.0f} rounds; {false} false")
    return int(false > 0)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 1 else __doc__)
