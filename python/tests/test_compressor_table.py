"""Runs each pair that the table "By method" of p2popt-compressors(7) recommends."""

import json
import os
import re
import subprocess
from pathlib import Path

import numpy as np
import pytest

import p2popt

MANUAL = Path(os.environ["SRCDIR"]) / "man"
SMOOTH = ["--nodes 4 --data sample:heart", "--nodes 6 --problem quadratic:dim=100"]
ROBUST = "--data sample:breast-cancer --shard shuffled --problem ridge --max-byzantine 1"
# The options of `p2popt run` for each method, or the numbers of resources and consumers for admm.
PROBLEMS = {
    "acold": SMOOTH,
    "cold": SMOOTH,
    "cold-vi": ["--nodes 4 --problem matrix-game", "--nodes 6 --problem quadratic-game:dim=200"],
    "newton-tracking": SMOOTH,
    "byz-ef21": [f"--nodes 6 {ROBUST}"],
    "robust-choco": [f"--nodes 9 --topology torus {ROBUST}"],
    "admm": [(24, 6), (200, 4)],
}


def read_table(page, heading):
    """Return the first table under the heading as {first cell: {column name: cell}}."""
    text = re.search(rf"^\.Ss {heading}\n.*?^\.El", (MANUAL / page).read_text(), re.M | re.S)[0]
    header, *rows = (line.split(" Ta ") for line in re.findall(r"^\.It (.*)", text.replace("Sy ", ""), re.M))
    return {row[0]: dict(zip(header[1:], row[1:], strict=True)) for row in rows}


TABLE = read_table("p2popt-compressors.7", "By method")


def run(method, compressor, options):
    command = [os.environ["P2POPT"], "run", "--transport", "sim", "--json", *options.split()]
    return subprocess.run([*command, "--method", method, "--compressor", compressor], capture_output=True, text=True)


def share_resources(compressor, resources, consumers):
    rng = np.random.default_rng(resources)

    def consumer():
        wish, curvature = rng.uniform(3, 10, resources), rng.uniform(0.5, 5, resources)
        return p2popt.CoupledProblem(
            resources, lambda w, t: (curvature * wish + w * t) / (curvature + w), share=[4] * resources
        )

    return p2popt.solve_coupled([consumer() for _ in range(consumers)], compressor=compressor)[0].verdict


def rounds_to_succeed(method, compressor, problem):
    if method == "admm":
        verdict = share_resources(compressor, *problem)
        assert verdict.success, compressor
        return verdict.rounds
    result = run(method, compressor, problem)
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)["rounds"]


def test_the_table_has_the_recommended_methods():
    assert list(TABLE) == list(read_table("p2popt-methods.7", "Recommended methods"))


@pytest.mark.parametrize("method", [method for method, row in TABLE.items() if "yes" in row.values()])
def test_a_recommended_compressor_needs_at_most_twice_the_rounds_of_the_default(method):
    recommended = [compressor for compressor, cell in TABLE[method].items() if cell == "yes"]
    for problem in PROBLEMS[method]:
        rounds = {compressor: rounds_to_succeed(method, compressor, problem) for compressor in recommended}
        assert max(rounds.values()) <= 2 * rounds["qinf"], (problem, rounds)


@pytest.mark.parametrize("method", ["gossip-lbfgs", "tree-lbfgs"])
def test_lbfgs_accepts_no_compressor(method):
    for compressor in TABLE["gossip-lbfgs"]:
        assert "always uses its own compression" in run(method, compressor, SMOOTH[0]).stderr
