"""Commands on files and texts as people save and type them. tests/unit/data tests the reader itself."""

import csv
import gzip
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import time
import zipfile
from pathlib import Path
from xml.etree import ElementTree

import numpy as np
import pytest

import p2popt


@pytest.fixture(autouse=True)
def in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


def call(words, *more, status=0, **options):
    command = [os.environ["P2POPT"], *words.split(), *more]
    run = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=200, **options)
    assert run.returncode == status, run.stderr
    return run


def write(path, rows, **options):
    with open(path, "w", newline="", encoding="utf-8") as file:
        csv.writer(file, **options).writerows(rows)


def read(path):
    with open(path, newline="", encoding="utf-8") as file:
        return list(csv.reader(file))


def fit(path, label="y"):
    call(f"reference {path} --label {label} --output model.json --force")
    return json.loads(Path("model.json").read_text())


def regression(rows=60):
    r = np.random.default_rng(0)
    X = r.uniform(5, 9000, (rows, 2)).round(2)
    y = (X @ [0.2, -0.1] + r.normal(0, 20, rows)).round(2)
    return X, y, np.linalg.lstsq(np.c_[X, np.ones(rows)], y, rcond=None)[0]


def test_formatted_numbers_are_features_and_the_model_keeps_their_units():
    X, y, best = regression()
    write("t.txt", [["Survey"], ["a", "b", "y"], *([f"${a:,.2f}", f"{b}%", c] for (a, b), c in zip(X, y))])
    model = fit("t.txt")
    assert np.allclose(list(model["coefficients"].values()), best[:2], rtol=1e-4)
    assert [column["unit"] for column in model["columns"]] == ["$", "%"]
    assert np.allclose(p2popt.load_model("model.json").predict("t.txt"), X @ best[:2] + best[2], atol=0.01)
    write("new.csv", [["a", "b"], [5, 0.12]])
    assert "expected them with the unit %" in call("predict -m model.json new.csv", status=2).stderr


@pytest.mark.parametrize("odd", [lambda a: f"<{a}", lambda a: f"{a} g", lambda a: f"about {a}"])
def test_a_column_that_is_mostly_numbers_is_never_left_out(odd):
    X, y, _ = regression()
    write("t.csv", [["a", "b", "y"], *([a if j % 4 else odd(a), b, y[j]] for j, (a, b) in enumerate(X))])
    assert f'column "a" has numbers, but also "{odd(X[0, 0])}"' in call("reference t.csv --label y", status=2).stderr


def test_many_well_filled_levels_are_categories():
    r = np.random.default_rng(0)
    write("t.csv", [["region", "y"], *([f"land {j % 600}", j % 600 + r.normal()] for j in range(3000))])
    assert len(fit("t.csv")["columns"][0]["levels"]) == 600


def test_no_cell_becomes_a_formula_and_the_output_reads_back():
    classes = ["=1+1", "@x", "-1", "a;+b"]
    x = np.random.default_rng(0).normal(size=80) / 10 + np.arange(80) % 4
    write("t.csv", [["-a", "y"], *([a, classes[j % 4]] for j, a in enumerate(x))])
    call("reference t.csv --label y --output m")
    call("predict -m m t.csv -o p.csv")
    rows = read("p.csv")
    assert [row[0] for row in rows[1:5]] == ["'=1+1", "'@x", "-1", "a;+b"] and '"a;+b"' in Path("p.csv").read_text()
    write("again.csv", [["-a", "y"], *([a, row[0]] for a, row in zip(x, rows[1:]))])
    assert json.loads(call("predict -m m again.csv --json").stdout)["accuracy"] == 1
    write("t.csv", [["-a", "y"], *([a, a + np.sin(j)] for j, a in enumerate(x))])
    call("reference t.csv --label y --output r")
    assert "'-a" in [row[0] for row in read("r/coefficients.csv")]


@pytest.mark.skipif(not shutil.which("neato"), reason="needs Graphviz")
def test_names_stay_text_in_svg():
    names = ["a&nbsp;b", "<script>x</script>", "R&D &lt;"]
    write("g.csv", [["source", "target"], names[:2], names[1:]])
    call("topology draw g.csv --output g.svg")
    assert set(names) <= {text.text for text in ElementTree.parse("g.svg").iter("{http://www.w3.org/2000/svg}text")}


@pytest.mark.skipif(not shutil.which("gnuplot"), reason="needs gnuplot")
@pytest.mark.parametrize("title, shown", [("<b>&amp;]]>", "<b>&amp;]] >"), (b"K\xf6ln", "K?ln")])
def test_the_title_of_a_plot_stays_text(title, shown):
    call("run --data sample:heart --nodes 2 --transport sim --method dgd --rounds 20 --tolerance 0 --output r")
    call("plot r --output p.svg --title", title)
    assert shown in ElementTree.parse("p.svg").getroot().itertext()


def test_nodes_agree_on_settings_with_accents():
    r = np.random.default_rng(0)
    write("ä.csv", [["a", "y"], *([a, "BÖSARTIG" if a + r.normal() > 0 else "gut"] for a in r.normal(size=80))])
    call("run ä.csv --label y --problem logistic:positive=bo\u0308sartig --name Köln --nodes 2 --transport sim -o m")
    assert p2popt.load_model("m").predict("ä.csv")[0] in ("BÖSARTIG", "gut")


def test_a_site_name_may_contain_quotes():
    call("keygen a.cert --site-name", 'L\'Hôpital "Nord" #1')
    call("keygen b.cert")
    call("init --site a.cert --site b.cert --data sample:heart --output s")
    assert 'name: "L\'Hôpital \\"Nord\\" #1"' in Path("s/swarm.yaml").read_text()


@pytest.mark.parametrize("hosts", ["127.0.0.2, 127.0.0.3", "127.0.0.2\r\n127.0.0.3\n", "127.0.0.2,127.0.0.3,"])
def test_hosts_may_be_separated_in_any_way(hosts):
    call("init --nodes 2 --data sample:heart --output s --host", hosts)
    assert all(f"tcp://127.0.0.{i}:" in Path("s/swarm.yaml").read_text() for i in (2, 3))


def test_a_configuration_is_valid_yaml():
    assert "UTF-8" in call("init --nodes 2 --data sample:heart --output bad --name", b"K\xf6ln", status=2).stderr
    assert not list(Path().glob("bad/*"))
    call("init --nodes 2 --data sample:heart --standby no --output s")
    text = Path("s/swarm.yaml").read_text()
    assert 'standby: "no"' in text
    Path("s/swarm.yaml").write_text(text.replace('standby: "no"', "standby: False"))
    assert p2popt.Swarm.read("s/swarm.yaml", key="s/node-0.cert_secret")["standby"] == "no"
    for line, advice in (b"# Z\xfcrich\n", "UTF-8"), (b"\tname: x\n", "instead of the tab"):
        Path("s/swarm.yaml").write_bytes(text.encode() + line)
        with pytest.raises(p2popt.Error, match=rf"swarm.yaml:{text.count(chr(10)) + 1}: .*{advice}"):
            p2popt.Swarm.read("s/swarm.yaml", key="s/node-0.cert_secret")


@pytest.mark.filterwarnings("ignore:Stored array in format 3.0")
@pytest.mark.parametrize("name", ["driver's age", "a\\b \"c\" 'd'", "Größe", "年齢", "x" * 100])
def test_record_arrays_keep_their_names_and_may_have_padding(name):
    X, y, best = regression()
    table = np.zeros(60, np.dtype([("flag", "u1"), (name, "f8"), ("b", "f8"), ("y", "f8"), ("z", "u1")], align=True))
    table[name], table["b"], table["y"] = *X.T, y
    np.save("t.npy", table)
    assert fit("t.npy")["coefficients"] == pytest.approx({name: best[0], "b": best[1]}, rel=1e-4)


def test_a_frame_has_a_prediction_for_every_row():
    pd = pytest.importorskip("pandas")
    X, y, _ = regression()
    write("t.csv", [["a", "b", "y"], *np.c_[X, y]])
    fit("t.csv")
    frame = pd.DataFrame([[np.nan, np.nan], *X, X.sum(0)], columns=["a", "b"])
    assert len(p2popt.load_model("model.json").predict(frame)) == 62


def limit_resources():
    resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30))
    resource.setrlimit(resource.RLIMIT_CPU, (30, 30))


def write_long_line():
    with open("t.csv", "wb") as file:
        file.write(b"a,y\n" + b"1" * (65 << 20))
    return "t.csv", "expected at most 64 MiB"


def write_many_columns():
    Path("t.csv").write_text("a," * 1_000_000 + "y\n" + "1," * 1_000_000 + "1\n")
    return "t.csv", "expected at most 1000000"


def write_gzip_bomb():
    Path("t.csv.gz").write_bytes(
        gzip.compress(b"a,y\n") + gzip.compress((b"1" * 200 + b",1\n") + b"\n" * 2**24) * 256
    )
    return "t.csv.gz", "400 times its size"


def write_npz_bomb():
    with zipfile.ZipFile("t.npz", "w", zipfile.ZIP_DEFLATED) as archive, archive.open("X.npy", "w") as member:
        np.save(member, np.zeros((5_000_000, 2)))
    return "t.npz", "400 times its size"


@pytest.mark.slow
@pytest.mark.parametrize("write_file", [write_long_line, write_many_columns, write_gzip_bomb, write_npz_bomb])
def test_input_beyond_a_limit_is_refused_with_little_memory_and_time(write_file):
    path, message = write_file()
    assert message in call(f"run {path} --label y", status=2, preexec_fn=limit_resources).stderr


def test_too_many_nodes_are_refused():
    run = call("run --nodes 10000000 --transport sim --problem quadratic", status=2, preexec_fn=limit_resources)
    assert "1000000" in run.stderr


@pytest.mark.slow
def test_wide_tables_and_repeated_names_need_linear_time():
    """A quadratic search would need many minutes."""
    names = [f"gene{k}" for k in range(200_000)]
    model = {"format": "p2popt model 2", "kind": "linear", "missing": "mean", "feature_count": len(names)}
    model |= {"columns": [{"name": name, "mean": 0} for name in names], "features": names, "intercept": 1}
    Path("model.json").write_text(json.dumps(model | {"coefficients": dict.fromkeys(names, 0.5)}))
    write("t.csv", [[name.upper() for name in reversed(names)] + ["x"] * 200_000, [2] * 400_000])
    run = call("predict -m model.json t.csv --json", preexec_fn=limit_resources)
    assert json.loads(run.stdout)["predictions"] == [200_001]


def test_ctrl_c_interrupts_the_reading_of_a_file():
    """The file does not end, because its only part is a pipe whose writer goes on."""
    X, y, _ = regression()
    write("t.csv", [["a", "b", "y"], *np.c_[X, y]])
    fit("t.csv")
    os.mkfifo("new.1of1.csv")
    script = (
        "import p2popt, signal; signal.signal(signal.SIGINT, signal.default_int_handler); "  # a shell may ignore it
    )
    script += "p2popt.load_model('model.json').predict('csv:na=NA:new.csv')"
    with subprocess.Popen([sys.executable, "-c", script], stderr=subprocess.PIPE) as reader:
        with pytest.raises(BrokenPipeError), open("new.1of1.csv", "wb", buffering=0) as pipe:
            reader.send_signal(signal.SIGINT)
            deadline = time.monotonic() + 60
            while time.monotonic() < deadline:
                pipe.write(b"\n" * 4096)
        assert b"KeyboardInterrupt" in reader.communicate(timeout=60)[1]


def test_many_levels_leave_a_site_only_if_they_are_confirmed():
    """The configuration is made without the file, so it lists no columns."""
    call("init --nodes 2 --data csv:label=y:t.csv --shard own --problem ridge --output s")
    write("t.csv", [["chart", "y"], *([f"C{j % 120}", j % 7 + 0.5] for j in range(1200))])
    command = [os.environ["P2POPT"], *"node --swarm s/swarm.yaml --key s/node-0.cert_secret --dry-run t.csv".split()]
    assert "seems to identify people" in subprocess.run(command, capture_output=True, text=True, timeout=60).stderr
