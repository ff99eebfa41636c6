"""Creating key pairs and swarm configurations from Python."""

import os

import numpy as np
import pytest

import p2popt


@pytest.fixture(autouse=True)
def folder_and_command(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", os.environ["BUILDDIR"], prepend=":")


def test_sites_make_their_own_keys():
    keys = [p2popt.keygen(name) for name in ("a.cert", "b.cert")]
    swarm_file = p2popt.init("swarm", site=["a.cert", "b.cert"], round_timeout="30s", force=False)
    assert [p2popt.Swarm.read(swarm_file, key).rank for key in keys] == [0, 1]
    assert not list(swarm_file.parent.glob("*_secret"))


def test_errors_are_those_of_the_command():
    p2popt.keygen("a.cert")
    with pytest.raises(OSError, match="a.cert"):
        p2popt.keygen("a.cert")
    p2popt.keygen("a.cert", force=True)
    with pytest.raises(p2popt.InvalidArgument, match="did you mean cold"):
        p2popt.init("swarm", nodes=2, method="colt")


def test_numpy_booleans_are_flags(tmp_path):
    first = p2popt.keygen(tmp_path / "key.cert", force=np.False_).read_text()
    assert p2popt.keygen(tmp_path / "key.cert", force=np.True_).read_text() != first
