"""The files that each release has recorded with stored.py open as they are. doc/FORMATS.md lists the formats."""

import contextlib
import json
import os
import platform
import re
import shutil
import struct
from pathlib import Path

import numpy as np
import pytest
import stored
from processes import local_swarm, run, wait_until
from stored import RECORDS, RELEASES, RUNS, command, run_line, running, succeed

import p2popt

pytestmark = pytest.mark.slow
THIS_RELEASE = p2popt.__version__
# The handshake has a hash of the last digits of libm, and the files of the same release and of continuous mode keep it.
same_processor = pytest.mark.skipif(platform.machine() != "x86_64", reason="the files were recorded on x86-64")
needs_gnuplot = pytest.mark.skipif(not shutil.which("gnuplot"), reason="needs gnuplot")


@pytest.fixture(params=RELEASES)
def release(request, tmp_path):
    with stored.copy_of(request.param, tmp_path):
        yield request.param


def distance(x, y):
    return np.linalg.norm(x - y) / np.linalg.norm(y)


def solution_in(folder):
    return np.load(f"{folder}/solution.npy").ravel()


def columns_of(name):
    table = np.loadtxt(name, delimiter=",", skiprows=1)
    return np.column_stack([table[:, :-1], np.ones(len(table))]), table[:, -1]


def history_in(folder):
    return [json.loads(line) for line in Path(folder, "run.jsonl").read_text().splitlines()]


@same_processor
@pytest.mark.parametrize("name", RUNS)
def test_a_checkpoint_gives_its_model_and_round(release, name):
    """The run is at its round limit, so the result is the stored model."""
    rounds = RUNS[name][0]
    done = command(f"{run_line(name, rounds)} --resume --output again")
    result, recorded = json.loads(done.stdout), json.loads(Path(f"runs/{name}/result/model.json").read_text())
    is_better = result["objective"] < recorded["objective"]  # a run with checks has given its last checked point
    assert result["rounds"] == rounds, done.stderr
    assert distance(solution_in("again"), solution_in(f"runs/{name}/result")) < 0.02 or is_better


@same_processor
@pytest.mark.parametrize("name", RUNS)
def test_a_stopped_run_reaches_the_optimum(release, name):
    rounds, options = RUNS[name]
    before = history_in(f"runs/{name}/result")[-1]
    result = json.loads(succeed(f"{run_line(name, 1500)} --resume --output runs/{name}/result"))
    fresh = json.loads(succeed(f"run {options} --rounds 1500 --json"))
    history = history_in(f"runs/{name}/result")
    assert before in history and result["rounds"] > rounds and result["bytes_per_node"] > before["bytes_per_node"]
    if "mlp" in options:
        assert result["objective"] < min(0.7 * before["objective"], 1.5 * fresh["objective"])
    else:
        assert result["objective"] == pytest.approx(fresh["objective"], rel=1e-3 if name == "robust" else 1e-6)


def test_the_scales_of_the_former_default_are_undone_for_the_present_one(tmp_path):
    with stored.copy_of("0.11.0", tmp_path):
        command(f"{run_line('wide', RUNS['wide'][0]).replace('--method acold', '')} --resume --output again")
        assert distance(solution_in("again"), solution_in("runs/wide/result")) < 0.02


@pytest.mark.parametrize("name, method", [("raw-default", ""), ("raw-adam", "--method adam:step=0.01 --batch 16")])
def test_a_network_that_did_not_standardise_its_columns_keeps_its_predictions(name, method, tmp_path):
    """Release 0.11.0 wrote these files with the same command. Its default method centred the columns."""
    with stored.copy_of("0.11.0", tmp_path):
        line = f"run --nodes 2 --data csv:label=y:narrow.csv --problem mlp:hidden=2,loss=squares {method} --rounds 50"
        command(f"{line} --tolerance 0 --checkpoint runs/{name}/saved --resume --output again")
        rows = columns_of("narrow.csv")[0][:, :-1]
        old, new = (p2popt.load_model(f"{to}/model.json").predict(rows) for to in (f"runs/{name}/result", "again"))
        assert distance(new - old.mean(), old - old.mean()) < 0.05


@same_processor
def test_a_checkpoint_of_other_rows_is_refused_and_stays(release):
    saved = {path: path.read_bytes() for path in Path("runs/scaled/saved").glob("*.checkpoint")}
    Path("narrow.csv").write_text(Path("narrow.csv").read_text() + "1,2,3,4,5\n")
    done = command(f"{run_line('scaled', 100)} --resume")
    assert done.returncode != 0 and "the rows or columns have changed" in done.stderr
    assert all(path.read_bytes() == content for path, content in saved.items())


@pytest.mark.parametrize("name", ["scaled", "network"])
def test_a_model_predicts(release, name):
    table = "narrow.csv" if name == "scaled" else "rings.csv"
    lines = succeed(f"predict --model runs/{name}/result/model.json {table}").splitlines()[1:]
    found, (rows, labels) = np.array([float(line.split(",")[0]) for line in lines]), columns_of(table)
    if name == "scaled":
        assert np.allclose(found, rows @ solution_in("runs/scaled/result"), rtol=1e-5)
    else:
        assert np.mean(found == labels) > 0.7


def test_a_configuration_keeps_all_its_values(release):
    recorded = json.loads(Path("configurations/values.json").read_text())
    for name, values in recorded.items():
        assert stored.settings_in(f"configurations/{name}.yaml", values) == values


def test_the_recorded_configurations_have_every_setting():
    given = {pair.split("=")[0] for text in stored.SETTINGS.values() for pair in text.split()}
    assert given == set(stored.setting_names())


@needs_gnuplot
def test_histories_are_plotted(release):
    for history in "runs/scaled/result", "site-0/node-0.jsonl":
        succeed(f"plot {history} --y loss --script script --force")
        assert "$series0" in Path("script").read_text()


EARLY_HISTORIES = [  # the fields of 0.6.0 to 0.10.0, and today's
    {"value": "objective", "residual": "optimality", "validation_value": "validation_loss"},
    {"value": "local_objective", "residual": "optimality", "payload_bits": "bits_sent", "bytes_out": "bytes_sent"},
]


def write_histories(folder, names):
    for name, fields in ("early", names.keys()), ("present", names.values()):
        rows = [{"round": k, **{field: (i + 1) / k for i, field in enumerate(fields)}} for k in (1, 2, 3)]
        (folder / f"{name}.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))


@needs_gnuplot
@pytest.mark.parametrize(
    "kind, axes",
    [
        (0, "--y loss"),
        (0, "--y bound"),
        (0, "--y validation-loss"),
        (1, "--x bits --y loss"),
        (1, "--x bytes --y bound"),
    ],
)
def test_an_early_history_gives_the_same_plot(tmp_path, kind, axes):
    write_histories(tmp_path, EARLY_HISTORIES[kind])
    with contextlib.chdir(tmp_path):
        for name in "early", "present":
            succeed(f"plot {name}.jsonl {axes} --legend run --script {name} --force")
        assert Path("early").read_text() == Path("present").read_text()


@pytest.mark.parametrize("names", EARLY_HISTORIES)
def test_an_early_history_gives_the_same_frame(tmp_path, names):
    pytest.importorskip("pandas")
    write_histories(tmp_path, names)
    assert p2popt.read_run(tmp_path / "early.jsonl").equals(p2popt.read_run(tmp_path / "present.jsonl"))


def test_tuned_settings_are_used(release):
    tuned = json.loads(Path("tuned.json").read_text())["swarm"]
    succeed("init --tuned tuned.json --data sample:heart --output tuned")
    assert p2popt.Swarm.read("tuned/swarm.yaml")["method"] == tuned["method"]


@same_processor
def test_the_sites_of_a_continuous_swarm_continue_with_the_same_commands(release):
    """The third site has new rows. The others rejoin from their state files, without a new meeting."""
    audit = Path("site-1/sent.jsonl").read_text()
    rows = Path("site-2.csv").read_text().splitlines(True)
    Path("site-2.csv").write_text("".join(rows[:-5]))
    a, b = map(np.concatenate, zip(*(columns_of(f"site-{site}.csv") for site in range(3))))
    optimum = a @ np.linalg.lstsq(a, b, rcond=None)[0]

    def is_optimal():
        return np.abs(p2popt.load_model("site-0/model.json").predict(a[:, :-1]) - optimum).max() < 1e-2

    assert not is_optimal()
    with contextlib.ExitStack() as stack:
        stack.enter_context(running(stored.INVITE, "0.log"))
        for site in 1, 2:
            stack.enter_context(running(stored.join_line(site), f"{site}.log", Path(f"ticket-{site}").read_text()))
        wait_until(is_optimal)
    for site in range(3):
        log = Path(f"{site}.log").read_text()
        assert "resumes its run" in log and "from this node's saved state" in log, log
    assert Path("site-1/sent.jsonl").read_text().startswith(audit + '{"time"')


def resume_loop(swarm, rounds=None):
    return stored.own_loop(swarm, rounds, Path(f"python/state-{swarm.rank}").read_bytes())


@same_processor
def test_an_own_loop_continues_with_its_data(release):
    for first, x, app_state, _ in run(resume_loop, local_swarm(3, tolerance=1e-14)):
        assert first == 20 and app_state == b"momentum"
        assert np.allclose(x, stored.TARGETS.mean(0), atol=1e-5)


@same_processor
def test_a_state_that_is_saved_before_the_first_new_round_resumes_too(release):
    swarm = local_swarm(3, tolerance=1e-14)
    for rank, result in enumerate(run(lambda swarm: resume_loop(swarm, 20), swarm)):
        Path(f"python/state-{rank}").write_bytes(result[-1])
    assert all(np.allclose(x, stored.TARGETS.mean(0), atol=1e-5) for _, x, _, _ in run(resume_loop, swarm))


@same_processor
@pytest.mark.parametrize("rounds, tolerance", [(21, 0.02), (1000, 1e-4)])
def test_a_coupled_run_keeps_the_variables_of_each_node(release, rounds, tolerance):
    shares = 1 / np.array([1, 2, 4, 8])
    results = stored.run_generators(rounds, resume=p2popt._library.lib.P2P_RESUME)
    assert results[0].rounds > 20
    assert distance(np.concatenate([result.x for result in results]), 10 * shares / shares.sum()) < tolerance


def test_a_warm_start_stays_at_the_solution(release):
    states = json.loads(Path("python/warm-starts.json").read_text())
    solved = p2popt.solve_coupled(stored.generators())
    start = [p2popt.CoupledResult(**{**vars(r), "warm_start": np.array(s)}) for r, s in zip(solved, states)]
    again = p2popt.solve_coupled(stored.generators(), start=start, rounds=3, tolerance=0)
    assert np.allclose([r.x for r in again], [r.x for r in solved], rtol=1e-4)


# ---- a format cannot change unnoticed

PORTABLE_PARTS = "release|problem|model|origin|length|digest of the rows|bits|bits.nominal|vectors|bytes (out|in)"


def fields_of(value, place=""):
    if isinstance(value, dict):
        return {field for key in value for field in {f"{place}.{key}"} | fields_of(value[key], f"{place}.{key}")}
    return {field for item in value for field in fields_of(item, place)} if isinstance(value, list) else set()


def json_fields(folder, pattern):
    texts = [path.read_text() for path in folder.glob(pattern)]
    documents = [line for text in texts for line in text.splitlines()] if pattern.endswith("l") else texts
    return fields_of(list(map(json.loads, documents)))


def checkpoint_layout(path):
    data, at, names = path.read_bytes(), 40, set()
    while at < len(data) - 32:
        name, size = struct.unpack_from("<IQ", data, at)
        name %= 2**31
        names.add(data[at + 12 : at + 12 + name].decode())
        at += 12 + name + size
    return data[8], {name for name in names if re.fullmatch(PORTABLE_PARTS, name)}


def formats_in(folder):
    """Return the version and the features of each format. A file that names no version has the first of 0.11.0."""

    def json_format(pattern, key="format", first=1):
        with open(next(folder.glob(pattern))) as file:
            document = json.loads(file.readline() if pattern.endswith("l") else file.read())
        return document.get(key, first), json_fields(folder, pattern)

    def text_format(name, features):
        text = (folder / name).read_text()
        version = re.search(r"^ *format ?[:=] \"?(\d+)", text, re.M)
        return int(version[1]) if version else 1, features(text)

    def names(text):
        return set(re.findall(r"^[ -]*([\w-]+) ?[:=] ", text, re.M))

    defaults = set((folder / "configurations/defaults.txt").read_text().splitlines())
    values = json.loads((folder / "configurations/values.json").read_text())["defaults"]
    defaults |= {f"default {name}={value}" for name, value in values.items()}
    state = (folder / "site-0/node-0.state").read_bytes()
    warm_start = json.loads((folder / "python/warm-starts.json").read_text())[0]
    return {
        "model.json": json_format("runs/scaled/result/model.json", "version"),
        "run.jsonl": json_format("runs/scaled/result/run.jsonl", first=2),
        "node-N.jsonl": json_format("site-0/node-0.jsonl", first=2),
        "sent.jsonl": json_format("site-0/sent.jsonl"),
        "site.json": json_format("site-0/site.json"),
        "tune --json": json_format("tuned.json"),
        "swarm.yaml": text_format("configurations/seats.yaml", lambda text: names(text) | defaults),
        "swarm.yaml.cards": text_format("site-0/swarm.yaml.cards", lambda text: {len(text.split())}),
        "NAME.cert_secret": text_format("site-0/site.cert_secret", names),
        "node-N.checkpoint": checkpoint_layout(folder / "runs/network/saved/node-0.checkpoint"),
        "node-N.state": (state[8], {len(state)}),
        "warm_start": (2, {len(warm_start)}),
    }


def test_no_format_changes_without_a_new_version_and_record(tmp_path):
    """New fields and settings need no new version, but this release must have recorded them."""
    with contextlib.chdir(tmp_path):
        stored.record()
    present = formats_in(tmp_path)
    assert present == formats_in(RECORDS / THIS_RELEASE), "run `make record-release`"
    for release in RELEASES:
        for name, (version, features) in formats_in(RECORDS / release).items():
            assert version < present[name][0] or features <= present[name][1], f"{name} has changed since {release}"


def test_the_document_has_each_recorded_version():
    table = Path(os.environ["SRCDIR"], "doc/FORMATS.md").read_text().splitlines()
    for release in RELEASES:
        for name, (version, _) in formats_in(RECORDS / release).items():
            assert any(re.match(rf"\|[^|]*`{re.escape(name)}`.*\b{version}: ", row) for row in table), name
