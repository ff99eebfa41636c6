"""The option --extras separates the quick tests from the others, whichever packages are installed.

A test is an extra if its function or the top level of its file calls importorskip for a large package, or if its file
is in SLOW.
"""

import inspect
import re
import sys

import numpy as np
import pytest

# tools/setup check installs the two small packages.
NEEDS_EXTRA = r"""importorskip\((?!"(networkx|pandas)")"""
# Each of these files solves many problems or waits for real timeouts. Together they take minutes.
SLOW = """averager_failures certificate compare games graphs guards max_byzantine max_byzantine_units measured
    preconditioner restart_cycles robust_large seats verdict""".split()


def file_is_extra(path):
    if path.stem.removeprefix("test_") in SLOW:
        return True
    return re.search(rf"^\S.*{NEEDS_EXTRA}", path.read_text(), re.M) is not None


def is_extra(test):
    return file_is_extra(test.path) or re.search(NEEDS_EXTRA, inspect.getsource(test.function)) is not None


@pytest.fixture(autouse=True)
def fixed_seeds():
    """An estimator without random_state, and a new layer of torch, draw from these global generators."""
    np.random.seed(0)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(0)


def pytest_addoption(parser):
    parser.addoption("--extras", choices=["no", "only", "yes"], default="yes", help="run tests with large packages")


def pytest_ignore_collect(collection_path, config):
    if config.getoption("extras") == "no" and collection_path.match("test_*.py") and file_is_extra(collection_path):
        return True
    return None


def pytest_collection_modifyitems(config, items):
    if (extras := config.getoption("extras")) != "yes":
        items[:] = [test for test in items if is_extra(test) == (extras == "only")]
