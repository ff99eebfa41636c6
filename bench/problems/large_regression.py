#!/usr/bin/env python3
"""Usage: large_regression.py P2POPT [ROWS]

Eight sites fit a logistic regression with 50 columns, and ROWS rows in all (default: a million). The yardstick is pandas
with statsmodels on the pooled file, without the time of their import. Prints rows for run-bench.sh.
"""
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import numpy as np
import pandas as pd
from statsmodels.api import Logit, add_constant

SITES, COLUMNS = 8, 50


def write_tables(work: Path, rows: int) -> None:
    random = np.random.default_rng(1)
    weights = random.normal(size=COLUMNS) / 5
    header = ",".join(f"x{k}" for k in range(COLUMNS)) + ",y\n"
    with open(work / "pooled.csv", "w") as pooled:
        pooled.write(header)
        for site in range(SITES):
            X = random.normal(site / 20, size=(rows // SITES, COLUMNS))
            y = random.logistic(size=len(X)) < X @ weights
            text = "".join(("%.6g," * COLUMNS + "%d\n") % (*row, label) for row, label in zip(X.tolist(), y.tolist()))
            (work / str(site)).mkdir()
            (work / str(site) / "table.csv").write_text(header + text)
            pooled.write(text)


def run_sites(tool: str, work: Path) -> tuple[float, float]:
    """Return the CPU seconds of all nodes, and the largest peak of a node in bytes. GNU time measures each process."""
    init = f"init --nodes {SITES} --output swarm --shard own --problem logistic --data csv:label=y,scale=standard:table.csv"
    subprocess.run([tool, *init.split()], cwd=work, check=True, capture_output=True)
    description = work / "swarm/swarm.yaml"
    description.write_text(description.read_text().replace("tcp://127.0.0.1:", f"ipc://{work}/port"))
    node = (
        "node --swarm ../swarm/swarm.yaml --rank {0} --key ../swarm/node-{0}.cert_secret --output . --log log"
        " --allow-disclosure"
    )
    measure = ["time", "--format=%U %S %M", "--output=usage", tool]
    nodes = [
        subprocess.Popen(measure + node.format(site).split(), cwd=work / str(site), stdout=subprocess.DEVNULL)
        for site in range(SITES)
    ]
    if any([process.wait() for process in nodes]):
        sys.exit((work / "0/log").read_text())
    usage = np.array([np.loadtxt(work / str(site) / "usage") for site in range(SITES)])
    return usage[:, :2].sum(), 1024 * usage[:, 2].max()


def run_pooled(work: Path) -> tuple[float, np.ndarray]:
    begun = time.process_time()
    table = pd.read_csv(work / "pooled.csv")
    labels = table.pop("y")
    estimates = Logit(labels, add_constant(table)).fit(disp=False).params
    return time.process_time() - begun, estimates.values


def main(tool: str, rows: int = 10**6) -> None:
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        write_tables(work, rows)
        seconds, peak = run_sites(os.path.abspath(tool), work)
        yardstick, estimates = run_pooled(work)
        model = json.loads((work / "0/model.json").read_text())
    np.testing.assert_allclose([term["estimate"] for term in model["statistics"]["terms"]], estimates, atol=1e-8)
    size, table = f"{rows} x {COLUMNS}", rows // SITES * (COLUMNS + 1) * 8
    print(f"row\tregression\tCPU of {SITES} sites, against statsmodels\t{size}\t{seconds:.3g}\ts\t{yardstick:.3g}\t0")
    print(f"row\tregression\tpeak of a node, against its table\t{size}\t{peak / 1e6:.3g}\tMB\t{table / 1e6:.3g}\t0")
    print(f"row\tregression\trounds\t{size}\t{model['rounds']}\trounds\t0\t0")


if __name__ == "__main__":
    main(sys.argv[1], *map(int, sys.argv[2:]))
