"""One site of a study, whose shares come from the library through the program site_sums."""

import json
import os
import subprocess
import tempfile

import numpy as np


class Refused(Exception):
    pass


def write_table(path, table):
    rows = np.column_stack(list(table.values()))
    np.savetxt(path, rows, fmt="%.10g", delimiter=",", header=",".join(table), comments="")


def unpack(share, terms):
    """Returns the loss, the gradient and the Hessian."""
    H = np.zeros((terms, terms))
    H[np.tril_indices(terms)] = share[1 + terms :]
    return share[0], share[1 : 1 + terms], H + np.tril(H, -1).T


class Victim:
    """It has a new record. With exact=True, its operator has agreed to exact sums. With accepts=True, to findings."""

    def __init__(self, table, secret, exact=False, sums=200, accepts=False):
        self.command = "accept" if accepts else "study"
        self.table, self.exact, self.folder = table, exact, tempfile.TemporaryDirectory()
        write_table(self.path("t.csv"), table)
        self.process = subprocess.Popen(
            [os.environ["BUILDDIR"] + "/site_sums", self.path("t.csv"), str(secret), str(sums)],
            env=dict(os.environ, XDG_STATE_HOME=self.folder.name),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def close(self):
        self.process.communicate()
        self.folder.cleanup()
        assert self.process.returncode == 0

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def ask(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        verdict, _, rest = self.process.stdout.readline().strip().partition(" ")
        if verdict == "refused":
            raise Refused(rest)
        assert verdict == "ok"
        return np.array(rest.split(), float)

    def admit(self, models, columns={}, **keys):
        """The other columns of the table are numbers, or have the codes 0 and 1."""
        usual = {name: {"codes": [0, 1]} if values.dtype == bool else {} for name, values in self.table.items()}
        study = {"columns": {**usual, **columns}, **keys}
        study["models"] = {f"m{i}": model for i, model in enumerate(models)}
        study["sums"] = "exact" if self.exact else "noisy"
        with open(self.path("study.yaml"), "w") as file:
            json.dump(study, file)
        self.ask(self.command, self.path("study.yaml"))
        return self

    def share(self, model, x):
        return unpack(self.ask("share", model, *map(float, x)), len(x))

    def variances(self, model, x, inverse):
        return self.ask("variances", model, *map(float, x), *map(float, inverse.ravel()))

    def fit(self, model, terms):
        """Returns the point, the gradient and the Hessian of each round of an honest fit."""
        x, step, rounds = np.zeros(terms), np.zeros(terms), []
        for _ in range(12):
            try:
                _, g, H = self.share(model, x)
            except Refused:
                step = step / 2
                x = x - step
                continue
            rounds.append((x, g, H))
            step = -np.linalg.solve(H, g)
            x = x + step
            if -step @ g < terms * 0.04**2:
                break
        return rounds
