#!/usr/bin/env python3
"""Usage: large.py P2POPT [DIVISOR [PROBLEM...]]

The default run up to its verdict, on 4 nodes, beside tree-lbfgs, L-BFGS with an all-reduce, and scikit-learn. The real
sets also run as Python programs, which give the nodes only gradients. Each model has an intercept.
Three further programs have a curvature that changes.
DIVISOR reduces the rows and the generated features. The other solvers are stopped as soon as (f - f*) / f* has
their accuracy. The times include the reading of the file, but not the imports of Python.

Prints rows for run-bench.sh, and Markdown tables on standard error.
"""
import json
import os
import sys
import tempfile
import time
import warnings
from pathlib import Path

import numpy as np
import p2popt
from large_problems import PROBLEMS, PROGRAMS, read
from process_cost import Cost, measure
from scipy.optimize import minimize
from sklearn.linear_model import Lasso, LogisticRegression

NODES, ACCURACY, PROVEN, AGREEMENT = 4, 1e-6, 1e-8, 1e-7


# ---- the solvers in Python. Each runs in a process of its own


def fit(problem, A, labels, tolerance: float):
    if problem.model == "lasso":
        model = Lasso(problem.penalty, tol=tolerance, max_iter=10**5)
    else:
        model = LogisticRegression(C=1 / (problem.penalty * problem.rows), max_iter=10**5)
        model.set_params(tol=tolerance * problem.rows, solver="newton-cg" if tolerance < 1e-9 else "lbfgs")
    model.fit(A, labels)
    return np.append(model.coef_, model.intercept_), 0


class Reached(Exception):
    pass


def lbfgs(problem, A, labels, goal: float):
    """Return the first point whose value meets the goal, and the number of gradients. The lasso has x = u - v."""
    is_split, gradients = problem.model == "lasso", 0
    dim = problem.parameters(A, labels)
    penalties = np.tile(np.append(np.full(dim - 1, problem.penalty), 0), 2) if is_split else None

    def evaluate(z):
        nonlocal gradients
        gradients += 1
        x = z[:dim] - z[dim:] if is_split else z
        value, gradient = problem.smooth_part(A, labels, x)
        if is_split:
            value += penalties @ z
            gradient = penalties + np.concatenate([gradient, -gradient])
        if value <= goal:
            raise Reached(x, gradients)
        return value, gradient

    bounds, start = ([(0, None)] * 2 * dim, np.zeros(2 * dim)) if is_split else (None, np.zeros(dim))
    try:
        minimize(evaluate, start, jac=True, method="L-BFGS-B", bounds=bounds, options={"ftol": 0, "gtol": 0})
    except Reached as reached:
        return reached.args
    sys.exit("L-BFGS has not reached the goal")


def program(problem, A, labels):
    """Run the default on a simulated swarm. Each node has a share of the rows. Return the point and the verdict."""
    dim = problem.parameters(A, labels)

    def run(swarm, rank):
        x, g = np.zeros(dim), np.zeros(dim)
        own = A[rank::NODES], labels[rank::NODES]
        share = NODES * len(own[1]) / len(labels)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = share * problem.smooth_part(*own, x)[1]
            return x, node.verdict.outcome, node.round, node.report.bytes_sent

    with p2popt.simulate(NODES) as simulation:
        points, outcomes, rounds, sent = zip(*simulation.run(run))
    return points[0], outcomes[0], max(rounds), np.mean(sent)


def solve_here(solver: str, name: str, divisor: str, path: str, limit: str) -> None:
    warnings.simplefilter("ignore")
    PROBLEMS[name].shrink(int(divisor))
    begun = time.process_time()
    x, gradients = {"fit": fit, "lbfgs": lbfgs}[solver](PROBLEMS[name], *read(Path(path)), float(limit))
    print(time.process_time() - begun, gradients)
    np.save(Path(path).with_name("x.npy"), x)


# ---- one problem


class Contest:
    def __init__(self, tool: str, name: str, divisor: int, folder: Path):
        self.tool, self.name, self.divisor, self.folder = tool, name, divisor, folder
        self.problem = PROBLEMS[name]
        self.problem.shrink(divisor)
        self.path = self.problem.write(folder)
        self.rows = read(self.path)
        self.optimum = self.library(1e-10)[1]

    def python(self, solver: str, limit: float):
        cost, out = measure(sys.executable, __file__, "--solve", solver, self.name, self.divisor, self.path, limit)
        cost.seconds, cost.rounds = float(out.split()[0]), int(out.split()[1])
        return cost, np.load(self.folder / "x.npy")

    def library(self, tolerance: float) -> tuple[Cost, float]:
        cost, x = self.python("fit", tolerance)
        return cost, self.problem.value(*self.rows, x)

    def one_machine(self) -> Cost:
        for digits in range(3, 11):
            cost, value = self.library(10**-digits)
            if value <= self.optimum * (1 + ACCURACY):
                return cost
        sys.exit(f"{self.name}: the library needs the tolerance of the reference")

    def all_reduce(self, accuracy: float) -> Cost:
        """The bytes are those of a ring all-reduce of the gradient and the value, without headers."""
        cost, x = self.python("lbfgs", self.optimum * (1 + accuracy))
        cost.sent = cost.rounds * 2 * (NODES - 1) / NODES * 8 * (len(x) + 1)
        return cost

    def swarm(self, *options) -> Cost:
        """Run up to the verdict."""
        problem = self.problem.options(self.path)
        cost, out = measure(self.tool, "run", "--nodes", NODES, *problem, "--json", "-q", *options)
        result = json.loads(out)
        cost.rounds, cost.sent = result["rounds"], result["bytes_per_node"]
        self.judge(result["method"], result["verdict"]["outcome"], result["objective"])
        return cost

    def as_program(self) -> Cost:
        begun = time.process_time()
        x, outcome, rounds, sent = program(self.problem, *self.rows)
        self.judge("the program", outcome, self.problem.value(*self.rows, x))
        return Cost(time.process_time() - begun, 0, rounds, sent)

    def judge(self, method: str, outcome: str, value: float) -> None:
        error = value / self.optimum - 1
        ending = f"{method} ends as {outcome}, and f differs by {error:.0e} from the library"
        if outcome not in ("converged", "stationary") or abs(error) > AGREEMENT:
            sys.exit(f"{self.name}: {ending}")
        print(f"note\t{self.name}\t{ending}")

    def report(self) -> tuple[list, list, list]:
        """Print the rows for run-bench.sh. Return a row for each table: MB, rounds and CPU seconds."""
        default = self.swarm()
        tree = self.swarm("--method", "tree-lbfgs") if self.problem.model != "lasso" else None  # it has no prox
        own = self.as_program() if self.problem.is_real else None
        rough, equal, library = self.all_reduce(ACCURACY), self.all_reduce(PROVEN), self.one_machine()
        costs = {
            "default": default,
            "program": own,
            "tree-lbfgs": tree,
            "L-BFGS to 1e-6": rough,
            "L-BFGS to 1e-8": equal,
        }
        for solver, cost in {**costs, "scikit-learn": library}.items():
            if cost:
                print_rows(f"{self.name}, {solver}", "%d x %d" % self.rows[0].shape, cost, library, rough)
        sent = [f"{cost.sent / 1e6:.3g}" if cost else "" for cost in costs.values()]
        parameters = f"{self.problem.parameters(*self.rows):,}"
        return (
            [self.name, parameters, *sent, f"{rough.sent / default.sent:.1f}"],
            [self.name, *(cost.rounds if cost else "" for cost in costs.values())],
            [self.name, *(f"{cost.seconds:.1f}" if cost else "" for cost in [*costs.values(), library])],
        )


def run_program(name: str, divisor: int) -> list:
    """Each node has every fourth term. Print the rows for run-bench.sh, and return a row of the table."""
    function, start = PROGRAMS[name]
    start = start[: max(len(start) // divisor, 130)]
    owns = [NODES * (np.arange(len(start)) % NODES == rank) for rank in range(NODES)]
    result = p2popt.minimize([lambda x, own=own: function(x, own) for own in owns], start, jac=True, rounds=5000)
    if not result.success or result.fun > ACCURACY:
        sys.exit(f"{name}: f is {result.fun:.3g}, {result.message}")
    values = []

    def evaluate(x):
        value, gradient = function(x, np.ones(len(x)))
        values.append(value)
        return value, gradient

    minimize(evaluate, start, jac=True, method="L-BFGS-B", options={"ftol": 0, "gtol": 0})
    gradients = 1 + int(np.argmax(np.array(values) <= max(result.fun, PROVEN, min(values))))
    print(f"row\tlarge\t{name}, program: rounds\t{len(start)}\t{result.nit}\trounds\t{gradients}\t0")
    return [name, len(start), result.nit, result.njev, gradients]


def print_table(title: str, head: list, rows) -> None:
    print(f"\n{title}\n", file=sys.stderr)
    for cells in head, ["---"] * len(head), *rows:
        print("|", " | ".join(map(str, cells)), "|", file=sys.stderr)


def print_rows(name: str, size: str, cost: Cost, library: Cost, all_reduce: Cost) -> None:
    figures = [
        ("CPU", cost.seconds, "s", library.seconds),
        ("peak", cost.peak / 1e6, "MB", library.peak / 1e6),
        ("rounds", cost.rounds, "rounds", all_reduce.rounds),
        ("sent", cost.sent / 1e6, "MB", all_reduce.sent / 1e6),
    ]
    for what, value, unit, yardstick in figures:
        if value > 0:
            print(f"row\tlarge\t{name}: {what}\t{size}\t{value:.4g}\t{unit}\t{yardstick:.4g}\t0")


def main(tool: str, divisor: str = "1", *names: str) -> None:
    solvers = "default", "as a program", "`tree-lbfgs`", "L-BFGS to 1e-6", "L-BFGS to 1e-8"
    results = []
    names = names or [*PROBLEMS, *PROGRAMS]
    if programs := [run_program(name, int(divisor)) for name in names if name in PROGRAMS]:
        print_table("programs", ["program", "entries", "rounds", "gradients", "L-BFGS to 1e-8"], programs)
    for name in (name for name in names if name not in PROGRAMS):
        with tempfile.TemporaryDirectory() as folder:
            results.append(Contest(os.path.abspath(tool), name, int(divisor), Path(folder)).report())
    if not results:
        return
    sent, rounds, seconds = zip(*results)
    print_table("MB of a node", ["problem", "parameters", *solvers, "fewer bytes"], sent)
    print_table("rounds", ["problem", *solvers], rounds)
    print_table("CPU seconds", ["problem", *solvers, "scikit-learn"], seconds)


if __name__ == "__main__":
    if sys.argv[1] == "--solve":
        solve_here(*sys.argv[2:])
    else:
        main(*sys.argv[1:])
