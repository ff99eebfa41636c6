"""A built-in network standardises raw columns inside the model, and its predictions take the original units."""

import contextlib
import os
import subprocess

import numpy as np
import pytest
from processes import PATIENCE, free_ports
from stored import command, succeed

import p2popt

SCORES = np.random.default_rng(0).normal(size=(1500, 3))
LABELS = 1 * (SCORES[:, 1] * SCORES[:, 2] + SCORES[:, 0] / 2 > 0)
TRAIN, TEST = slice(1000), slice(1000, None)
NETWORK = "mlp:hidden=16"
# On the scores themselves, the network reaches about 0.97. Without the product of two columns, it stays below 0.8.
ACCURACY = 0.93
TABLES = {
    "an income": SCORES * [20000, 1, 1] + [55000, 0, 0],
    "a year": SCORES * [1, 5, 1] + [0, 2010, 0],
    "a small column": SCORES * [1, 1e-3, 1],
    "all small": SCORES * 1e-6,
    "mixed": SCORES * [20000, 1e-3, 100] + [55000, 0, 1.7e9],
}
MIXED = TABLES["mixed"]


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def fit(table, nodes=2, rounds=60, **settings):
    return p2popt.fit(table[TRAIN], LABELS[TRAIN], NETWORK, nodes, rounds=rounds, **settings)


def accuracy(model, table):
    return np.mean(model.predict(table[TEST]) == LABELS[TEST])


def write(path, rows):
    with open(path, "w") as file:
        if path.endswith(".csv"):
            file.write("y,a,b,c\n")
        for (a, b, c), y in zip(MIXED[rows], LABELS[rows]):
            file.write(f"{y},{a},{b},{c}\n" if path.endswith(".csv") else f"{y} 1:{a} 2:{b} 3:{c}\n")


@pytest.mark.parametrize("name", TABLES)
def test_fit_accepts_raw_columns(name):
    result = fit(TABLES[name])
    assert result.verdict.success and accuracy(result.model, TABLES[name]) > ACCURACY


@pytest.mark.parametrize("name", TABLES)
def test_fit_accepts_raw_columns_in_a_sparse_matrix(name):
    result = fit(pytest.importorskip("scipy.sparse").csr_matrix(TABLES[name]))
    assert result.verdict.success and accuracy(result.model, TABLES[name]) > ACCURACY


@pytest.mark.parametrize(
    "settings",
    [
        {"dtype": "f32"},
        {"method": "adam:step=0.02", "topology": "star", "batch": 32, "rounds": 300},
        {"max_byzantine": 1, "nodes": 4, "rounds": 300},
    ],
)
def test_other_settings_accept_them_too(settings):
    assert accuracy(fit(MIXED, **settings).model, MIXED) > ACCURACY


def test_the_command_accepts_them():
    write("t.csv", TRAIN)
    succeed(f"run --nodes 2 --transport sim --data csv:label=y:t.csv --problem {NETWORK} --rounds 60 --output out")
    assert accuracy(p2popt.load_model("out/model.json"), MIXED) > ACCURACY


@pytest.mark.slow
@pytest.mark.parametrize("data", ["csv:label=y:t.csv", "libsvm:t.svm"])
@pytest.mark.parametrize("method", ["--rounds 60", "--method adam:step=0.02 --batch 32 --rounds 300"])
def test_sites_with_their_own_files_agree_on_the_scaling(data, method):
    """Each site has one half of the range of the first column, so its own mean and spread would not do."""
    endpoints = f"--nodes 2 --host 127.0.0.1,127.0.0.2 --port-base {free_ports(1)[0]}"
    succeed(f"init {endpoints} --data {data} --shard own --problem {NETWORK} {method} --output s")
    with contextlib.ExitStack() as stack:
        sites = []
        for rank, rows in enumerate(np.array_split(np.argsort(MIXED[TRAIN, 0]), 2)):
            os.mkdir(f"site-{rank}")
            write(f"site-{rank}/{data.split(':')[-1]}", rows)
            line = f"node --swarm ../s/swarm.yaml --key ../s/node-{rank}.cert_secret --allow-disclosure --output out {data}"
            sites.append(subprocess.Popen([os.environ["P2POPT"], *line.split()], cwd=f"site-{rank}"))
            stack.callback(sites[-1].kill)
        assert [site.wait(PATIENCE) for site in sites] == [0, 0]
    assert accuracy(p2popt.load_model("site-1/out/model.json"), MIXED) > ACCURACY


def test_a_warm_start_keeps_the_predictions_on_rows_with_another_scaling():
    model = fit(MIXED).model
    other = MIXED * [4, 4, 1]
    again = fit(other, rounds=1, start=model, method="sgd:step=1e-12", topology="star", tolerance=0).model
    assert again.predict_proba(MIXED) == pytest.approx(model.predict_proba(MIXED), abs=1e-6)


def pixels():
    """The last columns are like the border of an image, which is faint and mostly blank."""
    random = np.random.default_rng(1)
    return random.random((1500, 40)) * (random.random((1500, 40)) < np.geomspace(1, 0.01, 40)) ** 2 * 0.3


@pytest.mark.parametrize("table", [SCORES, 1.0 * (SCORES > 2), pixels()], ids=["scores", "indicators", "pixels"])
def test_columns_of_order_1_are_left_alone(table):
    np.savetxt("t.csv", np.c_[LABELS, table], delimiter=",")
    options = f"--nodes 2 --transport sim --problem {NETWORK} --rounds 2 --output out"
    command(f"run --data csv:label=1:t.csv {options}")
    weights = np.load("out/model.npz")["W1"].ravel()
    assert np.array_equal(weights, np.load("out/solution.npy").ravel()[: weights.size])


def test_a_constraint_on_the_weights_of_raw_columns_is_refused():
    with pytest.raises(p2popt.InvalidArgument, match="expected columns of order 1"):
        fit(MIXED, method="acold:prox=ball:r=10", batch=16)
