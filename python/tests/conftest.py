"""Divides the tests into three suites, whichever packages are installed. The option --suite selects one.

torch:  the files that call importorskip("torch") at their top level.
extras: the other tests that call importorskip for a large package, in their function or at the top level of their
        file, and the slow tests. Give a function @pytest.mark.slow if its cases together take about a second or more,
        unless it is the only quick test of a feature.
quick:  all others, which `tools/setup check` runs.
"""

import inspect
import re
import sys

import numpy as np
import pytest

# tools/setup check installs the two small packages.
NEEDS_EXTRA = r"""importorskip\((?!"(networkx|pandas)")"""
NEEDS_TORCH = r"""importorskip\("torch"""
# These files are slow as a whole, because they solve many problems or wait for real timeouts.
SLOW = """averager_failures certificate compare games graphs guards max_byzantine max_byzantine_units measured
    preconditioner restart_cycles robust_large seats verdict""".split()


def has_at_top_level(path, pattern):
    return re.search(rf"^\S.*{pattern}", path.read_text(), re.M) is not None


def suite_of_file(path):
    """Return the suite of all tests in the file, or None if it depends on the test."""
    if has_at_top_level(path, NEEDS_TORCH):
        return "torch"
    if has_at_top_level(path, NEEDS_EXTRA) or path.stem.removeprefix("test_") in SLOW:
        return "extras"
    return None


def suite_of_test(test):
    is_extra = test.get_closest_marker("slow") or re.search(NEEDS_EXTRA, inspect.getsource(test.function))
    return suite_of_file(test.path) or ("extras" if is_extra else "quick")


@pytest.fixture(autouse=True)
def fixed_seeds():
    """An estimator without random_state, and a new layer of torch, draw from these global generators."""
    np.random.seed(0)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(0)


def pytest_addoption(parser):
    parser.addoption("--suite", choices=["quick", "extras", "torch", "all"], default="all", help="the tests to run")


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: belongs to the suite python-extras because of its run time")


def pytest_ignore_collect(collection_path, config):
    """Skip the files of other suites without importing their large packages."""
    suite = config.getoption("suite")
    if suite != "all" and collection_path.match("test_*.py") and suite_of_file(collection_path) not in (suite, None):
        return True
    return None


def pytest_collection_modifyitems(config, items):
    if (suite := config.getoption("suite")) != "all":
        items[:] = [test for test in items if suite_of_test(test) == suite]
