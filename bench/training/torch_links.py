"""Slow links for the benchmarks of torch. The processes run in a new network namespace, on its loopback device."""

import os
import subprocess
import sys

_MARK = "P2POPT_BENCH_NAMESPACE"


def is_in_namespace():
    return _MARK in os.environ


def run_in_namespace(script, *arguments):
    command = ["env", f"{_MARK}=1", sys.executable, "-B", script, *arguments]
    if subprocess.run(["unshare", "--map-root-user", "--net", *command]).returncode != 0:
        sys.exit(f"{script}: the run has failed. It needs network namespaces, ip and tc")


def _configure(mtu, *commands):
    assert is_in_namespace()
    subprocess.run(["tc", "qdisc", "del", "dev", "lo", "root"], stderr=subprocess.DEVNULL)
    for command in f"ip link set lo up mtu {mtu}", *commands:
        subprocess.run(command.split(), check=True)


def unlimited():
    _configure(65536)


def shared(bits):
    """All packets of all processes share this many bits per second."""
    _configure(1500, f"tc qdisc add dev lo root tbf rate {bits} burst 16kb latency 2s")
