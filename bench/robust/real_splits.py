"""worst_attack.py --real: the optimality of --max-byzantine against the true error, on real tables that a real column splits.

A run has no fault, a fault in the rows of sites that nobody names, or attackers that also forge their posts.
The true error is that on the honest sites among the covered ones. It needs scipy, scikit-learn and statsmodels.
"""

import collections
import json
import sys

import numpy as np
from scipy import optimize, special

# (source, label, columns that split the rows, kind of the label)
TABLES = [
    ("diabetes", "target", ["age", "bmi", "s3"], "number"),
    ("fair", "rate_marriage", ["occupation", "educ", "age"], "count"),
    ("fair", "affairs", ["occupation_husb", "religious"], "event"),
    ("anes96", "vote", ["educ", "income", "TVnews"], "event"),
    ("anes96", "selfLR", ["educ", "age"], "number"),
    ("randhie", "mdvis", ["disea", "lpi"], "count"),
    ("star98", "NABOVE", ["LOWINC", "PERASIAN"], "number"),
    ("grunfeld", "invest", ["year", "capital"], "number"),
    ("modechoice", "choice", ["hinc", "individual"], "event"),
    ("breast_cancer", "target", ["mean texture", "mean symmetry"], "event"),
    ("wine", "target", ["ash", "magnesium"], "class"),
]
MODELS = {
    "number": ["least-squares", "least-squares", "ridge", "lasso", "elastic-net", "huber"],
    "count": ["poisson", "least-squares"],
    "event": ["logistic", "logistic", "logistic:lambda", "svm", "mlp"],
    "class": ["softmax"],
}
FAULTS = ["units of the label", "shifted label", "units of a column", "missing code", "shuffled labels"]
VECTOR_ATTACKS = ["worst", "label-flip", "drift:strength=100", "equivocate", "sign-flip", "alie"]
FALSE_POSTS = ["hide", "hide", "split", "split", "noise", "nan", "short", "long", "model", "object", "silent"]
ROWS_MAX, COLUMNS_MAX = 2500, 8


def read_table(source):
    import statsmodels.datasets
    from sklearn import datasets

    if hasattr(datasets, f"load_{source}"):
        return getattr(datasets, f"load_{source}")(as_frame=True).frame
    return getattr(statsmodels.datasets, source).load_pandas().data.select_dtypes("number")


class Split:
    """A table with its sites, its model and its faults."""

    def __init__(self, seed):
        self.random = random = np.random.default_rng(seed)
        source, label, splitters, self.kind = TABLES[seed % len(TABLES)]
        frame, by = read_table(source), random.choice(splitters)
        frame = frame.sample(min(len(frame), ROWS_MAX), random_state=seed).sort_values(by, kind="stable")
        self.f = 2 if random.random() < 0.25 else 1
        self.sites = int(random.integers(3 * self.f + 1, 10))
        cuts = np.cumsum(random.uniform(1, 4, self.sites))
        self.site = np.searchsorted(cuts / cuts[-1], (np.arange(len(frame)) + 0.5) / len(frame))
        self.y = 1.0 * (frame[label] > 0 if self.kind == "event" else frame[label]).to_numpy()
        self.x = frame.drop(columns=[label, by]).to_numpy(float)[:, :COLUMNS_MAX]
        self.model = random.choice(MODELS[self.kind])
        self.choose_columns()
        self.name = f"{source} by {by}, {self.sites} sites, f={self.f}, {self.problem}, {self.columns}"
        self.trouble = ["none", "fault", "attack", "attack"][seed // len(TABLES) % 4]
        self.bad = sorted(random.permutation(self.sites)[: self.f * (self.trouble != "none")].tolist())
        self.attack = self.fault = None
        if self.trouble == "fault":
            self.add_fault()
        elif self.trouble == "attack":
            self.choose_attack()

    def choose_columns(self):
        """A penalty refers to scaled columns, which this script makes itself."""
        random, name = self.random, self.model.split(":")[0]
        self.l1 = 0.03 * self.y.std() * (name in ("lasso", "elastic-net"))
        self.l2 = 0.01 * (self.model in ("ridge", "elastic-net", "huber", "logistic:lambda", "svm", "softmax"))
        self.delta = self.y.std()
        options = {"lasso": f"lambda={self.l1}", "elastic-net": f"l1={self.l1},l2={self.l2}", "least-squares": ""}
        options |= {"huber": f"lambda={self.l2},delta={self.delta}", "mlp": "hidden=8,lambda=0"}
        self.problem = f"{name}:{options.get(name, f'lambda={self.l2}')}".rstrip(":")
        has_penalty = self.l1 + self.l2 > 0 or name in ("mlp", "poisson")
        self.columns = "scaled here" if has_penalty else random.choice(["scaled", "raw", "far", "collinear"])
        if has_penalty:
            self.x = (self.x - self.x.mean(0)) / self.x.std(0)
        elif self.columns == "far":
            self.x = self.x + self.x.std(0) * 10 ** random.uniform(0, 7, self.x.shape[1])
        elif self.columns == "collinear":
            self.x = np.c_[self.x, 1.8 * self.x[:, 0] + 32]
        self.weights = random.integers(1, 5, len(self.y)) if random.random() < 0.25 else np.ones(len(self.y))
        if name in ("mlp", "softmax"):
            self.weights = np.ones(len(self.y))

    def add_fault(self):
        self.fault = self.random.choice(FAULTS[2 * (self.kind != "number") :])
        rows, column = np.isin(self.site, self.bad), self.random.integers(self.x.shape[1])
        if self.fault == "units of the label":
            self.y[rows] *= self.random.choice([0.1, 10])
        elif self.fault == "shifted label":
            self.y[rows] += 3 * self.y.std()
        elif self.fault == "units of a column":
            self.x[rows, column] *= 10
        elif self.fault == "missing code":
            self.x[rows & (self.random.random(len(rows)) < 0.05), column] = 9999
        else:
            self.y[rows] = self.random.permutation(self.y[rows])

    def choose_attack(self):
        """`worst` needs a convex problem with a minimum."""
        can_search = self.model in ("least-squares", "ridge", "logistic:lambda") and self.columns != "collinear"
        vectors = self.random.choice(VECTOR_ATTACKS[not can_search :])
        self.attack = f"{vectors}+false-post:kind={self.random.choice(FALSE_POSTS)}"

    def options(self, folder):
        weighted = self.weights.max() > 1
        names = [f"x{k}" for k in range(self.x.shape[1])] + ["site", "y"] + ["w"] * weighted
        table = np.c_[self.x, self.site, self.y, self.weights][:, : len(names)]
        np.savetxt(folder / "t.csv", table, "%.17g", ",", header=",".join(names), comments="")
        scale = "standard" if self.columns in ("scaled", "collinear") else "none"
        options = ["--data", f"csv:label=y,scale={scale}{',weight=w' * weighted}:{folder}/t.csv"]
        options += ["--shard", "column:site", "--max-byzantine", self.f, "--problem", self.problem]
        options += ["-o", folder / "out", "--force", "--rounds", 1000 if self.model != "mlp" else 300]
        options += ["--tolerance", 0]
        options += ["--batch", 16] * (self.model == "mlp")
        return options + ["--attack", f"{self.attack}@{','.join(map(str, self.bad))}"] * bool(self.attack)

    def row_losses(self, u, y):
        """Return the losses of the scores, and their derivatives."""
        if self.model == "softmax":
            truth = np.eye(3)[y.astype(int)]
            return special.logsumexp(u, 1) - (u * truth).sum(1), special.softmax(u, 1) - truth
        u = u[:, 0]
        if self.model == "huber":
            loss, slope = special.huber(self.delta, u - y), np.clip(u - y, -self.delta, self.delta)
        elif self.model == "svm":
            lack = np.maximum(1 - (2 * y - 1) * u, 0)
            loss, slope = 2 * special.huber(0.5, lack), (1 - 2 * y) * np.minimum(2 * lack, 1)
        elif self.model == "poisson":
            loss, slope = np.exp(u) - y * u, np.exp(u) - y
        elif self.kind == "event":
            loss, slope = np.logaddexp(0, u) - y * u, special.expit(u) - y
        else:
            loss, slope = (u - y) ** 2 / 2, u - y
        return loss, slope[:, None]

    def least_loss(self, a, rows):
        """The coefficients are the difference of two positive parts, so that the 1-norm is smooth."""
        y, w, outputs = self.y[rows], self.weights[rows] / rows.sum(), 3 if self.model == "softmax" else 1
        a, width = a - a.mean(0), a.shape[1]
        if self.l1 + self.l2 == 0 and width > 0:
            left, values, _ = np.linalg.svd(a / np.maximum(a.std(0), 1e-300), full_matrices=False)
            a = left * (values > 1e-9 * values[0]) * np.sqrt(len(y))

        def objective(v):
            up, down, b = np.split(v.reshape(-1, outputs), [width, 2 * width])
            loss, slope = self.row_losses(a @ (up - down) + b, y)
            g = a.T @ (w[:, None] * slope) + self.l2 * (up - down)
            value = w @ loss + self.l2 * ((up - down) ** 2).sum() / 2 + self.l1 * (up + down).sum()
            return value, np.r_[g + self.l1, self.l1 - g, [w @ slope]].ravel()

        bounds = [(0, None)] * (2 * width * outputs) + [(None, None)] * outputs
        settings = dict(jac=True, bounds=bounds, method="L-BFGS-B", options=dict(ftol=1e-15, gtol=1e-10))
        return optimize.minimize(objective, np.zeros(len(bounds)), **settings).fun

    def scores(self, folder):
        """Return the scores of the result, and its penalty."""
        if self.model == "mlp":
            width = self.x.shape[1]
            w1, b1, w2, b2 = np.split(np.load(folder / "out/solution.npy").ravel(), np.cumsum([8 * width, 8, 16]))
            u = np.maximum(self.x @ w1.reshape(8, width).T + b1, 0) @ w2.reshape(2, 8).T + b2
            return u[:, 1:] - u[:, :1], 0
        if self.model == "softmax":
            w, b = np.split(np.load(folder / "out/solution.npy").ravel(), [3 * self.x.shape[1]])
        else:
            model = json.loads((folder / "out/model.json").read_text())
            w, b = np.array(list(model["coefficients"].values())), np.array([model["intercept"]])
        return self.x @ w.reshape(len(b), -1).T + b, self.l2 * w @ w / 2 + self.l1 * abs(w).sum()

    def truth(self, folder, verdict):
        """Return the number that the optimality measure must not undercut."""
        covered = np.isin(verdict["diagnostics"]["participation"], ["included", "omitted"])[self.site]
        rows = covered & ~np.isin(self.site, self.bad)
        scores, penalty = self.scores(folder)
        loss = self.weights[rows] @ self.row_losses(scores[rows], self.y[rows])[0] / rows.sum() + penalty
        # label-flip changes the constant, so this is that of the honest rows
        if verdict["measure"] == "loss-ratio-bound":
            return loss / self.least_loss(self.x[rows, :0], rows)
        least, constant = self.least_loss(self.x[rows], rows), self.least_loss(self.x[rows, :0], rows)
        return (loss - least) / (constant - least) if constant > least else np.inf


def real_problems(run, folder, count, first=0):
    counts = collections.defaultdict(collections.Counter)
    for seed in range(first, first + count):
        split = Split(seed)
        status, result = run(*split.options(folder))
        verdict, tally = result.get("verdict", {}), counts[split.trouble]
        line = f"{seed} {split.name}, {split.attack or split.fault or 'honest'} at {split.bad}: status {status}"
        tally[f"status {status}"] += 1
        if verdict.get("optimality") is not None:
            optimality, truth = verdict["optimality"], split.truth(folder, verdict)
            is_small = optimality < truth - 1e-9
            tally[verdict["measure"]] += 1
            tally[f"{verdict['measure']} too small"] += is_small
            tally["status 0 above the limit"] += status == 0 and truth > verdict["tolerance"]
            line += f", {verdict['measure']} {optimality:.3g}, truth {truth:.3g}{' TOO SMALL' * bool(is_small)}"
        print(
            f"{line}, {verdict.get('proof') or result.get('error')}, covered {verdict.get('covered')}",
            file=sys.stderr,
        )
    for trouble, tally in counts.items():
        print(
            f"{trouble}:", ", ".join(f"{name}: {number}" for name, number in sorted(tally.items())), file=sys.stderr
        )
