"""nist.py FOLDER [METHOD]...: the regressions of the NIST StRD in raw units, on 3 nodes, without any setting.

FOLDER has the files of the nonlinear regressions, such as Misra1a.dat, from https://www.itl.nist.gov/div898/strd/nls/.
Each run begins at start 2. The status is 1 if a run says "converged", and Gauss-Newton steps from its result go elsewhere.
"""

import logging
import pathlib
import re
import sys
import warnings

import numpy as np
import p2popt
from numpy import exp

NODES = 3
MODELS = {
    "Bennett5": lambda b, x: b[0] * (b[1] + x) ** (-1 / b[2]),
    "BoxBOD": lambda b, x: b[0] * (1 - exp(-b[1] * x)),
    "Chwirut2": lambda b, x: exp(-b[0] * x) / (b[1] + b[2] * x),
    "DanWood": lambda b, x: b[0] * x ** b[1],
    "Eckerle4": lambda b, x: b[0] / b[1] * exp(-0.5 * ((x - b[2]) / b[1]) ** 2),
    "Kirby2": lambda b, x: (b[0] + b[1] * x + b[2] * x**2) / (1 + b[3] * x + b[4] * x**2),
    "Lanczos3": lambda b, x: b[0] * exp(-b[1] * x) + b[2] * exp(-b[3] * x) + b[4] * exp(-b[5] * x),
    "MGH09": lambda b, x: b[0] * (x**2 + x * b[1]) / (x**2 + x * b[2] + b[3]),
    "MGH10": lambda b, x: b[0] * exp(b[1] / (x + b[2])),
    "MGH17": lambda b, x: b[0] + b[1] * exp(-x * b[3]) + b[2] * exp(-x * b[4]),
    "Misra1a": lambda b, x: b[0] * (1 - exp(-b[1] * x)),
    "Misra1b": lambda b, x: b[0] * (1 - (1 + b[1] * x / 2) ** -2),
    "Misra1c": lambda b, x: b[0] * (1 - (1 + 2 * b[1] * x) ** -0.5),
    "Misra1d": lambda b, x: b[0] * b[1] * x / (1 + b[1] * x),
    "Rat42": lambda b, x: b[0] / (1 + exp(b[1] - b[2] * x)),
    "Rat43": lambda b, x: b[0] / (1 + exp(b[1] - b[2] * x)) ** (1 / b[3]),
    "Thurber": lambda b, x: (b[0] + b[1] * x + b[2] * x**2 + b[3] * x**3)
    / (1 + b[4] * x + b[5] * x**2 + b[6] * x**3),
}


def read(path):
    """Returns start 2, the certified solution, y and x."""
    text = path.read_text()
    table = np.array(re.findall(r"^\s*b\d+\s*=\s+\S+\s+(\S+)\s+(\S+)", text, re.M), float)
    data = np.array(re.split(r"Data:\s+y\s+x", text)[1].split(), float).reshape(-1, 2)
    return table[:, 0], table[:, 1], data[:, 0], data[:, 1]


def longley():
    """The linear regression, from statsmodels."""
    from statsmodels.datasets import longley as source

    table = source.load_pandas()
    a, y = np.c_[np.ones(16), table.exog.to_numpy()], table.endog.to_numpy()
    size = np.linalg.norm(a, axis=0)
    return (
        lambda b, x: sum(b[k] * x[:, k] for k in range(7)),
        np.zeros(7),
        np.linalg.lstsq(a / size, y, None)[0] / size,
        y,
        a,
    )


def linearise(model, b, x):
    """Returns the predictions, and their derivatives in rows. A complex step has no rounding error."""
    values = model((b[:, None] + 1e-100j * np.eye(len(b)))[:, :, None], x)
    return values[0].real, values.imag / 1e-100


def gradient(model, y, x):
    def at(b):
        values, derivatives = linearise(model, b, x)
        outside = np.abs(derivatives).max() > 1e90  # a power of a negative number
        return np.full(len(b), np.nan) if outside else derivatives @ (values - y)

    return at


def polish(model, b, y, x):
    for _ in range(20):
        values, derivatives = linearise(model, b, x)
        size = np.linalg.norm(derivatives, axis=1)
        b = b + np.linalg.lstsq(derivatives.T / size, y - values, None)[0] / size
    return b


def solve(name, method, model, start, certified, y, x):
    """Returns whether the result is the certified one, and whether its verdict is false."""
    gradients = [gradient(model, y[i::NODES], x[i::NODES]) for i in range(NODES)]
    try:
        result = p2popt.minimize(None, start, jac=gradients, method=method)
    except p2popt.Error as error:
        print(f"{name:9} {method:10} failed: {error}")
        return False, False
    error = np.abs(result.x / certified - 1).max()
    print(f"{name:9} {method:10} {result.nit:6} rounds, error {error:7.1e}, {result.message}", flush=True)
    is_converged = result.verdict.outcome == "converged"
    is_false = (
        is_converged and error > 1e-4 and not np.allclose(polish(model, result.x, y, x), result.x, rtol=1e-4, atol=0)
    )
    return is_converged and error <= 1e-4, is_false


def main(folder, *methods):
    paths = {name: pathlib.Path(folder, name + ".dat") for name in MODELS}
    problems = {name: (MODELS[name], *read(path)) for name, path in paths.items() if path.exists()}
    if not problems:
        return f"{folder}: expected files of NIST, such as Misra1a.dat"
    any_false = False
    for method in methods or ["acold", "cold", "dyna-cold", "tree-lbfgs"]:
        solved, false = np.sum([solve(name, method, *problem) for name, problem in problems.items()], axis=0)
        linear = solve("Longley", method, *longley())
        print(
            f"{method}: {solved} of {len(problems)} solved, Longley {'too' if linear[0] else 'not'}; {false + linear[1]} false"
        )
        any_false |= false + linear[1] > 0
    return int(any_false)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    logging.disable(logging.WARNING)
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 1 else __doc__)
