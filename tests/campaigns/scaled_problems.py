"""scaled_problems.py [FIRST COUNT [KEY=VALUE]...]: badly scaled user-defined regressions, one per seed. Prints TAP.

Each column and the objective have their own unit, from 1e-6 to 1e6. The columns are correlated, the shards are unequal and
may be sorted, and each fifth run has faults. Each seventh problem has from 129 to 2,000 sparse columns. From seed
10,000 on, each third one has up to 3,000, and half of these also have frequent columns, which need a sketch. Newton's method in
numpy finds the solution again, in the natural units. A run may end without a solution, but its verdict must be true.
"""

import collections
import os
import subprocess
import sys

import numpy as np

LOSSES = ["squares", "logistic", "poisson"]
MEANS = [lambda u: u, lambda u: (1 + np.tanh(u / 2)) / 2, np.exp]
VARIANCES = [np.ones_like, lambda u: 0.25 / np.cosh(u / 2) ** 2, np.exp]
KINDS = ["free", "free", "free", "bounds", "1-norm", "simplex", "singular", "f32", "f32-inside"]
TOPOLOGIES = ["complete", "path", "ring", "ring", "star", "exponential"]
SAMPLE = [
    *range(8, 43),
    91,  # the noise at a node with few rows looks large
    105,  # the initial point nearly overflows, which made the scales far too small
    1232,  # the first check must find the floats, although its probes are too short
    1365,  # faults hit both nodes at once
    1481,  # the initial gradient is above 1e150
    1394,  # the scales of a matrix are far too small for a while
]
FIRST_WIDE_SEED = 10000
SLOW = {105: 200, 1481: 300}  # limits of the rounds. These runs need thousands to come down an exponential
# A node answers no handshake while it computes a Hessian, which takes minutes here, so a restarted neighbour must wait.
PATIENT = ["connect-timeout=1h"]
FAULTS = [
    ("sim:compute=1s,latency=30ms,churn=4,churn-every=60s,churn-for=20s", PATIENT),
    ("sim:compute=1s,latency=30ms,churn=12,churn-every=20s,churn-for=10s", PATIENT),
    # The timeout is at least three times a node's own computing time, so only a much slower node is skipped.
    ("sim:compute=1s,latency=30ms,slow=10,churn=3,churn-every=60s,churn-for=20s", [*PATIENT, "straggler-timeout=1s"]),
]


def correlated_columns(rng, dim, digits):
    """The Hessian has a condition number of up to 10^(2 digits), and more if the columns are not centred."""
    rows = max(24, dim * rng.choice([2, 5, 20] if dim <= 40 else [3]))
    left, right = np.linalg.qr(rng.normal(size=(rows, dim)))[0], np.linalg.qr(rng.normal(size=(dim, dim)))[0]
    a = left * np.geomspace(1, 10 ** -rng.uniform(0, digits), dim) @ right
    return a / a.std(axis=0) + rng.choice([0, 3]) * rng.normal(size=dim)


def sparse_columns(rng, dim):
    """Each column is in six rows at least, and shares most of them with its neighbours."""
    a = np.zeros((6 * dim, dim))
    rows = np.arange(len(a))
    for column in [rows % dim, (rows + 1) % dim, rng.integers(dim, size=len(a)), rng.integers(dim, size=len(a))]:
        a[rows, column] += rng.normal(0.5, 1, len(a))
    return a


def add_frequent_columns(rng, a):
    """A few columns are in most rows, as words of a text are. They give the Hessian some steep directions."""
    for _ in range(6):
        a[np.arange(len(a)), (a.shape[1] ** rng.random(len(a))).astype(int) - 1] += rng.normal(2, 0.3, len(a))


class Problem:
    """A linear term plants the solution z. The application sees x = z / unit, and the objective times `value`."""

    def __init__(self, rng, seed):
        is_wide = seed >= FIRST_WIDE_SEED
        is_large = seed % (3 if is_wide else 7) == 0
        sizes = [129, 3001 if is_wide else 2001] if is_large else [2, 129]
        self.nodes, self.kind, self.loss = int(rng.integers(2, 11)), rng.choice(KINDS), int(rng.choice([0, 0, 1, 2]))
        self.dim = dim = int(np.exp(rng.uniform(*np.log(sizes))))
        self.has_floats = self.kind.startswith("f32")
        self.a = sparse_columns(rng, dim) if is_large else correlated_columns(rng, dim, 1.5 if self.has_floats else 4)
        if is_large and is_wide and seed % 2 == 0:
            add_frequent_columns(rng, self.a)
        if self.kind == "singular":
            self.a[:, -1] = self.a[:, 0] - 2 * self.a[:, (dim - 1) // 2]
        self.held = (rng.random(dim) < 0.4) & (np.arange(dim) > 0) & (self.kind in ("bounds", "1-norm", "simplex"))
        self.z = rng.choice([-1, 1], dim) * rng.uniform(0.05, 2, dim) * ~self.held
        self.z = abs(self.z) if self.kind in ("bounds", "simplex") else self.z
        self.z *= 2 / abs(self.a @ self.z).max() if self.loss > 0 else 1
        self.unit, self.value = 10 ** rng.uniform(-6, 6, dim), 10 ** rng.uniform(-6, 6)
        self.draw_labels(rng)
        self.draw_set(rng)
        self.term = self.normal - self.a.T @ (MEANS[self.loss](self.a @ self.z) - self.y) / len(self.y)
        order = np.argsort(self.y) if rng.random() < 0.5 else rng.permutation(len(self.y))
        self.shards = np.split(order, np.sort(rng.choice(np.arange(1, len(order)), self.nodes - 1, replace=False)))

    def draw_labels(self, rng):
        mean = MEANS[self.loss](self.a @ self.z)
        if self.loss == 0:
            self.y = mean + rng.choice([0, 0.1, 1]) * mean.std() * rng.normal(size=len(mean))
        else:
            self.y = 1.0 * (rng.random(len(mean)) < mean if self.loss == 1 else rng.poisson(mean))

    def draw_set(self, rng):
        """`normal` is the gradient at the solution."""
        push = 10 ** rng.uniform(-3, 0) * rng.uniform(0.1, 1, self.dim)
        self.lower, self.upper = np.full(self.dim, -np.inf), np.full(self.dim, np.inf)
        self.normal, self.set, self.layers = push * self.held, "none", 1
        if self.kind == "bounds":
            self.lower[:] = 0
            self.upper = np.where(rng.random(self.dim) < 0.3, 2 * (self.z + 0.1), np.inf)
        elif self.kind == "1-norm":
            self.normal = push * np.where(self.held, rng.uniform(-0.9, 0.9, self.dim), -np.sign(self.z))
            self.set = "|".join(f"l1:lambda={float(weight)!r}" for weight in push * self.unit * self.value)
            self.layers = self.dim
        elif self.kind == "simplex":
            self.unit = 10 ** (rng.uniform(-1.5, 1.5, self.dim) + rng.uniform(-4, 4))  # shares have similar sizes
            self.normal = self.normal + push[0] * self.unit.min() / self.unit
            self.set = f"simplex:total={float(np.sum(self.z / self.unit))!r}"

    def newton(self):
        """The solution on the face of the planted one. It must be planted where Newton's method finds it."""
        z, a = self.z * 1.001, self.a[:, ~self.held]
        for _ in range(4):
            u = self.a @ z
            gradient = a.T @ (MEANS[self.loss](u) - self.y) / len(u) + (self.term - self.normal)[~self.held]
            z[~self.held] -= np.linalg.solve(a.T * VARIANCES[self.loss](u) @ a / len(u), gradient)
        assert np.allclose(z, self.z, rtol=1e-4, atol=0)
        return z

    def error(self, x, is_confirmed):
        """The largest relative error of an entry. A singular problem determines only its predictions."""
        z = x * self.unit
        if self.kind == "singular":
            return np.linalg.norm(self.a @ (z - self.z)) / np.linalg.norm(self.a @ self.z)
        best = self.newton() if is_confirmed else self.z
        return np.max(abs(z - best) / np.where(self.held, abs(best).max(), abs(best)))

    def numbers(self):
        """The input of linear_model.c."""
        parts = [[self.nodes, self.dim, self.value * self.nodes / len(self.y)], self.term * self.unit * self.value]
        parts += [self.lower / self.unit, self.upper / self.unit]
        for shard in self.shards:
            rows = []
            for j in shard:
                at = np.flatnonzero(self.a[j])
                rows += [[self.y[j], len(at)], np.c_[at, self.a[j, at] * self.unit[at]].ravel()]
            parts += [[sum(map(len, rows))], *rows]
        return np.concatenate(parts).astype(float)

    def solve(self, transport, settings):
        program = os.path.join(os.environ["BUILDDIR"], "linear_model")
        arguments = [self.kind if self.has_floats else "f64", str(self.loss), str(self.layers), self.set, transport]
        settings = [*settings, "dtype=f32"] if self.kind == "f32" else settings
        return subprocess.run([program, *arguments, *settings], input=self.numbers().tobytes(), capture_output=True)


Result = collections.namedtuple("Result", "outcome rounds error text", defaults=[0, np.nan, ""])


def judge(problem, run):
    """The outcome of a defect begins with "!"."""
    ends = [line.split(",") for line in run.stdout.decode().splitlines()]
    if run.returncode != 0 or not ends:
        message = run.stderr.decode().strip()
        return Result("overflowed" if "is not finite" in message else "! failed", text=message)
    outcome = ends[0][0]
    rounds, sent, gradients, _, measure, *x = map(float, ends[0][1:])
    error = problem.error(np.array(x), outcome == "converged")
    text = f"{rounds:.0f} rounds, {gradients:.0f} gradients, {sent / 1e3:.0f} kB, "
    text += f"measure {measure:.2g}, error {error:.2g}"
    if int(ends[-1][4]) > 0:
        outcome = "! a point outside the bounds"
    elif outcome in ("converged", "stationary") and any(end[0] == outcome and end[5:] != ends[0][5:] for end in ends):
        outcome = "! the nodes have different results"
    elif outcome == "converged" and (
        problem.kind == "singular" or not error <= (1e-2 if problem.has_floats else 1e-4)
    ):
        outcome = "! falsely converged"
    elif outcome == "stationary" and not error <= 0.1:
        outcome = "! stationary, but far off"
    return Result(outcome, rounds, error, text)


def summarise(name, results):
    if results:
        worst = {r.outcome: max(s.error for s in results if s.outcome == r.outcome) for r in results}
        counts = collections.Counter(r.outcome for r in results)
        text = "; ".join(
            f"{count} {outcome}, largest error {worst[outcome]:.2g}" for outcome, count in counts.items()
        )
        print(f"# {name}: median of {np.median([r.rounds for r in results]):.0f} rounds; {text}")


def main(first=None, count=1, *keys):
    groups = collections.defaultdict(list)
    seeds = SAMPLE if first is None else range(int(first), int(first) + int(count))
    print(f"1..{len(seeds)}")
    for number, seed in enumerate(seeds, 1):
        rng = np.random.default_rng(seed)
        problem = Problem(rng, seed)
        transport, settings = FAULTS[rng.integers(len(FAULTS))] if seed % 5 == 0 else ("sim", [])
        topology = rng.choice(TOPOLOGIES[: 2 if problem.nodes < 3 else None])
        method = rng.choice(["acold", "acold", "cold", "dyna-cold"])
        settings = [f"method={method}", f"topology={topology}", f"seed={seed}", *settings, *keys]
        settings += [f"rounds={SLOW[seed]}", "tolerance=auto"] if seed in SLOW else []
        result = judge(problem, problem.solve(transport, settings))
        size = "more than" if problem.dim > 128 else "at most"
        groups[f"{size} 128 entries{'' if transport == 'sim' else ', with faults'}"].append(result)
        title = f"{problem.kind} {LOSSES[problem.loss]}, {problem.dim} entries, {problem.nodes} nodes"
        status = "not ok" if result.outcome[0] == "!" else "ok"
        print(
            f"{status} {number} - seed {seed}, {result.outcome}: {title}, {' '.join(settings)}; {result.text}",
            flush=True,
        )
    for name, results in sorted(groups.items()):
        summarise(name, results)
    outcomes = [result.outcome for results in groups.values() for result in results]
    solved = sum(outcome in ("converged", "stationary") for outcome in outcomes)
    return int(any(outcome[0] == "!" for outcome in outcomes) or solved < 0.9 * len(outcomes))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
