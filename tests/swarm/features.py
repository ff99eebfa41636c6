"""features.py PROBLEM FEATURE | --list: run one cell of the table in p2popt-features(7), or list all cells.

The function for a feature asserts that its run really used the feature, and returns the entry that the cell should
have. Only dynamic membership needs real processes; all other cells use the deterministic simulator.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

P2POPT = os.environ["P2POPT"]
NODES, TIMEOUT_SECONDS, USAGE_ERROR = 5, 120, 2
TORUS_NODES, ROUNDING = 9, 1e-12
VI = "variational inequalities"
PROBLEMS = {
    "minimisation": "--data sample:heart",
    "SGD": "--data sample:heart --batch 16",
    VI: "--problem quadratic-game",
}
ENTRIES = {"converged": "C", "approximate": "A", "unchecked": "A"}
# Limits on the true error, from a central solver. For sample:heart, it is 0.34 at the initial point.
MAX_ERROR = {"C": 1e-5, "A": 0.05}


def read_table():
    page = Path(os.environ["SRCDIR"], "man/p2popt-features.7").read_text()
    lines = re.search(r"^\.Bd -literal\n(.*?)^\.Ed", page, re.M | re.S)[1].splitlines()
    features = [line.strip(" |") for line in lines if line.startswith(" ")]
    rows = [re.split(" {2,}", line) for line in lines if not line.startswith(" ")]
    assert features == list(FEATURES) and [row[0] for row in rows] == list(PROBLEMS), lines
    return {(row[0], feature): cell for row in rows for feature, cell in zip(features, row[1:], strict=True)}


def simulate(options, transport="sim"):
    """Return the JSON result of a run, with its exit status and its log."""
    words = f"run --nodes {NODES} --transport {transport} --json --quiet --log-level notice {options}"
    run = subprocess.run([P2POPT, *words.split()], capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    result = dict(json.loads(run.stdout), status=run.returncode, log=run.stderr)
    print(words, result, sep="\n", flush=True)
    return result


def entry_of_verdict(problem, verdict):
    entry = ENTRIES[verdict["outcome"]]
    assert entry != "C" or verdict["measure"] == ("residual" if problem == VI else "suboptimality-bound")
    return entry


def entry_of(problem, result):
    assert result["status"] == 0 and not result["verdict"]["missing"]
    entry = entry_of_verdict(problem, result["verdict"])
    assert result["gap"] < MAX_ERROR[entry]
    return entry


def has_newton_restart(result):
    return result["verdict"]["diagnostics"]["newton_restart"]


def compression(problem):
    method = "--method acold" if problem == "minimisation" else ""  # the default has its compression built in
    result = simulate(f"{PROBLEMS[problem]} --topology complete {method}")
    assert result["compressor"] == "qinf"
    assert result["bits_per_node"] < 0.4 * result["bits_uncompressed"]  # float32 alone would give 0.5
    return entry_of(problem, result)


def on_graph(problem, topology):
    result = simulate(f"{PROBLEMS[problem]} --topology {topology}")
    assert result["topology"] == topology
    assert has_newton_restart(result) == (problem == VI)
    return entry_of(problem, result)


def sparse_graphs(problem):
    return on_graph(problem, "ring")


def directed_and_time_varying_graphs(problem):
    return f"{on_graph(problem, 'directed-ring')}/{on_graph(problem, 'matchings:ring')}"


def crash_recovery(problem):
    """The simulator draws pauses and partitions as well as crashes, so the log must show a restart."""
    faults = "sim:latency=10ms,churn=6,churn-every=200ms,churn-for=200ms"
    result = simulate(f"{PROBLEMS[problem]} --return-timeout 5min", faults)
    restarted = re.search(r"node (\d): notice: joining a swarm that is already running", result["log"])
    assert restarted and f"node {restarted[1]} is back from round" in result["log"]
    return entry_of(problem, result)


def stragglers(problem):
    """The last node loses packets, so shorter rounds show that the others did not wait for it."""
    waiting, skipping = (
        simulate(
            f"{PROBLEMS[problem]} --standby no --straggler-timeout {timeout}", "sim:latency=100ms,node-loss=0.01"
        )
        for timeout in ("none", "1ms")
    )
    assert (
        skipping["virtual_rounds_seconds"] / skipping["rounds"]
        < 0.95 * waiting["virtual_rounds_seconds"] / waiting["rounds"]
    )
    return entry_of(problem, skipping)


def write_operators(nodes):
    """Give each node of an affine game a similar (M, q)."""
    Path("operators.csv").write_text("".join(f"2.0{rank},1,-1\n-1,2,1.0{rank}\n" for rank in range(nodes)))


def defended(problem, options, nodes):
    """A linear model must be common to all nodes and have an error bound, with or without an L1 penalty."""
    if problem == VI:
        write_operators(nodes)
        result = simulate(options)
        return "U" if result["status"] == USAGE_ERROR and "complete" in result["error"] else entry_of(problem, result)
    results = [simulate(f"{options} --problem {model}") for model in ("logistic", "lasso")]
    for result in results:
        assert result["verdict"]["measure"] == "excess-loss-bound" and result["consensus_distance"] < ROUNDING
    (entry,) = {entry_of(problem, result) for result in results}
    return entry


def byzantine_peers(problem):
    """The same attack must ruin a run without the defence."""
    options, attack = PROBLEMS[problem], f"--attack sign-flip@{NODES - 1}"
    if problem == VI:
        assert "unrelated operators or parts of one: nothing can" in simulate(f"{options} --max-byzantine 1")["error"]
        write_operators(NODES)
        options = "--problem affine-game --data operators.csv"
    assert simulate(f"{options} {attack}")["gap"] > MAX_ERROR["A"]
    complete = f"{options} {attack} --max-byzantine 1"
    sparse = f"{complete} --nodes {TORUS_NODES} --topology torus --rounds 300"
    assert "static undirected graph" in simulate(f"{complete} --topology matchings:ring")["error"]
    if problem == "minimisation":
        assert simulate(f"{sparse} --second-order no")["verdict"]["diagnostics"]["certificate"] == "no-hessians"
        assert "needs 3 disjoint paths" in simulate(f"{complete} --topology ring")["error"]
    return f"{defended(problem, complete, NODES)}/{defended(problem, sparse, TORUS_NODES)}"


def until(condition):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (value := condition()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)
    return value


def dynamic_membership(problem):
    """Two nodes run in continuous mode, and a third joins them after their first rounds."""
    host = f"127.252.{os.getpid() // 256 % 256}.{os.getpid() % 256}"
    processes = contextlib.ExitStack()

    def start(words, **pipes):
        process = processes.enter_context(subprocess.Popen([P2POPT, *words.split()], text=True, **pipes))
        processes.callback(process.kill)
        return process

    def complete(words):
        assert start(words).wait(TIMEOUT_SECONDS) == 0

    def start_node(folder, key, name):
        files = f"--swarm {folder}/swarm.yaml --key {folder}/{key} --control {name}/control --output {name}"
        Path(name).mkdir(exist_ok=True)
        return start(f"node {files} --allow-disclosure")

    def round_of(name):
        status = subprocess.run([P2POPT, "status", "--json", f"{name}/control"], capture_output=True)
        return json.loads(status.stdout or "{}").get("round", 0)

    def model_of_all():
        with contextlib.suppress(FileNotFoundError):
            model = json.loads(Path("first/model.json").read_text())
            return model["members"] == [0, 1, 2] and model

    with processes:
        options = PROBLEMS[problem] + ("" if problem == VI else " --shard own")
        complete(f"init --nodes 2 --max-nodes 3 --rounds unlimited --host {host} --output first {options}")
        nodes = [start_node("first", f"node-{i}.cert_secret", name) for i, name in enumerate(["first", "second"])]
        until(lambda: round_of("first"))
        ticket = start("invite --into first --yes", stdout=subprocess.PIPE).stdout.readline()
        join = f"join {ticket} --host {host} --output third --yes"
        if problem == VI:  # without a data file, join only writes the configuration
            complete(join)
            nodes.append(start_node("third", "site.cert_secret", "third"))
        else:
            nodes.append(start(f"{join} sample:heart --allow-disclosure"))
        if problem == "SGD":  # it has no convergence checks, so it writes a model only when it is stopped
            joined = until(lambda: round_of("third"))
            until(lambda: round_of("third") > joined + 100)
        else:
            until(model_of_all)
        complete("stop first/control")
        assert [node.wait(TIMEOUT_SECONDS) for node in nodes] == [0, 0, 0]
    assert (model := model_of_all())
    return entry_of_verdict(problem, model["verdict"])


def constraints(problem):
    """Without the box, the coefficient of vibration is 0.29, and that of cooling=oil is negative."""
    if problem == VI:
        result = simulate("--problem matrix-game")
        assert has_newton_restart(result)
        return entry_of(problem, result)
    shutil.copy(Path(os.environ["SRCDIR"], "examples/plants/ulm/machines.csv"), ".")
    table = PROBLEMS[problem].replace("--data sample:heart", "machines.csv --label outcome")
    assert "scale=none" in simulate(f"{table} --method acold:prox=simplex")["error"]
    upper, minimum = 0.1, 0.59316925  # the minimum is from SciPy's L-BFGS-B
    result = simulate(f"{table} --method acold:prox=(box:lo=0,hi={upper}) --output box")
    entry = entry_of(problem, dict(result, gap=abs(result["objective"] - minimum)))
    model = json.loads(Path("box/model.json").read_text())
    coefficients = model["coefficients"]
    assert model["intercept"] < 0 and coefficients["vibration"] > 0.9 * upper
    assert all(0 <= value <= upper + ROUNDING for value in coefficients.values())
    assert entry_of(problem, simulate(f"{PROBLEMS[problem]} --problem lasso")) == entry
    return entry


FEATURES = {
    "compression": compression,
    "sparse graphs": sparse_graphs,
    "directed/time-varying graphs": directed_and_time_varying_graphs,
    "crash recovery": crash_recovery,
    "stragglers": stragglers,
    "Byzantine peers": byzantine_peers,
    "dynamic membership": dynamic_membership,
    "constraints": constraints,
}


def check_cell(problem, feature):
    stated = read_table()[problem, feature]
    os.chdir(tempfile.mkdtemp(dir="."))
    found = FEATURES[feature](problem)
    assert found == stated, f"the page says {stated}, but the run gives {found}"


if sys.argv[1:] != ["--list"]:
    check_cell(*sys.argv[1:])
else:
    for names, cell in read_table().items():
        print(*names, cell, sep=":")
