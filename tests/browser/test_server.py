"""The server without a browser: addresses, tokens and refused requests."""
import http.client
import math
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
from urllib.parse import urlsplit

import pytest
from conftest import TIMEOUT, wait_for

OWN = {"X-Requested-With": "p2popt"}


def request(url, method, path, **headers):
    connection = http.client.HTTPConnection("127.0.0.1", urlsplit(url).port, timeout=TIMEOUT)
    connection.request(method, f"{path}?{urlsplit(url).query}", headers=headers)
    return connection.getresponse()


def test_only_the_page_itself_can_stop(node):
    process = node(0, "--web")
    url = process.url
    assert url.startswith("http://127.0.0.1:")
    for headers in (
        {},
        {**OWN, "Origin": "http://evil.example"},
        {**OWN, "Origin": "null"},
        {**OWN, "Origin": "http://127.0.0.1:1"},
    ):
        assert request(url, "POST", "/stop", **headers).status == 403, headers
    assert [request(url, method, "/stop", **OWN).status for method in ("GET", "OPTIONS")] == [405, 405]
    assert request(url, "GET", "/../data/README").status == 404
    assert "frame-ancestors 'none'" in request(url, "GET", "/").headers["Content-Security-Policy"]
    assert b"requests a stop" not in request(url, "GET", "/events", Host="localhost:8000").readline()
    assert request(url, "POST", "/stop", Origin=url.partition("/?")[0], **OWN).status == 202
    assert process.wait(TIMEOUT) == 1  # it was still waiting for its neighbour, so it has no result


@pytest.mark.parametrize("address", ["", "0.0.0.0:0"])
def test_every_address_needs_the_token(node, address):
    url = node(0, f"--web {address}").url
    bare = re.fullmatch(r"(.*)\?token=[0-9a-f]{32}", url)[1]
    for method, path, status in ("GET", "/", 200), ("GET", "/events", 200), ("POST", "/stop", 202):
        for wrong in bare, bare + "?token", bare + "?token=", url[:-1], url[:-1] + "x", url + "0":
            assert request(wrong, method, path, **OWN).status == 403
        assert request(url, method, path, Host="ulm.example.org", **OWN).status == status


@pytest.fixture
def two_hosts():
    """Two network namespaces, 10.9.0.1 and 10.9.0.2, with nothing but a link between them. Yields their commands."""
    names = [f"p2popt-web-{os.getpid()}-{k}" for k in (1, 2)]
    try:
        if not shutil.which("ip") or subprocess.run(["ip", "netns", "add", names[0]]).returncode != 0:
            pytest.skip("needs the privilege to create a network namespace")
        lines = [f"netns add {names[1]}", f"link add eth netns {names[0]} type veth peer name eth netns {names[1]}"]
        for k, name in enumerate(names, 1):
            lines += [
                f"-n {name} address add 10.9.0.{k}/24 dev eth",
                f"-n {name} link set eth up",
                f"-n {name} link set lo up",
            ]
        for line in lines:
            subprocess.run(["ip", *line.split()], check=True)
        yield [["ip", "netns", "exec", name] for name in names]
    finally:
        for name in names if shutil.which("ip") else []:
            subprocess.run(["ip", "netns", "del", name], stderr=subprocess.DEVNULL)


# Prints the status and the first line of a reply, or "refused". It sends the headers of the page itself.
CLIENT = """
import http.client, sys
host, method, path = sys.argv[1:]
connection = http.client.HTTPConnection(host, timeout=100)
try:
    connection.request(method, path, headers={"X-Requested-With": "p2popt", "Origin": f"http://{host}"})
except ConnectionRefusedError:
    print("refused")
else:
    reply = connection.getresponse()
    print(reply.status, reply.readline())
"""


@pytest.mark.parametrize("address", ["", "10.9.0.1", "0.0.0.0"])
def test_another_host_reaches_only_an_address_that_was_given(two_hosts, start, address):
    server, client = two_hosts
    endless = "--nodes 2 --data sample:heart --transport sim --method dgd --rounds 100000000 --tolerance 0"
    run = start(f"run --web {address} {endless}", within=server)
    url = urlsplit(run.url)

    def ask(method, path):
        command = [*client, sys.executable, "-c", CLIENT, f"10.9.0.1:{url.port}", method, path]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    if address == "":
        assert ask("GET", f"/?{url.query}") == "refused\n"
        return
    assert url.hostname == (socket.gethostname().lower() if address == "0.0.0.0" else address)
    assert ask("GET", "/events").startswith("403") and ask("POST", "/stop").startswith("403")
    assert ask("GET", f"/?{url.query}").startswith("200 b'<!DOCTYPE")
    wait_for(lambda: '"latest":{' in ask("GET", f"/events?{url.query}"))
    assert ask("POST", f"/stop?{url.query}").startswith("202")
    assert run.wait(TIMEOUT) == 0


def test_one_address_cannot_take_all_connections(node):
    url = node(0, "--web").url
    idle = [
        socket.create_connection(("127.0.0.1", urlsplit(url).port), TIMEOUT, ("127.0.0.2", 0)) for _ in range(100)
    ]
    assert request(url, "POST", "/stop", **OWN).status == 202
    for connection in idle:
        connection.close()


@pytest.mark.parametrize(
    "arguments, environment, message",
    [
        ("run --web 70000", {}, "--web 70000: expected PORT or ADDRESS:PORT"),
        ("run --web=example.org:80", {}, "--web example.org:80: expected PORT"),
        ("run --web", {"P2POPT_WEB_TOKEN": "short"}, "P2POPT_WEB_TOKEN: expected 16 to 128"),
        ("status --web 8080", {}, "expected one swarm configuration"),
    ],
)
def test_usage_errors(start, arguments, environment, message):
    process = start(arguments, **environment)
    assert process.wait(TIMEOUT) == 2 and message in process.output()


def test_a_port_in_use_is_an_error(start, node):
    run = start(f"run --nodes 2 --data sample:heart --web {urlsplit(node(0, '--web').url).port}")
    assert run.wait(TIMEOUT) == 1 and "the address is in use" in run.output()


def test_only_a_terminal_waits_for_a_browser(start):
    arguments = "run --web --nodes 2 --transport sim --data sample:heart --rounds 20 --tolerance 0"
    assert start(arguments).wait(TIMEOUT) == 0
    run = start(arguments, terminal=True)
    run.find("the run has ended")
    run.send_signal(signal.SIGINT)
    assert run.wait(TIMEOUT) == 0


def test_the_metrics_have_accuracy_and_validation_loss(node):
    first, _, _ = node(0, "--metrics-listen 0"), node(1), node(2)
    url = first.find(r"metrics at (\S+)\s")[1]
    pattern = rb"(?m)^p2popt_(accuracy|validation_loss|validation_accuracy) 0\.\d"
    wait_for(lambda: len(re.findall(pattern, request(url, "GET", "/metrics").read())) == 3)


def test_prometheus_parses_the_metrics(node):
    """They are read before the rounds, when many values are unknown, and twice during them."""
    parser = pytest.importorskip("prometheus_client.parser")
    url = node(0, "--metrics-listen 0").find(r"metrics at (\S+)\s")[1]

    def scrape():
        reply = request(url, "GET", "/metrics")
        assert reply.headers["Content-Type"].startswith("text/plain; version=0.0.4")
        families = list(parser.text_string_to_metric_families(reply.read().decode()))
        assert all(family.type in ("counter", "gauge") and family.documentation for family in families)
        assert len({family.name for family in families}) == len(families)
        samples = [sample for family in families for sample in family.samples]
        values = {(sample.name, *sample.labels.values()): sample.value for sample in samples}
        assert len(values) == len(samples)
        return values

    waiting = scrape()
    assert waiting["p2popt_rounds_total",] == 0 and math.isnan(waiting["p2popt_accuracy",])
    node(1), node(2)
    first = wait_for(lambda: (values := scrape())["p2popt_accuracy",] > 0 and values)
    later = wait_for(lambda: (values := scrape())["p2popt_rounds_total",] > first["p2popt_rounds_total",] and values)
    assert later["p2popt_neighbour_state", "1", "live"] == 1 and later["p2popt_bytes_total", "2", "in"] > 0
    assert all(later[key] >= first[key] for key in first if key[0].endswith("_total"))
