"""--tolerate under the attack `worst`.

Usage: worst_attack.py [--quick | --random COUNT], in the build folder.

Without an option, it prints f - f* of the honest sites after 1000 rounds for the samples, shuffled and sorted by label. "one length" is
the same run with the key part, which leaves cgc only its plain length. With --random, it runs tables with correlated
columns and unequal sites, and counts the models that are worse than no model. That is the best constant prediction.
The tables go to standard error, and the rows for run-bench.sh to standard output.
"""

import collections
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np

TOOL = os.environ.get("P2POPT", "./p2popt")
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


def samples(rows, limit):
    print(f"{'':48}{'no attack':>10}{'worst':>10}{'one length':>12}", file=sys.stderr)
    for name, problem, attackers in rows:
        for shard in ("shuffled", "by-label"):
            f = attackers.count(",") + 1
            common = ["--nodes", 9, "--data", f"sample:{name}", "--problem", problem, "--shard", shard, *limit]
            attack = ["--tolerate", f, "--byzantine", f"worst@{attackers}"]
            runs = [run(*common, *more) for more in (attack[:2], attack, attack + ["--part", "1GB"])]
            cells = [f"{result['gap']:.2g}{'*' if status else ''}" for status, result in runs]
            label = f"{name}, {shard}, {problem.split(':')[1]}, f={f}"
            print(f"{label:48}{cells[0]:>10}{cells[1]:>10}{cells[2]:>12}", file=sys.stderr)
            print("row", "worst attack", label, "worst", f"{runs[1][1]['gap']:.3g}", "f - f*", 0, 0, sep="\t")
    print("*: not converged", file=sys.stderr)


class Table:
    """4 to 9 sites with 30 to 600 rows. The 3 to 8 columns have few common factors, and any units."""

    def __init__(self, seed):
        random = np.random.default_rng(seed)
        sites, columns = random.integers(4, 10), random.integers(3, 9)
        self.is_logistic, self.difference = random.random() < 0.5, random.choice([0, 0.2, 0.5])
        self.attacker = int(random.integers(sites)) if seed % 4 else -1
        sizes = np.exp(random.uniform(np.log(30), np.log(600), sites)).astype(int)
        self.site = np.repeat(np.arange(sites), sizes)
        factors = random.integers(1, columns)
        mixing = random.normal(size=(factors, columns)) / np.sqrt(factors)
        z = random.normal(size=(len(self.site), factors))
        z += self.difference * random.normal(size=(sites, factors))[self.site]
        x = z @ mixing + 10 ** random.uniform(-2, -0.3) * random.normal(size=(len(z), columns))
        score = x @ random.normal(size=columns)
        score = (score - score.mean()) / score.std() * random.uniform(0.7, 2)
        score += self.difference * random.normal(size=sites)[self.site]
        if self.is_logistic:
            self.y = 1.0 * (random.random(len(z)) < 1 / (1 + np.exp(-score)))
        else:
            self.y = 20 + score + random.normal(size=len(z))
        self.x = (x + 3 * random.normal(size=columns)) * 10 ** random.uniform(-1, 2, columns)

    def write(self, path):
        names = ",".join(f"x{k}" for k in range(self.x.shape[1])) + ",site,y"
        np.savetxt(path, np.c_[self.x, self.site, self.y], "%.10g", ",", header=names, comments="")

    def loss_without_model(self, weights):
        """The honest rows have the weights of the run, as in its f."""
        w = (np.array(weights) / np.bincount(self.site))[self.site] * (self.site != self.attacker)
        mean = np.average(self.y, weights=w)
        if self.is_logistic:
            return -mean * np.log(mean) - (1 - mean) * np.log(1 - mean)
        return np.average((self.y - mean) ** 2, weights=w) / 2


def judge(table, folder):
    """Return the outcome of a run on this table, and its JSON. "excess" is its error divided by that of no model."""
    table.write(folder / "t.csv")
    options = [folder / "t.csv", "--label", "y", "--shard", "column:site", "--tolerate", 1]
    options += ["--byzantine", f"worst@{table.attacker}"] if table.attacker >= 0 else []
    status, result = run(*options, "--output", folder / "model", "--force")
    if result["end"] != "rounds":
        return "failed", result
    no_model = table.loss_without_model(result["weights"])
    result["excess"] = result["gap"] / (no_model - result["optimum"])
    if status != 0:
        return "not converged", result
    if result["excess"] <= 1:
        return "useful", result
    has_caveat = result["verdict"]["no_better"] or json.loads((folder / "model/model.json").read_text())["warnings"]
    return "worse than no model, " + ("with a caveat" if has_caveat else "without a caveat"), result


def random_tables(count, folder):
    tally = collections.Counter()
    for seed in range(count):
        table = Table(seed)
        outcome, result = judge(table, folder)
        attack = f"attacker of weight {result['weights'][table.attacker]:.2f}" if table.attacker >= 0 else "no attack"
        tally["attack" if table.attacker >= 0 else "no attack", outcome] += 1
        print(
            f"table {seed}: {'logistic' if table.is_logistic else 'linear'}, {result['nodes']} sites,",
            f"difference {table.difference}, {attack}: {result['rounds']} rounds,",
            f"error {result.get('excess', np.nan):.2g} of no model, {outcome}",
            file=sys.stderr,
        )
    for (kind, outcome), number in sorted(tally.items()):
        print(f"{number:4} {kind}: {outcome}", file=sys.stderr)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--random"]:
        with tempfile.TemporaryDirectory() as name:
            random_tables(int(sys.argv[2]), Path(name))
    elif sys.argv[1:] == ["--quick"]:
        samples(SAMPLES[:1], ["--rounds", 5])
    else:
        samples(SAMPLES, ["--rounds", 1000])
