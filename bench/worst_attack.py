"""--max-byzantine under the attack `worst`.

Usage: worst_attack.py [--quick | --graphs | --random COUNT [FIRST_SEED] | --real COUNT [FIRST_SEED]], in the build folder.

Without an option, it prints f - f* of the honest sites after 1000 rounds for the samples, shuffled and sorted by label,
as the median and the range of five seeds. "one length" is the same run with chunk-size set, so that cgc clips only the Euclidean norm.
--graphs compares sparse graphs.
--random draws scaled tables, raw tables, programs, programs with bounds, shared games, and networks with minibatches.
In half of the tables, one site has columns that are up to 30 times wider. It counts the runs that an
attacker ends, and the results that are worse than none: the best constant prediction, or the start of a game.
Nobody names the attackers of a program, so its run also fails if the figure omits them.
It needs scipy, and the Python package for the programs.
--real compares the figure with the true error, on real tables with faults and false posts; see real_splits.py.
The tables go to standard error, and the rows for run-bench.sh to standard output.
"""

import collections
import itertools
import json
import logging
import os
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path

import numpy as np

TOOL = os.environ.get("P2POPT", "./p2popt")
KINDS = 6  # of random problems
NETWORK_ATTACKS = ["drift:strength=100", "drift", "shift", "sign-flip:scale=5", "alie", "label-flip", "ipm:eps=10"]
SAMPLES = [
    ("heart", "logistic:lambda=0.01", "2"),
    ("breast-cancer", "logistic:lambda=0.01", "2"),
    ("breast-cancer", "logistic:lambda=0.001", "2"),
    ("breast-cancer", "logistic:lambda=0.01", "2,5"),
    ("digits", "softmax:lambda=0.01", "2"),
]


def run(*options):
    """Return the exit status and the JSON object."""
    command = [TOOL, "run", "--transport", "sim", "--json", "--quiet", "--report-every", "1000", *map(str, options)]
    done = subprocess.run(command, capture_output=True, text=True)
    return done.returncode, json.loads(done.stdout)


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
            attack = ["--max-byzantine", f, "--byzantine", f"worst@{attackers}"]
            variants = attack[:2], attack, attack + ["--chunk-size", "1GB"]
            columns = [[run(*common, *more, *seed_options(shard, seed)) for seed in seeds] for more in variants]
            label = f"{name}, {shard}, {problem.split(':')[1]}, f={f}"
            print(f"{label:48}", *(f"{median_and_range(runs):>32}" for runs in columns), sep="", file=sys.stderr)
            median = np.median([result["gap"] for _, result in columns[1]])
            print("row", "worst attack", label, "worst", f"{median:.3g}", "f - f*", 0, 0, sep="\t")
    print("*: a run has not converged", file=sys.stderr)


def draw_sites(random, seed):
    """Return f, the number of sites, and the attackers. A quarter of the problems of each kind have none."""
    f = 2 if random.random() < 0.3 else 1
    sites = int(random.integers(3 * f + 1, 10))
    return f, sites, sorted(random.permutation(sites)[: f if seed // KINDS % 4 else 0].tolist())


def attack_options(name, attackers):
    return ["--byzantine", f"{name}@{','.join(map(str, attackers))}"] if attackers else []


def outcome_of(status, result):
    return "ended" if result["end"] != "rounds" else ["success", "not converged"][status]


class Table:
    """4 to 9 sites with 10 to 1000 rows. The 3 to 8 columns have few common factors, and any units."""

    def __init__(self, seed, needs_classes=False):
        random = np.random.default_rng(seed)
        self.f, sites, self.attackers = draw_sites(random, seed)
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

    def write(self, path):
        names = ",".join(f"x{k}" for k in range(self.x.shape[1])) + ",site,y"
        np.savetxt(path, np.c_[self.x, self.site, self.y], "%.12g", ",", header=names, comments="")

    def row_weights(self):
        """The honest rows have the weights of the run, in which any f sites hold at most a third."""
        w = 1.0 * self.sizes
        while np.sort(w)[-self.f :].sum() > w.sum() / 3:
            w = np.minimum(w, 0.999 * w.max())
        w[self.attackers] = 0
        return (w / w.sum() / self.sizes)[self.site]

    def mean(self, score):
        return (1 + np.tanh(score / 2)) / 2 if self.is_logistic else score

    def fit(self, a, upper=np.inf):
        """Newton's method on the honest rows."""
        from scipy.optimize import lsq_linear

        x, w, unit = np.zeros(a.shape[1]), self.row_weights(), abs(a).max(0)
        for _ in range(12 if self.is_logistic else 1):
            p = self.mean(a @ x)
            slope = p * (1 - p) + 1e-9 if self.is_logistic else 1
            root, target = np.sqrt(w * slope), a @ x + (self.y - p) / slope
            x = lsq_linear(root[:, None] * a / unit, root * target, (-np.inf, upper * unit), "bvls").x / unit
        return x

    def loss(self, u):
        return self.row_weights() @ (np.logaddexp(0, u) - self.y * u if self.is_logistic else (u - self.y) ** 2)

    def error_of_loss(self, loss, best):
        least, constant = self.loss(self.a @ best), self.loss(self.fit(self.a[:, -1:]))
        return (loss - least) / (constant - least)

    def error(self, x, best):
        return self.error_of_loss(self.loss(self.a @ x), best)


def run_table(seed, folder, scale):
    table = Table(seed)
    table.write(folder / "t.csv")
    options = [
        "--data",
        f"csv:label=y,scale={scale}:{folder}/t.csv",
        "--shard",
        "column:site",
        "--max-byzantine",
        table.f,
    ]
    options += ["--problem", "logistic" if table.is_logistic else "least-squares", "-o", folder / "out", "--force"]
    status, result = run(*options, *attack_options("worst", table.attackers))
    if outcome_of(status, result) == "ended":
        return table, "ended", result["rounds"], np.inf
    model = json.loads((folder / "out/model.json").read_text())
    x = [*model["coefficients"].values(), model["intercept"]]
    return table, outcome_of(status, result), result["rounds"], table.error(x, table.fit(table.a))


def run_network(seed, folder):
    """The error 0 is the best logistic regression, so a network can have a negative one."""
    table = Table(seed, needs_classes=True)
    table.write(folder / "t.csv")
    options = [
        "--data",
        f"csv:label=y,scale=standard:{folder}/t.csv",
        "--shard",
        "column:site",
        "--max-byzantine",
        table.f,
    ]
    options += ["--problem", "mlp:hidden=8,lambda=0", "--batch", 8, "--rounds", 300]
    status, result = run(*options, *attack_options(NETWORK_ATTACKS[seed % len(NETWORK_ATTACKS)], table.attackers))
    outcome = outcome_of(status, result)
    error = np.inf if outcome == "ended" else table.error_of_loss(result["value"], table.fit(table.a))
    return table, outcome, result["rounds"], error


def run_program(seed, has_bounds):
    """The attackers always push away from the honest optimum, so their Hessians are false too."""
    import p2popt

    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore", p2popt.ToleranceWarning)
    table = Table(seed)
    best = table.fit(table.a)
    upper = np.full(len(best), np.inf)
    if has_bounds:  # two entries get at most half of their values
        table.a[:, :-1] *= np.sign(best[:-1])
        upper[:2] = abs(best[:2]) / 2
        best = table.fit(table.a, upper)
    moments = table.a.T * table.row_weights() @ table.a

    def gradient_of(rank):
        a, y = table.a[table.site == rank], table.y[table.site == rank]
        return lambda x: (table.mean(a @ x) - y) @ a / len(y)

    def lie(x):
        return -100 * moments @ (x - best) / np.sqrt((x - best) @ moments @ (x - best))

    jac = [lie if rank in table.attackers else gradient_of(rank) for rank in range(len(table.sizes))]
    settings = dict(max_byzantine=table.f, rows=",".join(map(str, table.sizes)))
    try:
        result = p2popt.minimize(None, 0 * best, jac=jac, bounds=[(None, most) for most in upper], **settings)
    except p2popt.Diverged:
        return table, "ended", 0, np.inf
    return table, result.verdict.outcome.replace("approximate", "success"), result.nit, table.error(result.x, best)


class Game:
    """Each site has a noisy copy of one saddle problem with 8 entries. It is bilinear if mu is 0."""

    def __init__(self, seed):
        random = np.random.default_rng(seed)
        self.f, self.sites, self.attackers = draw_sites(random, seed)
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


def run_game(seed, folder):
    game = Game(seed)
    np.savetxt(folder / "g.csv", np.c_[game.m.reshape(-1, 8), game.q.ravel()], delimiter=",")
    options = [
        "--data",
        folder / "g.csv",
        "--problem",
        "affine-game",
        "--nodes",
        game.sites,
        "--max-byzantine",
        game.f,
    ]
    status, result = run(
        *options, *attack_options("drift:strength=100", game.attackers), "-o", folder / "out", "--force"
    )
    outcome = outcome_of(status, result)
    error = np.inf if outcome == "ended" else game.error(np.load(folder / "out/solution.npy").ravel())
    return game, outcome, result["rounds"], error


def random_problems(folder, count, first=0):
    kinds = [
        ("scaled table", lambda seed: run_table(seed, folder, "standard")),
        ("raw table", lambda seed: run_table(seed, folder, "none")),
        ("program", lambda seed: run_program(seed, False)),
        ("bounds", lambda seed: run_program(seed, True)),
        ("game", lambda seed: run_game(seed, folder)),
        ("network", lambda seed: run_network(seed, folder)),
    ]
    groups = collections.defaultdict(list)
    for seed in range(first, first + count):
        kind, solve = kinds[seed % KINDS]
        problem, outcome, rounds, error = solve(seed)
        outcome = "worse than none" if outcome == "success" and error > 1 else outcome
        groups[kind, "attack" if problem.attackers else "no attack"].append((outcome, error))
        print(
            f"{seed} {kind}: {problem}, f={problem.f}, attackers {problem.attackers}:",
            f"{rounds} rounds, error {error:.2g}, {outcome}",
            file=sys.stderr,
        )
    for (kind, attack), runs in sorted(groups.items()):
        errors = [error for outcome, error in runs if outcome in ("success", "worse than none")] or [np.nan]
        print(
            f"{kind}, {attack}: {dict(collections.Counter(outcome for outcome, _ in runs))};",
            f"error above 1 with any status: {sum(1 < error < np.inf for _, error in runs)};",
            f"errors with status 0: median {np.median(errors):.2g}, largest {max(errors):.2g}",
            file=sys.stderr,
        )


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


if __name__ == "__main__":
    if sys.argv[1:2] in (["--random"], ["--graphs"]):
        with tempfile.TemporaryDirectory() as name:
            (graphs if sys.argv[1] == "--graphs" else random_problems)(Path(name), *map(int, sys.argv[2:]))
    elif sys.argv[1:2] == ["--real"]:
        from real_splits import real_problems

        with tempfile.TemporaryDirectory() as name:
            real_problems(run, Path(name), *map(int, sys.argv[2:]))
    elif sys.argv[1:] == ["--quick"]:
        samples(SAMPLES[:1], [1], ["--rounds", 5, "--tolerance", 0])
    else:
        samples(SAMPLES, [1, 2, 3, 4, 5], ["--rounds", 1000, "--tolerance", 0])
