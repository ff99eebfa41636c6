"""site_units.py P2POPT [TRIALS [SEED]]: how often a site's wrong units or codes fail a run, and how often honest sites do.

A generated table has 3 to 6 sites with 50 to 400 rows each, and 2 to 7 features. A standard deviation of a feature
changes the score by 0.3 to 1.5 in a linear model with unit noise and in a logistic model, and by 0.1 to 0.5 in a Poisson
model. A mistake counts as found only if the error names its site and its column. The real tables are bundled, or
those of scikit-learn and statsmodels. They are sorted by each column in turn, or shuffled, and cut into 2, 3 or 5 sites.
The status is 1 if an honest swarm fails.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

import numpy as np
import sklearn.datasets
import statsmodels.datasets

BUNDLED = pathlib.Path(__file__).resolve().parents[2] / "share/data"
FAMILIES = ("least-squares", "logistic", "poisson")
MISTAKES = (
    "factor 2",
    "factor 2.2",
    "factor 10",
    "factor 1000",
    "factor 2 to 1000, site effects",
    "centred, factor 2",
    "two columns",
    "kelvin",
    "placeholder 0",
    "swapped codes",
    "label",
    "label times 1000",
    "11 rows, factor 10",
    "two sites, factor 2 to 1000",
    "two sites, factor 2.2",
    "two sites and columns, factor 10",
    "two sites, kelvin",
    "two sites, swapped codes",
    "two sites, label",
)
HONEST = (
    "equal",
    "larger",
    "shifted",
    "unexposed",
    "site effects",
    "larger, site effects",
    "larger, saturating",
    "heavy tails",
    "sorted",
    "other rates or noise",
    "11 rows, larger",
    "11 rows, heavy tails",
    "two sites, larger",
    "two sites, larger, site effects",
)


def refusal(program: str, table: np.ndarray, sites: np.ndarray, family: str) -> tuple[str, int] | None:
    """Return the column and the site that the run names, if any. Column 0 of the table is the label."""
    header = ",".join(["y", *(f"x{k}" for k in range(1, table.shape[1])), "site"])
    with tempfile.NamedTemporaryFile(suffix=".csv") as file:
        np.savetxt(file.name, np.c_[table, sites], "%.9g", ",", header=header, comments="")
        words = ["run", "--data", f"csv:label=y,index=no:{file.name}", "--shard", "column:site", "--problem", family]
        words += f"--nodes {sites.max() + 1} --method dgd:step=1e-30 --rounds 1 --tolerance 0 --transport sim".split()
        run = subprocess.run([program, *words], capture_output=True, text=True)
    found = re.search(r'column "(\w+)": node (\d+) .*fits the other sites only', run.stderr)
    if found is None and run.returncode > 1:
        raise RuntimeError(run.stderr)
    return (found[1], int(found[2])) if found else None


def cut(key: np.ndarray, count: int) -> np.ndarray:
    return np.argsort(np.argsort(key, kind="stable")) * count // len(key)


def generate(g: np.random.Generator, family: str, kind: str) -> tuple[np.ndarray, np.ndarray]:
    """Return a table and the site of each row. Whatever is special concerns the first sites, and usually feature 1."""
    odd = 2 if "two sites" in kind else 1
    count, width = g.integers(2 * odd + 1, 7), g.integers(2, 8)
    sizes = g.integers(50, 400, count)
    sizes[0] = 11 if "11 rows" in kind else sizes[0]
    sites = np.repeat(np.arange(count), sizes)
    first, rows = sites < odd, len(sites)
    z = (
        g.normal(size=(rows, width)) * 0.9
        + g.normal(size=(rows, 1)) * 0.44
        + 0.2 * g.normal(size=(count, width))[sites]
    )
    means = g.uniform(2, 10, width) * ("centred" not in kind)
    effects = g.uniform(0.3, 1.5, width) * g.choice([-1, 1], width) / (3 if family == "poisson" else 1)
    if "heavy tails" in kind:
        z[:, 0], z[:, 1], means[0] = g.standard_t(2, rows), g.lognormal(0, 1.5, rows) / 3, 0
    if "swapped codes" in kind or (kind == "equal" and g.random() < 0.5):
        z[:, 0], means[0] = np.sign(z[:, 0]), 0
    if "larger" in kind:
        z[first, 0] = (z[first, 0] + means[0]) * g.choice([0.5, 2, 3, 18], count)[sites[first]] - means[0]
    if kind == "shifted":
        z[first, 0] += g.uniform(4, 50)
    if kind == "unexposed":
        z[first, 0] = -means[0]
    terms = z * effects
    if "saturating" in kind:
        terms[:, 0] = effects[0] * means[0] * np.log(np.maximum(z[:, 0] / means[0] + 1, 0.05))
    if "site effects" in kind:
        terms = (
            terms * (1 + 0.3 * g.normal(size=(count, width)))[sites] + 0.5 * g.normal(size=(count, 1))[sites] / width
        )
    score, x = terms.sum(axis=1), z + means
    noise = np.exp(0.5 * g.normal(size=count) * ("other rates" in kind))[sites]
    score += 2 * np.log(noise)
    if family == "logistic":
        y = (score > g.logistic(size=rows)) * 1.0
    else:
        y = (
            g.poisson(np.exp(np.clip(1 + score, -20, 12)))
            if family == "poisson"
            else 20 + score + noise * g.normal(size=rows)
        )
    number = re.search(r"(?:factor|times) ([\d.]+)", kind)
    factors = np.full(count, (float(number[1]) if number else 2.0) ** g.choice([-1, 1]))
    if "2 to 1000" in kind:
        factors = np.exp(g.uniform(np.log(2), np.log(1000), count) * g.choice([-1, 1], count))
    factor = np.where(first, factors[sites], 1)
    if "factor" in kind or kind == "two columns":
        x[np.arange(rows), 1 * (sites == 1) * ("and columns" in kind)] *= factor
        x[:, 1] *= factor if kind == "two columns" else 1
    x[first, 0] += 273.15 * ("kelvin" in kind)
    x[first, 0] *= -1 if "swapped codes" in kind else 1
    x[first, 0] *= kind != "placeholder 0"
    if "label" in kind:
        y = np.where(first, 1 - y if family == "logistic" else y * factor, y)
    table = np.c_[y, x]
    return table, cut(table[:, g.integers(2)], g.integers(2, 7)) if kind == "sorted" else sites


def culprits(kind: str) -> set[tuple[str, int]]:
    column = "y" if "label" in kind else "x1"
    if "two sites" in kind:
        return {(column, 0), ("x2" if "and columns" in kind else column, 1)}
    return {(column, 0), ("x2" if kind == "two columns" else column, 0)}


def real_tables() -> Iterator[tuple[str, np.ndarray]]:
    for name in ("heart", "breast-cancer", "digits", "spam"):
        x, y = sklearn.datasets.load_svmlight_file(str(BUNDLED / f"{name}.svm.gz"))
        yield name, np.c_[y, x.toarray()]
    for name in ("diabetes", "wine", "iris"):
        x, y = getattr(sklearn.datasets, f"load_{name}")(return_X_y=True)
        yield name, np.c_[y, x]
    for name in ("fair", "randhie", "star98", "anes96", "engel", "cancer"):
        data = getattr(statsmodels.datasets, name).load_pandas()
        yield name, np.c_[
            np.asarray(data.endog, float).reshape(len(data.exog), -1)[:, 0], np.asarray(data.exog, float)
        ]


def main(program: str, trials: str = "200", seed: str = "0") -> int:
    g, alarms = np.random.default_rng(int(seed)), 0
    print(f"{'of ' + trials + ' swarms':40}", *(f"{family:>14}" for family in FAMILIES))
    for kind in MISTAKES + HONEST:
        cells = []
        for family in FAMILIES:
            found = [refusal(program, *generate(g, family, kind), family) for _ in range(int(trials))]
            cells.append(sum(f is not None if kind in HONEST else f in culprits(kind) for f in found))
        alarms += sum(cells) if kind in HONEST else 0
        print(f"{('refused: ' if kind in HONEST else 'found: ') + kind:40}", *(f"{c:14}" for c in cells), flush=True)
    for name, table in real_tables():
        keys = {"chance": g.random(len(table)), "order": np.arange(len(table)), **dict(enumerate(table.T))}
        runs = {
            (k, n): refusal(program, table, cut(key, n), FAMILIES[0]) for k, key in keys.items() for n in (2, 3, 5)
        }
        refused = {key: found for key, found in runs.items() if found}
        alarms += len(refused)
        print(f"{name}: {len(refused)} of {len(runs)} partitions refused", refused or "", flush=True)
    return int(alarms > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
