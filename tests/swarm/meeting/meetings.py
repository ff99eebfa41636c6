"""Meetings of processes with faults. Usage: meetings.py TEST [ARGUMENT]..., in a folder with fault_at_step.so."""

import concurrent.futures
import itertools
import os
import pathlib
import pty
import random
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time

PATIENCE = 120
HOSTS = itertools.count(2)


def until(test):
    end = time.monotonic() + PATIENCE
    while not (result := test()):
        assert time.monotonic() < end, "the wait has no end"
        time.sleep(0.05)
    return result


class Site:
    """A folder with a table. Its own loopback address keeps its port free while it restarts."""

    def __init__(self, root, name, ward="west"):
        self.name, self.folder, self.process = name, root / name, None
        number = next(HOSTS)
        self.host = f"127.{1 + os.getpid() % 250}.{number // 250}.{1 + number % 250}"
        self.folder.mkdir()
        draw = random.Random(name)
        rows = [(draw.gauss(0, 1), draw.choice(["east", "west", ward])) for _ in range(120)]
        lines = "".join(f"{x:.3f},{w},{int(x + draw.gauss(0, 2) > 0)}\n" for x, w in rows)
        (self.folder / "t.csv").write_text("x,ward,y\n" + lines, encoding="utf-8")

    def start(self, *words, fault=None, **streams):
        self.kill()
        self.words = words or self.words
        with open(self.folder / "log", "a") as log:
            streams = streams or dict(stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            command = [os.environ["P2POPT"], *self.words]
            self.process = subprocess.Popen(command, cwd=self.folder, env={**os.environ, **(fault or {})}, **streams)

    def invite(self, *words, **options):
        words = ("invite", "--nodes", "3", "t.csv", "--label", "y", "--yes", *words)
        self.start(*words, "--name", self.name, "--host", self.host, **options)

    def join(self, ticket, *words, **options):
        self.start("join", ticket, "t.csv", "--name", self.name, "--host", self.host, *words, **options)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def read(self, name="log"):
        path = self.folder / name
        return path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""

    def says(self, text):
        return until(lambda: text in self.read())

    def tickets(self):
        lines = self.read().splitlines(keepends=True)
        return list(dict.fromkeys(line.strip() for line in lines if line.startswith("p2popt1") and line[-1] == "\n"))

    def ticket(self, index):
        return until(lambda: self.tickets()[index:])[0]


class Sites:
    def __init__(self, names="abc", ward="west"):
        root = pathlib.Path(tempfile.mkdtemp(dir=".")).absolute()
        self.all = [Site(root, name, ward if name == "a" else "west") for name in names]

    def __enter__(self):
        return self.all

    def __exit__(self, kind, *_):
        for site in self.all:
            site.kill()
            for line in site.read().splitlines()[-7:] if kind else ():
                print(f"{site.name}: {line}")


def have_model(*sites):
    assert [site.process.wait(PATIENCE) for site in sites] == [0] * len(sites)
    (model,) = {site.read("t-model/model.json") for site in sites}
    assert all(f'"{site.name}"' in model for site in sites)


def meet(a, b, c):
    a.invite()
    b.join(a.ticket(0), "--yes")
    c.join(a.ticket(1), "--yes")
    have_model(a, b, c)


def step(party, fault, number, sends):
    """One party has a fault, and repeats its command. Returns False if the meeting has fewer steps."""
    env = dict(LD_PRELOAD=os.path.abspath("fault_at_step.so"), FAULT=fault, FAULT_STEP=str(number), **sends)
    with Sites("abcd") as (a, b, c, d):
        is_into = party.startswith("into")
        victim = {"inviter": a, "guest": b, "into-inviter": a, "into-member": b, "into-guest": d}[party]
        options = {site: dict(fault=env if site is victim else None) for site in (a, b, c, d)}
        guests = [d] if is_into else [b, c]
        if is_into:
            meet(a, b, c)
            earlier = {site: site.read("t-model/swarm.yaml") for site in (a, b, c)}
            for site in (a, b, c):
                site.start("invite" if site is a else "join", "--into", "t-model", "--yes", **options[site])
        else:
            a.invite(**options[a])
        sites, waiting, has_repeated = [a, b, c, d][: 3 + is_into], list(guests), False

        def has_ended():
            nonlocal has_repeated
            for guest, ticket in zip(guests, a.tickets()[2 * is_into :]):
                if guest in waiting:
                    guest.join(ticket, "--yes", "--allow-unmasked", **options[guest])
                    waiting.remove(guest)
            if not has_repeated and (victim.folder / "fault").exists():
                if fault == "cut":
                    time.sleep(10)  # the length of the outage: longer than a site may be silent
                else:
                    assert victim.process.wait(PATIENCE) == (1 if fault == "full" else -signal.SIGKILL)
                    assert not is_into or victim is d or victim.read("t-model/swarm.yaml") == earlier[victim]
                victim.start()
                has_repeated = True
            for guest in guests if has_repeated else ():
                is_cut_off = guest not in waiting and guest.process.poll() == 1 and "The settings" not in guest.read()
                if is_cut_off and any(text in guest.read() for text in ("repeat the command", "no inviter answers")):
                    guest.start()
            is_over = not waiting and all(site.process.poll() is not None for site in sites)
            return is_over and has_repeated == (victim.folder / "fault").exists()

        until(has_ended)
        have_model(*sites)
        return has_repeated


def steps(parties, faults, first="1", stride="1"):
    """MEETING_SENDS=1 also counts each write to the network as a step."""
    sends = {"FAULT_SENDS": "1"} if os.environ.get("MEETING_SENDS") else {}

    def series(party, fault):
        for number in itertools.count(int(first), int(stride)):
            try:
                if not step(party, fault, number, sends):
                    assert number > int(first), "no fault has happened"
                    return
            finally:
                print(f"{party}, {fault} at step {number}", flush=True)

    pairs = list(itertools.product(parties.split(","), faults.split(",")))
    with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
        list(pool.map(lambda pair: series(*pair), pairs))


def reboot(remedy):
    """The last guest comes just after the first one has crashed. The first returns, or another site replaces it."""
    with Sites("abcd") as (a, b, c, d):
        a.invite()
        b.join(a.ticket(0), "--yes")
        a.says("has agreed")
        b.kill()
        c.join(a.ticket(1), "--yes")
        c.says("node 1 (b) does not answer")
        if remedy == "returns":
            b.start()
        else:
            d.join(a.ticket(2), "--yes")
        have_model(a, c, b if remedy == "returns" else d)


def restart():
    """Two nodes crash while they wait for the third one."""
    with Sites() as (a, b, c):
        a.invite()
        b.join(a.ticket(0), "--yes")
        c.join(a.ticket(1), "--yes", "--dry-run")
        assert c.process.wait(PATIENCE) == 0
        for site in (a, b):
            site.says("to restart this site")
            site.start()
            site.says("continues its run")
        c.start(*"node --swarm t-model/swarm.yaml --certificate t-model/site.cert --output t-model".split())
        have_model(a, b, c)
        b.start()
        assert b.process.wait(PATIENCE) == 1 and "swarm.yaml exists" in b.read()


def consent():
    """The operator says no to the members, and later yes."""
    with Sites() as (a, b, c):
        a.invite()
        c.join(a.ticket(1), "--yes")
        for answer in (b"n\n", b"y\n"):
            keyboard, terminal = pty.openpty()
            b.join(a.ticket(0), stdin=terminal, stdout=terminal, stderr=terminal)
            screen = b""
            for question, reply in ((b"Take part? [y/n]", b"y\n"), (b"Start with these members?", answer)):
                while question not in screen:
                    assert select.select([keyboard], [], [], PATIENCE)[0]
                    screen += os.read(keyboard, 4096)
                if b"members" in question:
                    assert b"swarm code" in screen and b"node 2 (c)" in screen
                    c.says("swarm code")
                    assert not any(site.read("t-model/sent.jsonl") for site in (a, b, c))
                os.write(keyboard, reply)
            if answer == b"n\n":
                assert b.process.wait(PATIENCE) == 1
                c.says("node 1 (b) has not accepted the settings or the members")
        have_model(a, b, c)


def expected_keys():
    with Sites() as (a, b, c):
        for site in (a, b, c):
            subprocess.run([os.environ["P2POPT"], "keygen", "own.cert"], cwd=site.folder, check=True)
        key = ("--certificate", "own.cert")
        a.invite(*key, "--expect", "../b/own.cert", "--expect", "../c/own.cert")
        c.join(a.ticket(1), "--yes")
        c.says("has not approved")
        c.join(a.ticket(2), "--yes", *key)
        b.join(a.ticket(0), "--yes", *key, "--expect", "../a/own.cert")
        assert b.process.wait(PATIENCE) == 1 and "which --expect does not name" in b.read()
        b.start(*b.words, "--expect", "../c/own.cert")
        have_model(a, b, c)


def blocked_edge():
    """Both guests name a port at which nobody answers. The masks stay, and so do the tickets."""
    with Sites() as (a, b, c):
        a.invite()
        for index, site in enumerate((b, c)):
            site.join(a.ticket(index), "--yes", "--host", f"{site.host}:9", "--listen", f"tcp://{site.host}:5600")
        for site in (a, b, c):
            site.says("node 1 (b) and node 2 (c) cannot reach each other")
        c.join(a.ticket(1), "--yes")
        have_model(a, b, c)
        assert "the run is masked" in c.read() and "topology: star" not in c.read()


def early_options():
    with Sites() as (a, b, _), socket.create_server(("127.0.0.1", 0)) as taken:
        a.invite()
        for option in (f"--metrics-listen={taken.getsockname()[1]}", "--metrics-listen=?", "--log=absent/log"):
            b.join(a.ticket(0), "--yes", option)
            assert b.process.wait(PATIENCE) > 0 and "pair code" not in b.read()


def plain_levels():
    with Sites(ward="x\u009b2J\u202e") as (a, b, c):
        meet(a, b, c)
        assert "ward=x 2J" in b.read() and not {"\u009b", "\u202e"} & set(b.read() + b.read("t-model/model.json"))


globals()[sys.argv[1]](*sys.argv[2:])
