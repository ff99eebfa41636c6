"""smooth.py [--markdown] [--seed N] [PATTERN...]: the gradient calls of a default run on twelve smooth problems.

The problems of smooth_problems.py have 200 to 50,000 variables and 8 nodes, and most are ill-conditioned. The baseline
is the number of calls in which L-BFGS-B reduces f - f* by 14 digits on the pooled function. Shell patterns select
problems by name. The output has the format of run-bench.sh or, with --markdown, that of a Markdown table.
"""
import statistics

import numpy as np
from scipy import optimize

import p2popt
import problem_table
from smooth_problems import PROBLEMS

NODES, ROUNDS, LBFGSB_CALLS_MAX, LBFGSB_GAP = 8, 6000, 6000, 1e-14


def lbfgsb_values(problem, start):
    """Return the best value of the pooled function after each call."""
    values = []

    def evaluate(x):
        value, gradient = problem.pooled(x)
        values.append(value)
        return value, gradient

    options = {"ftol": 0, "gtol": 0, "maxfun": LBFGSB_CALLS_MAX}
    bounds = optimize.Bounds(problem.lo, problem.hi)
    optimize.minimize(evaluate, start, jac=True, method="L-BFGS-B", bounds=bounds, options=options)
    return np.fmin.accumulate(values)


def measure(name, seed):
    """The gap refers to the local minimum that L-BFGS-B finds from the result, since one problem is not convex."""
    problem, calls = PROBLEMS[name](NODES, np.random.default_rng(seed)), [0] * NODES

    def gradient(rank, x):
        calls[rank] += 1
        return problem.parts[rank](x)[1]

    values = lbfgsb_values(problem, problem.x0)
    span = values[0] - values[-1]
    reference = int(np.argmax(values - values[-1] <= LBFGSB_GAP * span)) + 1
    gradients = [lambda x, rank=rank: gradient(rank, x) for rank in range(NODES)]
    is_bounded = np.isfinite(problem.lo).any() or np.isfinite(problem.hi).any()
    bounds = optimize.Bounds(problem.lo, problem.hi) if is_bounded else None
    with np.errstate(all="ignore"):  # trial points may overflow
        result = p2popt.minimize(None, problem.x0, jac=gradients, bounds=bounds, rounds=ROUNDS)
    further = lbfgsb_values(problem, result.x)
    return {
        "success": result.success,
        "relative gap": (further[0] - further[-1]) / span,
        "rounds": result.nit,
        "MB of one node": result.verdict.bytes_sent / 1e6,
        "calls": max(calls),
        "L-BFGS-B": reference,
        "calls / L-BFGS-B": max(calls) / reference,
    }


def print_summary(figures):
    mean = statistics.geometric_mean(row["calls / L-BFGS-B"] for row in figures.values())
    print(f"\ngeometric mean of calls / L-BFGS-B: {mean:.2f}")


if __name__ == "__main__":
    formats = "d", ".0e", "d", ".2g", "d", "d", ".1f"
    problem_table.run("smooth", __doc__, PROBLEMS, measure, formats, print_summary)
