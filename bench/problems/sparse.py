#!/usr/bin/python3
"""Solves large sparse problems, and easy or dense ones that should not pay much for Newton attempts.

The status is 1 if a run says "converged" although its error exceeds 1e-4.
"""

import argparse
import logging
import os
import sys
import time
import warnings

import numpy as np
from public_vis import solve
from sparse_problems import FAMILIES, GROUPS, PUBLIC, make

ACCURACY, ROUNDS = 1e-4, 6000


class CountedOperator:
    def __init__(self, operator):
        self.operator, self.calls = operator, 0

    def __call__(self, x):
        self.calls += 1
        return self.operator(x)


def measure(name, problem, settings):
    """Prints one row, and returns the verdict and whether the result is accurate."""
    problem.operators = [CountedOperator(operator) for operator in problem.operators]
    start = time.process_time()
    x, verdict, sent = solve(problem, {"rounds": ROUNDS, **settings})
    seconds, error = time.process_time() - start, problem.error(x)
    calls = max(operator.calls for operator in problem.operators)
    remark = getattr(problem, "remark", "")
    costs = f"{verdict.rounds:6} {calls:6} {sent / 1e6:6.1f} {seconds:6.1f}"
    print(f"{name:20} {x.size:7}  {verdict.outcome:13} {costs} {error:7.0e}  {remark}".rstrip(), flush=True)
    return verdict, error <= ACCURACY


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", metavar="FOLDER", help="the public files that sparse_problems.py lists")
    parser.add_argument("words", nargs="*", help="hard, poses, easy, FAMILY[:ARGUMENT]... or SETTING=VALUE")
    options = parser.parse_args()
    pairs = (word.split("=", 1) for word in options.words if "=" in word)
    settings = {key.replace("-", "_"): value for key, value in pairs}
    selection = [word for word in options.words if "=" not in word] or GROUPS
    os.chdir(options.data or ".")
    results = []
    print(f"{'problem':20} entries  {'outcome':13} rounds  calls     MB  CPU s   error")
    for name in (name for word in selection for name in GROUPS.get(word, [word])):
        family = FAMILIES.get(name.split(":")[0])
        if family is None:
            parser.error(f"{name}: expected one of {', '.join([*GROUPS, *FAMILIES])}")
        if family in PUBLIC and not options.data:
            print(f"{name:20} skipped: needs --data")
            continue
        try:
            results.append(measure(name, make(name), settings))
        except FileNotFoundError as missing:
            print(f"{name:20} skipped: no {missing.filename}")
        except RuntimeError as failure:
            print(f"{name:20} skipped: {failure}")
    rounds = [v.rounds for v, accurate in results if accurate and v.outcome in ("converged", "stationary")]
    false = sum(v.outcome == "converged" and not accurate for v, accurate in results)
    print(f"{len(rounds)} of {len(results)} solved, in a median of {np.median(rounds):.0f} rounds; {false} false")
    return int(false > 0)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)
    sys.exit(main())
