"""Meetings of processes with faults. Usage: meetings.py TEST [ARGUMENT]..., in a folder with fault_at_step.so."""

import concurrent.futures
import itertools
import json
import os
import pathlib
import pty
import random
import re
import select
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import traceback

PATIENCE = 120
AGREES = ("--yes", "--allow-disclosure")  # answers every question of a meeting
COMMIT = ".p2popt-commit"  # the step with which a save of several files takes effect
HOSTS = itertools.count(2)


def until(test):
    end = time.monotonic() + PATIENCE
    while not (result := test()):
        assert time.monotonic() < end, "the wait has no end"
        time.sleep(0.1)
    return result


def read_until(keyboard, text):
    """Returns what a terminal shows, up to this text."""
    screen = b""
    while text not in screen:
        assert select.select([keyboard], [], [], PATIENCE)[0]
        screen += os.read(keyboard, 4096)
    return screen


class Site:
    """A folder with a table. Its own loopback address keeps its port free while it restarts."""

    words, env = (), {}
    log = ""  # of its last start. It is no file, because the disk may be full

    def __init__(self, root, name, ward="west"):
        self.name, self.folder, self.process, self.lines = name, root / name, None, []
        number = next(HOSTS)
        self.host = f"127.{1 + os.getpid() % 250}.{number // 250}.{1 + number % 250}"
        self.folder.mkdir()
        draw = random.Random(name)
        rows = [(draw.gauss(0, 1), draw.choice(["east", "west", ward])) for _ in range(120)]
        lines = "".join(f"{x:.3f},{w},{int(x + draw.gauss(0, 2) > 0)}\n" for x, w in rows)
        (self.folder / "t.csv").write_text("x,ward,y\n" + lines, encoding="utf-8")
        self.clock = open(self.folder / "clock", "w+b", buffering=0)
        self.skipped = 0
        self.skip(0)

    def skip(self, seconds):
        """Advance the clock of the site."""
        self.skipped += seconds
        os.pwrite(self.clock.fileno(), struct.pack("i", self.skipped), 0)

    def start(self, *words, **streams):
        """Without words, repeat the command. `env` holds for one start."""
        self.kill()
        self.words, self.log = words or self.words, ""
        env = dict(os.environ, LD_PRELOAD=os.path.abspath("fault_at_step.so"), **self.env)
        streams = streams or dict(stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.reader = threading.Thread(target=self.read_log)
        self.process = subprocess.Popen([os.environ["P2POPT"], *self.words], cwd=self.folder, env=env, **streams)
        self.env = {}
        self.reader.start()

    def read_log(self):
        for line in self.process.stdout or ():
            self.log += line.decode(errors="replace")
            self.lines.append(line.decode(errors="replace").rstrip("\n"))

    def status(self):
        """None while the command runs. Afterwards, the log is complete."""
        return None if self.reader.is_alive() else self.process.poll()

    def ends(self):
        until(lambda: self.status() is not None)
        return self.status()

    def invite(self, *words, **options):
        words = ("invite", "--nodes", "3", "t.csv", "--label", "y", *AGREES, *words)
        self.start(*words, "--site-name", self.name, "--host", self.host, **options)

    def join(self, ticket, *words, **options):
        self.start("join", ticket, "t.csv", "--site-name", self.name, "--host", self.host, *words, **options)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.reader.join()

    def read(self, name):
        try:
            return (self.folder / name).read_text(encoding="utf-8", errors="replace")
        except FileNotFoundError:
            return ""

    def says(self, text):
        return until(lambda: text in self.log)

    def follow_advice(self):
        """A guest that has not reached the inviter in its first seconds ends, and is told to repeat its command."""
        if self.status() == 1 and ("repeat the command" in self.log or "no inviter answers" in self.log):
            print(f"{self.name} repeats its command: {self.lines[-1]}")
            self.start()
        return self.status() is not None

    def tickets(self):
        return list(dict.fromkeys(line for line in self.lines[:] if line.startswith("p2popt1")))

    def ticket(self, index):
        return until(lambda: self.tickets()[index:])[0]


class Sites:
    def __init__(self, names="abc", ward="west"):
        self.root = pathlib.Path(tempfile.mkdtemp(dir=".")).absolute()
        self.all = [Site(self.root, name, ward if name == "a" else "west") for name in names]

    def __enter__(self):
        return self.all

    def __exit__(self, kind, *_):
        for site in self.all:
            site.kill()
            site.clock.close()
        if kind:
            print("\n".join(f"{site.name}: {line}" for site in self.all for line in site.lines[-7:]))
        else:
            shutil.rmtree(self.root)


def have_same_coefficients(sites):
    """The other members of model.json may differ, because each site records the outages that it has seen."""
    first, *others = (json.loads(site.read("t-model/model.json"))["statistics"]["terms"] for site in sites)
    return all(terms == first for terms in others)


def have_model(*sites):
    assert [site.ends() for site in sites] == [0] * len(sites)
    assert have_same_coefficients(sites)
    assert all(f'"{other.name}"' in site.read("t-model/model.json") for site in sites for other in sites)


def meet(a, b, c):
    a.invite()
    b.join(a.ticket(0), *AGREES)
    c.join(a.ticket(1), *AGREES)
    until(lambda: b.follow_advice() & c.follow_advice())
    have_model(a, b, c)


class Trial:
    """A meeting and its run, in which one party has a fault and repeats its command."""

    ASK = ("ask one of them for the model", "finished the run without this node")

    def __init__(self, sites, party, fault, step):
        a, b, c = sites
        self.fault, self.has_repeated = fault, False
        self.victim = {"inviter": a, "guest": b}[party]
        self.sites, self.guests = sites, [b, c]
        self.victim.env = dict(FAULT=fault, FAULT_STEP=step)
        a.invite()

    def has_model(self, site):
        model = site.read("t-model/model.json")
        return '"end": "tolerance"' in model and f'"{self.sites[-1].name}"' in model

    def pass_tickets(self):
        for guest, ticket in zip(self.guests, self.sites[0].tickets()):
            if guest.process is None:
                guest.join(ticket, *AGREES)
            else:
                guest.follow_advice()

    def repeat_command(self):
        """A site with the model needs no second start, but its command must end."""
        victim = self.victim
        if self.fault == "cut":
            time.sleep(10)  # the length of the outage: longer than a site may be silent
        elif victim.status() is None:
            return
        if not self.has_model(victim):
            victim.start()
        self.has_repeated = True

    def has_a_model(self):
        self.pass_tickets()
        if not self.has_repeated and (self.victim.folder / "fault").exists():
            self.repeat_command()
        return any(self.has_model(site) for site in self.sites)

    def is_settled(self, site):
        if self.has_model(site):
            return site.status() is not None
        return any(text in site.log for text in self.ASK)

    def run(self):
        """Returns the number of sites that have only an advice, or None if the step does not exist."""
        until(self.has_a_model)
        began = time.monotonic()

        def have_all_ended():
            self.has_a_model()
            for site in self.sites if time.monotonic() > began + 3 else ():
                site.skip(2)
            return all(self.is_settled(site) for site in self.sites)

        until(have_all_ended)
        lucky = [site for site in self.sites if self.has_model(site)]
        assert have_same_coefficients(lucky)
        assert all(site.status() == 0 for site in lucky if site is not self.victim)
        return len(self.sites) - len(lucky) if (self.victim.folder / "fault").exists() else None


def try_step(party, fault, step):
    """Returns "ok", "failed", or "absent" if the party has fewer steps."""
    try:
        with Sites() as sites:
            advised = Trial(sites, party, fault, step).run()
        outcome, details = ("absent", "") if advised is None else ("ok", f"{advised} sites have only an advice")
    except AssertionError:
        outcome, details = "failed", traceback.format_exc()
    print(f"{party}, {fault} at {step}: {outcome} {details}", flush=True)
    return outcome


def in_parallel(function, arguments, threads=15):
    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        return list(pool.map(lambda words: function(*words), arguments))


def steps(*trials):
    """A trial is PARTY,FAULT,STEP."""
    assert set(in_parallel(try_step, (trial.split(",") for trial in trials))) == {"ok"}


def all_steps(parties="inviter,guest", faults="cut,kill,full", kinds="message,file"):
    """A trial mostly waits, so each series of steps has several lanes. Each lane takes every third step."""
    lanes, failures = 3, []

    def lane(kind, fault, party, first):
        for number in itertools.count(first, lanes):
            outcome = try_step(party, fault, f"{kind}:{number}")
            if outcome == "absent" and number > first:
                return
            if outcome != "ok":
                failures.append(f"{party},{fault},{kind}:{number}")

    plan = itertools.product(kinds.split(","), faults.split(","), parties.split(","), range(1, lanes + 1))
    in_parallel(lane, plan, 15 * lanes)
    assert not failures, "to repeat the failed trials: meetings.py steps " + " ".join(failures)


def plain(runs):
    """Runs without faults. They are the load of each other."""

    def run():
        with Sites() as sites:
            meet(*sites)

    in_parallel(run, [()] * int(runs))


def reboot(remedy):
    """The last guest comes just after the first one has crashed. The first returns, or another site replaces it."""
    with Sites("abcd") as (a, b, c, d):
        a.invite()
        b.join(a.ticket(0), *AGREES)
        a.says("has agreed")
        b.kill()
        c.join(a.ticket(1), *AGREES)
        c.says("node 1 (b) does not answer")
        if remedy == "returns":
            b.start()
        else:
            d.join(a.ticket(2), *AGREES)
        have_model(a, c, b if remedy == "returns" else d)


def same_ticket():
    """If the text of an unused ticket changed, the operator might send it to a second site as a new one."""
    with Sites("ab") as (a, b):
        a.invite()
        unused = a.ticket(1)
        a.skip(2)
        b.join(a.ticket(0), *AGREES)
        a.says("has agreed")
        a.start()
        assert until(lambda: re.search(r"ticket for node 2.*?^(p2popt1\S+)\n", a.log, re.S | re.M))[1] == unused


def restart():
    """Two nodes crash while they wait for the third one."""
    with Sites() as (a, b, c):
        a.invite()
        b.join(a.ticket(0), *AGREES)
        c.join(a.ticket(1), *AGREES, "--dry-run")
        assert c.ends() == 0
        for site in (a, b):
            site.says("to restart this site")
            site.start()
            site.says("resumes its run")
        c.start(
            *"node --swarm t-model/swarm.yaml --key t-model/site.cert --output t-model --allow-disclosure t.csv".split()
        )
        have_model(a, b, c)
        b.start()
        assert b.ends() == 1 and "swarm.yaml already exists" in b.log


def saved_consent():
    """A restart relies on the consent that the operator gave on the terminal, unless release 0.9.0 has saved it."""
    with Sites() as (a, b, c):
        a.invite()
        c.join(a.ticket(1), *AGREES, "--dry-run")  # its node never starts, so the others wait
        keyboard, terminal = pty.openpty()
        streams = dict(stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        b.join(a.ticket(0), stdin=terminal, stdout=terminal, stderr=terminal)
        for question in (b"this site's records? [y/n]", b"Start with these members?"):
            read_until(keyboard, question)
            os.write(keyboard, b"y\n")
        read_until(keyboard, b"to restart this site")
        b.start(**streams)
        b.says("accepted by the operator")
        b.kill()
        record = b.folder / "t-model/site.json"
        record.write_text(record.read_text().replace('"allow_disclosure"', '"allow_unmasked"'))
        b.start(**streams)
        assert b.ends() == 2 and "accept this with --allow-disclosure" in b.log


def lost_for_good():
    """A guest fails for good after its promise. The other sites follow the advice in their logs."""
    with Sites("abcd") as (a, b, lost, d):
        lost.env = dict(FAULT="kill", FAULT_STEP=f"{COMMIT}:2")  # the key comes first
        a.invite()
        b.join(a.ticket(0), *AGREES)
        lost.join(a.ticket(1), *AGREES)
        for site in (a, b):
            site.says("waiting for node")
            until(lambda: site.skip(10) or "never returns" in site.log)
            site.kill()
            (site.folder / re.search(r"delete (\S+), and .*--force", site.log)[1]).unlink()
        used = len(a.tickets())
        a.start(*a.words, "--force")
        b.join(a.ticket(used + 1), *AGREES, "--force")
        d.join(a.ticket(used), *AGREES)
        have_model(a, b, d)


def second_swarm():
    """A site with the model of an earlier swarm is killed before its new model. It continues, and keeps both."""
    with Sites("ab") as (a, b):
        a.invite("--nodes", "2")
        b.join(a.ticket(0), *AGREES)
        have_model(a, b)
        first = b.read("t-model/model.json")
        a.start(*a.words, "--force")
        b.env = dict(FAULT="kill", FAULT_STEP=f"{COMMIT}:4")  # the key, the old model and the folder come first
        b.join(a.ticket(1), *AGREES, "--force")
        assert b.ends() < 0
        b.start()
        b.says("resumes its run")
        b.says("for a new swarm, delete t-model/swarm.yaml")
        have_model(a, b)
        assert b.read("t-model/earlier-1/model.json") == first


def result_comes_first():
    """A guest is killed before it has written its model. The inviter stays to serve it, but writes its own model first."""
    with Sites("ab") as (a, b):
        a.invite("--nodes", "2")
        b.env = dict(FAULT="kill", FAULT_STEP=f"{COMMIT}:3")  # the key and the folder come first
        b.join(a.ticket(0), *AGREES)
        assert b.ends() < 0
        until(lambda: a.read("t-model/model.json"))
        assert a.status() is None
        b.start()
        have_model(a, b)


def failed_restart():
    """A site that cannot repeat its command tells the others, which wait in their nodes."""
    with Sites() as (a, b, c):
        (a.folder / "logs").mkdir()
        a.invite("--log", "logs/a")
        b.join(a.ticket(0), *AGREES)
        c.join(a.ticket(1), *AGREES, "--dry-run")
        a.says("to restart this site")
        b.says("to restart this site")
        for name in ("t.csv", "logs"):
            a.kill()
            (a.folder / name).rename(a.folder / "away")
            b.start()
            a.start()
            b.says("node 0 (a) has withdrawn")
            a.kill()
            (a.folder / "away").rename(a.folder / name)


def lost_decision():
    """The inviter fails between its decision and the cards. Its node then has the port of the meeting."""
    with Sites() as (a, b, c):
        a.env = dict(
            FAULT="kill", FAULT_STEP="saved:8"
        )  # three for the key, two tickets, two guests, and the decision
        a.invite()
        b.join(a.ticket(0), *AGREES)
        a.says("has agreed")
        c.join(a.ticket(1), *AGREES)
        a.ends()
        a.start()
        have_model(a, b, c)


def full_folder():
    with Sites() as (a, b, c):
        c.env = dict(FAULT="full", FAULT_STEP=f"{COMMIT}:2")  # the key comes first
        a.invite()
        b.join(a.ticket(0), *AGREES)
        c.join(a.ticket(1), *AGREES)
        b.says("node 2 (c) has withdrawn until it is restarted: it cannot use a file")
        assert c.ends() == 1 and "No space left" in c.log
        c.start()
        have_model(a, b, c)


def missing_rank():
    """Each rank waits at its own port, because a handshake can time out while the clocks skip."""
    with Sites("ab") as sites:
        for rank, site in enumerate(sites):
            port = 20000 + os.getpid() % 8000 + rank
            names = dict(MEET=f"{site.host}:{port}", SECRET="0" * 16, NODES=3, RANK=rank)
            site.env = {f"P2POPT_{name}": str(value) for name, value in names.items()}
            site.start("node", "t.csv", "--label", "y", "--connect-timeout", "14d")
        until(lambda: all([site.skip(5) or "stop waiting with Ctrl-C" in site.log for site in sites]))


def consent():
    """The operator says no to the members, and later yes."""
    with Sites() as (a, b, c):
        a.invite()
        c.join(a.ticket(1), *AGREES)
        for answer in (b"n\n", b"y\n"):
            keyboard, terminal = pty.openpty()
            b.join(a.ticket(0), stdin=terminal, stdout=terminal, stderr=terminal)
            screen = b""
            for question, reply in ((b"this site's records? [y/n]", b"y\n"), (b"Start with these members?", answer)):
                screen += read_until(keyboard, question)
                if b"members" in question:
                    assert b"swarm code" in screen and b"node 2 (c)" in screen
                    c.says("swarm code")
                    assert not any(site.read("t-model/sent.jsonl") for site in (a, b, c))
                os.write(keyboard, reply)
            if answer == b"n\n":
                assert b.ends() == 1
                c.says("node 1 (b) has not accepted the settings or the members")
        have_model(a, b, c)


def expected_keys():
    with Sites() as (a, b, c):
        for site in (a, b, c):
            subprocess.run([os.environ["P2POPT"], "keygen", "own.cert"], cwd=site.folder, check=True)
        key = ("--key", "own.cert")
        a.invite(*key, "--expect", "../b/own.cert", "--expect", "../c/own.cert")
        c.join(a.ticket(1), *AGREES)
        c.says("has not approved")
        c.join(a.ticket(2), *AGREES, *key)
        b.join(a.ticket(0), *AGREES, *key, "--expect", "../a/own.cert")
        assert b.ends() == 1 and "which is not listed in --expect" in b.log
        b.start(*b.words, "--expect", "../c/own.cert")
        have_model(a, b, c)


def blocked_edge():
    """Both guests name a port at which nobody answers. The inviter insists on its graph, and the tickets stay valid."""
    with Sites() as (a, b, c):
        a.invite("--topology", "complete")
        for index, site in enumerate((b, c)):
            site.join(a.ticket(index), *AGREES, "--host", f"{site.host}:9", "--listen", f"tcp://{site.host}:5600")
        for site in (a, b, c):
            site.says("node 1 (b) and node 2 (c) cannot reach each other")
        c.join(a.ticket(1), *AGREES)
        have_model(a, b, c)
        assert "topology is star" not in a.log


def early_options():
    with Sites() as (a, b, _), socket.create_server(("127.0.0.1", 0)) as taken:
        a.invite()
        ports = [f"--{name}={port}" for name in ("metrics-listen", "web") for port in (taken.getsockname()[1], "?")]
        for option in (*ports, "--log=absent/log", "--control=absent/control", "--checkpoint=t.csv/saved"):
            b.join(a.ticket(0), *AGREES, option)
            assert b.ends() > 0 and "pair code" not in b.log and option.split("=")[1] in b.log, option


def plain_levels():
    with Sites(ward="x\u009b2J\u202e") as (a, b, c):
        meet(a, b, c)
        assert "ward=x 2J" in b.log and not {"\u009b", "\u202e"} & set(b.log + b.read("t-model/model.json"))


globals()[sys.argv[1]](*sys.argv[2:])
