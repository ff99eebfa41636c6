"""Processes of the tool, and one browser for all tests."""
import os
import pty
import re
import shlex
import shutil
import socket
import subprocess
import time

import pytest
from selenium import webdriver
from selenium.webdriver.chrome.service import Service

TIMEOUT = 120


def wait_for(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not become true"
        time.sleep(0.2)
    return result


class Process(subprocess.Popen):
    """The tool, with its output in a file. It yields the processor to the browser."""

    def __init__(self, arguments, log, within=(), **environment):
        self.log = log
        with open(log, "w") as out:
            super().__init__(
                [*within, "nice", "-n3", os.environ["P2POPT"], *shlex.split(arguments)],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                env={**os.environ, **environment},
            )

    def output(self):
        return self.log.read_text(errors="replace")

    def find(self, pattern):
        wait_for(lambda: re.search(pattern, self.output()) or self.poll() is not None)
        found = re.search(pattern, self.output())
        assert found, self.output()
        return found

    @property
    def url(self):
        return self.find(r"web page at (\S+)\s")[1]


class TerminalProcess(Process):
    """The tool in the foreground of a terminal."""

    def __init__(self, arguments):
        master, slave = pty.openpty()
        os.set_blocking(master, False)
        self.terminal, self.slave, self.text = open(master, "rb", 0), open(slave, "rb", 0), ""
        subprocess.Popen.__init__(
            self,
            ["setsid", "--ctty", os.environ["P2POPT"], *shlex.split(arguments)],
            stdin=slave,
            stdout=slave,
            stderr=slave,
            env={**os.environ, "COLUMNS": "1000"},  # no line is wrapped
        )

    def output(self):
        self.text += (self.terminal.read() or b"").decode()
        return self.text


@pytest.fixture
def start(tmp_path, monkeypatch):
    """Starts processes in a private folder, and ends them after the test."""
    processes = []

    def start_one(arguments, terminal=False, **environment):
        log = tmp_path / f"{len(processes)}.log"
        processes.append(TerminalProcess(arguments) if terminal else Process(arguments, log, **environment))
        return processes[-1]

    monkeypatch.chdir(tmp_path)
    yield start_one
    for process in processes:
        process.kill()
        process.wait()


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [s.getsockname()[1] for s in sockets]
    for s in sockets:
        s.close()
    return ports


@pytest.fixture
def node(start, tmp_path):
    """Writes swarm/swarm.yaml with three nodes, and starts the node of a rank."""
    assert (
        start(
            "init --nodes 3 --output swarm --topology ring --method dgd --data sample:heart --rounds 100000000 --tolerance 0 "
            "--shard shuffled:validation=20% --report-every 100 --connect-timeout 600"
        ).wait(TIMEOUT)
        == 0
    )
    path, ports = tmp_path / "swarm/swarm.yaml", free_ports(3)
    path.write_text(re.sub(r"(?m)^([^#\n]*tcp://127.0.0.1:)\d+", lambda m: f"{m[1]}{ports.pop()}", path.read_text()))
    path.write_text(path.read_text().replace("  - endpoint:", "  - name: ulm\n    endpoint:", 1))
    return lambda rank, more="", **environment: start(
        f"node --swarm swarm/swarm.yaml --rank {rank} --key swarm/node-{rank}.cert {more}", **environment
    )


@pytest.fixture(scope="session")
def browser():
    options = webdriver.ChromeOptions()
    # The sandbox of Chromium does not start as root. The rule imitates DNS rebinding, and blocks all other names.
    for argument in (
        "--headless",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--no-proxy-server",
        "--hide-scrollbars",
        "--host-resolver-rules=MAP evil.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ):
        options.add_argument(argument)
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    options.ignore_local_proxy_environment_variables()
    with webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options) as driver:
        yield driver
