#!/usr/bin/python3
"""Runs one contender with real processes and the kernel's TCP on an emulated wide-area network, and prints JSON.

Run it as root in the build folder. The exit status is 0 if all sites succeed and, for a regression, their models
minimise the objective of all sites' data. It is 77 if the network cannot be created. bench/README.md has examples.
"""
import argparse
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

os.environ["OPENBLAS_NUM_THREADS"] = os.environ["OMP_NUM_THREADS"] = "1"
sys.dont_write_bytecode = True

import lbfgs
import mpi_job
import network
import numpy as np
import regression
import trips

P2POPT = os.path.abspath(os.environ.get("P2POPT", "p2popt"))
os.environ.setdefault("P2POPT_DATADIR", str(regression.SHARE))
OUTAGE_SECONDS = (5, 30)
FIRST_OUTAGE = 4  # seconds; early enough that no contender escapes it
POLL_SECONDS = 0.01


def parse(words):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profile", help=f"{', '.join(network.PROFILES)}, or RATE,DELAY,JITTER,LOSS,QUEUE")
    parser.add_argument(
        "data", help=f"{', '.join(regression.PROBLEMS)}, mlp, or a problem such as quadratic:dim=1000"
    )
    parser.add_argument("contender", help="p2popt, sim, gloo, mpi or sockets; train.py lists those for mlp")
    parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="options of p2popt init, or see lbfgs.py")
    parser.add_argument("--sites", type=int, default=4)
    parser.add_argument("--seed", type=int, default=1, help="of the network, the outages and p2popt")
    parser.add_argument("--congestion", default="cubic", help="the sites' default congestion control")
    parser.add_argument("--event", action="append", default=[], metavar="SECONDS:down|up|kill|start|move:SITE")
    parser.add_argument("--outages", type=float, metavar="SECONDS", help="mean time between outages of 5 to 30 s")
    parser.add_argument("--nat", action="append", default=[], metavar="SITE:IDLE_SECONDS")
    parser.add_argument("--own-files", action="store_true", help="give each site of p2popt a CSV file of its own")
    parser.add_argument("--limit", type=float, default=300, help="seconds until the run is abandoned")
    parser.add_argument("--keep", type=Path, help="a new folder for the logs and the packet capture")
    args = parser.parse_args(words)
    if args.own_files and (args.contender != "p2popt" or args.data not in regression.PROBLEMS):
        parser.error(f"--own-files needs the contender p2popt, and one of {', '.join(regression.PROBLEMS)}")
    args.options = dict(option.split("=", 1) for option in args.options)
    args.nat = dict(map(int, nat.split(":")) for nat in args.nat)
    args.link = network.PROFILES.get(args.profile) or network.Profile(*map(float, args.profile.split(",")))
    return args


def timeline(args):
    events = [(float(t), action, int(site)) for t, action, site in (event.split(":") for event in args.event)]
    draw, begin = random.Random(args.seed), FIRST_OUTAGE
    while args.outages and begin < args.limit:
        site, end = draw.randrange(args.sites), begin + draw.uniform(*OUTAGE_SECONDS)
        events += [(begin, "down", site), (end, "up", site)]
        begin = end + draw.expovariate(1 / args.outages)
    return sorted(events)


def settings(args):
    chosen = {"problem": args.data}
    if args.data in regression.PROBLEMS:
        chosen = {"data": f"sample:{args.data}", "problem": "{}:lambda={}".format(*regression.PROBLEMS[args.data])}
    chosen |= {"nodes": args.sites, "seed": args.seed, **args.options}
    return [word for key, value in chosen.items() for word in (f"--{key}", str(value))]


def write_own_files(args, folder):
    """Write each site's shard as a CSV file, and add the options with which the objective stays the same."""
    for site, (rows, labels) in enumerate(regression.load(args.data, args.sites).shards):
        header = ",".join([*(f"x{k}" for k in range(rows.shape[1])), "label"])
        table = np.column_stack([rows.toarray(), labels])
        np.savetxt(folder / f"{site}.csv", table, "%.17g", ",", header=header, comments="")
    problem = "{}:lambda={},intercept=no,weights=nodes".format(*regression.PROBLEMS[args.data])
    own = {"data": f"csv:label=label,scale=none:{folder}/0.csv", "shard": "own", "problem": problem}
    args.options = own | args.options


def simulate(args):
    link = args.link
    spec = f"sim:line={link.rate:.0f}bit/s,latency={link.delay + link.jitter}s,packet-loss={link.loss}"
    run = subprocess.run(
        [P2POPT, "run", "-q", "--json", "--transport", spec, *settings(args)], stdout=subprocess.PIPE
    )
    report = json.loads(run.stdout)
    return {
        "ok": run.returncode == 0,
        "seconds": report["virtual_seconds"],
        "kB": report["bytes_per_node"] / 1e3,
        "rounds": report["rounds"],
    }


@contextlib.contextmanager
def prepared(args, wan):
    """Import and load everything before the clock starts. Yield the function that runs a site and returns its report."""
    folder, options = wan.folder, args.options
    hosts = ",".join("nat" if site in args.nat else address for site, address in enumerate(wan.addresses))
    init = [P2POPT, "init", "--output", folder / "swarm", "--host", hosts]
    if args.data == "mlp":
        import train

        subprocess.run([*init, "--nodes", str(args.sites)], check=True, capture_output=True)
        train.load()
        yield lambda site: train.train(args.contender, site, args.sites, options, folder / "swarm")
    elif args.contender == "p2popt":
        if args.own_files:
            write_own_files(args, folder)
        subprocess.run([*init, *settings(args)], check=True, capture_output=True)
        node = [P2POPT, "node", "--json", "--log-level", "debug", "--swarm", f"{folder}/swarm/swarm.yaml", "--key"]

        def run_site(site):
            own = ["--allow-disclosure", f"{folder}/{site}.csv"] if args.own_files else []
            os.execv(P2POPT, [*node, f"{folder}/swarm/node-{site}.cert_secret", *own])

        yield run_site
    elif args.contender == "mpi":
        with mpi_job.launched(wan, options, regression.load(args.data, args.sites)):
            yield lambda site: mpi_job.run_site(folder, site)
    else:
        if args.contender == "gloo":
            import torch.distributed  # noqa: F401
        problem = regression.load(args.data, args.sites)
        yield lambda site: lbfgs.solve(getattr(lbfgs, args.contender), site, options, problem, folder)


def spawn(work, site, wan):
    if pid := os.fork():
        return pid
    try:
        wan.line.stdin.close()
        network.enter(wan.hosts[site])
        os.dup2(os.open(wan.folder / f"{site}.json", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), 1)
        os.dup2(os.open(wan.folder / f"{site}.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), 2)
        os.write(1, json.dumps(work(site)).encode())
        os._exit(0)
    except BaseException:
        traceback.print_exc()
        os._exit(1)


def supervise(args, work, wan, stopwatch):
    """Play the events, and return the elapsed seconds and the exit status of each site that has ended.

    If a site of gloo or sockets fails, all restart from the last iterate as soon as none is dead, as under torchrun.
    """
    restarts_together = args.contender in ("gloo", "sockets")
    events, running, statuses, dead, began = timeline(args), {}, {}, set(), time.monotonic()

    def kill(sites):
        for pid in [running.pop(site) for site in list(sites) if site in running]:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)

    try:
        while len(statuses) < args.sites and (now := time.monotonic() - began) < args.limit:
            while events and events[0][0] <= now:
                _, action, site = events.pop(0)
                if action == "kill":
                    dead.add(site)
                    kill([site])
                elif action == "start":
                    dead.discard(site)
                else:
                    getattr(wan, action)(site)
            for site, pid in list(running.items()):
                if (state := os.waitpid(pid, os.WNOHANG))[0]:
                    del running[site]
                    statuses[site] = os.waitstatus_to_exitcode(state[1])
            stopwatch.look()
            if restarts_together and (dead or any(statuses.values())):
                kill(running)
                statuses.clear()
                (wan.folder / "restarted").touch()
            else:
                for site in sorted(set(range(args.sites)) - {*running, *statuses, *dead}):
                    running[site] = spawn(work, site, wan)
            time.sleep(POLL_SECONDS)
    finally:
        kill(running)
    return now, [statuses.get(site) for site in range(args.sites)]


def emulate(args, folder):
    stopwatch = trips.Stopwatch(folder, args.sites)
    with network.Network(args.sites, args.link, folder, args.seed, args.congestion, args.nat) as wan:
        with prepared(args, wan) as work:
            seconds, statuses = supervise(args, work, wan, stopwatch)
    result = {
        "ok": statuses == [0] * args.sites,
        "seconds": round(seconds, 2),
        "statuses": statuses,
        **wan.statistics,
    }
    if not result["ok"]:
        return result
    report = json.loads((folder / "0.json").read_text())
    result["rounds_seconds"] = report["seconds"]
    result |= stopwatch.count(args.link.delay + args.link.jitter)
    result |= {key: report[key] for key in ("rounds", "loss", "accuracy", "step_seconds") if key in report}
    if args.data in regression.PROBLEMS:
        problem = regression.load(args.data, args.sites)
        models = [np.load(next(folder.rglob(f"node-{site}.npy"))) for site in range(args.sites)]
        result["error"] = max(problem.error(model.ravel()) for model in models)
        result["ok"] = bool(result["error"] <= regression.TOLERANCE)
    return result


def measure(args):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # removes the namespaces
    if args.contender == "sim":
        return simulate(args)
    with tempfile.TemporaryDirectory() as temporary:
        folder = (args.keep or Path(temporary)).resolve()
        folder.mkdir(parents=True, exist_ok=not args.keep)
        return emulate(args, folder)


def main():
    args = parse(sys.argv[1:])
    if args.contender != "sim" and not network.is_available():
        print("run.py: skipped: this needs root, network namespaces and /dev/net/tun", file=sys.stderr)
        return 77
    result = measure(args)
    print(json.dumps(result))
    return 0 if result["ok"] else 1


if __name__ == "__main__":
    sys.exit(main())
