"""The page in Chromium: its numbers, controls and layout."""
import json
import os
import re
import signal
from pathlib import Path

import pytest
from conftest import TIMEOUT, wait_for
from selenium.webdriver import ActionChains, Keys

HEART = "--data sample:heart --shard shuffled:validation=20% --problem logistic:lambda=1e-3 --quiet --output out"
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
        for width, scheme in (400, "light"), (400, "dark"), (1400, "dark"), (1400, "light"):
            self.emulate(width, scheme)
            if "SCREENSHOTS" in os.environ:
                self.emulate(width, scheme, self.browser.execute_script("return document.body.offsetHeight"))
                self.browser.save_screenshot(f"{os.environ['SCREENSHOTS']}/{name}-{width}-{scheme}.png")
            red = self.element("body").value_of_css_property("background-color")[5:].split(",")[0]
            assert (int(red) < 128) == (scheme == "dark")
            assert self.overlaps() == []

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


def finish(start, page, arguments):
    """At a terminal, a run that has ended waits for the browser."""
    run = start(f"run --web {arguments}", terminal=True)
    run.find("the run has ended")
    page.open(run, "All rounds completed")
    assert run.wait(TIMEOUT) == 0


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


def test_the_page_names_the_attack_and_has_the_shares_of_the_model(start, page):
    rule = "--topology complete --method robust-gossip --aggregator nnm|trimmed-mean --attack sign-flip:scale=5@3"
    finish(start, page, f"--nodes 6 --rounds 40 --tolerance 0 --transport sim {rule} {HEART}")
    assert {"nnm|trimmed-mean", "sign-flip:scale=5@3"} <= set(page.texts("#settings dd"))
    assert len(page.texts(".node.attacker")) == 1
    assert page.texts("#sites .attacker td")[0] == "node 3 simulated attacker"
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
    finish(start, page, f"{CHURN} --rounds 600 --tolerance 0 {HEART}")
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
    assert [n.wait(TIMEOUT) for n in nodes[:2]] == [0, 0]
    status.send_signal(signal.SIGTERM)
    page.expect("#state", "Disconnected")
    assert status.wait(TIMEOUT) == 0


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
