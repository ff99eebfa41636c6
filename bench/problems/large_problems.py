"""The problems of large.py: real samples, generated data with the shapes of well-known sets, and their objectives."""
from dataclasses import dataclass
from pathlib import Path

import numpy as np
import scipy.sparse as sp
from scipy.special import expit, logsumexp, softmax
from sklearn.datasets import load_svmlight_file

CATEGORIES = 2, 3, 4, 7, 10, 24, 30, 100, 300, 1000, 3000, 10000, 30000, 50000


def words(random, rows: int, features: int, length: int):
    """Return rows of tf-idf with a power law and 20 topics, the topics, and the scores of a sparse linear model."""
    law = (np.arange(features) + 30.0) ** -1.1
    lengths = np.maximum(5, random.lognormal(np.log(length) - 0.18, 0.6, rows).astype(int))
    row = np.repeat(np.arange(rows), lengths)
    column = np.searchsorted(np.cumsum(law / law.sum()), random.random(len(row))).clip(0, features - 1)
    topics = random.integers(0, 20, rows)
    is_shifted = (random.random(len(row)) < 0.3) & (column > 20)
    column = np.where(is_shifted, (column + 37 * (topics[row] + 1)) % features, column)
    A = sp.csr_matrix((np.ones(len(row)), (row, column)), shape=(rows, features))
    documents = np.bincount(A.indices, minlength=features)
    A.data = (1 + np.log(A.data)) * np.log(rows / np.maximum(documents, 1))[A.indices]
    A = (sp.diags(1 / np.sqrt(A.multiply(A).sum(1).A1)) @ A).tocsr()
    A.sort_indices()
    A.data = A.data.round(5)
    scores = A @ (random.normal(size=features) * (random.random(features) < 0.2))
    return A, topics, (scores - np.median(scores)) / scores.std()


def signs(random, logits):
    return np.where(random.random(len(logits)) < expit(logits), 1, -1)


def text(random, rows, features, length):
    A, topics, scores = words(random, rows, features, length)
    return A, signs(random, 4 * scores + 2 * (topics % 2 * 2 - 1))


def classes(random, rows, features, length):
    A, topics, _ = words(random, rows, features, length)
    return A, np.where(random.random(rows) < 0.9, topics, random.integers(0, 20, rows))


def regression(random, rows, features, length):
    A, _, scores = words(random, rows, features, length)
    return A, (scores + 0.3 * random.normal(size=rows)).round(4)


def clicks(random, rows, features, length):
    columns, first, scores = [], 0, np.zeros(rows)
    for count in CATEGORIES[:length]:
        count = min(count, features - first)
        law = (np.arange(count) + 1.0) ** -1.2
        level = np.searchsorted(np.cumsum(law / law.sum()), random.random(rows)).clip(0, count - 1)
        scores += 0.35 * random.normal(size=count)[level]
        columns.append(first + level)
        first += count
        if first == features:
            break
    indices = np.array(columns).T.ravel()
    A = sp.csr_matrix((np.ones(len(indices)), indices, np.arange(rows + 1) * len(columns)), shape=(rows, first))
    return A, signs(random, scores - scores.mean() - 3)


def correlated(random, rows, features, factors):
    common = random.standard_normal((rows, factors), "f4") @ random.standard_normal((factors, features), "f4")
    A = 0.4 * common + random.standard_normal((rows, features), "f4")
    A /= A.std(0)
    scores = A @ random.normal(size=features)
    return A.astype("f8"), signs(random, 2 * scores / scores.std())


def uncentred(random, rows, features, factors):
    """Like the logarithms of gene expressions: each column lies several deviations above 0."""
    A, labels = correlated(random, rows, features, factors)
    return A + random.uniform(2, 8, features), labels


def sample(name: str):
    def some_rows(random, rows, features, length):
        A, labels = load_svmlight_file(
            str(Path(__file__).parent / f"../../share/data/{name}.svm.gz"), zero_based=False
        )
        kept = np.arange(rows) * len(labels) // rows
        return A[kept], labels[kept]

    return some_rows


@dataclass
class Problem:
    model: str
    generate: callable
    seed: int
    rows: int
    features: int = 0
    length: int = 0  # words or categories of a row, or factors of the dense columns

    @property
    def penalty(self) -> float:
        return (2 if self.model == "lasso" else 1) / self.rows

    @property
    def is_real(self) -> bool:
        return self.length == 0

    def shrink(self, factor: int) -> None:
        self.rows //= factor
        self.features = max(self.features // factor, 20)

    def write(self, folder: Path) -> Path:
        A, labels = self.generate(np.random.default_rng(self.seed), self.rows, self.features, self.length)
        if not sp.issparse(A):
            np.save(folder / "rows.npy", np.column_stack([labels, A]))
            return folder / "rows.npy"
        cells = ["%d:%g" % cell for cell in zip((A.indices + 1).tolist(), A.data.tolist())]
        with open(folder / "rows.svm", "w") as file:
            for label, begin, end in zip(labels, A.indptr, A.indptr[1:]):
                print("%g" % label, *cells[begin:end], file=file)
        return folder / "rows.svm"

    def options(self, path: Path) -> list[str]:
        """Return the options with which `p2popt run` fits the model to the file from write()."""
        data = f"npy:label=1:{path}" if path.suffix == ".npy" else str(path)
        return ["--data", data, "--problem", f"{self.model}:lambda={self.penalty!r},intercept=yes,weights=samples"]

    def parameters(self, A, labels) -> int:
        return (A.shape[1] + 1) * (int(labels.max()) + 1 if self.model == "softmax" else 1)

    def smooth_part(self, A, labels, x):
        """Return the value and the gradient of f without the 1-norm. x ends with the intercepts."""
        w, intercepts = np.split(x, [-(len(x) // (A.shape[1] + 1))])
        ridge = 0 if self.model == "lasso" else self.penalty
        if self.model == "lasso":
            slopes = A @ w + intercepts - labels
            losses = slopes**2 / 2
        elif self.model == "logistic":
            margins = labels * (A @ w + intercepts)
            losses, slopes = np.logaddexp(0, -margins), -labels * expit(-margins)
        else:
            scores, right = A @ w.reshape(-1, A.shape[1]).T + intercepts, (np.arange(len(labels)), labels.astype(int))
            losses, slopes = logsumexp(scores, axis=1) - scores[right], softmax(scores, axis=1)
            slopes[right] -= 1
        gradient = np.append((A.T @ slopes).T.ravel() / len(labels) + ridge * w, slopes.mean(0))
        return losses.mean() + ridge / 2 * w @ w, gradient

    def value(self, A, labels, x) -> float:
        return self.smooth_part(A, labels, x)[0] + (self.penalty * abs(x[:-1]).sum() if self.model == "lasso" else 0)


def read(path: Path):
    if path.suffix == ".svm":
        return load_svmlight_file(str(path), zero_based=False)
    table = np.load(path)
    return np.ascontiguousarray(table[:, 1:]), table[:, 0].copy()


PROBLEMS = {
    "spam": Problem("logistic", sample("spam"), 0, 4601),
    "a9a": Problem("logistic", sample("a9a"), 0, 32561),
    "dna": Problem("softmax", sample("dna"), 0, 3186),
    "digits": Problem("softmax", sample("digits"), 0, 1797),
    "grants": Problem("logistic", sample("grants"), 0, 8708),
    "text": Problem("logistic", text, 1, 20000, 47236, 80),
    "wide": Problem("logistic", text, 2, 20000, 1000000, 120),
    "dense": Problem("logistic", correlated, 5, 200000, 200, 20),
    "uncentred": Problem("logistic", uncentred, 6, 5000, 200, 20),
    "softmax": Problem("softmax", classes, 3, 10000, 20000, 80),
    "lasso": Problem("lasso", regression, 1, 20000, 47236, 80),
    "clicks": Problem("logistic", clicks, 4, 100000, sum(CATEGORIES), len(CATEGORIES)),
}


# ---- programs whose curvature changes. Each function gets the weights of the terms of one node, and returns f and g


def quartic(x, own):
    """The curvature vanishes at the minimum."""
    errors = x - np.arange(1, len(x) + 1)
    return own @ errors**4, 4 * own * errors**3


def valley(x, own):
    """One entry leads all others along a curved floor."""
    walls = x[0] - x * x
    gradient = -400 * own * walls * x
    gradient[0] += 200 * own @ walls + 2 * (x[0] - 1)
    return (x[0] - 1) ** 2 + 100 * own @ walls**2, gradient


def exponentials(x, own):
    """Neighbours are coupled, and the curvature falls by a factor of up to 20,000."""
    powers, steps = np.exp(x - 1), x - np.roll(x, 1)
    return own @ (powers - x + steps**2 / 2), own * (powers - 1 + steps) - np.roll(own * steps, -1)


# The function and the start. All minima are 0.
PROGRAMS = {
    "quartic": (quartic, np.full(1000, 2.0)),
    "valley": (valley, np.full(500, -1.0)),
    "exponentials": (exponentials, 1 + 10 * np.sin(np.arange(200.0)) ** 2),
}
