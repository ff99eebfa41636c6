"""Services as real processes. Usage: operator_scenarios.py FUNCTION; see operator.sh.

The sites fit a linear regression to their own files, and each published model is compared with NumPy's.
"""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import numpy as np

PATIENCE = 120  # seconds after which a wait counts as hung
PROCESSES = []


def until(test):
    end = time.monotonic() + PATIENCE
    while not (result := test()):
        assert time.monotonic() < end, "the wait has no end"
        time.sleep(0.05)
    return result


def p2popt(words):
    command = [os.environ["P2POPT"], *words.split()]
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=PATIENCE).stdout


def configure(words):
    """Write the configuration. A loopback address per process keeps parallel tests from sharing ports."""
    p2popt(f"init {words} --output s")
    host = f"127.252.{os.getpid() // 256 % 256}.{os.getpid() % 256}"
    Path("s/swarm.yaml").write_text(Path("s/swarm.yaml").read_text().replace("127.0.0.1", host))


def start(rank, words, **variables):
    command = f"node --swarm s/swarm.yaml --key s/node-{rank}.cert_secret --output m{rank} {words}"
    with open(f"{rank}.log", "w") as log:
        environment = {**os.environ, **variables}
        PROCESSES.append(
            subprocess.Popen([os.environ["P2POPT"], *command.split()], stdout=log, stderr=log, env=environment)
        )
    return PROCESSES[-1]


def log_of(rank):
    return Path(f"{rank}.log").read_text()


def read(path):
    return json.loads(Path(path).read_text()) if Path(path).exists() else {}


def slopes_of(model):
    return np.array([model.get("coefficients", {}).get(name, np.nan) for name in "ab"])


class Service:
    def __init__(self):
        self.random = np.random.default_rng(0)
        self.tables, self.nodes = [self.draw(60), self.draw(60)], []
        self.save(0), self.save(1)
        configure("0.csv --label y --nodes 2 --rounds unlimited")

    def draw(self, count):
        features = self.random.normal(size=(count, 2))
        return np.column_stack([features, features @ [1, 2] + self.random.normal(size=count)])

    def save(self, rank):
        np.savetxt(f"{rank}.csv", self.tables[rank], delimiter=",", header="a,b,y", comments="")

    def start(self):
        words = "{0}.csv --allow-disclosure --control c{0} --metrics-listen 127.0.0.1:0"
        self.nodes = [start(rank, words.format(rank)) for rank in (0, 1)]
        return self.follows()

    def follows(self):
        """Wait until both sites have published the optimum of the present tables, and return its slopes."""
        rows = np.vstack(self.tables)
        slopes = np.linalg.lstsq(np.column_stack([rows[:, :2], np.ones(len(rows))]), rows[:, 2], rcond=None)[0][:2]
        for rank in 0, 1:
            until(lambda: np.allclose(slopes_of(read(f"m{rank}/model.json")), slopes, atol=1e-4))
        return slopes

    def reload(self, rank):
        self.save(rank)
        self.nodes[rank].send_signal(signal.SIGHUP)
        return self.follows()

    def stop(self):
        p2popt("stop c0")
        assert [node.wait(PATIENCE) for node in self.nodes] == [0, 0]

    def metrics(self, rank, method="GET"):
        address = re.findall(r"metrics at (\S+)", log_of(rank))[-1]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return direct.open(urllib.request.Request(address, method=method), timeout=PATIENCE).read().decode()


def archive():
    service = Service()
    optima = [service.start()]
    service.tables[1] = np.vstack([service.tables[1], service.draw(20)])
    optima.append(service.reload(1))
    service.tables[1][0, 2] += 2  # one corrected cell, which the other site cannot see
    optima.append(service.reload(1))
    service.stop()
    # The same data again, in new processes.
    published = Path("m0/model.json").stat().st_mtime_ns
    service.start()
    until(lambda: Path("m0/model.json").stat().st_mtime_ns != published)
    service.stop()
    for rank in 0, 1:
        entries = sorted(Path(f"m{rank}/models").iterdir())
        models = [read(entry / "model.json") for entry in entries]
        assert [[site["rows"] for site in model["sites"]] for model in models] == [[60, 60], [60, 80], [60, 80]]
        assert np.allclose([slopes_of(model) for model in models], optima, atol=1e-4)
        assert entries[0].name == "000001-" + re.sub("[-:]", "", models[0]["check"]["time"])
    assert len(p2popt(f"predict --model {entries[0]} 0.csv").splitlines()) > 60


def bounded_archive():
    """Ten daily models were followed by one a minute, as if a member kept changing its data."""
    service = Service()
    service.start()
    first = until(lambda: list(Path("m0/models").glob("*/model.json")))[0].parent.rename("first")
    ages = [days * 86400 for days in range(10, 0, -1)] + [minutes * 60 for minutes in range(200, 0, -1)]
    for number, age in enumerate(ages, 1):
        shutil.copytree(first, time.strftime(f"m0/models/{number:06}-%Y%m%dT%H%M%SZ", time.gmtime(time.time() - age)))
    backup = shutil.copytree(first, Path("m0/models/1-backup"))
    service.tables[1] = service.tables[1][:50]
    service.reload(1)
    service.stop()
    numbers = [int(entry.name[:6]) for entry in sorted(Path("m0/models").glob("*Z"))]
    assert len(numbers) == 30 and numbers[-10:] == list(range(202, 212)) and {1, 10} < set(numbers), numbers
    assert read(backup / "model.json")


def refusal():
    def signs():
        status = json.loads(p2popt("status --json c1"))
        return [
            "refused_reload" in status,
            "refused to reload" in p2popt("status c1"),
            "p2popt_last_reload_successful 0" in service.metrics(1).splitlines(),
            any("refused to reload" in warning for warning in read("m1/model.json")["warnings"]),
        ]

    service = Service()
    service.start()
    assert not any(signs()) and service.metrics(1, "HEAD") == ""
    with open("1.csv", "a") as file:
        file.write("1,secret,3\n")
    service.nodes[1].send_signal(signal.SIGHUP)
    until(lambda: "reload failed" in log_of(1))
    assert all(signs())
    # The reason quotes the file, so only the site's own operator may see it.
    remote = p2popt("status --swarm s/swarm.yaml --key s/node-0.cert_secret " + endpoint_of(1))
    assert "secret" in p2popt("status c1") and "refused to reload" in remote
    assert "secret" not in remote + Path("m1/model.json").read_text()
    service.tables[1] = np.vstack([service.tables[1], service.draw(20)])
    service.reload(1)
    assert not any(signs())


def refusal_without_new_model():
    """No model can follow the refusal: site 1 has restarted, and its only neighbour is down."""

    def has_warning():
        return any("refused to reload" in warning for warning in read("m1/model.json")["warnings"])

    service = Service()
    service.start()
    service.stop()
    before = read("m1/model.json")
    node = start(1, "1.csv --allow-disclosure --control c1")
    until(lambda: "pooled their columns" in log_of(1))
    Path("1.csv").write_text("broken\n")
    for count in 1, 2:
        node.send_signal(signal.SIGHUP)
        until(lambda: log_of(1).count("reload failed") == count)
    after = read("m1/model.json")
    assert has_warning() and {**after, "warnings": after["warnings"][1:]} == before
    service.save(1)
    node.send_signal(signal.SIGHUP)
    until(lambda: not has_warning())
    assert read("m1/model.json") == before


def new_level():
    """The new level "fog" becomes the reference level, so all coefficients of its column change."""
    random, effects, tables = np.random.default_rng(0), {"fog": -3, "rain": 5, "sun": 0}, [[], []]

    def append(rank, count, levels, unit=1):
        for level in levels * count:
            temperature = random.normal(10, 4)
            tables[rank].append((unit * temperature, level, 2 * temperature + effects[level] + random.normal()))
        Path(f"{rank}.csv").write_text("t,sky,y\n" + "".join("{},{},{}\n".format(*row) for row in tables[rank]))

    def follows():
        t, sky, y = map(np.array, zip(*tables[0], *tables[1]))
        design = np.column_stack([t, *(sky == level for level in sorted(set(sky)))])
        fitted = design @ np.linalg.lstsq(design, y, rcond=None)[0]

        def fits(model):
            weights = model.get("coefficients", {})
            levels = [weights.get(f"sky={level}", 0) for level in sky]
            return np.allclose(model.get("intercept", 0) + weights.get("t", 0) * t + levels, fitted, atol=1e-3)

        until(lambda: all(fits(read(f"m{rank}/model.json")) for rank in (0, 1)))

    def is_refused(reason):
        nodes[1].send_signal(signal.SIGHUP)
        until(lambda: re.search("reload failed.*" + reason, log_of(1)))

    append(0, 30, ["rain", "sun"]), append(1, 30, ["rain", "sun"])
    configure("0.csv --label y --nodes 2 --rounds unlimited")
    nodes = [start(rank, f"{rank}.csv --allow-disclosure --control c{rank}") for rank in (0, 1)]
    follows()
    append(1, 20, ["rain", "sun"], unit=10)
    is_refused("other units")
    del tables[1][60:]
    append(1, 2, ["fog"])
    is_refused("fewer than 3 rows")
    append(1, 20, ["fog"])
    nodes[1].send_signal(signal.SIGHUP)
    follows()
    nodes[0].kill(), nodes[0].wait()
    append(0, 5, ["sun"])
    nodes[0] = start(0, "0.csv --allow-disclosure --control c0")
    follows()
    p2popt("stop c0")
    assert [node.wait(PATIENCE) for node in nodes] == [0, 0]


def endpoint_of(rank):
    return re.findall(r"tcp://[\d.:]+", Path("s/swarm.yaml").read_text())[rank]


def clean_stop():
    service = Service()
    service.start()
    service.stop()
    for rank in 0, 1:
        summary = log_of(rank).partition("\nStatus")[2]
        assert "converged" in summary and not re.search("not converge|unchecked", summary)


class Page:
    """The events of `status --web`."""

    def __init__(self):
        with open("page.log", "w") as log:
            command = [os.environ["P2POPT"], "status", "--web", "127.0.0.1:0", "s/swarm.yaml"]
            PROCESSES.append(subprocess.Popen(command, stdout=log, stderr=log))
        url = until(lambda: re.search(r"(http://\S+/)(\?\S+)\n", Path("page.log").read_text()))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.events = opener.open(f"{url[1]}events{url[2]}", timeout=PATIENCE)

    def await_states(self, *expected):
        """Return the first event in which the nodes have these states. None may look crashed before."""
        for line in map(bytes.decode, self.events):
            states = tuple(re.findall(r'"state": ?"(running|ended|silent|failed)"', line))
            assert "silent" not in states and "failed" not in states, line
            if states == expected:
                return line
        raise AssertionError("the page has closed")


def watched_stop():
    """The nodes of a robust service are resting whenever the page asks them, until they stop."""
    configure("--nodes 4 --max-byzantine 1 --rounds unlimited --data sample:heart")
    nodes = [start(rank, f"--control c{rank}") for rank in range(4)]
    until(lambda: all(read(f"m{rank}/model.json") for rank in range(4)))
    page = Page()
    page.await_states(*["running"] * 4)
    p2popt("stop c0 c1 c2 c3")
    page.await_states(*["ended"] * 4)
    assert [node.wait(PATIENCE) for node in nodes] == [0] * 4


def watched_signal():
    """The service manager ends one site after the other. The last one has no neighbour that could report it."""
    service = Service()
    service.start()
    page = Page()
    page.await_states("running", "running")
    service.nodes[1].terminate()
    page.await_states("running", "ended")
    service.nodes[0].terminate()
    last = page.await_states("ended", "ended")
    assert [node.wait(PATIENCE) for node in service.nodes] == [0, 0]
    assert "converged" in last and not re.search("not converge|unchecked", last), last


# ---- the service manager

AS_IN_THE_UNIT = "--checkpoint m{}/saved --resume=auto"


def manager():
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    listener.bind("notify")
    listener.settimeout(PATIENCE)
    return listener, os.path.abspath("notify")


def notices_until_stopping(listener):
    notices = []
    while "STOPPING=1" not in notices:
        notices += listener.recv(4096).decode().splitlines()
    return notices


def whole_run(nodes):
    assert not any([node.wait(PATIENCE) for node in [start(r, AS_IN_THE_UNIT.format(r)) for r in range(nodes)]])


def finished_run():
    configure("--nodes 2 --data sample:heart")
    whole_run(2)
    listener, path = manager()
    again = start(0, AS_IN_THE_UNIT.format(0), NOTIFY_SOCKET=path)
    assert "READY=1" in notices_until_stopping(listener)
    assert again.wait(PATIENCE) == 0 and "already finished" in log_of(0)


def late_stopping():
    """Node 2 crashes in the last round, and the others stay for it. The summary follows that wait."""
    configure("--nodes 3 --data sample:heart --return-timeout 3s")
    whole_run(3)
    rounds = re.search(r"converged after (\d+) rounds", log_of(0))[1]
    for rank in range(3):
        shutil.rmtree(f"m{rank}")
    listener, path = manager()
    node = start(0, "", NOTIFY_SOCKET=path)
    start(1, ""), start(2, f"--kill-after {rounds}")
    notices_until_stopping(listener)
    assert "Result files" in log_of(0)
    # The crash may overtake the last messages in node 2's queue. The others then finish without it.
    assert node.wait(PATIENCE) == (1 if "lacks node 2" in log_of(0) else 0)


# ---- broken files and absent sites


def cut_file():
    service = Service()
    service.start()
    Path("1.csv").write_text(Path("1.csv").read_text()[:-200])
    service.nodes[1].send_signal(signal.SIGHUP)
    until(lambda: re.search("reload failed|reloading", log_of(1)))
    assert "only the first 57 rows in place of 60, and a last line without a line end" in log_of(1)
    service.tables[1] = service.tables[1][20:]
    service.reload(1)
    service.tables[0] = np.vstack([service.tables[0], service.draw(5)])
    service.reload(0)
    assert "100 rows in total, 40 at this site" in log_of(1) and "105 rows in total, 65 at this site" in log_of(0)


def unfinished_line():
    service = Service()
    Path("1.csv").write_text(Path("1.csv").read_text().rstrip())
    service.tables[1] = service.tables[1][:-1]
    service.start()
    assert ["has no line end" in log_of(rank) for rank in (0, 1)] == [False, True]


def leaving_site():
    configure("--nodes 3 --rounds unlimited --data sample:heart --return-timeout 1s")
    nodes = [start(rank, "") for rank in range(3)]
    until(lambda: all(read(f"m{rank}/model.json") for rank in range(3)))
    nodes[2].kill()
    until(lambda: read("m0/model.json")["verdict"]["missing"] == 1)
    nodes[0].terminate()
    assert nodes[0].wait(PATIENCE) == 0


class RobustService(Service):
    def __init__(self):
        self.random = np.random.default_rng(0)
        self.tables, self.nodes = [self.draw(300) for _ in range(4)], [None] * 4
        self.save(0)
        configure("0.csv --label y --nodes 4 --max-byzantine 1 --rounds unlimited")

    def start(self):
        for rank in range(4):
            self.save(rank), self.restart(rank)
        until(lambda: all("new model" in log_of(rank) and read(f"m{rank}/model.json") for rank in range(4)))

    def restart(self, rank, options=""):
        if self.nodes[rank] is not None:
            self.nodes[rank].kill(), self.nodes[rank].wait()
        words = f"csv:{options}{rank}.csv --allow-disclosure --control c{rank} --metrics-listen 127.0.0.1:0"
        self.nodes[rank] = start(rank, words)
        return self.nodes[rank]

    def first_news(self, rank):
        return until(
            lambda: re.search("new model|no certified model|confirm a real change|reload failed", log_of(rank))
        )[0]


def robust_restart():
    service = RobustService()
    service.start()
    good, model = service.tables[1], read("m1/model.json")
    for table, reason in (good * [12, 1, 1], "other units"), (good[:100], "cut off"):
        service.tables[1] = table
        service.save(1)
        node = service.restart(1)
        assert service.first_news(1) == "confirm a real change" and reason in log_of(1)
        assert node.wait(PATIENCE) != 0 and read("m1/model.json") == model
    service.restart(1, "differs=y:")
    assert service.first_news(1) == "new model"
    service.restart(1)
    assert service.first_news(1) == "new model"
    # Without its state, only the other sites can refuse the file. It must not become the reference for its correction.
    service.tables[1] = good * [12, 1, 1]
    service.save(1), os.remove("s/node-1.state")
    node = service.restart(1)
    assert service.first_news(1) == "no certified model"
    service.tables[1] = good
    service.save(1), node.send_signal(signal.SIGHUP)
    assert until(lambda: re.search("reload failed|new model", log_of(1)))[0] == "new model"


def robust_troubles():
    def signs():
        metrics = dict(line.split() for line in service.metrics(0).splitlines() if not line.startswith("#"))
        return int(metrics["p2popt_left_out_sites"]), min(int(metrics["p2popt_failed_fits"]), 1)

    service = RobustService()
    honest = [table.copy() for table in service.tables]
    service.tables[3][:, 2] += 3 * service.tables[3][:, 0] ** 3
    service.start()
    model = read("m0/model.json")
    assert [site["contributed"] for site in model["sites"]] == [True, True, True, False]
    assert any("excludes site 3" in warning for warning in model["warnings"])
    assert signs() == (1, 0) and re.search("node 3 is (excluded|omitted) from the latest model", p2popt("status c0"))
    # With the opposite labels at two sites, no model is better than a constant.
    for rank in 1, 2:
        service.tables[rank][:, 2] *= -1
        service.save(rank), service.restart(rank, "differs=y/a/b:")
    until(lambda: "no certified model" in log_of(0))
    remote = p2popt("status --swarm s/swarm.yaml --key s/node-1.cert_secret " + endpoint_of(0))
    assert signs() == (1, 1) and "gave no certified model" in remote and "\nreason:" not in remote
    assert "\nreason: " in p2popt("status c0") and read("m0/model.json") == model
    service.tables = honest
    for rank in 1, 2, 3:
        service.save(rank), service.restart(rank, "differs=y/a/b:")
    until(lambda: signs() == (0, 0))


def stop_while_waiting():
    """Site 0 has published the model, site 1 has reloaded since, and site 2 is a new process."""
    service = RobustService()
    service.start()
    models = [read(f"m{rank}/model.json") for rank in range(3)]
    service.nodes[3].kill()
    service.nodes[1].send_signal(signal.SIGHUP)
    service.restart(2)
    until(lambda: all("waiting for node 3" in log_of(rank).rpartition("new model")[2] for rank in range(3)))
    p2popt("stop c0 c1 c2")
    for rank, model in enumerate(models):
        assert service.nodes[rank].wait(PATIENCE) == 0 and read(f"m{rank}/model.json") == model
        summary = " ".join(log_of(rank).partition("\nStatus")[2].split())
        assert model["verdict"]["message"] in summary and f"m{rank}: model.json" in summary, summary
        assert not re.search("not converged|no result", summary), summary


if __name__ == "__main__":
    try:
        globals()[sys.argv[1]]()
    except BaseException:
        for log in sorted(Path().glob("*.log")):
            print(log, *log.read_text().splitlines()[-6:], sep="\n")
        raise
    finally:
        for process in PROCESSES:
            process.kill()
            process.wait()
