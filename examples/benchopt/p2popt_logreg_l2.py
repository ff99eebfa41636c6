"""Solver for https://github.com/benchopt/benchmark_logreg_l2.

    cp p2popt_logreg_l2.py benchmark_logreg_l2/solvers/
    benchopt run benchmark_logreg_l2 -s p2popt -s "sklearn[solver=lbfgs]" -d "Simulated[n_samples=1000,n_features=10]"

An iteration is a round. One thread simulates all nodes, so the time is the sum over the nodes.
"""

import numpy as np
from benchopt import BaseSolver
from benchopt.stopping_criterion import SufficientProgressCriterion

import p2popt

NEWTON_MAX = 1000  # maximum number of features for Newton methods


class Solver(BaseSolver):
    name = "p2popt"
    parameters = {
        "nodes": [8],
        "method, compressor, topology": [
            ("cold", "qinf:bits=2", "ring"),
            ("nesterov", "identity", "complete"),
            ("newton-tracking", "identity", "complete"),
        ],
    }
    stopping_criterion = SufficientProgressCriterion(patience=5, strategy="iteration")

    def skip(self, X, y, lmbd):
        if self.method.startswith("newton") and X.shape[1] > NEWTON_MAX:
            return True, f"Hessians of more than {NEWTON_MAX} features are too large"
        return False, None

    def set_objective(self, X, y, lmbd):
        # The benchmark minimises the sum of the losses, and p2popt their mean.
        self.X, self.y = X, y
        self.problem = f"logistic:lambda={lmbd / len(y)},intercept=no"

    def run(self, rounds):
        self.beta = np.zeros(self.X.shape[1])
        if rounds > 0:
            settings = dict(method=self.method, compressor=self.compressor, topology=self.topology, report_every=0)
            self.beta = p2popt.fit(self.X, self.y, self.problem, self.nodes, rounds=rounds, tolerance=0, **settings).x

    def get_result(self):
        return {"beta": self.beta}
