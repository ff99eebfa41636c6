"""Under separation, the affected terms have no estimate, whether the rows are on one machine or at several sites."""

import csv
import os
import re
import subprocess

import numpy as np
import pytest

import p2popt

ROWS, SITES = 600, 3
pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


def machines(seed=0):
    """Return the columns of a table with a maximum-likelihood estimate. Only the first site has the type c."""
    random = np.random.default_rng(seed)
    age, load = random.normal(10, 3, ROWS).round(2), random.normal(0, 1, ROWS).round(2)
    kind = np.where(np.arange(ROWS) < 30, "c", random.choice(["a", "b"], ROWS))
    failed = random.random(ROWS) < 1 / (1 + np.exp((10 - age) / 3 - load))
    return {"type": kind, "age": age, "load": load, "y": 1 * failed}


def flagged(t):
    """A numeric column of zeros and ones, which is standardised, marks 12 machines that have all failed."""
    flag = 1 * (np.arange(ROWS) < 12)
    return {"flag": flag, "y": t["y"] | flag}


def stepped(t):
    """The label follows from the level unless that is 0. The levels -1 and 1 are equally frequent."""
    level = np.arange(ROWS) % 3 - 1
    return {"level": level, "y": np.where(level == 0, t["y"], level > 0)}


def with_outlier(t):
    """A machine that has failed has a code for a missing value as its load."""
    return {"load": np.where(np.arange(ROWS) == t["y"].argmax(), 999999, t["load"])}


# The changed columns, the terms that are then separated, and those that are collinear.
TABLES = {
    "plain": (lambda t: {}, [], []),
    "level": (lambda t: {"y": t["y"] | (t["type"] == "c")}, ["type=c"], []),
    "reference": (lambda t: {"y": t["y"] | (t["type"] == "a")}, ["(intercept)", "type=b", "type=c"], []),
    "flag": (flagged, ["flag"], []),
    "balanced": (stepped, ["level"], []),
    "complete": (lambda t: {"y": 1 * (t["age"] > 9.005)}, ["(intercept)", "type=b", "type=c", "age", "load"], []),
    "outlier": (with_outlier, [], []),
    "collinear": (lambda t: {"months": 12 * t["age"], **with_outlier(t)}, [], ["months"]),
    "both": (lambda t: {"months": 12 * t["age"], "y": t["y"] | (t["type"] == "c")}, ["type=c"], ["months"]),
}


def table_of(name):
    t = machines()
    return {**t, **TABLES[name][0](t)}


def write(path, t, rows=slice(None)):
    with open(path, "w", newline="") as file:
        csv.writer(file).writerows([list(t), *zip(*(column[rows] for column in t.values()))])


def start(words, folder="."):
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    return subprocess.Popen([os.environ["P2POPT"], *words.split()], cwd=folder, **pipes)


def output_of(process):
    text = process.communicate(timeout=200)[0]
    assert process.returncode == 0, text
    return text


def run_here(t, options=""):
    """Return the folder of the model and the messages, in a list like that of `run_at_sites`."""
    write("t.csv", t)
    return [("out", output_of(start(f"run t.csv --label y --nodes {SITES} --transport sim --output out {options}")))]


def run_at_sites(t, options="--problem logistic"):
    output_of(start(f"init --nodes {SITES} --output s --shard own --data csv:label=y,scale=standard:t.csv {options}"))
    with open("s/swarm.yaml") as file, open("swarm.yaml", "w") as local:
        local.write(re.sub(r"tcp://127.0.0.1:(\d+)", r"ipc://../\1", file.read()))
    for site, rows in enumerate(np.split(np.arange(len(t["y"])), SITES)):
        os.mkdir(str(site))
        write(f"{site}/t.csv", t, rows)
    node = (
        "node t.csv --swarm ../swarm.yaml --rank {0} --key ../s/node-{0}.cert_secret --output out --allow-disclosure"
    )
    nodes = [start(node.format(site), str(site)) for site in range(SITES)]
    return [(f"{site}/out", output_of(process)) for site, process in enumerate(nodes)]


def assert_reported(results, separated, collinear=()):
    for folder, text in results:
        table = p2popt.load_model(folder).statistics
        with open(f"{folder}/coefficients.csv") as file:
            empty = [row["term"] for row in csv.DictReader(file) if row["estimate"] == row["ratio"] == ""]
        assert empty == [name for name, term in table.terms.items() if np.isnan(term.estimate)]
        assert sorted(empty) == sorted([*separated, *collinear]), text
        assert all(re.search(rf"^{re.escape(name)} +no estimate$", text, re.M) for name in empty)
        assert ("not exist" in text) == bool(separated), text
        reasons = [caveat.split("(separation): ")[1] for caveat in table.caveats if "(separation)" in caveat]
        assert reasons == [", ".join(separated)] * bool(separated)


@pytest.mark.parametrize("run", [run_here, run_at_sites])
@pytest.mark.parametrize("name", TABLES)
def test_exactly_the_affected_terms_have_no_estimate(name, run):
    assert_reported(run(table_of(name)), *TABLES[name][1:])


@pytest.mark.parametrize("run", [run_here, run_at_sites])
def test_a_level_without_any_count_has_no_rate_ratio(run):
    t = machines()
    t["y"] = np.random.default_rng(1).poisson(np.exp(0.3 * t["load"] + 1)) * (t["type"] != "c")
    assert_reported(run(t, "--problem poisson"), ["type=c"])


@pytest.mark.parametrize("run", [run_here, run_at_sites])
@pytest.mark.parametrize("name", ["level", "reference", "complete", "both"])
def test_non_negative_coefficients_can_still_tend_to_infinity(name, run):
    """The bounds prevent the separation of the reference level, and they keep collinear terms from being merged."""
    results = run(table_of(name), "--problem logistic --method acold:prox=orthant")
    assert_reported(results, TABLES[name][1] if name != "reference" else [])


def test_a_loose_tolerance_does_not_hide_a_separation():
    assert_reported(run_here(table_of("level"), "--method acold --tolerance 1e-3"), ["type=c"])


def test_the_other_terms_are_those_of_the_remaining_rows_and_the_model_still_predicts():
    t = table_of("flag")
    X, others = np.column_stack([t["age"], t["load"], t["flag"]]), t["flag"] == 0
    with pytest.warns(RuntimeWarning, match="the fit does not exist"):
        model = p2popt.fit(X, t["y"], "logistic", SITES).model
    limit = p2popt.fit(X[others, :2], t["y"][others], "logistic", SITES, tolerance=1e-14).model
    estimates = [[term.estimate for term in m.statistics.terms.values()] for m in (model, limit)]
    assert estimates[0] == pytest.approx([*estimates[1], np.nan], rel=1e-5, nan_ok=True)
    assert (model.predict(X[~others]) == 1).all()
