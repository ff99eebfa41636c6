"""load_model gives the numbers of p2popt predict, and the tool reads the models of solve."""

import io
import json
import os
import subprocess

import numpy as np
import pytest
from numpy.testing import assert_allclose, assert_array_equal

import p2popt

pandas = pytest.importorskip("pandas")
RANDOM = np.random.default_rng(1)
X = RANDOM.normal(size=(60, 3))
Y = X @ [1, -2, 3] + RANDOM.normal(size=60)
TABLE = pandas.DataFrame({"age": 50 + 10 * X[:, 0], 'town, "near"': np.where(X[:, 1] > 0, "Köln", "Ulm, Donau")})
TABLE["dose"] = np.where(np.arange(60) % 7 == 0, np.nan, X[:, 2])
LABELS = {"value": Y, "two": np.where(Y > 0, "no", "yes"), "three": np.digitize(Y, [-1, 1]) + 1}


def tool(*arguments):
    return subprocess.run([os.environ["P2POPT"], *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout


def train(problem, labels):
    TABLE.assign(y=LABELS[labels]).to_csv("rows.csv", index=False)
    data = "--data=csv:label=y,scale=standard,missing=mean:rows.csv"
    tool(
        "run",
        "--nodes=2",
        "--transport=sim",
        "--rounds=20",
        "--tolerance=0",
        f"--problem={problem}",
        data,
        "--output=out",
        "--force",
    )
    return p2popt.load_model("out")


def predicted_by_tool(model, rows):
    return pandas.read_csv(io.StringIO(tool("predict", "--model", model, rows)))


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "problem, labels",
    [("ridge:intercept=yes", "value"), ("logistic", "two"), ("softmax", "three"), ("svm", "two"), ("mlp", "three")],
)
def test_files_frames_and_arrays_give_the_numbers_of_the_tool(problem, labels):
    model, theirs = train(problem, labels), predicted_by_tool("out/model.json", "rows.csv")
    assert (model.columns, model.label) == (list(TABLE), "y")
    for rows in "rows.csv", TABLE.assign(other="text").iloc[:, ::-1], TABLE.to_numpy():
        assert_array_equal(model.scores(rows), model.scores("rows.csv"))
        assert model.predict(rows).tolist() == pytest.approx(theirs["prediction"].tolist(), rel=1e-13)
        if labels == "value" or problem == "svm":
            pytest.raises(p2popt.NotSupported, model.predict_proba, rows)
        else:
            assert_allclose(model.predict_proba(rows), theirs[[f"probability_{c}" for c in model.classes]], 1e-12)


def test_the_coefficients_are_those_of_the_file():
    for model in map(train, ["logistic:intercept=yes", "softmax:intercept=yes"], ["two", "three"]):
        with open("out/model.json") as file:
            stored = json.load(file)
        assert {name: np.array(w).tolist() for name, w in model.coefficients.items()} == stored["coefficients"]
        assert_array_equal(model.intercept, stored["intercept"])
        assert model.classes.tolist() == stored["classes"]


def test_wrong_rows_and_files_raise(caplog):
    model = train("logistic", "two")
    with pytest.raises(p2popt.InvalidArgument, match='^rows: no column "age"'):
        model.predict(TABLE.drop(columns="age"))
    with pytest.raises(p2popt.InvalidArgument, match=r"expected \(n, 3\)"):
        model.predict(np.zeros((2, 4)))
    pytest.raises(OSError, model.predict, "absent.csv")
    pytest.raises(OSError, p2popt.load_model, "absent.json")
    pytest.raises(p2popt.InvalidArgument, p2popt.load_model, "rows.csv")
    model.predict(TABLE.replace("Köln", "Bonn"))
    assert "Bonn" in caplog.text


@pytest.mark.parametrize("problem", ["logistic", "mlp"])
def test_the_tool_applies_the_model_of_solve(problem):
    fit = p2popt.fit(X, Y > 0, problem, nodes=3, rounds=20, tolerance=0)
    fit.model.save("fit.json")
    np.save("rows.npy", X)
    theirs = predicted_by_tool("fit.json", "rows.npy")
    assert_allclose(fit.model.predict_proba(X), theirs[["probability_0", "probability_1"]], 1e-12)
    assert_array_equal(p2popt.load_model("fit.json").scores(X), fit.model.scores(X))
    with open("fit.json") as file:
        stored = json.load(file)
    assert (stored["objective"], stored["rounds"], len(stored["sites"])) == (fit.objective, 20, 3)
    assert (stored["format"], stored["verdict"]["outcome"]) == ("p2popt model 2", "unchecked")


FRAME = pandas.DataFrame({"âge, years": X[:, 0], 7: X[:, 1].astype(np.float32), "smoker": X[:, 2] > 0})


@pytest.mark.parametrize("problem", ["ridge:intercept=yes", "logistic", "mlp"])
def test_the_model_of_a_frame_finds_its_columns_by_name(problem):
    y, array = Y if problem.startswith("ridge") else Y > 0, FRAME.to_numpy(float)
    fit, shuffled = p2popt.fit(FRAME, y, problem, nodes=2, rounds=20, tolerance=0), FRAME.iloc[:, ::-1].assign(
        other="text"
    )
    expected = p2popt.fit(array, y, problem, nodes=2, rounds=20, tolerance=0).model.scores(array)
    fit.model.save("fit.json")
    for model in fit.model, p2popt.load_model("fit.json"):
        assert model.columns == ["âge, years", "7", "smoker"]
        assert_allclose(model.scores(shuffled), expected, 1e-12)
        assert_allclose(model.scores(array), expected, 1e-12)
        with pytest.raises(p2popt.InvalidArgument, match="smoker"):
            model.predict(FRAME.drop(columns="smoker"))
    shuffled.astype({"smoker": int, 7: float}).to_csv("rows.csv", index=False)
    assert_allclose(predicted_by_tool("fit.json", "rows.csv")["prediction"], fit.model.predict(array), 1e-12)


def test_the_columns_of_a_frame_name_the_coefficients():
    assert list(p2popt.fit(FRAME, Y, "ridge", rounds=1, tolerance=0).model.coefficients) == [
        "âge, years",
        "7",
        "smoker",
    ]
    with pytest.raises(p2popt.InvalidArgument, match="2 columns with the name 'a'"):
        p2popt.fit(FRAME.set_axis(["a", "b", "a"], axis=1), Y, "ridge")


def test_an_estimator_refuses_a_frame_in_another_order():
    pytest.importorskip("sklearn")
    from p2popt.sklearn import Ridge

    frame = FRAME.rename(columns=str)
    with pytest.raises(ValueError, match="order"):
        Ridge().fit(frame, Y).predict(frame.iloc[:, ::-1])


def test_booleans_of_pandas_match_the_levels_of_r():
    smokes = np.where(np.arange(60) % 9 == 0, "NA", np.where(X[:, 1] > 0, "TRUE", "FALSE"))
    pandas.DataFrame({"smokes": smokes, "y": Y}).to_csv("rows.csv", index=False)
    tool("reference", "rows.csv", "--label=y", "--output=out")
    model = p2popt.load_model("out")
    assert_allclose(model.predict(pandas.read_csv("rows.csv")), model.predict("rows.csv"))
    assert_allclose(model.predict(pandas.DataFrame({"smokes": X[1:9, 1] > 0})), model.predict("rows.csv")[1:9])
