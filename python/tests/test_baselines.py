"""MoTEF and DeMo on unequal sites, against scipy. tests/golden/momentum has their iterates."""

import os
import subprocess

import numpy as np
import pytest

optimize = pytest.importorskip("scipy.optimize")

LAMBDA = 0.05


@pytest.fixture(scope="module")
def table(tmp_path_factory):
    """Return a table, and the minimiser of its logistic loss. Its sites differ in size, features and coefficients."""
    rng = np.random.default_rng(1)
    site = np.repeat(range(4), [10, 30, 60, 100])
    A = np.round(rng.normal(size=(200, 6)) + 0.5 * rng.normal(size=(4, 6))[site], 3)
    b = np.sign((A * rng.normal(0.5, 1, (4, 6))[site]).sum(1) + rng.logistic(size=200))
    path = tmp_path_factory.mktemp("baselines") / "rows.csv"
    np.savetxt(path, np.c_[site, A, b], "%g", ",", header="site,a,b,c,d,e,f,label", comments="")
    root = optimize.root(
        lambda x: LAMBDA * x - A.T @ (b / (1 + np.exp(b * (A @ x)))) / len(b), np.zeros(6), tol=1e-13
    )
    return path, root.x


def distance(table, output, *options):
    """Run p2popt on the table, and return the largest error of a coefficient."""
    path, optimum = table
    command = [
        os.environ["P2POPT"],
        "run",
        "--transport=sim",
        f"--data=csv:label=label:{path}",
        "--shard=column:site",
    ]
    command += [f"--problem=logistic:lambda={LAMBDA},intercept=no", "--tolerance=0", f"--output={output}"]
    subprocess.run([*command, *options], check=True, timeout=200)
    return np.abs(np.load(output / "solution.npy") - optimum).max()


@pytest.mark.parametrize("compressor", ["auto", "topk:k=1", "sign"])
def test_motef_is_exact_with_automatic_parameters(table, tmp_path, compressor):
    options = ["--method=motef", "--topology=ring", f"--compressor={compressor}", "--rounds=1500", "--tolerance=0"]
    assert distance(table, tmp_path, *options) < 1e-8


def test_demo_comes_near_the_optimum_and_nearer_with_a_falling_step_size(table, tmp_path):
    assert (
        distance(table, tmp_path / "constant", "--method=demo", "--topology=star", "--rounds=1000", "--tolerance=0")
        < 0.03
    )
    assert (
        distance(
            table,
            tmp_path / "cosine",
            "--method=demo:schedule=cosine",
            "--topology=star",
            "--rounds=1000",
            "--tolerance=0",
        )
        < 1e-4
    )
