#!/usr/bin/env python3
"""Usage: [ROWS=30000] read_speed.py P2POPT...

Prints the MB of text that each program, and pandas or scikit-learn, reads in a CPU second.
"""
import functools
import os
import resource
import subprocess
import sys
import tempfile

import numpy as np
import pandas as pd
from sklearn.datasets import dump_svmlight_file, load_svmlight_file


def cpu_time():
    return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))


def speed(path, read):
    times = []
    for _ in range(3):
        start = cpu_time()
        read(path)
        times.append(cpu_time() - start)
    return f"{os.path.getsize(path) / 1e6 / min(times):.0f}"


def read_by(program, path):
    # The problem refuses the data after they are read, so the time is that of the reading.
    result = subprocess.run([program, "reference", "-p", "quadratic", "-d", path], capture_output=True, text=True)
    assert "generates its own data" in result.stderr, result.stderr


with tempfile.TemporaryDirectory() as folder:
    table = np.random.default_rng(1).normal(size=(int(os.environ.get("ROWS", 30000)), 50))
    np.savetxt(f"{folder}/6-digits.csv", table, "%.6g", ",")
    np.savetxt(f"{folder}/blanks.csv", table, "%.6g", " ")
    np.savetxt(f"{folder}/17-digits.csv", table[: len(table) // 2], "%.17g", ",")
    np.savetxt(f"{folder}/integers.csv", np.maximum(0, 99 * np.tile(table, 2)), "%d", ",")
    dump_svmlight_file(
        np.maximum(0, np.round(64 * table) / 64), np.sign(table[:, 0]), f"{folder}/sparse.svm", zero_based=False
    )
    for name in sorted(os.listdir(folder)):
        path = f"{folder}/{name}"
        read_csv = functools.partial(pd.read_csv, sep=" " if "blanks" in name else ",")
        other, read = ("pandas", read_csv) if name.endswith(".csv") else ("scikit-learn", load_svmlight_file)
        print(name, *(f"{p} {speed(path, lambda f: read_by(p, f))}" for p in sys.argv[1:]), other, speed(path, read))
