"""Swarms with dynamic membership, as real processes. Usage: seats.py FUNCTION [ARGUMENT]...; see ../seats.sh.

--max-nodes N reserves N ranks, which sites can take and leave while the swarm runs. Site s0 founds the swarm and admits the
others with tickets. The sites fit a ridge regression, and after each change their models must solve the normal
equations of the current members' rows. SIGHUP makes a node read its table again.
"""

import csv
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

PATIENCE = 180  # seconds after which a wait counts as hung
PENALTY = 0.1
# A loopback address per process keeps parallel tests from taking each other's ports.
HOST = f"127.253.{os.getpid() // 256 % 256}.{os.getpid() % 256}"
PROBLEM = ["--problem", f"ridge:lambda={PENALTY},intercept=no", "--data", "csv:label=y,scale=none:t.csv"]
# An early timeout is harmless: the site returns, and the tests wait for the optimum.
SERVICE = ["--rounds", "unlimited", "--round-timeout", "1s"]
CONSENT = ["--yes", "--allow-disclosure"]
CHECKPOINT = ["--checkpoint", "saved"]
RESUME = [*CHECKPOINT, "--resume=auto"]  # as in p2popt@.service
ROOT, SITES = pathlib.Path(tempfile.mkdtemp(dir=".")).resolve(), []


def until(test):
    end = time.monotonic() + PATIENCE
    while not (result := test()):
        assert time.monotonic() < end, "the wait has no end"
        time.sleep(0.1)
    return result


class Site:
    """A folder with the table t.csv, and the subfolder m for the configuration, keys and model.

    Each process has a role, which also names its log: "node", "into" for an invitation, or "command".
    """

    def __init__(self, name, rows=60, size=1):
        self.name, self.folder, self.processes, self.tables = name, ROOT / name, {}, []
        self.folder.mkdir()
        self.write(rows, size)
        SITES.append(self)

    def write(self, count, size=1):
        """Replace the table by `count` random rows, whose features have the standard deviation `size`.

        Each table has its own slopes, so the optimum shows which tables were used.
        """
        draw = random.Random(f"{self.name} {count}")
        slopes = [draw.gauss(1, 1) for _ in range(3)]
        points = [[round(draw.gauss(0, size), 4) for _ in slopes] for _ in range(count)]
        self.rows = [[*a, round(sum(map(float.__mul__, a, slopes)) + draw.gauss(0, 1), 4)] for a in points]
        self.tables.append(self.rows)
        self.save(self.rows)

    def save(self, rows, names="abcy"):
        with open(self.folder / "new.csv", "w", newline="") as file:
            csv.writer(file).writerows([list(names), *rows])
        (self.folder / "new.csv").rename(self.folder / "t.csv")

    def start(self, *words, role="node"):
        with open(self.folder / f"{role}.log", "w") as log:
            self.processes[role] = subprocess.Popen(
                [os.environ["P2POPT"], *words], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def log(self, role="node"):
        return (self.folder / f"{role}.log").read_text()

    def says(self, text, role="node"):
        """Wait until the log contains the text."""
        until(lambda: text in self.log(role))

    def ends(self, role="node"):
        """Wait for the process, and return its exit status."""
        return self.processes[role].wait(PATIENCE)

    def run(self, *words):
        """Run a p2popt command to its end, and return its exit status and output."""
        self.start(*words, role="command")
        return self.ends("command"), self.log("command")

    def ticket(self, number=0, role="node"):
        return until(lambda: re.findall(r"^p2popt1\w+$", self.log(role), re.M)[number:])[0]

    def join(self, ticket, host=HOST, options=()):
        self.start(
            "join", ticket, "t.csv", "--site-name", self.name, "--host", host, "--output", "m", *CONSENT, *options
        )

    def admit(self, guest, host=HOST, options=()):
        """Invite the guest into the running swarm. With host="nat", the guest accepts no connections."""
        self.start("invite", "--into", "m", "--yes", role="into")
        guest.join(self.ticket(role="into"), host, options)
        assert self.ends("into") == 0

    def signal(self, number):
        self.processes["node"].send_signal(number)

    def runs(self):
        return self.processes["node"].poll() is None

    def kill(self):
        self.processes["node"].kill()
        self.ends()

    def restart(self, *options):
        self.kill()
        words = "node --swarm m/swarm.yaml --key m/site.cert --output m --control m/control --allow-disclosure"
        self.start(*words.split(), *options, "t.csv")

    def model(self):
        """The file is absent for a moment while the model of another service is moved aside."""
        try:
            return json.loads((self.folder / "m/model.json").read_text())
        except FileNotFoundError:
            return {}


def start_swarm(count, *options, each=()):
    """Start the sites s0, s1, ... and return them. s0 invites with `options`, and all get the options in `each`."""
    first, *others = sites = [Site(f"s{rank}", 60 + 20 * rank) for rank in range(count)]
    words = "--nodes", str(count), "--site-name", "s0", "--host", HOST, "--output", "m"
    first.start("invite", *words, *PROBLEM, *CONSENT, *options, *each)
    for number, site in enumerate(others):
        site.join(first.ticket(number), options=each)
    return sites


def optimum(tables):
    """Solve (A'A / rows + PENALTY I) x = A'y for the pooled rows by Gauss-Jordan elimination."""
    rows = [row for table in tables for row in table]
    system = [[sum(r[i] * r[j] for r in rows) / len(rows) + PENALTY * (i == j) for j in range(4)] for i in range(3)]
    for i in range(3):
        system[i] = [entry / system[i][i] for entry in system[i]]
        for k in set(range(3)) - {i}:
            system[k] = [entry - system[k][i] * pivot for entry, pivot in zip(system[k], system[i])]
    return [equation[3] for equation in system]


def fits(model, tables):
    return all(abs(model["coefficients"][name] - value) < 1e-6 for name, value in zip("abc", optimum(tables)))


def has_converged(model):
    """Whether the model has passed a convergence check, which in continuous mode does not end the run."""
    return "check" in model or model.get("end") == "tolerance"


def has_optimum(site, sites):
    """Whether the site's model has converged, lists exactly these members, and fits their current rows."""
    model = site.model()
    names = {entry["rank"]: entry["name"] for entry in model.get("sites", [])}
    if not has_converged(model) or {names[rank] for rank in model["members"]} != {other.name for other in sites}:
        return False
    return fits(model, [other.rows for other in sites])


def reach_optimum(sites):
    began = time.monotonic()
    until(lambda: all(has_optimum(site, sites) for site in sites))
    print(f"{len(sites)} sites: round {sites[0].model()['rounds']}, {time.monotonic() - began:.1f} s", flush=True)


def growth():
    """Site 4 is behind NAT, site 5 has 25 times the curvature, and site 6 has 30 times the rows."""
    sites = start_swarm(3, "--max-nodes", "16", *SERVICE)
    founders = [site.processes["node"] for site in sites]
    reach_optimum(sites)
    assert sites[0].model()["check"]["outcome"] == "converged" and sites[0].model()["check"]["time"]
    for rank in range(3, 12):
        sites.append(Site(f"s{rank}", rows=2000 if rank == 6 else 70, size=5 if rank == 5 else 1))
        sites[0].admit(sites[-1], "nat" if rank == 4 else HOST)
        reach_optimum(sites)
    assert all(process.poll() is None for process in founders)
    assert sites[0].run("admit", "m", "--remove", "s1")[0] == 0
    assert sites.pop(1).ends() == 1
    reach_optimum(sites)
    (sites[6].folder / "m/model.json").unlink()
    sites[6].restart()
    reach_optimum(sites)
    sites[7].write(count=150)
    sites[7].signal(signal.SIGHUP)
    reach_optimum(sites)
    assert sites[0].run("stop", "m/control")[0] == 0
    assert [site.ends() for site in sites] == [0] * len(sites) and has_optimum(sites[0], sites)


def founders():
    """A finite run with 3 of 40 seats taken must not treat the empty seats as failed sites."""
    sites = start_swarm(3, "--max-nodes", "40", "--tolerance", "1e-14")
    assert [site.ends() for site in sites] == [0, 0, 0]
    for site in sites:
        assert has_optimum(site, sites) and len(site.model()["sites"]) == 3 and "members: 0-2" in site.log()
        assert not re.search("warning: (?!column)|partial|waiting for the return", site.log())
        assert site.log().index("can add members") < site.log().index("swarm code")


def status():
    """`p2popt status` counts the members rather than the 8 seats."""
    first, second = sites = start_swarm(2, "--max-nodes", "8", "--rounds", "unlimited")
    reach_optimum(sites)
    until(lambda: "swarm: 2 of 2 nodes reachable" in first.run("status", "m/control")[1])
    first.admit(Site("s2"))
    until(lambda: "swarm: 3 of 3 nodes reachable" in second.run("status", "m/control")[1])
    assert "s2" in second.log("command")


def failed_sites():
    """The first arrival of a member is no return. A restart is one, also of the only neighbour."""

    def failed(site):
        return [entry["rank"] for entry in site.model()["failed_sites"]]

    def restart(site):
        site.restart()
        site.says("rejoining the swarm")
        for other in sites:
            (other.folder / "m/model.json").unlink()
        reach_optimum(sites)

    first, second = sites = start_swarm(2, "--max-nodes", "8", "--rounds", "unlimited")
    reach_optimum(sites)
    sites.append(late := Site("s2"))
    first.admit(late)
    reach_optimum(sites)
    assert [failed(site) for site in sites] == [[], [], []]
    assert first.run("admit", "m", "--remove", "S1")[0] == 0
    sites.remove(second)
    reach_optimum(sites)
    restart(late)
    assert [failed(site) for site in sites] == [[], []]
    assert first.run("stop", "m/control")[0] == 0 and [site.ends() for site in sites] == [0, 0]
    assert re.search(r"^failed sites: node 2", late.log(), re.M)
    assert not re.search(r"^failed sites:.*(node 0|rounds 0 )", first.log(), re.M)


def hangup_while_reading():
    """The node reads its old rows from a pipe, while the new table replaces this pipe."""
    first, second = sites = start_swarm(2, "--max-nodes", "4", *SERVICE)
    node, table = second.processes["node"], second.folder / "t.csv"
    reach_optimum(sites)
    old_rows = table.read_text()
    table.unlink()
    os.mkfifo(table)
    node.send_signal(signal.SIGHUP)
    with open(table, "w") as pipe:
        table.unlink()
        second.write(count=150)
        node.send_signal(signal.SIGHUP)
        pipe.write(old_rows)
    reach_optimum(sites)
    assert first.run("stop", "m/control")[0] == 0
    assert [site.ends() for site in sites] == [0, 0]


def last_member():
    """The only remaining member still fits its rows. Its new table comes through a pipe, so a second read would hang."""
    first, _ = sites = start_swarm(2, "--max-nodes", "4", *SERVICE)
    reach_optimum(sites)
    assert first.run("admit", "m", "--remove", "s1")[0] == 0
    reach_optimum([first])
    first.write(count=150)
    table = first.folder / "t.csv"
    rows = table.read_text()
    table.unlink()
    os.mkfifo(table)
    first.signal(signal.SIGHUP)
    table.write_text(rows)
    reach_optimum([first])
    assert (first.folder / "m/node-0.npy").exists()
    assert first.run("stop", "m/control")[0] == 0 and first.ends() == 0
    vector = struct.unpack("<3d", (first.folder / "m/node-0.npy").read_bytes()[-24:])  # the data follow the header
    assert list(vector) == [first.model()["coefficients"][name] for name in "abc"]


def removal_during_hangup():
    """The keys of the last node are deleted from swarm.yaml during a reload, and the node must notice it.

    A pipe in place of the table holds the reload after the configuration has been read. This swarm has no seats.
    """
    first = start_swarm(3, *SERVICE)[0]
    until(first.model)
    table, swarm_file = first.folder / "t.csv", first.folder / "m/swarm.yaml"
    rows = table.read_text()
    table.unlink()
    os.mkfifo(table)
    first.signal(signal.SIGHUP)
    with open(table, "w") as pipe:
        text = swarm_file.read_text()
        for line in re.findall(r"^ +(?:signing-)?key: .*\n", text, re.M)[-2:]:
            text = text.replace(line, "")
        swarm_file.write_text(text)
        pipe.write(rows)
    first.says("key was removed")


def hangup_under_a_manager():
    """systemd kills a process that continues after it has announced its end."""
    manager, notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), []
    manager.bind(f"\0{HOST}")
    os.environ["NOTIFY_SOCKET"] = f"@{HOST}"
    listener = threading.Thread(target=lambda: notices.extend(iter(lambda: manager.recv(1024), b"")), daemon=True)
    listener.start()
    _, second = sites = start_swarm(2, "--max-nodes", "4", *SERVICE)
    reach_optimum(sites)
    second.write(count=150)
    second.signal(signal.SIGHUP)
    reach_optimum(sites)
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"", manager.getsockname())
    listener.join()
    assert notices and not any(b"STOPPING=1" in notice for notice in notices)


def hangup_after_termination():
    """Both signals are pending when the process continues. Linux then calls the handler of SIGTERM first."""
    _, second = sites = start_swarm(2, "--max-nodes", "4", *SERVICE)
    reach_optimum(sites)
    second.signal(signal.SIGSTOP)
    os.waitpid(second.processes["node"].pid, os.WUNTRACED)
    for number in signal.SIGTERM, signal.SIGHUP, signal.SIGCONT:
        second.signal(number)
    until(lambda: second.processes["node"].poll() is not None or "reloading the data" in second.log())
    assert "reloading the data" not in second.log()


def other_columns():
    """A guest with another column is refused before it gets a seat. One with a new level adds it to the model."""

    def write(site, column="ward", level="west"):
        rows = [f"{a},{['east', level][b > 0]},{y}\n" for a, b, _, y in site.rows]
        (site.folder / "t.csv").write_text("".join([f"a,{column},y\n", *rows]))
        return site

    first, second = write(Site("s0")), write(Site("s1"))
    first.start("invite", "--max-nodes", "3", "--host", HOST, "--output", "m", *PROBLEM, *CONSENT, *SERVICE)
    second.join(first.ticket())
    until(first.model)
    first.start("invite", "--into", "m", "--yes", role="into")
    ticket, guest = first.ticket(role="into"), write(Site("guest"), column="room")
    cards = (first.folder / "m/swarm.yaml.cards").read_text()
    guest.join(ticket)
    assert guest.ends() != 0 and "columns of t.csv differ" in guest.log().splitlines()[-1]
    first.says("do not fit its data set", "into")
    assert (first.folder / "m/swarm.yaml.cards").read_text() == cards
    write(guest, level="north").join(ticket)
    assert first.ends("into") == 0
    until(lambda: all("ward=north" in site.model().get("coefficients", {}) for site in (second, guest)))
    assert "all 3 seats are taken" in first.run("invite", "--into", "m", "--yes")[1]
    assert first.run("admit", "m", "--remove", guest.name)[0] == 0
    first.admit(write(Site("s2")))
    until(lambda: has_converged(second.model()) and second.model()["members"] == [0, 1, 2])
    until(lambda: "ward=north" not in second.model()["coefficients"])


def removal():
    """Only the founder can remove a site, and the removal survives restarts.

    The removed site deletes its peer records (swarm.yaml.cards) and tries to return through a member that has just
    restarted and cannot reach the founder.
    """
    first, member, removed = sites = start_swarm(3, "--max-nodes", "4", *SERVICE)
    reach_optimum(sites)
    assert "cannot admit" in member.run("admit", "m", "--remove", "s2")[1]
    assert "cannot admit" in member.run("invite", "--into", "m", "--yes")[1]
    shutil.copytree(first.folder / "m", first.folder / "copy", ignore=shutil.ignore_patterns("control"))
    code, log = first.run("admit", "copy", "--remove", "s2", "--control", "m/control")
    assert code == 1 and "did not receive the peer record" in log, log
    assert first.run("admit", "m", "--remove", "s2")[0] == 0
    assert removed.ends() == 1 and "was removed from the swarm" in removed.log()
    reach_optimum([first, member])
    first.processes["node"].kill()
    member.restart()
    (removed.folder / "m/swarm.yaml.cards").unlink()
    removed.restart()
    member.says("refused")
    (member.folder / "m/model.json").unlink()
    first.restart()
    reach_optimum([first, member])
    assert "is up from round" not in removed.log()


def stolen_key():
    """The thief has the folder of site 1. Editing its keys in swarm.yaml is refused, so the site is removed.

    Its owner returns to seat 1 under the name "+2", which must not be parsed as rank 2.
    """

    def keys(path):
        public = re.search(r'public-key = "(.{40})"', (thief.folder / path).read_text())[1]
        return public, thief.run("keygen", "--signing", path)[1].strip().strip('"')

    first, thief, third = sites = start_swarm(3, "--max-nodes", "4", *SERVICE)
    reach_optimum(sites)
    assert thief.run("keygen", "new.cert")[0] == 0
    swarm_file = first.folder / "m/swarm.yaml"
    original = swarm_file.read_text()
    for old, new in zip(keys("m/site.cert"), keys("new.cert")):
        swarm_file.write_text(original.replace(old, new))
        code, log = first.run("admit", "m/control")
        assert code == 1 and "node 1" in log and "--remove" in log, log
    swarm_file.write_text(original)
    assert first.run("admit", "m", "--remove", "s1")[0] == 0
    assert thief.ends() == 1
    first.admit(owner := Site("+2"))
    reach_optimum([first, owner, third])
    code, log = first.run("admit", "m", "--remove", owner.name)
    assert code == 0 and "seat 1 is empty" in log, f"a name was taken for the rank of another member: {log}"


def cut_off():
    """Removing site 2 from the path 0-1-2-3 disconnects site 3, so that neither part may publish a model.

    The larger part has a majority. It resumes once site 3 is removed too.
    """
    sites = start_swarm(2, "--max-nodes", "4", "--topology", "path", "--return-timeout", "1s", *SERVICE)
    for rank in 2, 3:
        reach_optimum(sites)
        sites.append(Site(f"s{rank}"))
        sites[0].admit(sites[-1])
    reach_optimum(sites)
    assert sites[0].run("admit", "m", "--remove", "s2")[0] == 0
    sites[0].says("cut off from the members 3")
    sites[3].says("cut off from the members 0-1")
    assert "new ticket" in sites[3].log()
    until(lambda: "removals have disconnected" in sites[0].log() or len(sites[0].model()["members"]) == 2)
    assert len(sites[0].model()["members"]) == 4, "a part of the swarm has published its own optimum"
    assert sites[0].run("admit", "m", "--remove", "s3")[0] == 0
    reach_optimum(sites[:2])


def renew_models(sites):
    """Waits until each site has written a model of all sites again."""
    old = {site: site.model() for site in sites}
    until(lambda: all(site.model() != old[site] and len(site.model()["members"]) == len(sites) for site in sites))


def power_cut():
    """All sites are killed and restarted, and must return to the same model.

    The penalty applies to scaled columns, so the model would move if the scales were computed again with the late
    members' rows. These two are both behind NAT, and have no link to each other.
    """
    PROBLEM[:] = ["t.csv", "--label", "y", "--problem", "ridge:lambda=0.1"]
    first, _ = sites = start_swarm(2, "--max-nodes", "4", *SERVICE)
    for name in "s2", "s3":
        until(sites[-1].model)
        sites.append(Site(name, rows=100, size=3))
        first.admit(sites[-1], "nat")
    renew_models(sites)
    for site in sites:
        site.kill()
    before = first.model()
    first.restart()
    until(lambda: "last converged model" in first.run("status", "m/control")[1])
    first.says("no neighbour is connected; waiting")
    first.signal(signal.SIGTERM)
    first.ends()
    assert first.model() == before
    for site in sites:
        site.restart()
    renew_models(sites)
    assert all(abs(first.model()["coefficients"][name] - before["coefficients"][name]) < 1e-6 for name in "abc")
    assert not list(first.folder.glob("m/earlier-*"))

    for site in sites:  # a new name and a new column, at one site after the other
        site.kill()
        site.save([[a, b, c, round(a * b, 3), y] for a, b, c, y in site.rows], "abcdy")
        swarm_file = site.folder / "m/swarm.yaml"
        text = swarm_file.read_text().replace("  number c\n", "  number c\n  number d\n")
        swarm_file.write_text("name: second\n" + text)
        site.restart()
        site.says("refuses this node" if site is first else "a different name")
    until(lambda: all("d" in site.model().get("coefficients", {}) for site in sites))


def reboot_before_nat():
    """Only the member behind NAT can connect, and all its neighbours have sent their byes."""
    founders = start_swarm(2, "--max-nodes", "4", *SERVICE)
    reach_optimum(founders)
    founders[0].admit(hidden := Site("s2"), "nat")
    reach_optimum([*founders, hidden])
    for site in founders:
        site.signal(signal.SIGTERM)
        site.ends()
    hidden.says("no neighbour is left")
    for site in founders:
        site.write(count=99)
        site.restart()
    reach_optimum([*founders, hidden])


def bad_site():
    """Invalid tables and the invalid host name _lab affect only the site that has them."""
    first, second, third = sites = start_swarm(3, "--max-nodes", "4", *SERVICE, each=CHECKPOINT)
    reach_optimum(sites)
    tables = [
        ([*third.rows, [1, 2]], "abcy"),  # a short row
        ([*third.rows, [9.96921e36, 0, 0, 0]], "abcy"),  # netCDF's fill value for missing data
        (third.rows, "abdy"),  # a renamed column
    ]
    for count, table in enumerate(tables, 1):
        third.save(*table)
        third.signal(signal.SIGHUP)
        until(lambda: third.log().count("keeping the current data") == count)
    first.start("invite", "--into", "m", "--yes", role="into")
    (guest := Site("guest")).join(first.ticket(role="into"), "_lab:5600", ["--listen", f"tcp://{HOST}:5900"])
    assert guest.ends() != 0 and "_lab" in guest.log() and not (first.folder / "m/swarm.yaml.cards").read_text()

    swarm_file = second.folder / "m/swarm.yaml"
    endpoint = re.findall(r"tcp://[0-9.:]+", swarm_file.read_text())[-1]
    swarm_file.write_text(swarm_file.read_text().replace(endpoint, "tcp://_lab:5600"))
    for site in sites:
        site.restart(*RESUME)
    assert third.ends() != 0
    third.write(count=99)
    third.restart(*RESUME)
    reach_optimum(sites)
    assert first.run("stop", "m/control")[0] == 0
    first.ends()
    assert (first.folder / "saved/node-0.state").exists() and not list(first.folder.glob("saved/*checkpoint*"))


def chaos(seed, steps="12"):
    """Random kills, restarts, sleeps and new tables. The pauses only vary the faults: no condition depends on them."""

    def check_models():
        """Each model must be the optimum of at least 3 of the 5 sites, for some version of their tables."""
        for model in (site.model() for site in sites):
            choices = itertools.product(*(reversed(sites[rank].tables) for rank in model["members"]))
            assert len(model["members"]) > 2 and any(fits(model, tables) for tables in choices), model
        assert all(site.runs() for site in sites if site not in down)
        return True

    def strike(site, fault):
        if fault == "term" and site not in down:
            site.signal(signal.SIGCONT)
            site.signal(signal.SIGTERM)
            site.ends()
        if fault in ("kill", "term", "restart", "table"):
            site.kill()
            down.add(site)
        if fault == "table":
            site.write(60 + draw.randrange(200))
        if fault == "sleep":
            site.signal(signal.SIGSTOP)

    def revive(site):
        if site in down:
            site.restart(*RESUME)
        site.signal(signal.SIGCONT)
        down.discard(site)

    draw, down = random.Random(seed), set()
    options = draw.choice([[], ["--return-timeout", "3s"], ["--topology", "ring"]])
    sites = start_swarm(3, "--max-nodes", "5", *SERVICE, *options, each=CHECKPOINT)
    for name in "s3", "s4":
        reach_optimum(sites)
        sites.append(Site(name))
        sites[0].admit(sites[-1], HOST if "ring" in options else "nat", CHECKPOINT)
    reach_optimum(sites)
    for _ in range(int(steps)):
        fault = draw.choice(["kill", "term", "restart", "restart", "up", "up", "sleep", "table"])
        some = draw.sample(sites, draw.randint(1, 5))
        print(fault, *(site.name for site in some), flush=True)
        for site in some:
            strike(site, fault)
        for site in some if fault in ("restart", "up", "table") else []:
            revive(site)
        end = time.monotonic() + draw.choice([0.1, 0.5, 1.1, 2, 4, 6])
        until(lambda: check_models() and time.monotonic() > end)
    for site in sites:
        revive(site)
    old, began = {site: site.model() for site in sites}, time.monotonic()
    until(lambda: check_models() and all(site.model() != old[site] and has_optimum(site, sites) for site in sites))
    print(f"seed {seed} {options}: exact {time.monotonic() - began:.1f} s after the last fault")


def refusals():
    site = Site("s0")
    for words, reason in [
        (["init", "--nodes", "4", "--output", "i", "--max-byzantine", "1"], "invent more members"),
        (["init", "--nodes", "9", "--output", "i"], "a seat for each"),
        (["init", "--nodes", "2", "--output", "i", "--data", "t.csv"], "its own rows"),
        (["init", "--nodes", "2", "--output", "i", "--method", "gd", "--problem", "quadratic"], "stays exact"),
    ]:
        status, log = site.run(*words, "--max-nodes", "8")
        assert status == 2 and reason in log, log
    assert site.run("run", "--problem", "quadratic", "--rounds", "unlimited")[0] == 2
    status, log = site.run("invite", "t.csv", "--label", "y", "--max-nodes", "8", "--dry-run")
    assert status == 0 and "Membership is dynamic" in log, log


try:
    globals()[sys.argv[1]](*sys.argv[2:])
except BaseException:
    for site in SITES:
        for role in site.processes:
            lines = [line for line in site.log(role).splitlines() if not line.startswith(("round", " "))]
            print("\n".join(f"{site.name} {role}: {line}" for line in lines[-4:]))
    raise
finally:
    for site in SITES:
        for process in site.processes.values():
            process.kill()
            process.wait()
