"""The default methods solve unscaled, non-IID problems on every topology, and report how they use directed edges."""

import itertools
import json
import os
import subprocess

import numpy as np
import pytest

import p2popt

NODES = 8
# Time-varying topologies, which the tests below call schedules.
SCHEDULES = ["one-peer", "matchings:ring", "erdos-renyi:redraw=yes,p=0.3"]
FAULTS = (
    "--transport sim:latency=20ms,churn=4,churn-every=0.5s,churn-for=1s --return-timeout 5min --round-timeout 0.5"
)
RING = [(i, (i + 1) % NODES) for i in range(NODES)]
# The topologies that need options. All others are tested with their defaults.
SPECS = {
    "periodic": "periodic:even.edges+odd.edges",
    "edges": "edges:" + "/".join(f"{u}-{v}" for u, v in RING),
    "file": "file:uneven.edges,directed=yes",
    "sample": "sample:abilene",
}
SIZES = {"sample:abilene": 11}


def command(words, status=0):
    done = subprocess.run([os.environ["P2POPT"], *words.split()], capture_output=True, text=True, timeout=300)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def all_topologies():
    names = [line.split()[0] for line in command("list topologies").stdout.splitlines() if line[:1].isalpha()]
    assert SPECS.keys() < set(names)
    return list(dict.fromkeys([SPECS.get(name, name) for name in names] + SCHEDULES))


def run(topology, options):
    """Return the solution of a successful run."""
    command(f"run -n {SIZES.get(topology, NODES)} -t {topology} -fq -o out {options}")
    return np.load("out/solution.npy").ravel()


def distance(x, reference):
    return np.linalg.norm(x - reference) / np.linalg.norm(reference)


@pytest.fixture(autouse=True)
def graph_files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, edges in ("even", RING[::2]), ("odd", RING[1::2]), ("uneven", RING + [(0, 2), (0, 4), (3, 1), (6, 3)]):
        np.savetxt(f"{name}.edges", edges, "%d")


def write_rows(count=240, is_raw=True):
    """Write rows.csv, sorted by label so that the nodes differ. Return its columns with an intercept, and its labels."""
    random = np.random.default_rng(1)
    X = random.normal(size=(count, 6)) + is_raw * (random.normal(size=(count, 1)) + 3)
    y = X @ [1, -1, 1.5, 1, -1.5, 1] + random.normal(size=count)
    X, y = X[np.argsort(y)] * ([0.1, 1, 3, 10, 30, 100] if is_raw else 1), np.sort(y)
    np.savetxt("rows.csv", np.c_[X, y], delimiter=",", header="a,b,c,d,e,f,y", comments="")
    return np.c_[X, np.ones(count)], y


def least_squares(A, y):
    return np.linalg.lstsq(A, y, rcond=None)[0]


def nonnegative_least_squares(A, y):
    """Try every set of active bounds."""
    fits = (free * least_squares(A * free, y) for free in itertools.product([0, 1], repeat=A.shape[1]))
    return min((w for w in fits if w.min() >= 0), key=lambda w: np.linalg.norm(A @ w - y))


def lasso(X, y, penalty):
    """Return the coefficients that coordinate descent finds, without the intercept."""
    centred = X - X.mean(0)
    H, g, w = centred.T @ centred / len(y), centred.T @ y / len(y), np.zeros(X.shape[1])
    for k in list(range(len(w))) * 200:
        r = g[k] - H[k] @ w + H[k, k] * w[k]
        w[k] = np.sign(r) * max(abs(r) - penalty, 0) / H[k, k]
    return w


@pytest.mark.parametrize("topology", all_topologies())
def test_every_topology_solves_a_bounded_fit_and_a_variational_inequality(topology):
    nodes, (A, y) = SIZES.get(topology, NODES), write_rows()
    parts = zip(np.array_split(A, nodes), np.array_split(y, nodes))
    losses = [lambda w, A=A, y=y: (np.sum((A @ w - y) ** 2) / 2, A.T @ (A @ w - y)) for A, y in parts]
    fit = p2popt.minimize(losses, np.zeros(7), jac=True, bounds=[(0, None)] * 7, topology=topology, rounds=3000)
    assert fit.success and distance(fit.x, nonnegative_least_squares(A, y)) < 1e-4

    random, planted = np.random.default_rng(1), np.array([1.0, 0, 2, 3])
    K, q = random.normal(size=(nodes, 4, 4)), random.normal(size=(nodes, 4))
    M = K - K.transpose(0, 2, 1) + 0.1 * np.eye(4)
    # The mean operator at `planted` becomes (0, 1, 0, 0), so that point solves the problem on the orthant.
    q += [0, 1, 0, 0] - M.mean(0) @ planted - q.mean(0)
    np.savetxt("game.csv", np.c_[M.reshape(-1, 4), q.ravel()], delimiter=",")
    assert distance(run(topology, "--transport sim -r 2000 -p affine-game:set=orthant -d game.csv"), planted) < 1e-4


@pytest.mark.parametrize("topology", SCHEDULES)
def test_a_schedule_gives_exact_regressions(topology):
    (A, y), options = write_rows(), "--transport sim -r 2000 -d csv:label=y:rows.csv -p"
    assert distance(run(topology, f"{options} least-squares"), least_squares(A, y)) < 1e-3
    assert distance(run(topology, f"{options} lasso:lambda=0.2")[:-1], lasso(A[:, :-1], y, 0.2)) < 1e-3


@pytest.mark.parametrize("batch", [0, 4])
def test_an_undefended_attack_runs_on_a_schedule(batch):
    x = run("one-peer", f"--transport sim -d sample:heart -r 100 --tolerance 0 --batch {batch} --attack alie@1")
    assert np.linalg.norm(x) < 10


@pytest.mark.parametrize("links", ["--transport sim", FAULTS], ids=["reliable", "faults"])
@pytest.mark.parametrize("topology", ["one-peer", "matchings:ring", "directed-ring"])
def test_sgd_comes_close_to_the_optimum(topology, links):
    A, y = write_rows(600)
    w = run(topology, f"{links} -r 1000 --batch 8 -p least-squares -d csv:label=y:rows.csv")
    assert np.sum((A @ w - y) ** 2) < 1.05 * np.sum((A @ least_squares(A, y) - y) ** 2)


@pytest.mark.parametrize("topology, method", [("one-peer", "gt"), ("matchings", "gt"), (SPECS["file"], "cgt")])
def test_gradient_tracking_is_exact_after_faults(topology, method):
    A, y = write_rows(is_raw=False)
    ridge = np.linalg.solve(A.T @ A / len(y) + np.diag([0.01] * 6 + [0]), A.T @ y / len(y))
    w = run(topology, f"{FAULTS} --method {method} -r 3000 -p ridge:lambda=0.01 -d csv:label=y:rows.csv")
    assert distance(w, ridge) < 1e-3


@pytest.mark.parametrize("topology", ["one-peer", "matchings:torus"])
def test_real_nodes_with_keys_converge_although_one_is_killed(topology):
    A, y = write_rows()
    processes = "--transport tcp --security curve --kill 2:20 --return-timeout 5min"
    w = run(topology, f"{processes} -p least-squares -d csv:label=y:rows.csv")
    assert distance(w, least_squares(A, y)) < 1e-3


@pytest.mark.parametrize(
    "topology, method, is_reported",
    [
        ("directed-ring", "auto", True),
        ("one-peer", "cold", True),
        ("directed-ring", "gt", False),
        ("ring", "auto", False),
    ],
)
def test_the_use_of_both_directions_is_reported(topology, method, is_reported, caplog, tmp_path):
    A, y = write_rows(is_raw=False)
    options = f"-n 4 -t {topology} --method {method} -p ridge:lambda=1 -d csv:label=y:rows.csv"
    done = command(f"run --transport sim -o out {options}")
    network = done.stdout.partition("\nNetwork")[2].partition("\nMethod")[0]
    p2popt.fit(A[:, :-1], y, "ridge:lambda=1", 4, topology=topology, method=method).model.save("model.json")
    for text in command(f"init -o swarm {options}").stderr, done.stderr, network, caplog.text:
        assert ("in both directions" in text) == is_reported, text
    for path in "out/model.json", "model.json":
        assert ("edges_used_in_both_directions" in json.loads((tmp_path / path).read_text())) == is_reported


def test_the_consent_text_names_the_neighbours_in_both_directions():
    write_rows()
    command("init -o . -n 4 -t directed-ring --shard own -p ridge:lambda=1 -d csv:label=y:rows.csv")
    text = command("node --swarm swarm.yaml --rank 0 --key node-0.cert --allow-disclosure --dry-run").stdout
    receivers = text.partition("The node sends to:")[2].partition("They can read")[0]
    assert [rank for rank in range(4) if f"node {rank}" in receivers] == [1, 3]


@pytest.mark.parametrize(
    "options, reason",
    [
        ("-t matchings --straggler-timeout auto", "a time-varying topology requires synchronous rounds"),
        ("-t erdos-renyi:redraw=yes --method cold --aggregator median", "needs aggregator mean"),
        ("-t directed-ring --method gt --batch 8", "needs full gradients"),
    ],
)
def test_a_refusal_gives_its_reason(options, reason):
    assert reason in command(f"run --transport sim -n 4 -d sample:heart {options}", status=2).stderr
