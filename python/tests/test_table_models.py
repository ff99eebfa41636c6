"""The models that the command fits to a CSV file, and what it tells the other sites about that file."""

import json
import os
import subprocess

import numpy as np
import p2popt
import pytest

rng = np.random.default_rng(1)
X = rng.normal(size=(200, 3)) * [10, 5, 0.5] + [20, 10, 1]
NOISE = rng.normal(size=200)
RUN = "run t.csv --label y --transport sim --force --output out"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def tool(arguments):
    return subprocess.run([os.environ["P2POPT"], *arguments.split()], capture_output=True, text=True)


def write(labels, third=X[:, 2], name="c"):
    with open("t.csv", "w") as file:
        file.write(f"a,b,{name},y\n")
        file.writelines(f"{a},{b},{c},{y}\n" for a, b, c, y in zip(X[:, 0], X[:, 1], third, labels))


def coefficients():
    with open("out/model.json") as file:
        model = json.load(file)
    return np.array([model["coefficients"][name] for name in "abc"] + [model["intercept"]])


def test_a_regression_network_does_not_depend_on_the_unit_of_the_label():
    labels, predictions = 110 + X @ [1, -1, 4] + 3 * NOISE, []
    for unit in 1, 2**-24, 2**24:
        write(labels * unit)
        assert tool(f"{RUN} --problem mlp:hidden=8,loss=squares --rounds 100").returncode == 0
        predictions.append(np.array(tool("predict --model out t.csv").stdout.split()[1:], float) / unit)
    assert np.std(predictions[0] - labels) < 4 and np.allclose(predictions, predictions[0], atol=0.5)


def test_a_logistic_lasso_is_checked_and_has_a_free_intercept():
    write(labels := 1 * (X[:, 0] + 10 * NOISE > 30))
    done = tool(f"{RUN} --problem logistic:l1=100")
    assert done.returncode == 0 and "converged" in done.stdout
    assert coefficients() == pytest.approx([0, 0, 0, np.log(labels.mean() / (1 - labels.mean()))], abs=1e-4)


def test_an_unchecked_run_is_not_advised_to_use_its_own_settings():
    write(1 * (X[:, 0] + 10 * NOISE > 30))
    done = tool(f"{RUN} --method acold:prox=l1:lambda=0.01 --tolerance auto --rounds 100")
    assert done.returncode == 1 and "prox" in done.stderr and "to auto" not in done.stdout


def test_a_regression_network_learns_integer_labels():
    """The noise alone gives an RMS error of about 3."""
    write(labels := np.round(110 + X @ [1, -1, 4] + 3 * NOISE))
    assert tool(f"{RUN} --problem mlp:hidden=8,loss=squares").returncode == 0
    predicted = np.array(tool("predict --model out t.csv").stdout.split()[1:], float)
    assert np.sqrt(np.mean((predicted - labels) ** 2)) < 3.6


def test_a_regression_network_refuses_text_labels():
    write(np.where(NOISE > 0, "high", "low"))
    assert "the labels are text" in tool(f"{RUN} --problem mlp:loss=squares").stderr


@pytest.mark.parametrize(
    "method, slope, bound",
    [
        ("acold:prox=(box:lo=0,hi=1)", 0.3, None),
        ("acold:prox=(box:lo=0,hi=1)", 1.05, 1),
        ("cold:prox=orthant", -0.05, 0),
        ("nids:prox=(box:lo=0.1,hi=1)", 0.05, 0.1),
    ],
)
def test_bounds_are_in_the_units_of_the_file(method, slope, bound):
    """`slope` is the true coefficient of column b, and `bound` the bound at which it must end, if any."""
    write(labels := -50 + X @ [0.5, slope, 0.6] + 0.1 * NOISE)
    run = tool(f"{RUN} --json --method {method}")
    assert run.returncode == 0 and json.loads(run.stdout)["verdict"]["outcome"] == "converged"
    rows = np.c_[X, np.ones(200)]
    expected = np.linalg.lstsq(rows, labels, rcond=None)[0]
    if bound is not None:
        expected = np.insert(np.linalg.lstsq(rows[:, [0, 2, 3]], labels - bound * X[:, 1], rcond=None)[0], 1, bound)
    assert coefficients() == pytest.approx(expected, abs=1e-5)


@pytest.mark.parametrize("options", ["ball:r=1", "l1-ball", "simplex", "orthant --problem mlp:loss=squares"])
@pytest.mark.parametrize("command", [RUN, "init t.csv --label y --nodes 3"])
def test_other_sets_need_unscaled_columns(command, options):
    write(NOISE)
    run = tool(f"{command} --method acold:prox={options}")
    assert run.returncode == 2 and "scale=none" in run.stderr.splitlines()[-1]


@pytest.mark.parametrize(
    "problem, labels",
    [
        ("logistic", 1 * (X[:, 0] > 20)),
        ("softmax:lambda=0", np.digitize(X[:, 0], [15, 25])),
        ("softmax:lambda=0", (X[:, 0] > 15) * (1 + (X[:, 1] + 5 * NOISE > 10))),  # only class 0 is separable
    ],
)
@pytest.mark.parametrize("dtype", ["f32", "f64"])
@pytest.mark.slow
def test_separable_data_end_promptly(problem, labels, dtype):
    for seed in range(4):
        with pytest.warns(RuntimeWarning, match="the fit does not exist"):
            fit = p2popt.fit(X, labels, problem, 4, seed=seed, dtype=dtype, rounds=3000)
        assert fit.verdict.outcome == "stationary"


@pytest.mark.parametrize("rounds, method", [(1, "auto"), (1, "acold"), (20, "acold")])
def test_a_small_round_limit_is_named_as_the_cause(rounds, method):
    write(X[:, 0] + NOISE)
    advice = tool(f"{RUN} --rounds {rounds} --method {method}").stdout.partition("slow:")[2]
    assert "round limit" in advice and "step size" not in advice


def dry_run(name, form="--data csv:label=y:t.csv --shard own", options="", people=20):
    """Show what a site would send if each value of the third column has several rows."""
    write(NOISE, [f"P-{k % people}" for k in range(200)], name)
    return dry_run_of_file(f"{form} --problem ridge", options)


def dry_run_of_file(form, options=""):
    assert tool(f"init {form} --nodes 3 --force").returncode == 0
    return tool(f"node --swarm swarm/swarm.yaml --key swarm/node-0.cert_secret --dry-run {options} t.csv")


@pytest.mark.parametrize("name", ["patient_id", "patient_no", "PatientNr", "surname", "Last Name", "contact_e-mail"])
def test_identifiers_stay_at_their_site(name):
    refused = dry_run(name, people=5)
    assert refused.returncode != 0 and "seems to identify people" in refused.stderr
    left_out = dry_run(name, "t.csv --label y")
    assert left_out.returncode == 0 and "P-1" not in left_out.stdout


@pytest.mark.parametrize("option", ["text=patient_no", "use=a/patient_no", "index=no"])
def test_only_the_operator_can_allow_identifiers(option):
    form = f"csv:{option}:t.csv --label y"
    assert "seems to identify people" in dry_run("patient_no", form, "--allow-disclosure --limits none").stderr
    assert dry_run("patient_no", form, "--limits allow-identifiers=yes").returncode == 0


@pytest.mark.parametrize("name", ["diagnosis_code", "ward_no", "drug_name", "outpatient_code"])
def test_the_consent_lists_ordinary_categories(name):
    run = dry_run(name, "t.csv --label y")
    assert run.returncode == 0 and f"category names are sent to all sites for these columns: {name}" in run.stdout


@pytest.mark.parametrize(
    "names, people",
    [
        ("ID_number id_no ID# id2 studyid pt_code phone", 15),
        ("patient# id_patient mrn_no mrn_number patient_id_hash email_addr patient subject_uuid PATNO", 8),
    ],
)
@pytest.mark.slow
def test_identifiers_are_recognised_by_their_words(names, people):
    assert [name for name in names.split() if "identify people" not in dry_run(name, people=people).stderr] == []


@pytest.mark.parametrize("name", ["use_case_code", "pt_code", "type_of_patient", "study_id"])
def test_an_ambiguous_name_may_have_a_few_levels(name):
    assert f"for these columns: {name}" in dry_run(name, "t.csv --label y", people=4).stdout


@pytest.mark.parametrize("name", ["calls_by_phone", "days_since_email", "visits_per_patient", "num_patient", "pt"])
def test_counts_are_features(name):
    write(NOISE, np.arange(200) % 15, name)
    run = tool(RUN)
    assert run.returncode == 0 and "left out" not in run.stderr


def test_telephone_numbers_are_left_out():
    write(NOISE, 5550100 + np.arange(200) % 15, "phone")
    assert 'left out as identifiers: "phone"' in tool(RUN).stderr


@pytest.mark.parametrize(
    "name, levels, is_identifier", [("diagnosis_code", 120, False), ("sample_code", 480, True), ("chart", 120, True)]
)
def test_a_code_may_have_many_levels_if_they_recur(name, levels, is_identifier):
    with open("t.csv", "w") as file:
        file.writelines([f"{name},y\n"] + [f"C{k % levels},{k % 7}\n" for k in range(480)])
    run = dry_run_of_file("--data csv:label=y:t.csv --shard own --problem ridge", "--limits none")
    assert (run.returncode != 0) == ("seems to identify" in run.stderr) == is_identifier


@pytest.mark.parametrize("name, is_identifier", [("patient_id", True), ("calls_by_phone", False)])
def test_numeric_classes_are_categories(name, is_identifier):
    write(NOISE, np.arange(200) % 15, name)
    form = f"--data csv:label={name}:t.csv --shard own --problem softmax"
    run = dry_run_of_file(form)
    assert (run.returncode != 0) == ("seems to identify people" in run.stderr) == is_identifier
    assert f"for these columns: {name}" in dry_run_of_file(form, "--limits allow-identifiers=yes").stdout


def test_a_warm_start_at_an_exact_fit_succeeds():
    write(4 + X @ [3, -1, 2])
    assert tool("run t.csv --label y --transport sim --nodes 2 --output first").returncode == 0
    assert tool(f"{RUN} --nodes 2 --warm-start first/model.json --method choco --rounds 50").returncode == 0


def test_the_loss_includes_the_penalty_of_the_method():
    write(X[:, 0] + NOISE)
    diverging = f"{RUN} --nodes 2 --method nids:step=2.2,prox=l1:lambda=0.001 --rounds 15"
    assert "no better" in tool(diverging).stdout and tool(f"{diverging} --tolerance 0").returncode == 0
    assert tool("run t.csv --label y --transport sim --output first").returncode == 0
    assert (
        "not checked"
        in tool(f"{RUN} --warm-start first/model.json --method nids:prox=l1:lambda=5 --rounds 50").stdout
    )


@pytest.mark.parametrize("offset", [300, 1e3, 3e3, 1e4, 3e4])
@pytest.mark.parametrize("nodes", [2, 3])
def test_huber_finds_labels_far_from_zero(offset, nodes):
    rows = (X - X.mean(0)) / X.std(0)
    fit = p2popt.fit(rows, offset + rows @ [1, -0.6, 0.8] + 0.7 * NOISE, "huber:lambda=0.01", nodes, rounds=2000)
    assert fit.verdict.outcome == "converged" and fit.x == pytest.approx([1, -0.6, 0.8, offset], abs=0.2)
