"""The page in Chromium: its numbers, controls and layout."""
import json
import os
import re
import signal
import time
from pathlib import Path
from urllib.request import urlopen

import numpy
import pytest
from conftest import TIMEOUT, free_ports, wait_for
from selenium.webdriver import ActionChains, Keys

HEART = "--data sample:heart --shard shuffled:validation=20% --problem logistic:lambda=1e-3 --quiet --output out"
GREEN = "rgb(31, 125, 100)"
UNITS = {
    "": 1,
    "%": 0.01,
    "B": 1,
    "kB": 1e3,
    "MB": 1e6,
    "GB": 1e9,
    "ns": 1e-9,
    "us": 1e-6,
    "ms": 1e-3,
    "s": 1,
    "bit/s": 1,
    "kbit/s": 1e3,
    "Mbit/s": 1e6,
    "Gbit/s": 1e9,
}


class Page:
    def __init__(self, browser):
        self.browser = browser

    def open(self, process, state):
        self.browser.get(process.url)
        self.expect("#state", state)

    def texts(self, selector):
        return self.browser.execute_script(
            "return [...document.querySelectorAll(arguments[0])]"
            ".filter(e => e.checkVisibility()).map(e => e.textContent)",
            selector,
        )

    def expect(self, selector, text):
        wait_for(lambda: any(text in found for found in self.texts(selector)))

    def number(self, selector):
        digits, _, unit = self.texts(selector)[0].replace(",", "").partition(" ")
        return float(digits) * UNITS[unit]

    def element(self, selector):
        return self.browser.find_element("css selector", selector)

    def press(self, *keys):
        ActionChains(self.browser).send_keys(*keys).perform()

    def stop(self):
        self.element("#stop").click()
        self.element("#confirm").click()

    def emulate(self, width, scheme, height=900):
        self.browser.execute_cdp_cmd(
            "Emulation.setDeviceMetricsOverride",
            {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600},
        )
        self.browser.execute_cdp_cmd(
            "Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
        )
        self.browser.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")

    def overlaps(self):
        return self.browser.execute_script(Path(__file__).with_name("overlaps.js").read_text())

    def check_layout(self, name):
        for width, scheme in (375, "light"), (375, "dark"), (1400, "dark"), (1400, "light"):
            self.emulate(width, scheme)
            if "SCREENSHOTS" in os.environ:
                self.emulate(width, scheme, self.browser.execute_script("return document.body.offsetHeight"))
                self.browser.save_screenshot(f"{os.environ['SCREENSHOTS']}/{name}-{width}-{scheme}.png")
            red = self.element("body").value_of_css_property("background-color")[5:].split(",")[0]
            assert (int(red) < 128) == (scheme == "dark")
            assert self.overlaps() == []

    def summary(self):
        return dict(zip(self.texts("#summary dt"), self.texts("#summary dd")))

    def check_summary(self, process):
        """The page has the fields that the command has printed, from Status to the last one, in their order."""
        output = re.sub(r"\x1b\[[\d;]*\w|\r", "", process.output())
        shown = [
            f"{label:16}{text}\n" for label, text in self.summary().items() if label not in ("Result files", "Error")
        ]
        assert shown[0].startswith("Status") and "".join(shown) in output

    def check_curves(self, line):
        line = {key.removeprefix("local_"): value for key, value in line.items()}
        for key in "gap", "objective", "validation_loss", "accuracy", "validation_accuracy", "consensus_distance":
            if key in line:
                assert self.number(f".readings .{key}") == pytest.approx(line[key], rel=0.005, abs=0), key
        assert self.number(".bytes_per_node") == pytest.approx(
            line.get("bytes_per_node") or line["bytes_sent"], rel=0.005
        )


@pytest.fixture
def page(browser):
    shown = Page(browser)
    shown.emulate(1400, "light")
    yield shown
    browser.get("about:blank")
    assert [entry for entry in browser.get_log("browser") if entry["source"] != "network"] == []


def lines_of(path):
    return [json.loads(line) for line in Path(path).read_text().splitlines()]


def finish(start, page, arguments, state="Finished", status=0):
    """At a terminal, a run that has ended waits for the browser."""
    run = start(f"run --web {arguments}", terminal=True)
    run.find("the run has ended")
    page.open(run, state)
    assert run.wait(TIMEOUT) == status
    return run


def test_the_page_writes_units_as_the_library_does(start, page):
    """The texts are those of tests/unit/base/check_units.c."""
    finish(start, page, f"--nodes 2 --rounds 2 --tolerance 0 --transport sim {HEART}")
    texts = page.browser.execute_async_script(
        """import('./format.js').then(f => arguments[0]([
        ...[0, 5e-5, 0.9994, 0.9996, 90, 150, 86400, 604800].map(f.duration),
        ...[0, 2 ** 22, 999999].map(f.bytes), f.rate(1e7)]))"""
    )
    assert texts == [
        "0 s",
        "50 us",
        "999 ms",
        "1 s",
        "90 s",
        "2.5 min",
        "24 h",
        "7 d",
        "0 B",
        "4.19 MB",
        "1 MB",
        "10 Mbit/s",
    ]


@pytest.mark.parametrize("transport", ["tcp", "inproc"])
def test_the_button_stops_a_run_and_the_numbers_are_those_of_its_file(start, page, transport):
    run = start(f"run --web --nodes 3 --method dgd --rounds 100000000 --tolerance 0 --transport {transport} {HEART}")
    page.open(run, "Running")
    page.expect(".rate", "bit/s")
    first = page.texts("#round")
    wait_for(lambda: page.texts("#round") != first)
    assert page.texts("#states button") == ["3 running"]
    page.stop()
    page.expect("#state", "Stopped")
    assert run.wait(TIMEOUT) == 0
    last = lines_of("out/run.jsonl")[-1]
    assert page.number("#round") == last["round"]
    for name, key in {"gap": "gap", "loss": "objective", "accuracy": "accuracy", "bytes": "bytes_per_node"}.items():
        assert page.number(f"#{name}") == pytest.approx(last[key], rel=0.005, abs=0)
    page.check_curves(last)
    assert page.number("#parts .gradient + td") > 0 and page.number("#parts .encoding + td") > 0
    assert not page.element("#stop").is_enabled()
    page.check_summary(run)
    assert page.summary()["Result files"] == "out: model.json, run.jsonl, solution.npy"


@pytest.mark.parametrize(
    "arguments, state, status",
    [
        ("--method dgd --rounds 100 --tolerance 1e-8", "Not converged", 1),
        ("--method dgd --rounds 100 --attack sign-flip:scale=5@3", "Not converged", 1),
        ("--method dgd --rounds 100 --tolerance 1e-8 --json", "Not converged", 1),
        ("--method dgd:step=1e30 --problem least-squares", "Failed", 1),
    ],
)
def test_a_bad_run_does_not_look_like_a_good_one(start, page, arguments, state, status):
    """Each run ends before a browser comes, and waits for one."""
    run = finish(start, page, f"--nodes 4 --transport sim --data sample:heart --quiet {arguments}", state, status)
    assert page.texts("#state.failed") == [state]
    assert page.summary()["Result files"] == "none, because --output was not given"
    if state == "Failed":
        assert page.summary()["Error"] in run.output()
    elif "--json" not in arguments:
        page.check_summary(run)
        assert page.element(".node.ended").value_of_css_property("fill") != GREEN


def test_the_figures_of_a_converged_run_are_those_of_its_summary(start, page):
    run = finish(start, page, f"--nodes 4 --transport sim:latency=0.02 {HEART}", "Converged")
    page.check_summary(run)
    assert page.element(".node.ended").value_of_css_property("fill") == GREEN
    assert f"({page.texts('#seconds')[0]} simulated)" in page.summary()["Status"]
    assert page.texts("#gap + .note") == ["automatic tolerance"]
    page.check_layout("converged")


def test_a_rounding_error_is_no_negative_suboptimality(start, page):
    """The second run is given a minimiser that is 1e-7 off, whose objective is too high by some units in the last place."""
    arguments = f"--nodes 2 --transport sim --method nids --rounds 3000 --tolerance 0 {HEART}"
    assert start(f"run {arguments}").wait(TIMEOUT) == 0
    x = numpy.load("out/solution.npy")
    x[1] += 1e-7
    numpy.save("near.npy", x)
    finish(start, page, f"{arguments} --force --optimum near.npy")
    assert lines_of("out/run.jsonl")[-1]["gap"] < 0
    assert page.texts("#gap") == page.texts(".readings .gap") == ["0"]


def test_a_result_that_is_not_written_is_reported(start, page):
    run = start(
        f"run --web --nodes 2 --method dgd --rounds 100000000 --tolerance 0 --transport sim {HEART} -o '<i>out'"
    )
    page.open(run, "Running")
    Path("<i>out").rename("moved")
    page.element("#stop").click()
    assert "will be written to <i>out" in page.texts("#consequence")[0]
    page.element("#confirm").click()
    page.expect("#state.failed", "Stopped")
    assert run.wait(TIMEOUT) == 1
    assert page.summary()["Result files"] == "not written to <i>out"
    assert "cannot be written" in page.summary()["Error"] and page.summary()["Error"] in run.output()
    page.check_layout("unwritten")


def test_the_page_outlives_its_run(start, page):
    """The run is killed while the dialog is open. Then plot takes over its address."""
    assert start(f"run --nodes 2 --rounds 20 --tolerance 0 --transport sim {HEART}").wait(TIMEOUT) == 0
    address, token = f"--web {free_ports(1)[0]}", {"P2POPT_WEB_TOKEN": "0123456789abcdef"}
    endless = "--nodes 2 --method dgd --rounds 100000000 --tolerance 0 --transport sim --data sample:heart"
    run = start(f"run {address} {endless} --report-every 100", **token)
    page.open(run, "Running")
    page.expect("#chart-loss", "training")
    page.element("#stop").click()
    assert "No result will be written" in page.texts("#consequence")[0]
    run.kill()
    run.wait(TIMEOUT)
    page.expect("#state", "Disconnected")
    assert page.texts("dialog") == [] and page.texts("#states button") == ["2 unknown"]
    start(f"plot {address} out", **token)
    page.expect("#state", "1 run")
    assert page.texts("#chart-objective .readings bdi") == ["out"] and page.texts("#chart-loss") == []


def test_the_page_marks_the_nodes_that_are_cut_back(start, page):
    """The longest gradient is clipped. A flipped one has an honest length, unless it is also scaled."""
    robust = "--nodes 4 --transport sim --data sample:heart --quiet --max-byzantine 1 --rounds 60 --output out"
    for scale in 1, 100:
        run = start(f"run --web {robust} --force --attack sign-flip:scale={scale}@3", terminal=True)
        run.find("the run has ended")
        page.open(run, "Finished")
        run.wait(TIMEOUT)
        page.check_summary(run)
        clipped = [site["clipped"] for site in json.loads(Path("out/model.json").read_text())["sites"]]
        cut = [rank for rank in range(4) if clipped[rank] > 0.5]
        assert (3 in cut) == (scale == 100)
        assert page.texts("#sites .cause") == [f"{100 * clipped[rank]:.1f} %" for rank in cut]
        assert len(page.texts("#graph .cut")) == len(cut)
        assert ("attack by node 3 is not cut back" in page.texts("#cut-back")[0]) == (scale == 1)
        page.check_layout(f"cut-{scale}")
    assert page.texts("#cut-back") == ["The aggregator cuts back node 3."]


def test_the_page_names_the_attack_and_has_the_shares_of_the_model(start, page):
    rule = "--topology complete --method robust-gossip --aggregator nnm|trimmed-mean --attack sign-flip:scale=5@3"
    finish(start, page, f"--nodes 6 --rounds 40 --tolerance 0 --transport sim {rule} {HEART}")
    assert {"nnm|trimmed-mean", "sign-flip:scale=5@3"} <= set(page.texts("#settings dd"))
    assert len(page.texts(".node.attacker")) == 1
    assert page.texts("#sites .attacker td")[0].startswith("node 3 simulated attacker")
    sites = json.loads(Path("out/model.json").read_text())["sites"]
    for column, key in enumerate(["weight", "share", "clipped", "rejected"], 3):
        assert page.texts(f"#sites td:nth-child({column})") == [f"{100 * site[key]:.1f} %" for site in sites]
    page.check_layout("shares")


def test_the_page_names_the_slow_node(start, page):
    finish(
        start,
        page,
        f"--nodes 4 --topology ring --rounds 40 --tolerance 0 --method cold --transport sim:compute=0.1,slow=10 {HEART}",
    )
    assert re.search(r"Node [02] was idle \d\d.* of the time \(.* on node 3 alone\)", page.texts("#times-note")[0])


def test_controls_select_points_and_nodes(start, page):
    finish(start, page, f"--nodes 3 --method cold --rounds 400 --tolerance 0 --transport sim:latency=0.02 {HEART}")
    lines = lines_of("out/run.jsonl")
    page.check_layout("3")
    ticks = [float(text) for text in page.texts("#chart-loss .dygraph-axis-label-y")]
    assert all(min(ticks) <= line[key] <= max(ticks) for line in lines for key in ("objective", "validation_loss"))
    # A round takes one latency, and each node divides its bytes between two edges.
    rate = (
        8 * (lines[-1]["bytes_per_node"] - lines[0]["bytes_per_node"]) / (lines[-1]["seconds"] - lines[0]["seconds"])
    )
    assert page.number("#parts .waiting + td") == pytest.approx(0.02, rel=0.05)
    assert page.number(".rate") == pytest.approx(rate, rel=0.1)
    assert page.number("#edges td:last-child") == pytest.approx(rate / 2, rel=0.1)

    page.element(".rank:nth-child(3)").click()
    assert page.texts("#edges td:first-child") == ["node 0", "node 1"]
    page.press(Keys.LEFT)
    assert page.texts("#edges td:first-child") == ["node 0", "node 2"]
    page.element("#axis [value=bytes_per_node]").click()
    page.expect("#chart-loss .dygraph-axis-label-x", "kB")
    page.press(Keys.TAB, Keys.HOME, Keys.RIGHT)
    page.check_curves(lines[1])
    page.element("#axis [value=round]").click()
    page.element("#chart-loss .frame").click()
    [line] = [line for line in lines[5:-5] if [f"round {line['round']}"] == page.texts("#chart-loss .note")]
    page.check_curves(line)

    page.browser.execute_script("document.getElementById('state').style.marginLeft = '-80px'")
    assert page.overlaps() != [], "the check must find a real overlap"


@pytest.mark.parametrize("nodes, topology", [(64, "torus"), (64, "ring"), (1000, "ring"), (1000, "random-regular")])
def test_nothing_overlaps(start, page, nodes, topology):
    problem = HEART if nodes < 100 else "--problem quadratic:dim=4 --quiet"
    finish(
        start,
        page,
        f"--nodes {nodes} --topology {topology} --method cold --search no --rounds 40 --tolerance 0 --report-every 2 "
        f"--transport sim:latency=0.02 {problem}",
    )
    assert len(page.texts(".node")) == nodes
    page.check_layout(f"{nodes}-{topology}")


CHURN = "--nodes 6 --method cold --search no --allow-missing --transport sim:latency=0.02,churn=1,churn-every=10,churn-for=10"


def check_marks(page, chart, lines, last):
    """The ticks of the chart say in which round each mark stands."""

    def middle(element):
        return element.rect["x"] + element.rect["width"] / 2

    ticks = page.browser.find_elements("css selector", f"{chart} .dygraph-axis-label-x")
    per_round = (middle(ticks[1]) - middle(ticks[0])) / float(ticks[1].text)
    absent = [line["round"] for line in lines if line["missing"] > 0]
    for event, expected in ("failure", absent[0]), ("return", absent[-1]):
        [mark] = page.browser.find_elements("css selector", f"{chart} .{event}")
        assert (middle(mark) - middle(ticks[0])) / per_round == pytest.approx(expected, abs=0.03 * last)


def test_a_live_run_marks_a_failure_and_a_return(start, page):
    finish(start, page, f"{CHURN} --rounds 600 --tolerance 0 {HEART}", "Partial")
    check_marks(page, "#chart-gap", lines_of("out/run.jsonl"), 600)
    assert page.texts("#missing") == []
    page.check_layout("marks")


def test_a_link_on_standby_is_not_down(start, page):
    links = "--nodes 4 --topology ring --transport sim:latency=20ms,slow-link=50"
    finish(start, page, f"{links} --method acold --batch 4 --rounds 200 {HEART}")
    page.expect("#size", "4 edges · 1 on standby")
    assert page.element("#graph .edge.standby").value_of_css_property("stroke-dasharray") == "8px, 4px"
    page.check_layout("standby")


def test_finished_runs_are_overlaid(start, page):
    runs = {
        "whole": "--nodes 6 --method nids --transport sim:latency=0.02 --rounds 300 --tolerance 0 --report-every 7",
        "2026": f"{CHURN} --rounds 600 --tolerance 0 --report-every 10",
    }
    for name, arguments in runs.items():
        assert start(f"run {arguments} {HEART} --output '{name}'").wait(TIMEOUT) == 0
    Path("<b>cut").mkdir()
    Path("<b>cut/run.jsonl").write_text("".join(Path("2026/run.jsonl").read_text().splitlines(True)[:20]))
    names = [*runs, "<b>cut"]
    lines = [lines_of(f"{name}/run.jsonl") for name in names]
    plot = start("plot --web 2026 whole")
    page.open(plot, "2 runs")
    assert page.texts("#missing") == [] and page.texts("#stop") == []
    check_marks(page, "#chart-gap", lines[1], 600)
    plot.send_signal(signal.SIGINT)
    assert plot.wait(TIMEOUT) == 0

    page.open(start("plot --web whole 2026 '<b>cut'"), "3 runs")
    assert page.texts("#runs h3") == names and page.texts("#missing") == ["Nodes missing in 1 run"]
    page.check_layout("finished")
    for i, run in enumerate(lines):
        assert page.number(f".run:nth-child({i + 1}) .round") == run[-1]["round"]
        assert page.number(f"#chart-objective .run{i} b") == pytest.approx(run[-1]["objective"], rel=0.005)
    page.element("#chart-gap .frame").send_keys(Keys.HOME, Keys.RIGHT, Keys.RIGHT)
    place = int(page.texts("#chart-gap .note")[0].split()[1])
    for i, run in enumerate(lines):
        line = [line for line in run if line["round"] <= place][-1]
        assert page.number(f"#chart-gap .run{i} b") == pytest.approx(line["gap"], rel=0.005)
    page.element("#axis [value=bytes_per_node]").click()
    page.expect("#chart-gap .dygraph-axis-label-x", "kB")


def test_finished_runs_show_a_failure_and_labels_from_right_to_left(start, page):
    common = "--nodes 2 --transport sim --data sample:heart --problem least-squares --report-every 1 --tolerance 0"
    assert start(f"run {common} --method dgd --rounds 20 --output good").wait(TIMEOUT) == 0
    assert start(f"run {common} --method dgd:step=10 --output bad").wait(TIMEOUT) == 1
    page.open(
        start("plot --web good bad --legend \u05e9\u05dc\u05d5\u05dd --legend \u0633\u0644\u0627\u0645"), "2 runs"
    )
    assert page.texts("#missing") == ["1 run failed"] and page.texts(".absence") == ["", "the run failed"]
    for reading in page.browser.find_elements("css selector", "#chart-consensus .readings > span"):
        label, number = (reading.find_element("css selector", tag).rect for tag in ("bdi", "b"))
        assert label["x"] + label["width"] <= number["x"]


@pytest.mark.parametrize("losses", [(1.7e308, -1.7e308), (1e-321, 1e-321)])
def test_extreme_numbers_do_not_stop_the_page(start, page, losses):
    """The files of finished runs reach the charts by the same path as the numbers that a member reports."""
    assert (
        start(f"run --nodes 2 --rounds 2 --report-every 1 --tolerance 0 --transport sim {HEART}").wait(TIMEOUT) == 0
    )
    points = lines_of("out/run.jsonl")
    forged = [
        {**point, "objective": losses[i % 2], "validation_loss": losses[i % 2]} for i, point in enumerate(points)
    ]
    Path("out/run.jsonl").write_text("".join(json.dumps(point) + "\n" for point in forged))
    page.open(start("plot --web out"), "1 run")
    for chart in "objective", "bytes_per_node":
        assert page.texts(f"#chart-{chart} .dygraph-axis-label-y")


def test_a_distance_of_zero_is_drawn(start, page):
    finish(start, page, f"--nodes 1 --rounds 20 --tolerance 0 --transport sim {HEART}")
    assert "0" in page.texts("#chart-consensus .dygraph-axis-label-y")


def test_a_node_shows_the_swarm_and_stops_by_keyboard(node, page):
    nodes = [node(0, "--web --output out", P2POPT_WEB_TOKEN="0123456789abcdef"), node(1), node(2)]
    page.open(nodes[0], "Running")
    page.expect(".rate:nth-child(3)", "bit/s")  # the edge between the two other nodes
    assert page.texts("#command") == ["node 0 (ulm)"] and page.texts("#node")[0].startswith("ulm · ")
    page.press(Keys.TAB, Keys.ENTER)
    page.press(Keys.ENTER)
    assert page.texts("dialog") == [] and page.texts("#state") == ["Running"]
    page.press(Keys.ENTER, Keys.TAB, Keys.ENTER)
    page.expect("#state", "Stopped")
    assert [n.wait(TIMEOUT) for n in nodes] == [0, 0, 0]
    last = lines_of("out/node-0.jsonl")[-1]
    assert page.number("#round") == last["round"]
    page.check_curves(last)
    page.check_summary(nodes[0])
    assert page.summary()["Result files"] == "out: model.json, node-0.jsonl, node-0.npy"
    assert f"validation loss {last['validation_loss']:.3g}" in nodes[0].output()
    assert all(
        line["absent"] == 0 for line in lines_of("out/node-0.jsonl")[:-1]
    ), "enquiries must not disturb the edges"


def test_status_shows_a_failed_node_and_stops_the_others(start, node, page):
    status = start("status --web swarm/swarm.yaml")
    page.open(status, "No node is replying")
    nodes = [node(rank, "--allow-missing") for rank in range(3)]
    page.expect("#chart-accuracy", "validation")
    page.expect(".rate:nth-child(3)", "bit/s")
    nodes[2].kill()
    page.expect("#size", "2 down")
    page.expect("#states", "1 failed")
    page.expect("#missing", "1 of 3 nodes missing")
    wait_for(lambda: page.texts("#chart-loss .failure"))
    page.element("#states .failed").click()
    assert page.texts("#edges .mark") == ["absent", "absent"]
    page.element("#problems").click()
    page.expect("#log .warning", "node 2 is absent")
    assert page.texts("#log .notice") == []
    page.check_layout("status")
    page.stop()
    page.expect("#state", "Stopped")
    assert [n.wait(TIMEOUT) for n in nodes[:2]] == [0, 0]
    status.send_signal(signal.SIGTERM)
    page.expect("#state", "Disconnected")
    assert status.wait(TIMEOUT) == 0


def test_status_survives_a_restart_and_stops_without_its_own_node(start, node, page):
    """The page uses the key of node 1, which is killed twice. The folder also has the key of node 2."""
    Path("swarm/node-0.cert_secret").rename("elsewhere.cert_secret")
    nodes = [node(0, "--allow-missing --key elsewhere.cert_secret"), *(node(k, "--allow-missing") for k in (1, 2))]
    status = start("status --web swarm/swarm.yaml")
    status.find("using swarm/node-1.cert_secret")
    page.open(status, "Running")
    page.expect(".rate:nth-child(3)", "bit/s")
    nodes[1].kill()
    nodes[1].wait(TIMEOUT)
    nodes[1] = node(1, "--allow-missing")
    back = int(nodes[2].find(r"node 1 is back from round (\d+)")[1])
    wait_for(lambda: page.number("#round") > back)
    nodes[1].kill()
    page.stop()
    page.expect("#state", "Stopped")
    page.expect("#missing", "1 of 3 nodes missing")
    assert [nodes[k].wait(TIMEOUT) for k in (0, 2)] == [0, 0]
    with urlopen(status.url.replace("/?", "/events?")) as events:
        points = json.loads(events.readline().removeprefix(b"data: "))["points"]
    for key in "seconds", "bytes_per_node":
        assert [point[key] for point in points] == sorted(point[key] for point in points)


def test_status_shows_how_the_nodes_ended(start, node, page):
    """The page is open before the nodes start. They miss their tolerance, and in a second run they are all killed."""
    path = Path("swarm/swarm.yaml")
    endless = path.read_text()
    path.write_text(re.sub(r"(?m)^tolerance:.*", "tolerance: 1e-12", endless.replace("100000000", "3000")))
    page.open(start("status --web swarm/swarm.yaml"), "No node is replying")
    warnings = page.texts("#log .warning")
    nodes = [node(rank) for rank in range(3)]
    page.expect("#state.failed", "Not converged")
    assert [n.wait(TIMEOUT) for n in nodes] == [1, 1, 1]
    time.sleep(5)  # an enquiry to each node expires, which must change nothing
    assert page.texts("#states button") == ["3 ended"] and page.texts("#missing") == []
    assert page.texts("#log .warning") == warnings and page.number("#round") == 3000
    assert page.summary()["Reported by"] == "node 1" and page.texts("#edges .mark") == ["ended", "ended"]
    assert all(f"{label:16}{page.summary()[label]}\n" in nodes[1].output() for label in ("Status", "Verdict"))
    page.check_layout("status-ended")

    path.write_text(endless)
    nodes = [node(rank) for rank in range(3)]
    page.expect("#states", "3 running")
    assert page.summary() == {}
    for n in nodes:
        n.kill()
    page.expect("#state", "No node is replying")


def test_the_page_of_a_node_follows_a_reload_and_reports_a_lost_result(node, page):
    path = Path("swarm/swarm.yaml")
    settings = re.sub(r"(?m)^(method|rounds|tolerance|shard):.*\n", "", path.read_text())
    path.write_text(f"rounds: unlimited\n{settings}")
    nodes = [node(0, "--web --output out"), node(1), node(2)]
    page.open(nodes[0], "Running")
    wait_for(Path("out/model.json").exists)
    nodes[0].send_signal(signal.SIGHUP)
    page.expect("#state", "Disconnected")
    page.expect("#state", "Running")
    assert page.summary() == {}
    Path("out").rename("moved")
    page.stop()
    page.expect("#state.failed", "Stopped")
    assert nodes[0].wait(TIMEOUT) == 1 and "cannot be written" in page.summary()["Error"]


def test_a_refused_reload_is_shown_until_it_is_resolved(node, page):
    path = Path("swarm/swarm.yaml")
    settings = "rounds: unlimited\n" + re.sub(r"(?m)^(method|rounds|tolerance|shard):.*\n", "", path.read_text())
    path.write_text(settings)
    nodes = [node(0, "--web"), node(1, "--output out"), node(2)]
    page.open(nodes[0], "Running")
    wait_for(Path("out/model.json").exists)
    path.write_text(settings.replace("sample:heart", "sample:missing"))
    for process in nodes[:2]:
        process.send_signal(signal.SIGHUP)
    page.expect("#stale", "Reload refused at node 0, 1")
    page.check_layout("refused-reload")
    path.write_text(settings)
    nodes[1].send_signal(signal.SIGHUP)
    wait_for(lambda: page.texts("#stale") == ["Reload refused at node 0"])


def test_a_long_name_leaves_the_shares_readable(node, page):
    path = Path("swarm/swarm.yaml")
    settings = re.sub(
        r"(?m)^(method|aggregator):.*\n", "", path.read_text().replace("name: ulm", "name: universitaetsklinikum")
    )
    path.write_text(f"method: robust-gossip\naggregator: trimmed-mean\n{settings}")
    nodes = [node(0, "--web"), node(1), node(2)]
    page.open(nodes[0], "Running")
    page.expect("#sites", "universitaetsklinikum")
    page.stop()
    page.expect("#state", "Stopped")
    page.check_layout("long-name")


def test_text_of_a_peer_is_no_markup(node, page):
    markup = "<img src=x onerror=alert(1)>"
    page.open(node(0, "--web"), "Starting")
    swarm_file = Path("swarm/swarm.yaml").read_text()
    Path("hostile.yaml").write_text(f'name: "{markup}"\n{swarm_file}')
    node(1, "--swarm hostile.yaml")
    page.expect("#log .text", markup)
    assert page.texts("main img") == []
    page.check_layout("refused")


def test_a_foreign_page_cannot_stop_or_see_the_run(node, page):
    process = node(0, "--web")
    bare = process.url.partition("?")[0]
    page.browser.get(bare.replace("127.0.0.1", "evil.example"))
    statuses = page.browser.execute_async_script(
        """
        const stop = fetch('/stop', { method: 'POST', headers: { 'X-Requested-With': 'p2popt' } });
        Promise.all([stop, fetch('/events')]).then(replies => arguments[0](replies.map(r => r.status)))"""
    )
    assert statuses == [403, 403]
    page.browser.get(f"data:text/html,<form method=post action={bare}stop><button>Win</button></form>")
    page.element("button").click()
    page.expect("body", "X-Requested-With")
    page.open(process, "Starting")
