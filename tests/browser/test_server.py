"""The server without a browser: addresses, tokens and refused requests."""
import http.client
import re
import signal
import socket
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
