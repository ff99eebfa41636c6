"""Swarm.invite and Swarm.join."""

import concurrent.futures
import os
import queue
import subprocess

import numpy as np
import pytest

import p2popt
from processes import PATIENCE, free_ports

SETTINGS = dict(method="sgd:step=0.5", topology="complete", rounds=60)


def mean_of_ranks(swarm):
    x, g = np.zeros(2), np.zeros(2)
    with p2popt.Node(swarm, x, g) as node:
        while node.next():
            g[:] = x - swarm.rank
    return x[0]


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        yield threads


def invite(pool, nodes, **arguments):
    tickets = queue.Queue()
    inviter = pool.submit(
        p2popt.Swarm.invite, nodes, host="127.0.0.1", send=tickets.put, connect_timeout=PATIENCE, **arguments
    )
    return inviter, lambda: tickets.get(timeout=PATIENCE)


def test_three_sites_train_twice(pool):
    inviter, ticket = invite(pool, 3, approve=True, **SETTINGS)
    sites = [inviter] + [pool.submit(p2popt.Swarm.join, ticket(), agree=True, host=host) for host in (None, "nat")]
    swarms = [site.result() for site in sites]
    assert [(swarm.rank, len(swarm), swarm["rounds"]) for swarm in swarms] == [(i, 3, "60") for i in range(3)]
    for seed in (1, 2):
        assert list(pool.map(mean_of_ranks, [swarm.replace(seed=seed) for swarm in swarms])) == pytest.approx([1] * 3)


def test_both_sides_decide(pool, capsys):
    """The first three attempts fail: the inviter rejects the guest, the guest's `agree` returns None,
    and it raises.
    """
    codes, offers = [], []
    inviter, ticket = invite(pool, 2, approve=lambda name, code: codes.append(code) or name != "thief", seed=7)
    with pytest.raises(p2popt.Refused, match="has not approved"):
        p2popt.Swarm.join(ticket(), agree=offers.append, name="thief")
    with pytest.raises(p2popt.Refused, match="declined"):
        p2popt.Swarm.join(ticket(), agree=offers.append)
    with pytest.raises(ZeroDivisionError):
        p2popt.Swarm.join(ticket(), agree=lambda settings: 1 / 0)
    assert p2popt.Swarm.join(ticket(), agree=True)["seed"] == inviter.result()["seed"] == "7"
    assert len(offers[0].pop("keys").split()) == 2 and len(offers[0].pop("code")) == 29
    assert offers == [{"nodes": "2", "seed": "7", "connect-timeout": "2 min"}]
    assert f"pair code {codes[-1]}: the inviter must see" in capsys.readouterr().err


def test_mistakes_have_one_line():
    with pytest.raises(p2popt.InvalidArgument, match="no terminal .* agree=True"):
        p2popt.Swarm.join("p2popt1")
    with pytest.raises(p2popt.InvalidArgument, match="incomplete or altered"):
        p2popt.Swarm.join("p2popt1", agree=True)
    with pytest.raises(p2popt.InvalidArgument, match="at least 2"):
        p2popt.Swarm.invite(1)


def test_the_tool_invites_for_an_application(pool, tmp_path):
    command = [os.environ["P2POPT"], "invite", "--nodes", "2", "--yes", "--output", tmp_path]
    command += ["--host", f"127.0.0.1:{free_ports(1)[0]}"]
    command += [f"--{key}={value}" for key, value in {**SETTINGS, "connect-timeout": PATIENCE}.items()]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as tool:
        guest = p2popt.Swarm.join(tool.stdout.readline(), agree=True)
    assert tool.returncode == 0
    inviter = p2popt.Swarm.read(tmp_path / "swarm.yaml", key=tmp_path / "site.cert_secret")
    assert list(pool.map(mean_of_ranks, [inviter, guest])) == pytest.approx([0.5] * 2)
