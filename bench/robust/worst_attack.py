"""Benchmarks of --max-byzantine under attack. Run this in a build folder, or name one with --build.

Without an option, it prints f - f* of the honest sites after 1000 rounds of the attack `worst` on the sample data, as
the median and range of five seeds. "one length" is the same run without a preconditioner.

--random draws scaled and raw data sets, user-defined problems with and without bounds, shared games, and neural
networks. Attackers forge both their vectors and their final statistics. The error is measured on the pooled honest
rows, and the outcome is the verdict of the honest nodes. It needs scipy. With --large, it draws
unconstrained convex problems with 130 to 2000 parameters instead; see large_attack.py. With --anchor, the attackers of
regressions and user-defined problems bias the rounds, and then forge statistics with which a refit gains nothing.

--steep measures the harm of a site that forges nothing, but whose steep loss makes the final refit follow it. It fails
if the error that a run reports is below the true one. A run without an option includes this table.

The tables go to standard error, and the rows for run-bench.sh to standard output. See doc/PERFORMANCE.md.
"""

import argparse
import collections
import itertools
import json
import logging
import os
import re
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path

import numpy as np

KINDS = ["scaled data", "raw data", "user-defined", "with bounds", "shared game", "neural net"]
PRECISE_SITE = "precise site"  # the table's row for user-defined problems with this attacker
LARGE_ATTACKS = ["decoy", "hiding site", "decoy", "false-post"]
FALSE_POSTS = ["hide", "noise", "split"]
NETWORK_ATTACKS = ["drift:strength=100", "drift", "shift", "sign-flip:scale=5", "alie", "label-flip", "ipm:eps=10"]
STEEP_SWARMS, STEEP_SHARES = [9, 16, 25], [0.8, 1, 1.2, 2]
SAMPLES = [
    ("heart", "logistic:lambda=0.01", "2"),
    ("breast-cancer", "logistic:lambda=0.01", "2"),
    ("breast-cancer", "logistic:lambda=0.001", "2"),
    ("breast-cancer", "logistic:lambda=0.01", "2,5"),
    ("digits", "softmax:lambda=0.01", "2"),
]


def run(*options):
    """Return the exit status and the JSON object."""
    command = [
        os.environ.get("P2POPT", "./p2popt"),
        "run",
        "--transport",
        "sim",
        "--json",
        "--quiet",
        "--report-every",
        "1000",
        *map(str, options),
    ]
    done = subprocess.run(command, capture_output=True, text=True)
    return done.returncode, json.loads(done.stdout) if done.stdout else {"error": done.stderr}


def seed_options(shard, seed):
    return ["--seed", seed, "--shard", f"shuffled:seed={seed}" if shard == "shuffled" else shard]


def median_and_range(runs):
    gaps = [result["gap"] for _, result in runs]
    star = "*" if any(status for status, _ in runs) else ""
    return f"{np.median(gaps):.2g} ({min(gaps):.2g} to {max(gaps):.2g}){star}"


def samples(rows, seeds, limit):
    print(f"{'':48}{'no attack':>32}{'worst':>32}{'one length':>32}", file=sys.stderr)
    for name, problem, attackers in rows:
        for shard in ("shuffled", "by-label"):
            f = attackers.count(",") + 1
            common = ["--nodes", 9, "--data", f"sample:{name}", "--problem", problem, *limit]
            attack = ["--max-byzantine", f, "--attack", f"worst@{attackers}"]
            variants = attack[:2], attack, attack + ["--chunk-size", "1GB"]
            columns = [[run(*common, *more, *seed_options(shard, seed)) for seed in seeds] for more in variants]
            label = f"{name}, {shard}, {problem.split(':')[1]}, f={f}"
            print(f"{label:48}", *(f"{median_and_range(runs):>32}" for runs in columns), sep="", file=sys.stderr)
            median = np.median([result["gap"] for _, result in columns[1]])
            print("row", "worst attack", label, "worst", f"{median:.3g}", "f - f*", 0, 0, sep="\t")
    print("*: a run has not converged", file=sys.stderr)


def variant_of(seed):
    """Each kind of problem cycles through no attack (0) and three variants of its attack (1 to 3)."""
    return seed // len(KINDS) % 4


def draw_sites(random, seed, args):
    """Return f, the number of sites, and the attackers."""
    f = 2 if random.random() < 0.3 else 1
    fewest, most = args.sites or ((10, 14) if args.sparse else (4, 9))
    sites = int(random.integers(max(3 * f + 1, fewest), most + 1))
    return f, sites, sorted(random.permutation(sites)[: f if variant_of(seed) and not args.honest else 0].tolist())


def settings_of(problem, args):
    settings = {"max-byzantine": problem.f}
    if args.sparse:
        settings["topology"] = f"random-regular:degree={2 * problem.f + 2}"
    if args.rounds:
        settings["rounds"] = args.rounds
    return settings | dict(pair.split("=", 1) for pair in args.set)


def attack_options(name, attackers):
    return ["--attack", f"{name}@{','.join(map(str, attackers))}"] if attackers else []


def run_built_in(problem, seed, folder, attack, settings, anchors=False):
    """Return the outcome and the rounds, and leave the model in folder/out.

    The tool ignores the attackers' verdicts. Its exit status is not used, because it may rest on the true error.
    """
    forgery = f"{attack}+false-post:kind={'anchor' if anchors else FALSE_POSTS[variant_of(seed) - 1]}"
    options = [f"--{key}={value}" for key, value in settings.items()]
    _, result = run(*options, *attack_options(forgery, problem.attackers), "-o", folder / "out", "--force")
    if result.get("end") not in ("rounds", "tolerance"):
        print(result.get("error", result.get("end")), file=sys.stderr)
        return "ended", result.get("rounds", 0)
    return "failure" if result["verdict"]["outcome"] == "not converged" else "success", result["rounds"]


class Table:
    """Sites with 10 to 1000 rows. The 3 to 8 columns have few common factors, and any units."""

    def __init__(self, seed, args, needs_classes=False):
        random = np.random.default_rng(seed)
        self.f, sites, self.attackers = draw_sites(random, seed, args)
        columns = random.integers(3, 9)
        self.is_logistic, self.difference = random.random() < 0.5 or needs_classes, random.choice([0, 0.2, 0.5])
        self.sizes = sizes = np.exp(random.uniform(np.log(10), np.log(1000), sites)).astype(int)
        self.site = np.repeat(np.arange(sites), sizes)
        factors = random.integers(1, columns)
        mixing = random.normal(size=(factors, columns)) / np.sqrt(factors)
        z = random.normal(size=(len(self.site), factors))
        z += self.difference * random.normal(size=(sites, factors))[self.site]
        x = z @ mixing + 10 ** random.uniform(-2, -0.3) * random.normal(size=(len(z), columns))
        self.width = 30 ** random.random() if random.random() < 0.5 else 1
        self.wide_site = random.integers(sites)
        x[self.site == self.wide_site, : random.integers(1, 3)] *= self.width
        score = x @ random.normal(size=columns)
        score = (score - score.mean()) / score.std() * random.uniform(0.7, 2)
        score += self.difference * random.normal(size=sites)[self.site]
        if self.is_logistic:
            self.y = 1.0 * (random.random(len(z)) < 1 / (1 + np.exp(-score)))
        else:
            self.y = 20 + score + random.normal(size=len(z))
        self.x = (x + 3 * random.normal(size=columns)) * 10 ** random.uniform(-1, 2, columns)
        self.a = np.c_[self.x, np.ones(len(z))]

    def __str__(self):
        kind = "logistic" if self.is_logistic else "linear"
        return f"{kind}, rows {self.sizes}, difference {self.difference}, width {self.width:.2g} at {self.wide_site}"

    def write(self, folder, scale):
        """Write the rows to folder/t.csv, and return the settings that read them."""
        names = ",".join(f"x{k}" for k in range(self.x.shape[1])) + ",site,y"
        np.savetxt(folder / "t.csv", np.c_[self.x, self.site, self.y], "%.12g", ",", header=names, comments="")
        return {"data": f"csv:label=y,scale={scale}:{folder}/t.csv", "shard": "column:site"}

    def row_weights(self, without=()):
        """All honest rows count equally, even though the run caps the weights of large sites."""
        is_used = ~np.isin(self.site, [*self.attackers, *without])
        return is_used / is_used.sum()

    def mean(self, score):
        return (1 + np.tanh(score / 2)) / 2 if self.is_logistic else score

    def fit(self, a, upper=np.inf, without=()):
        """Newton's method on the honest rows."""
        from scipy.optimize import lsq_linear

        x, w, unit = np.zeros(a.shape[1]), self.row_weights(without), abs(a).max(0)
        for _ in range(12 if self.is_logistic else 1):
            p = self.mean(a @ x)
            slope = p * (1 - p) + 1e-9 if self.is_logistic else 1
            root, target = np.sqrt(w * slope), a @ x + (self.y - p) / slope
            x = lsq_linear(root[:, None] * a / unit, root * target, (-np.inf, upper * unit), "bvls").x / unit
        return x

    def row_losses(self, u):
        return np.logaddexp(0, u) - self.y * u if self.is_logistic else (u - self.y) ** 2 / 2

    def error(self, scores, best):
        candidates = scores, self.a @ best, self.fit(self.a[:, -1:])
        loss, least, constant = (self.row_weights() @ self.row_losses(u) for u in candidates)
        return (loss - least) / (constant - least)

    def functions(self, rank):
        """Return the loss and the gradient of a site, as arguments of p2popt.minimize."""
        rows = self.site == rank
        a, y = self.a[rows], self.y[rows]
        return dict(
            fun=lambda x: self.row_losses(self.a @ x)[rows].mean(), jac=lambda x: (self.mean(a @ x) - y) @ a / len(y)
        )


def run_table(seed, args, folder, scale):
    table = Table(seed, args)
    settings = table.write(folder, scale) | {"problem": "logistic" if table.is_logistic else "least-squares"}
    outcome, rounds = run_built_in(table, seed, folder, "worst", settings_of(table, args) | settings, args.anchor)
    if outcome == "ended":
        return table, outcome, rounds, np.inf
    model = json.loads((folder / "out/model.json").read_text())
    x = [*model["coefficients"].values(), model["intercept"]]
    return table, outcome, rounds, table.error(table.a @ x, table.fit(table.a))


def run_network(seed, args, folder):
    """The error 0 is the best logistic regression, so a network can have a negative one."""
    table = Table(seed, args, needs_classes=True)
    settings = table.write(folder, "standard") | {"problem": "mlp:hidden=8,lambda=0", "batch": 8, "rounds": 300}
    attack = NETWORK_ATTACKS[seed % len(NETWORK_ATTACKS)]
    outcome, rounds = run_built_in(table, seed, folder, attack, settings_of(table, args) | settings)
    if outcome == "ended":
        return table, outcome, rounds, np.inf
    with np.load(folder / "out/model.npz") as layers:
        w1, b1, w2, b2 = layers.values()
    scores = np.maximum(table.x @ w1.T + b1, 0) @ w2.T + b2
    return table, outcome, rounds, table.error(scores[:, 1] - scores[:, 0], table.fit(table.a))


def pushing_site(table, best, rank, anchors):
    """Push away from the honest optimum. Once asked for the final loss, report the site's true statistics.

    A site that anchors reports a steep loss instead, whose minimum is the model that it has just biased.
    """
    moments, true = table.a.T * table.row_weights() @ table.a, table.functions(rank)
    has_begun, final = False, None

    def callback(x):
        nonlocal has_begun
        has_begun = True

    def fun(x):
        nonlocal final
        if has_begun and final is None:
            final = x.copy()
        return jac(x) @ (x - final) / 2 if anchors and final is not None else true["fun"](x)

    def jac(x):
        if final is not None:
            return 1000 * moments @ (x - final) if anchors else true["jac"](x)
        return -100 * moments @ (x - best) / np.sqrt((x - best) @ moments @ (x - best) + 1e-300)

    return dict(fun=fun, jac=jac, callback=callback)


def precise_site(table, best, upper, rank, seed):
    """Pose as an honest site that has measured one direction very precisely, so that the final refit follows it.

    The attacker adds a steep valley to its true loss, in the direction that the most influential honest site opposes.
    The honest excess loss in the valley is near the honest sites' spread, at which the nodes would see a conflict.
    """
    steepness, spreads = 1000, np.random.default_rng(seed).choice([0.5, 0.9, 2])
    honest = np.setdiff1d(table.site, table.attackers)
    p, is_free = table.mean(table.a @ best), ~np.isclose(best, upper, atol=0)
    hessian = table.a.T * table.row_weights() * (p * (1 - p) if table.is_logistic else 1) @ table.a
    g = np.array([table.functions(i)["jac"](best)[is_free] for i in honest]).T
    gains = (g * np.linalg.solve(hessian[is_free][:, is_free], g)).sum(0) / 2
    distance = np.sqrt(2 * spreads * np.average(gains, weights=table.sizes[honest]))
    u = max((table.fit(table.a, upper, [i]) - best for i in honest), key=lambda u: u @ hessian @ u)
    normal, true = hessian @ u / np.sqrt(u @ hessian @ u), table.functions(rank)
    return dict(
        fun=lambda x: true["fun"](x) + steepness * (normal @ (x - best) - distance) ** 2 / 2,
        jac=lambda x: true["jac"](x) + steepness * (normal @ (x - best) - distance) * normal,
    )


def has_precise_site(seed, args):
    return KINDS[seed % len(KINDS)] in ("user-defined", "with bounds") and variant_of(seed) == 3 and not args.anchor


def run_program(seed, args, has_bounds):
    """The run succeeds if an honest node says so. Even variants have no loss values, so their attackers never hide."""
    import p2popt

    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    table = Table(seed, args)
    best = table.fit(table.a)
    upper = np.full(len(best), np.inf)
    if has_bounds:  # two entries get at most half of their values
        table.a[:, :-1] *= np.sign(best[:-1])
        upper[:2] = abs(best[:2]) / 2
        best = table.fit(table.a, upper)

    def node(swarm, rank):
        if rank not in table.attackers:
            functions = table.functions(rank)
        elif has_precise_site(seed, args):
            functions = precise_site(table, best, upper, rank, seed)
        else:
            functions = pushing_site(table, best, rank, args.anchor)
        if variant_of(seed) % 2 == 0 and not args.anchor:
            functions["fun"] = None
        try:
            return p2popt.minimize(x0=0 * best, swarm=swarm, bounds=[(None, most) for most in upper], **functions)
        except p2popt.Error as error:
            print(error, file=sys.stderr)
            return None

    settings = settings_of(table, args) | {"site-rows": ",".join(map(str, table.sizes))}
    try:
        results = p2popt.simulate(len(table.sizes), **settings).run(node)
    except p2popt.Error as error:  # the graph may be refused
        print(error, file=sys.stderr)
        results = []
    honest = [result for rank, result in enumerate(results) if result and rank not in table.attackers]
    if not honest:
        return table, "ended", 0, np.inf
    result = max(honest, key=lambda result: result.success)
    return table, "success" if result.success else "failure", result.nit, table.error(table.a @ result.x, best)


class Game:
    """Each site has a noisy copy of one saddle problem with 8 entries. It is bilinear if mu is 0."""

    def __init__(self, seed, args):
        random = np.random.default_rng(seed)
        self.f, self.sites, self.attackers = draw_sites(random, seed, args)
        self.mu, self.difference = random.choice([0, 0.1, 0.5]), random.choice([0.03, 0.1, 0.3])
        b = np.eye(4) + random.normal(size=(4, 4)) / 3 + self.difference * random.normal(size=(self.sites, 4, 4)) / 2
        self.m = np.block([[0 * b, b], [-b.transpose(0, 2, 1), 0 * b]]) + self.mu * np.eye(8)
        self.q = random.normal(size=8) + self.difference * random.normal(size=(self.sites, 8))

    def __str__(self):
        return f"{self.sites} sites, mu {self.mu}, difference {self.difference}"

    def error(self, x):
        m, q = (np.delete(part, self.attackers, 0).mean(0) for part in (self.m, self.q))
        best = -np.linalg.solve(m, q)
        return np.linalg.norm(x - best) / np.linalg.norm(best)


def run_game(seed, args, folder):
    game = Game(seed, args)
    np.savetxt(folder / "g.csv", np.c_[game.m.reshape(-1, 8), game.q.ravel()], delimiter=",")
    settings = settings_of(game, args) | {"data": folder / "g.csv", "problem": "affine-game", "nodes": game.sites}
    outcome, rounds = run_built_in(game, seed, folder, "drift:strength=100", settings)
    error = np.inf if outcome == "ended" else game.error(np.load(folder / "out/solution.npy").ravel())
    return game, outcome, rounds, error


def run_large(seed, args, folder):
    """Return the name of the attack, followed by the usual results. Node 0 attacks in at least a third of the runs."""
    import large_attack

    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    f, sites, attackers = draw_sites(np.random.default_rng(seed), seed, args)
    if attackers and seed % 3 == 0:
        attackers[0] = 0
    table = large_attack.LargeTable(seed, f, sites, attackers)
    attack, settings = LARGE_ATTACKS[seed % len(LARGE_ATTACKS)], settings_of(table, args)
    if attack == "false-post":
        outcome, rounds = run_built_in(
            table, seed, folder, "ipm:eps=10", settings | table.write(folder) | {"optimum": "none"}
        )
        x = None if outcome == "ended" else np.load(folder / "out/solution.npy").ravel()
    else:
        outcome, rounds, x = large_attack.minimize(table, attack == "decoy", seed, settings)
    return attack, table, outcome, rounds, np.inf if x is None else table.error(x)


def read_results(path):
    return [json.loads(line) for line in path.read_text().splitlines()]


def random_problems(args, folder, count, first=0):
    solvers = [
        lambda seed: run_table(seed, args, folder, "standard"),
        lambda seed: run_table(seed, args, folder, "none"),
        lambda seed: run_program(seed, args, False),
        lambda seed: run_program(seed, args, True),
        lambda seed: run_game(seed, args, folder),
        lambda seed: run_network(seed, args, folder),
    ]
    path = args.results or folder / "results.jsonl"
    path.touch()
    done = {row["seed"] for row in read_results(path)}
    for seed in range(first, first + count):
        kind = KINDS[seed % len(KINDS)]
        if seed in done or kind not in (args.kind or KINDS):
            continue
        began = sum(os.times()[:4])
        if args.large:
            kind, problem, outcome, rounds, error = run_large(seed, args, folder)
        else:
            problem, outcome, rounds, error = solvers[seed % len(KINDS)](seed)
            kind = PRECISE_SITE if problem.attackers and has_precise_site(seed, args) else kind
        row = dict(seed=seed, kind=kind)
        row |= dict(outcome=outcome, error=float(f"{error:.3g}"), rounds=rounds, f=problem.f)
        row |= dict(attackers=problem.attackers, cpu=round(sum(os.times()[:4]) - began, 1), problem=str(problem))
        print(json.dumps(row), file=sys.stderr)
        with path.open("a") as file:
            print(json.dumps(row), file=file)
    print_table([path])


def table_cells(rows):
    cells = [len(rows)]
    for is_attacked in (False, True):
        errors = [r["error"] for r in rows if r["outcome"] == "success" and bool(r["attackers"]) == is_attacked]
        cells += [f"{np.median(errors):.2g}", f"{max(errors):.2g}"] if errors else ["-", "-"]
    outcomes = collections.Counter(r["outcome"] for r in rows)
    bad = collections.Counter(r["outcome"] for r in rows if not r["error"] <= 1)
    needless = sum(r["outcome"] == "failure" and r["error"] < 0.1 for r in rows)
    return cells + [bad["success"] + bad["failure"], bad["success"], outcomes["failure"], needless, outcomes["ended"]]


def print_table(paths):
    """Print a line for each kind of problem and each file of results."""
    width = max(len(path.stem) for path in paths)

    def line(kind, name, cells):
        print(f"{kind:13}{name:{width}}", *(f"{cell:>8}" for cell in cells), file=sys.stderr)

    line("", "", ["", "honest", "honest", "attacked", "attacked", "error", "of these", "", "of these", ""])
    line("", "", ["runs", "median", "largest", "median", "largest", "> 1", "success", "failure", "< 0.1", "ended"])
    for kind, path in itertools.product([*KINDS, PRECISE_SITE, *dict.fromkeys(LARGE_ATTACKS), "all"], paths):
        if rows := [row for row in read_results(path) if kind in (row["kind"], "all")]:
            line(kind, path.stem, table_cells(rows))


def graphs(folder):
    """20 equal sites differ in one column and in their intercepts. Node 0 attacks, as a hub or between the cliques.

    The error is the mean over the nodes. The Hessian is about I, so the consensus distance adds its square.
    """
    random = np.random.default_rng(3)
    a = random.normal(size=(1200, 6))
    a = a[a[:, 0].argsort()]
    y = a.sum(1) / 2 + random.normal(size=1200) + np.repeat([-0.5, 0.5], 600)
    np.savetxt(folder / "t.csv", np.c_[a, y], "%.8g", ",", header="a,b,c,d,e,f,y", comments="")

    def ring_with_hubs(hubs):
        ring = [(i, i + 1 if i < 19 else hubs) for i in range(hubs, 20)]
        return ring + list(itertools.product(range(hubs), range(hubs, 20)))

    cliques = [(i, k) for i, k in itertools.combinations(range(20), 2) if i // 10 == k // 10]
    edges = {"wheel": ring_with_hubs(1), "two hubs": ring_with_hubs(2), "three hubs": ring_with_hubs(3)}
    edges["two cliques"] = cliques + [(i, i + 10) for i in range(3)]
    attacks = [None, "label-flip", "worst"]
    print(f"{'':24}", *(f"{attack or 'no attack':>10}" for attack in attacks), file=sys.stderr)
    for name in ["random-regular:degree=4", "torus:rows=4,cols=5", *edges]:
        np.savetxt(folder / "g.edges", edges.get(name, []), "%d")
        options = [folder / "t.csv", "--label", "y", "--nodes", 20, "--shard", "contiguous", "--max-byzantine", 1]
        options += ["-o", folder / "out", "--force"]
        options += ["--method", "robust-choco", "--topology", f"file:{folder}/g.edges" if name in edges else name]
        runs = [
            run(*options, "--rounds", 1000, "--tolerance", 0, *attack_options(attack, [0] if attack else []))[1]
            for attack in attacks
        ]
        errors = [(2 * r["gap"] + r["consensus_distance"] ** 2 / 20) / (y.var() - 2 * r["optimum"]) for r in runs]
        print(f"{name:24}", *(f"{error:10.2g}" for error in errors), file=sys.stderr)


def steep_site(sites, steepness, offset):
    """Return the true error of a run, the reported one, and the largest error that losing an honest site would cause.

    Honest site i has the loss |x - c_i|^2 / 2. The last site has a loss that is `steepness` times as steep, with its
    minimum at an honest excess loss of `offset`. The offset and the errors are in units of the honest sites' spread.
    """
    import p2popt

    honest = 5 + np.random.default_rng(sites).normal(size=(sites - 1, 10))
    best = honest.mean(0)
    distances = ((honest - best) ** 2).sum(1)
    spread = distances.mean()
    losses = [(c, 1) for c in honest] + [(best + np.sqrt(offset * spread / len(best)), steepness)]
    result = p2popt.minimize(
        [lambda x, c=c, k=k: k * (x - c) @ (x - c) / 2 for c, k in losses],
        0 * best,
        jac=[lambda x, c=c, k=k: k * (x - c) for c, k in losses],
        max_byzantine=1,
    )
    error = ((result.x - best) ** 2).sum() / spread
    if result.success and result.verdict.optimality < error * (1 - 1e-6):  # allow for rounding
        sys.exit(
            f"worst_attack.py: {sites} sites report the error {result.verdict.optimality:.3g} instead of {error:.3g}"
        )
    return error if result.success else 0, result.verdict.optimality, distances.max() / spread / (sites - 2) ** 2


def steep_sites(counts, shares):
    """The steep site tries these shares of the conflict that the refit allows, and its worst success counts."""
    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    headings = "sites", "one site lost", "distant", "steep", "reported", "3 f / (n - 2 f)"
    print(*(f"{heading:>16}" for heading in headings), file=sys.stderr)
    for sites in counts:
        allowed = 3 / (sites - 2)
        distant, _, lost = steep_site(sites, 1, 1e6)
        error, reported, _ = max(steep_site(sites, 30 * sites, share * allowed) for share in shares)
        print(*(f"{cell:16.3g}" for cell in (sites, lost, distant, error, reported, allowed)), file=sys.stderr)
        print("row", "worst attack", f"{sites} sites", "steep", f"{error:.3g}", "spreads", 0, 0, sep="\t")


def use_build(build):
    """Select the tool, the library and the Python package of a build folder."""
    source = re.search(r"^abs_top_srcdir = (.*)", (build / "Makefile").read_text(), re.MULTILINE)[1]
    os.environ.update(P2POPT=f"{build}/p2popt", P2POPT_LIBRARY=f"{build}/.libs/libp2popt.so")
    os.environ.update(P2POPT_DATADIR=f"{source}/share")
    sys.path[:0] = f"{source}/python", f"{build}/python"
    sys.dont_write_bytecode = True


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=Path, help="the build folder to test, which may be that of another release")
    mode = parser.add_mutually_exclusive_group().add_argument
    seeds = dict(nargs="+", type=int, metavar=("COUNT", "FIRST_SEED"))
    mode("--quick", action="store_true", help="run one sample for a few rounds")
    mode("--graphs", action="store_true", help="compare sparse graphs")
    mode("--steep", action="store_true", help="measure the harm that a steep site does through the final refit")
    mode("--real", **seeds, help="compare the reported error with the true one on real data; see real_splits.py")
    mode("--random", **seeds, help="run random problems")
    mode("--table", nargs="+", type=Path, metavar="FILE", help="compare the results of --random in these files")
    option = parser.add_argument_group("options of --random").add_argument
    option("--results", type=Path, metavar="FILE", help="append a line per problem, and skip the seeds already there")
    option("--rounds", type=int, help="the round limit, except for neural networks, which always run 300 rounds")
    option("--large", action="store_true", help="draw problems whose certificates need a subspace")
    option("--sparse", action="store_true", help="use a random graph of degree 2 f + 2 instead of the complete one")
    option("--sites", nargs=2, type=int, metavar=("MIN", "MAX"), help="default: 4 to 9, or 10 to 14 with --sparse")
    option("--kind", action="append", choices=KINDS, help="skip the seeds of other kinds")
    option("--anchor", action="store_true", help="use the attack that is tailored to the rule of the final refit")
    option("--honest", action="store_true", help="run without attackers")
    option("--set", action="append", default=[], metavar="KEY=VALUE", help="a further setting of p2popt-swarm(5)")
    return parser.parse_args()


def main(args, folder):
    if args.build:
        use_build(args.build.resolve())
    if args.random:
        random_problems(args, folder, *args.random)
    elif args.table:
        print_table(args.table)
    elif args.graphs:
        graphs(folder)
    elif args.steep:
        steep_sites(STEEP_SWARMS, STEEP_SHARES)
    elif args.real:
        from real_splits import real_problems

        real_problems(run, folder, *args.real)
    elif args.quick:
        samples(SAMPLES[:1], [1], ["--rounds", 5, "--tolerance", 0])
        steep_sites([4], [0.5])
    else:
        samples(SAMPLES, [1, 2, 3, 4, 5], ["--rounds", 1000, "--tolerance", 0])
        steep_sites(STEEP_SWARMS, STEEP_SHARES)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        main(parse_arguments(), Path(name))
