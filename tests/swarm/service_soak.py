"""A service of real nodes under random kills and reloads. Usage: service_soak.py plain|robust MINUTES [SEED].

Four sites fit a linear regression. Their files grow, break, and gain a category. In a robust service, the labels of the
last site are poisoned. NumPy must confirm every model that an honest site publishes, for the rows that it lists.
"""

import json
import os
import signal
import sys
import tempfile
import time
from pathlib import Path

import numpy as np
from operator_scenarios import PROCESSES, configure, p2popt, start

SITES, EFFECTS = range(4), {"clear": 0, "rain": 2, "snow": -3}
PATIENCE = 600  # seconds in which the service must catch up with its files


class Soak:
    def __init__(self, is_robust, seed):
        self.is_robust, self.random = is_robust, np.random.default_rng(seed)
        self.honest = SITES[:-1] if is_robust else SITES
        self.rows, self.seen, self.events = [[] for _ in SITES], {}, {}
        self.models, self.worst = 0, 0
        for site in SITES:
            self.append(site, 200, ["clear", "rain"])
        tolerates = "--max-byzantine 1" if is_robust else ""
        configure(f"0.csv --label y --nodes 4 --rounds unlimited --round-timeout 5s {tolerates}")
        self.nodes = [self.start(site) for site in SITES]

    def start(self, site):
        if Path(f"{site}.log").exists():
            with open(f"{site}.earlier", "a") as earlier:
                earlier.write(Path(f"{site}.log").read_text())
        return start(site, f"{site}.csv --allow-disclosure --control c{site}")

    def write(self, site, rows):
        Path("new.csv").write_text("a,b,weather,y\n" + "".join(",".join(map(str, row)) + "\n" for row in rows))
        os.replace("new.csv", f"{site}.csv")

    def append(self, site, count, levels):
        for level in self.random.choice(levels, count):
            a, b, noise = self.random.normal(size=3).round(4)
            slope = 1 if site in self.honest else 2
            self.rows[site].append((a, b, level, round(slope * a + 2 * b + EFFECTS[level] + noise, 4)))
        self.write(site, self.rows[site])

    def excess_of(self, model):
        """The loss above the optimum, relative to that of a constant. A robust swarm weights its sites equally."""
        sites = [site for site in model["sites"] if site["rank"] in self.honest and site["contributed"] is not False]
        tables = [self.rows[site["rank"]][: site["rows"]] for site in sites]
        root = np.concatenate([np.full(len(table), len(table) ** -0.5 if self.is_robust else 1) for table in tables])
        rows, names = sum(tables, []), list(model["coefficients"])
        values = [{"a": a, "b": b, f"weather={level}": 1} for a, b, level, _ in rows]
        design = root[:, None] * [[1, *(row.get(name, 0) for name in names)] for row in values]
        labels = root * [row[3] for row in rows]

        def least(columns):
            return np.sum((columns @ np.linalg.lstsq(columns, labels, rcond=None)[0] - labels) ** 2)

        loss = np.sum((design @ [model["intercept"], *model["coefficients"].values()] - labels) ** 2)
        return (loss - least(design)) / (least(design[:, :1]) - least(design))

    def watch(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(0.1)
            for site in self.honest:
                assert self.nodes[site].poll() in (None, -signal.SIGKILL), f"node {site} has ended"
                path = Path(f"m{site}/model.json")
                if path.exists() and (model := json.loads(path.read_text())) != self.seen.get(site):
                    excess, bound = self.excess_of(model), model["verdict"]["optimality"] if self.is_robust else 0
                    assert excess <= bound + 1e-7, f"site {site} has an excess loss of {excess}: {model}"
                    self.seen[site], self.models, self.worst = model, self.models + 1, max(self.worst, excess)

    def is_current(self, site):
        model = self.seen.get(site, {"sites": []})
        listed = {entry["rank"]: entry["contributed"] is not False and entry["rows"] for entry in model["sites"]}
        if any(listed.get(other) != len(self.rows[other]) for other in self.honest):
            return False
        return ("weather=snow" in model["coefficients"]) == ("new_category" in self.events)

    def catch_up(self):
        end = time.monotonic() + PATIENCE
        while not all(map(self.is_current, self.honest)):
            assert time.monotonic() < end, "the service does not follow its files"
            self.watch(0.5)

    def hang_up(self, site):
        self.nodes[site].send_signal(signal.SIGHUP)

    def kill(self, site):
        self.nodes[site].kill()
        self.nodes[site].wait()
        self.watch(self.random.uniform(0, 10))
        self.nodes[site] = self.start(site)

    def grow(self, site):
        self.append(site, 10, ["clear", "rain"])
        self.hang_up(site)

    def broken_export(self, site):
        self.catch_up()
        breakages = [lambda a: 1000 * a, lambda a: 0, lambda a: "oops" if a > 1 else a]
        breakage = breakages[self.random.integers(len(breakages))]
        self.write(site, [(breakage(a), *rest) for a, *rest in self.rows[site]])
        self.hang_up(site)
        self.watch(10)
        assert site not in self.honest or "refused to reload" in p2popt(f"status c{site}")
        self.grow(site)

    def new_category(self, _):
        for site in SITES:
            self.append(site, 30, ["snow"])
            self.hang_up(site)
            self.watch(self.random.uniform(0, 2))

    def run(self, seconds):
        self.catch_up()
        began = time.monotonic()
        while (elapsed := time.monotonic() - began) < seconds:
            event = self.random.choice(["kill", "grow", "broken_export"], p=[0.4, 0.45, 0.15])
            event = "new_category" if elapsed > seconds / 3 and "new_category" not in self.events else event
            site = self.random.choice(SITES)
            print(f"{elapsed:.0f} s: {event} at site {site}", flush=True)
            getattr(self, event)(site)
            self.events[event] = self.events.get(event, 0) + 1
            self.watch(self.random.uniform(2, 15))
        self.catch_up()
        print(f"{self.events}: {self.models} models confirmed, with an excess loss of at most {self.worst:.2g}")


if __name__ == "__main__":
    os.chdir(tempfile.mkdtemp(prefix="p2popt-soak-"))
    print("the logs are in", os.getcwd(), flush=True)
    try:
        Soak(sys.argv[1] == "robust", int(sys.argv[3]) if sys.argv[3:] else 0).run(60 * float(sys.argv[2]))
    finally:
        for process in PROCESSES:
            process.kill()
            process.wait()
