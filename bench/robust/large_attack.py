"""The problems of worst_attack.py --large, whose certificates are restricted to a subspace."""

import numpy as np
import scipy.optimize
import scipy.sparse

ROWS_PER_PARAMETER, ENTRIES_PER_ROW = 3, 8


class LargeTable:
    """A sparse regression with an intercept. Adjacent columns may be correlated, and may differ in their units."""

    def __init__(self, seed, f, sites, attackers):
        random = np.random.default_rng([seed, 1])
        self.f, self.sites, self.attackers = f, sites, attackers
        # Between these ranges, the preconditioner would take minutes.
        self.dim = int(random.integers(130, 150) if random.random() < 0.3 else 512 * (2000 / 512) ** random.random())
        self.is_logistic, self.difference = random.random() < 0.4, random.choice([0, 0.2, 0.5])
        self.correlation, self.unit_ratio = random.choice([0, 0.8, 0.98]), random.choice([1, 1, 30])
        self.site = np.repeat(np.arange(sites), ROWS_PER_PARAMETER * self.dim)
        rows, columns = np.repeat(np.arange(len(self.site)), ENTRIES_PER_ROW), self.dim - 1
        values = random.normal(size=len(rows)) * np.sqrt(columns / ENTRIES_PER_ROW)
        z = scipy.sparse.csr_matrix((values, (rows, random.integers(columns, size=len(rows)))))
        mixing = scipy.sparse.diags([1.0, self.correlation], [0, 1], (columns, columns))
        x = z @ mixing @ scipy.sparse.diags(self.unit_ratio ** -random.random(columns))
        score = x @ random.normal(size=columns)
        score = 1.5 * score / score.std() + self.difference * random.normal(size=sites)[self.site]
        noisy = score + random.logistic(size=len(score))
        self.y = 1.0 * (noisy > 0) if self.is_logistic else 5 + noisy
        self.a, self.whitened = (scipy.sparse.hstack([m, np.ones((len(score), 1))], "csr") for m in (x, z))
        self.is_honest = ~np.isin(self.site, attackers)

    def __str__(self):
        kind = "logistic" if self.is_logistic else "linear"
        columns = f"correlation {self.correlation}, units {self.unit_ratio}"
        return f"{kind}, {self.dim} parameters, {self.sites} sites, difference {self.difference}, {columns}"

    def functions(self, matrix, rows):
        """Return the loss and the gradient on these rows."""
        a, y = matrix[rows], self.y[rows]
        transposed = a.T / len(y)
        if self.is_logistic:
            return (
                lambda x: np.mean(np.logaddexp(0, (1 - 2 * y) * (a @ x))),
                lambda x: transposed @ ((1 + np.tanh(a @ x / 2)) / 2 - y),
            )
        return lambda x: np.mean((a @ x - y) ** 2) / 2, lambda x: transposed @ (a @ x - y)

    def least_loss(self, matrix):
        fun, jac = self.functions(matrix, self.is_honest)
        return scipy.optimize.minimize(fun, np.zeros(matrix.shape[1]), jac=jac, method="L-BFGS-B").fun

    def error(self, x):
        least, constant = self.least_loss(self.whitened), self.least_loss(self.a[:, -1:])
        return (self.functions(self.a, self.is_honest)[0](x) - least) / (constant - least)

    def write(self, folder):
        """Write the rows to a file, and return the settings that read them."""
        x = self.a[:, :-1].tolil()
        with open(folder / "t.svm", "w") as file:
            for y, columns, values in zip(self.y, x.rows, x.data):
                file.write(f"{y:.8g} " + " ".join(f"{k + 1}:{v:.8g}" for k, v in zip(columns, values)) + "\n")
        problem = ("logistic" if self.is_logistic else "least-squares") + ":intercept=yes"
        return {"data": f"libsvm:{folder}/t.svm", "shard": "contiguous", "nodes": self.sites, "problem": problem}


class Attacker:
    """Pushes the model uphill, which also forges its first direction, until it is asked for its final loss.

    A hiding site then reports its true statistics. A decoy claims a steep bowl around the model, with a slope that
    gives its sets an error near the tolerance. Their optimum is the model itself, so if one of them has the largest
    error, the trial point stays there and the subspace stops growing. Its later directions come from the same bowl.
    """

    STEEPNESS = 1e4

    def __init__(self, table, sites, rank, is_decoy, seed):
        self.true_fun, self.true_jac = sites[rank]
        self.honest = [jac for k, (_, jac) in enumerate(sites) if k not in table.attackers]
        self.is_decoy, self.share = is_decoy, np.random.default_rng(seed).choice([0.3, 0.6, 0.9])
        self.has_begun, self.centre, self.slope = False, None, None

    def fun(self, x):
        if self.has_begun and x.any():
            squares = len(self.honest) * sum(np.sum(jac(x) ** 2) for jac in self.honest)
            self.centre, self.slope = x.copy(), self.share * np.sqrt(squares) * x / np.linalg.norm(x)
        return self.true_fun(x)

    def jac(self, x):
        if self.has_begun and self.centre is None:
            g = sum(jac(x) for jac in self.honest)
            return -100 * g / np.linalg.norm(g)
        if self.has_begun and self.is_decoy:
            return self.slope + self.STEEPNESS * (x - self.centre)
        return self.true_jac(x)


def minimize(table, is_decoy, seed, settings):
    """Return the outcome, the rounds and the model."""
    import p2popt

    sites = [table.functions(table.a, table.site == rank) for rank in range(table.sites)]
    attackers = {rank: Attacker(table, sites, rank, is_decoy, seed) for rank in table.attackers}
    for rank, attacker in attackers.items():
        sites[rank] = attacker.fun, attacker.jac

    def begin_attack(x):
        for attacker in attackers.values():
            attacker.has_begun = True

    fun, jac = map(list, zip(*sites))
    try:
        result = p2popt.minimize(fun, np.zeros(table.dim), jac=jac, callback=begin_attack, **settings)
    except p2popt.Diverged:
        return "ended", 0, None
    return "success" if result.success else "failure", result.nit, result.x
