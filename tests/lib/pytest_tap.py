"""Prints the results as TAP for the test driver of Automake."""


class Tap:
    def __init__(self, descriptor):
        self.stream = open(descriptor, "w", buffering=1, closefd=False)
        self.count = 0

    def write(self, report):
        self.count += 1
        skip = f" # SKIP {report.longrepr[2]}" if report.skipped else ""
        print(f"{'not ok' if report.failed else 'ok'} {self.count} - {report.nodeid}{skip}", file=self.stream)

    def pytest_runtest_logreport(self, report):
        if report.when == "call" or not report.passed:
            self.write(report)

    def pytest_collectreport(self, report):
        if not report.passed:
            self.write(report)

    def pytest_sessionfinish(self):
        print(f"1..{self.count}", file=self.stream)


def pytest_addoption(parser):
    parser.addoption("--tap-fd", type=int, help="file descriptor for TAP output")


def pytest_configure(config):
    if config.getoption("tap_fd"):
        config.pluginmanager.register(Tap(config.getoption("tap_fd")))
