"""The example for Ray."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import pytest

EXAMPLE = Path(__file__).parents[2] / "examples/launch/ray_tasks.py"


def test_the_tasks_find_the_line_of_all_points():
    pytest.importorskip("ray")
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:  # the sockets of Ray need short paths
        variables = {**os.environ, "RAY_TMPDIR": folder, "RAY_USAGE_STATS_ENABLED": "0", "RAY_ADDRESS": "local"}
        done = subprocess.run([sys.executable, EXAMPLE], env=variables, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    t = np.concatenate([np.linspace(rank - 1.5, rank - 0.5, 50) for rank in range(3)])
    lines = np.array(re.findall(r"intercept (\S+) slope (\S+)", done.stdout), float)
    assert lines == pytest.approx(np.tile(np.polyfit(t, np.exp(t), 1)[::-1], (3, 1)), abs=1e-6)
