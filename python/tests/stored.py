"""Usage: stored.py FOLDER

Records one file of each stored format in FOLDER, with the command $P2POPT and the package on the path, which may be
those of an earlier release. test_stored.py and test_stored_torch.py open the records of all releases.
"""

import contextlib
import functools
import json
import os
import shutil
import signal
import subprocess
import sys
import warnings
from pathlib import Path
from unittest import mock

import numpy as np
from processes import PATIENCE, local_swarm, run, wait_until

import p2popt

RECORDS = Path(os.environ["SRCDIR"], "tests/compatibility/stored")
RELEASES = sorted(folder.name for folder in RECORDS.glob("*"))

# Runs that stop halfway: the rounds until then, and the options.
REGRESSION = "--data csv:label=y:narrow.csv --problem least-squares"
RUNS = {
    "preconditioned": (24, f"--nodes 4 {REGRESSION} --method acold --tolerance 1e-12"),
    "default": (8, f"--nodes 4 {REGRESSION}"),
    "scaled": (60, f"--nodes 3 {REGRESSION} --tolerance 0"),
    "wide": (12, "--nodes 2 --data csv:label=y:wide.csv --problem ridge:lambda=10 --method acold"),
    "tree": (20, f"--nodes 3 {REGRESSION} --method tree-lbfgs --tolerance 1e-12"),
    "robust": (30, f"--nodes 4 {REGRESSION} --max-byzantine 1"),
    "network": (150, "--nodes 2 --data csv:label=class:rings.csv --problem mlp:hidden=8"),
    "chunked": (
        150,
        "--nodes 2 --data csv:label=class:rings.csv --problem mlp:hidden=8 --method sgd --chunk-size 64",
    ),
}

# One configuration cannot have them all, because some exclude each other.
SETTINGS = {
    "seats": """name=archive topology=complete mixing=metropolis method=cold step=0.5 search=no second-order=no
        compressor=topk:k=3 granularity=layer layer-compressors=b*=identity chunk-size=1MB threads=2 batch=4
        problem=logistic:lambda=0.5 data=sample:heart shard=own batch-shuffle=yes dtype=f32 seed=9 rounds=77
        tolerance=0.125 straggler-timeout=50ms standby=no round-timeout=3s max-round-timeout=90s connect-timeout=2h
        return-timeout=7min min-nodes=3 security=curve report-every=5 max-nodes=6 admission-key=key""",
    "robust": """max-byzantine=1 aggregator=median site-rows=1,2,3,4 allow-unprotected-variables=yes round-duration=2s
        channel=awgn:power=50""",
    "defaults": "",
}
# The site folders name this address, which no other test uses.
SITE = "--host 127.253.0.1 --yes --allow-disclosure"
INVITE = (
    f"invite site-0.csv --label y --nodes 2 --max-nodes 3 --rounds unlimited {SITE} --output site-0 --site-name a"
)


def command(line, **options):
    options = {"capture_output": True, "text": True, "timeout": PATIENCE, **options}
    return subprocess.run([os.environ["P2POPT"], *line.split()], **options)


def succeed(line):
    done = command(line)
    assert done.returncode == 0, done.stderr
    return done.stdout


@contextlib.contextmanager
def running(line, log, ticket=""):
    """Run a command in the background, and stop it as a service manager would."""
    with open(log, "w") as file:
        process = subprocess.Popen(
            [os.environ["P2POPT"], *line.split()], stdin=subprocess.PIPE, stdout=file, stderr=file
        )
    try:
        process.stdin.write(ticket.encode())
        process.stdin.close()
        yield process
        process.send_signal(signal.SIGTERM)
        process.wait(PATIENCE)
    finally:
        process.kill()
        process.wait()


def numbers(rows, columns, seed):
    """Return integers from -50 to 50 that no version of NumPy changes."""
    return np.array([[pow(seed + 7 * i + 3, k + 2, 1009) % 101 - 50 for k in range(columns)] for i in range(rows)])


def write_tables():
    """Write the data into the working folder. The columns of the regressions have unequal scales and offsets."""

    def write(name, table, label):
        header = ",".join([*(f"x{k}" for k in range(table.shape[1] - 1)), label])
        np.savetxt(name, table, "%.10g", ",", header=header, comments="")

    for name, rows, columns in ("narrow", 90, 4), ("wide", 400, 130):
        a = numbers(rows, columns, 1) * 4.0 ** (np.arange(columns) % 4 - 2) + 20
        b = a @ 4.0 ** (1 - np.arange(columns) % 4) + numbers(rows, 1, 2)[:, 0]
        write(f"{name}.csv", np.column_stack([a, b]), "y")
        for site in range(3) if name == "narrow" else ():
            write(f"site-{site}.csv", np.column_stack([a, b])[site::3], "y")
    points = numbers(200, 2, 3) / 25
    write("rings.csv", np.column_stack([points, np.linalg.norm(points, axis=1) > 1.5]), "class")


def run_line(name, rounds):
    return f"run {RUNS[name][1]} --rounds {rounds} --checkpoint runs/{name}/saved --json"


def record_runs():
    for name, (rounds, _) in RUNS.items():
        Path("runs", name).mkdir(parents=True)
        command(f"{run_line(name, rounds)} --checkpoint-every 1000 --report-every 20 --output runs/{name}/result")
        assert Path("runs", name, "saved/node-0.checkpoint").exists()
    Path("tuned.json").write_text(succeed("tune --nodes 3 --data sample:heart --method cold --trials 2 --json"))


def setting_names():
    return [option["key"] for option in json.loads(succeed("list --json settings"))[0]["options"]]


def record_configurations():
    Path("configurations").mkdir()
    values = {}
    for name, text in SETTINGS.items():
        swarm = p2popt.Swarm([f"tcp://127.0.0.1:{5600 + rank}" for rank in range(4)])
        for pair in text.split():
            p2popt.errors.check(p2popt._library.lib.p2p_swarm_set(swarm.handle, *pair.encode().split(b"=", 1)))
        p2popt.errors.check(p2popt._library.lib.p2p_swarm_write(swarm.handle, f"configurations/{name}.yaml".encode()))
        values[name] = settings_in(f"configurations/{name}.yaml", setting_names())
    Path("configurations/values.json").write_text(json.dumps(values, indent=1))


def settings_in(path, names):
    lib, ffi = p2popt._library.lib, p2popt._library.ffi
    swarm = ffi.new("p2p_swarm **")
    p2popt.errors.check(lib.p2p_swarm_read(swarm, str(path).encode()))
    values = {name: ffi.string(lib.p2p_swarm_get(swarm[0], name.encode())).decode() for name in names}
    lib.p2p_swarm_destroy(swarm)
    return values


def join_line(site):
    return f"join - site-{site}.csv {SITE} --output site-{site} --site-name {'abc'[site]}"


def ticket_in(log):
    def tickets():
        return [line for line in Path(log).read_text().splitlines(True) if line.startswith("p2popt1")]

    wait_until(tickets)
    return tickets()[0]


def covers(site, nodes):
    """Return True if the site has published a converged model of so many sites."""
    with contextlib.suppress(OSError, ValueError):
        verdict = json.loads(Path(f"site-{site}/model.json").read_text())["verdict"]
        return verdict["success"] and verdict["nodes"] - verdict["missing"] == nodes
    return False


def record_sites():
    """Two sites found a continuous swarm, and admit a third."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(running(INVITE, "0.log"))
        Path("ticket-1").write_text(ticket_in("0.log"))
        stack.enter_context(running(join_line(1), "1.log", Path("ticket-1").read_text()))
        wait_until(lambda: covers(0, 2))
        stack.enter_context(running("invite --into site-0 --yes", "into.log"))
        Path("ticket-2").write_text(ticket_in("into.log"))
        stack.enter_context(running(join_line(2), "2.log", Path("ticket-2").read_text()))
        wait_until(lambda: all(covers(site, 3) for site in range(3)))
    for site in range(3):
        for history in Path(f"site-{site}").glob("node-*.jsonl"):
            history.write_text("".join(history.read_text().splitlines(True)[:20]))


TARGETS = numbers(3, 5, 4) / 10
CURVATURE = 2.0 ** np.arange(5)


def own_loop(swarm, rounds, state=None):
    """Minimise a sum of quadratics. Returns the first round, the last x, the application's data and the state."""
    x, g = np.zeros(5), np.zeros(5)
    with p2popt.Node(swarm, x, g, app_state=b"" if state else b"momentum", state=state) as node:
        rounds_seen = []
        while node.next():
            rounds_seen.append(node.round)
            if node.round == rounds:
                return rounds_seen[0], x, node.app_state, node.state()
            g[:] = CURVATURE * (x - TARGETS[swarm.rank])
        return rounds_seen[0], x, node.app_state, None


def generators():
    """Four generators with quadratic costs share a load of 10."""

    def generator(cost):
        return p2popt.CoupledProblem(1, lambda w, t: w * t / (w + cost), share=[2.5], equalities=1)

    return [generator(cost) for cost in (1, 2, 4, 8)]


def run_generators(rounds, resume):
    """Only C programs can give a coupled problem a checkpoint folder, so this adds one to the package's call."""
    saving = {"checkpoint": p2popt._library.ffi.new("char[]", b"python"), "resume": resume}
    open_node = functools.partial(p2popt.local.open_node, **saving)
    with mock.patch("p2popt.local.open_node", open_node), warnings.catch_warnings(action="ignore"):
        return run(lambda swarm: generators()[swarm.rank].run(swarm), local_swarm(4, topology="ring", rounds=rounds))


def record_applications():
    Path("python").mkdir()
    for rank, result in enumerate(run(lambda swarm: own_loop(swarm, 20), local_swarm(3, tolerance=1e-14))):
        Path(f"python/state-{rank}").write_bytes(result[-1])
    run_generators(20, resume=0)
    results = p2popt.solve_coupled(generators())
    Path("python/warm-starts.json").write_text(json.dumps([result.warm_start.tolist() for result in results]))


HALF = 40  # steps of PyTorch before its state is saved


def torch_node(swarm, steps, file=None):
    """Train after loading the file, if any. Returns the model and its optimiser."""
    import torch
    from training import network, train

    from p2popt.torch import Optimizer

    model = network(width=4)
    optimizer = Optimizer(torch.optim.Adam(model.parameters(), lr=0.01), model, swarm)
    if file:
        optimizer.load_state_dict(torch.load(file))
    train(model, optimizer, swarm.rank, steps)
    return model, optimizer


def record_torch():
    import torch
    import training  # noqa: F401 (before the fork)

    def node(swarm):
        _, optimizer = torch_node(swarm, range(HALF))
        torch.save(optimizer.state_dict(), f"python/optimizer-{swarm.rank}.pt")
        optimizer.leave()

    run(node, local_swarm(2))


def record_defaults():
    """A configuration omits these values, so they are part of its format."""
    lines = []
    for entry in json.loads(succeed("list --json")) + json.loads(succeed("list --json settings")):
        name = entry.get("name", "")
        lines += [f"{entry['family']} {name} {o['key']}={o['default']}\n" for o in entry.get("options", [])]
    Path("configurations/defaults.txt").write_text("".join(sorted(set(lines))))


def record():
    """Record everything but PyTorch's state in the working folder."""
    write_tables()
    record_runs()
    record_configurations()
    record_defaults()
    record_sites()
    record_applications()
    for scratch in [*Path().glob("*.csv"), *Path().glob("*.log"), *Path().glob("**/*.previous")]:
        scratch.unlink()


@contextlib.contextmanager
def copy_of(release, folder):
    """Work in a copy of the records of a release."""
    shutil.copytree(RECORDS / release, folder, dirs_exist_ok=True, copy_function=shutil.copyfile)
    for path in [folder, *folder.rglob("*")]:
        path.chmod(0o700 if path.is_dir() else 0o600)
    with contextlib.chdir(folder):
        write_tables()
        yield


if __name__ == "__main__":
    shutil.rmtree(sys.argv[1], ignore_errors=True)
    os.makedirs(sys.argv[1])
    os.chdir(sys.argv[1])
    record()
    record_torch()
