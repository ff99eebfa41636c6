"""sizes.py [DIM...]: an easy and a hard correlated problem on both sides of the size limits, next to L-BFGS-B.

Each run has its own process, so that its memory can be measured. The output has the format of run-bench.sh.
"""
import resource
import sys
import time
import warnings

import numpy as np
from processes import Process
from scipy import optimize

import p2popt

LIMITS = 128, 512, 1024, 2048
CONDITIONS = {"easy": 1e2, "hard": 1e7}
NODES, ROUNDS = 2, 20000


def problem(dim, condition, nodes):
    """Return the local functions and the minimiser of a quadratic with log-uniform eigenvalues in the Fourier basis."""
    random = np.random.default_rng(0)
    best, spectrum = random.normal(size=dim), random.permutation(np.geomspace(1, 1 / condition, dim // 2 + 1))

    def evaluate(x, eigenvalues):
        gradient = np.fft.irfft(eigenvalues * np.fft.rfft(x - best), dim)
        return (x - best) @ gradient / 2, gradient

    spectra = spectrum * random.uniform(0.5, 1.5, (nodes, len(spectrum)))
    return [lambda x, h=h: evaluate(x, h) for h in spectra], best


def with_p2popt(functions, start):
    result = p2popt.minimize(functions, start, jac=True, rounds=ROUNDS)
    return result.x, {"rounds": result.nit, "gradients": result.njev, "MB sent": result.bytes_sent / 1e6}


def with_lbfgsb(functions, start):
    """It has the pooled function, and stops when the gradient has fallen by the default tolerance of p2popt."""

    def pooled(x):
        return [sum(terms) / NODES for terms in zip(*(f(x) for f in functions))]

    options = {"maxfun": ROUNDS, "maxiter": ROUNDS, "ftol": 0, "gtol": 1e-9 * abs(pooled(start)[1]).max()}
    result = optimize.minimize(pooled, start, jac=True, method="L-BFGS-B", options=options)
    return result.x, {"gradients": result.nfev}


def peak_megabytes():
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6


def measure(solver, dim, condition):
    functions, best = problem(dim, condition, NODES)
    seconds, memory = time.process_time(), peak_megabytes()
    x, figures = solver(functions, np.zeros(dim))
    figures |= {"CPU s": time.process_time() - seconds, "MB of memory": peak_megabytes() - memory}
    return figures | {"relative error": np.linalg.norm(x - best) / np.linalg.norm(best)}


def main():
    warnings.simplefilter("ignore", p2popt.ToleranceWarning)
    for dim in [int(word) for word in sys.argv[1:]] or [limit + excess for limit in LIMITS for excess in (0, 1)]:
        for kind, condition in CONDITIONS.items():
            for name, solver in ("p2popt", with_p2popt), ("L-BFGS-B", with_lbfgsb):
                with Process(measure, solver, dim, condition) as run:
                    for unit, value in run.result(patience=None).items():
                        print(f"row\tsizes\t{kind}, {name}\t{dim}\t{value:.5g}\t{unit}", flush=True)


if __name__ == "__main__":
    main()
