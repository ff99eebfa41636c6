"""The installation, and the code of the manual pages."""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import pytest
from processes import PATIENCE, free_ports

import p2popt

SOURCE = Path(os.environ["SRCDIR"])


def make(*arguments):
    subprocess.run(["make", "-s", "-C", os.environ["BUILDDIR"], *arguments], check=True)


def tutorial(name):
    command = [SOURCE / "tests/docs/page-checks/extract-code", SOURCE / "man/p2popt-pytorch.7", name]
    return subprocess.check_output(command, text=True)


def modules_in(folder):
    return {path.relative_to(folder) for path in folder.glob("p2popt/**/*.py")}


def test_two_computers_train_with_the_installed_package(tmp_path, monkeypatch):
    pytest.importorskip("torch")
    make("install-pythonDATA", "install-pythonpackageDATA", "install-pythontorchDATA", f"pythondir={tmp_path}/site")
    assert modules_in(tmp_path / "site") == modules_in(SOURCE / "python")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", f"{tmp_path}/site")
    monkeypatch.setenv("PATH", f"{os.environ['BUILDDIR']}:{os.path.dirname(sys.executable)}", prepend=":")
    init = tutorial("init.sh").replace("alice.example,bob.example", "127.0.0.2,127.0.0.3")
    subprocess.run(init.replace("5600", str(free_ports(1)[0])), shell=True, check=True)
    Path("train.py").write_text(tutorial("train.py"))
    with contextlib.ExitStack() as stack:
        nodes = []
        for line in tutorial("run.sh").splitlines():
            nodes.append(stack.enter_context(subprocess.Popen(["env", *line.split()], stdout=subprocess.PIPE)))
            stack.callback(nodes[-1].kill)
        first, second = (float(node.communicate(timeout=PATIENCE)[0].split()[1].strip(b",")) for node in nodes)
    assert first == second > 0.9 and [node.returncode for node in nodes] == [0, 0]
