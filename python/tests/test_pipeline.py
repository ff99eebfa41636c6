"""A model leaves p2popt as a pipeline of scikit-learn, or by the recipe of p2popt-results(5), and predicts as the tool
does. Python predicts the same from memory.
"""

import io
import os
import pickle
import re
import subprocess
import tempfile
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

import p2popt

pandas = pytest.importorskip("pandas")
pytest.importorskip("sklearn")

RANDOM, ROWS = np.random.default_rng(2), 120


def with_gaps(values, gap=""):
    return np.where(RANDOM.random(ROWS) < 0.1, gap, values)


Z = RANDOM.normal(size=ROWS)
TABLE = pandas.DataFrame(
    {
        "town": with_gaps(RANDOM.choice(["Köln", "Ulm", "a=b"], ROWS)),
        "time": 1e6 + 100 * Z,
        "postcode": with_gaps(RANDOM.choice(["9000", "10115", "80331"], ROWS), "NA"),
        "dose": with_gaps(with_gaps(RANDOM.normal(size=ROWS).round(2), "-999")),
        "smokes": with_gaps(RANDOM.choice(["TRUE", "FALSE"], ROWS)),
    }
)
NOISY = Z + RANDOM.normal(size=ROWS)
EXTRA = {"base": RANDOM.normal(size=ROWS) / 4, "years": RANDOM.uniform(1, 3, ROWS), "n": np.full(ROWS, 9)}
LABELS = {
    "value": NOISY,
    "two": np.where(NOISY > 0, "no", "yes"),
    "three": np.array(["low", "Mid", "high"])[np.digitize(NOISY, [-1, 1])],
    "count": np.digitize(NOISY, [-1, 0, 1]),
}
MODELS = [
    ("least-squares", "value", ""),
    ("ridge:lambda=0.1", "value", "offset=base,"),
    ("lasso:lambda=0.01", "value", ""),
    ("logistic", "two", ""),
    ("logistic:positive=no", "two", "offset=base,"),
    ("logistic", "count", "trials=n,"),
    ("poisson", "count", "offset=base,exposure=years,"),
    ("svm", "two", ""),
    ("softmax", "two", ""),
    ("softmax", "three", ""),
    ("mlp", "two", ""),
    ("mlp:act=tanh", "three", ""),
    ("mlp:loss=squares", "value", ""),
]


def tool(*arguments):
    return subprocess.run([os.environ["P2POPT"], *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout


def train(problem, labels, options="", table=TABLE):
    """Write model.json and new.csv, which has unknown levels, and return the model and the tool's predictions."""
    table = table.assign(**{name: values for name, values in EXTRA.items() if f"={name}," in options})
    table.assign(y=LABELS[labels]).to_csv("rows.csv", index=False)
    table.replace({"Ulm": "Bonn", "9000": "12"}).iloc[::2, ::-1].pipe(lambda new: pandas.concat([new, table])).to_csv(
        "new.csv", index=False
    )
    data = f"--data=csv:{options}label=y,text=postcode,na=auto/-999,scale=standard,missing=mean:rows.csv"
    tool(
        "run",
        "-n2",
        "--transport=sim",
        "--rounds=20",
        "--tolerance=0",
        f"--problem={problem}",
        data,
        "--output=.",
        "--force",
    )
    return p2popt.load_model("."), pandas.read_csv(io.StringIO(tool("predict", "--model=model.json", "new.csv")))


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("problem, labels, options", MODELS)
def test_pipelines_and_frames_give_the_numbers_of_the_tool(problem, labels, options, monkeypatch):
    model, theirs = train(problem, labels, options)
    monkeypatch.setattr(tempfile, "tempdir", "absent")
    saved = pickle.dumps(model.to_sklearn())
    assert b"p2popt" not in saved
    frames = pandas.read_csv("new.csv"), pandas.read_csv("new.csv", dtype={"postcode": str, "town": "category"})
    for predictor in model, pickle.loads(saved):
        for frame in frames:
            assert predictor.predict(frame).tolist() == pytest.approx(theirs["prediction"].tolist(), abs=1e-9)
            if any(name.startswith("probability_") for name in theirs):
                classes = model.classes if predictor is model else predictor.classes_
                assert_allclose(
                    predictor.predict_proba(frame), theirs[[f"probability_{c}" for c in classes]], atol=1e-9
                )
    assert hasattr(pickle.loads(saved), "predict_proba") == any(name.startswith("probability_") for name in theirs)


@pytest.mark.parametrize("problem", ["logistic", "mlp"])
def test_a_model_without_names_takes_arrays(problem):
    X = np.column_stack([Z, EXTRA["years"]])
    np.save("rows.npy", np.column_stack([NOISY > 0, X]))
    tool("run", "-n2", "--transport=sim", "--rounds=5", "--tolerance=0", f"-p{problem}", "-drows.npy", "-oout")
    for model in p2popt.load_model("out"), p2popt.fit(X, NOISY > 0, problem, rounds=5, tolerance=0).model:
        assert_allclose(model.to_sklearn().predict_proba(X), model.predict_proba(X), atol=1e-12)


def test_a_model_without_a_counterpart_is_refused():
    with pytest.raises(p2popt.NotSupported, match="kind rvfl"):
        train("rvfl", "two")[0].to_sklearn()


def test_frames_are_read_as_files_are():
    model, theirs = train("least-squares", "value", table=TABLE.assign(share=[f"{i % 17}%" for i in range(ROWS)]))
    frame = pandas.read_csv("new.csv")
    shouted = frame.rename(columns=str.upper).assign(TOWN=frame["town"].str.upper().replace("A=B", "a=b"))
    for rows in (
        frame.convert_dtypes(),
        shouted,
        pandas.read_csv("new.csv", dtype=str),
        frame[model.columns].to_numpy(),
    ):
        assert_allclose(model.predict(rows), theirs["prediction"], atol=1e-9)
    with pytest.raises(p2popt.InvalidArgument, match='"share" has numbers with no unit'):
        model.predict(frame.assign(share=0.12))
    with pytest.raises(p2popt.InvalidArgument, match=r'^rows: row 1, column 4 \("dose"\): "high": expected a finite'):
        model.predict(frame.assign(dose="high"))


@pytest.mark.parametrize("problem, labels", [("least-squares", "value"), ("softmax", "three")])
def test_the_recipe_of_the_manual(problem, labels):
    units = {
        "share": [f"{i % 17}%" for i in range(ROWS)],
        "price": [f"${1000 + i**2 % 97:,.2f}" for i in range(ROWS)],
    }
    model, _ = train(problem, labels, table=TABLE.assign(**units))
    page = Path(os.environ["SRCDIR"], "man/p2popt-results.5").read_text()
    exec(re.search(r"^import json.*?(?=^\.Ed)", page, re.M | re.S)[0].replace("\\e", "\\"), names := {})
    assert_allclose(names["scores"].reshape(len(names["scores"]), -1), model.scores("new.csv"), atol=1e-9)
