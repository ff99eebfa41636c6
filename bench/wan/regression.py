"""The regression problems of the benchmark, implemented independently of p2popt."""
import functools
from pathlib import Path

import numpy as np
import scipy.optimize
import scipy.special
from sklearn.datasets import load_svmlight_file

SHARE = Path(__file__).resolve().parents[2] / "share"
TOLERANCE = 1e-8  # of (f - f*) / f, which is p2popt's default
# The loss and the L2 penalty for each sample data set. They have 57, 1,845, 640 and 123 parameters.
PROBLEMS = {
    "spam": ("logistic", 1e-3),
    "grants": ("logistic", 0.01),
    "digits": ("softmax", 1e-3),
    "a9a": ("logistic", 3e-5),
}


class Regression:
    """The mean of one objective per site, on contiguous shards of the rows."""

    def __init__(self, name, sites):
        self.loss, self.penalty = PROBLEMS[name]
        rows, labels = load_svmlight_file(str(SHARE / "data" / f"{name}.svm.gz"))
        ends = np.arange(sites + 1) * len(labels) // sites
        self.shards = [(rows[begin:end], labels[begin:end]) for begin, end in zip(ends, ends[1:])]
        self.classes = len(set(labels)) if self.loss == "softmax" else 1
        self.dim = rows.shape[1] * self.classes
        limits = {"maxcor": 100, "ftol": 0, "gtol": 1e-9}
        self.minimum = scipy.optimize.minimize(
            self.pooled, np.zeros(self.dim), jac=True, method="L-BFGS-B", options=limits
        ).fun

    def local(self, site, x):
        """Return the value and the gradient of one site's objective."""
        rows, labels = self.shards[site]
        if self.loss == "softmax":
            scores, one_hot = rows @ x.reshape(self.classes, -1).T, np.eye(self.classes)[labels.astype(int)]
            losses = scipy.special.logsumexp(scores, axis=1) - (scores * one_hot).sum(1)
            slopes = scipy.special.softmax(scores, axis=1) - one_hot
        else:
            margins = labels * (rows @ x)
            losses, slopes = np.logaddexp(0, -margins), -labels * scipy.special.expit(-margins)
        gradient = (rows.T @ slopes).T.ravel() / len(labels)
        return losses.mean() + self.penalty / 2 * x @ x, gradient + self.penalty * x

    def pooled(self, x):
        values, gradients = zip(*(self.local(site, x) for site in range(len(self.shards))))
        return np.mean(values), np.mean(gradients, axis=0)

    def error(self, x):
        """Return (f - f*) / f on the data of all sites."""
        return 1 - self.minimum / self.pooled(x)[0]


load = functools.cache(Regression)
