"""Usage: [REPEATS=3] python3 fit_speed.py P2POPT [ROWSxCOLUMNS...]

Prints the CPU time in ms of default dense fits on 4 nodes, in Python and with the command, next to scikit-learn.
"""

import os
import resource
import subprocess
import sys
import tempfile
from typing import Any, Callable

import numpy as np
import pandas
from sklearn import base, linear_model, preprocessing

import p2popt

REPEATS, NODES, CLASSES, FACTORS = int(os.environ.get("REPEATS", 3)), 4, 5, 5
PENALTIES = {"ridge": 1e-3, "lasso": 1e-2, "logistic": 1e-3, "softmax": 1e-3}
ACCURACY = 1e-8  # of (f - f*) / f, at which p2popt stops by default


def cpu_seconds() -> float:
    return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))


def milliseconds(job: Callable[[], Any]) -> float:
    times = []
    for _ in range(REPEATS):
        start = cpu_seconds()
        job()
        times.append(cpu_seconds() - start)
    return 1e3 * min(times)


def draw(problem: str, rows: int, columns: int) -> tuple[np.ndarray, np.ndarray]:
    """Return standardised columns that share a few factors, and noisy labels of a linear model."""
    random = np.random.default_rng(0)
    X = random.normal(size=(rows, FACTORS)) @ random.normal(size=(FACTORS, columns)) / 2
    X = preprocessing.scale(X + random.normal(size=X.shape))
    scores = X @ random.normal(size=(columns, CLASSES)) / np.sqrt(columns)
    if problem in ("ridge", "lasso"):
        return X, scores[:, 0] + random.normal(size=rows)
    return X, (scores + random.gumbel(size=scores.shape))[:, : 2 if problem == "logistic" else None].argmax(1)


def objective(problem: str, model: Any, X: np.ndarray, y: np.ndarray) -> float:
    penalty = np.abs(model.coef_).sum() if problem == "lasso" else np.square(model.coef_).sum() / 2
    if base.is_classifier(model):
        return -model.predict_log_proba(X)[np.arange(len(y)), y].mean() + PENALTIES[problem] * penalty
    return np.square(model.predict(X) - y).mean() / 2 + PENALTIES[problem] * penalty


def peer(problem: str, X: np.ndarray, y: np.ndarray, optimum: float) -> Any:
    """Return scikit-learn's estimator with the loosest tolerance, a power of 10, that reaches ACCURACY."""
    penalty = PENALTIES[problem]
    if problem == "ridge":
        model = linear_model.Ridge(penalty * len(y))
    elif problem == "lasso":
        model = linear_model.Lasso(penalty)
    else:
        model = linear_model.LogisticRegression(C=1 / (penalty * len(y)), max_iter=1000)
    for digits in range(12):
        if objective(problem, model.set_params(tol=10.0**-digits).fit(X, y), X, y) <= optimum * (1 + ACCURACY):
            return model
    sys.exit(f"{problem}: scikit-learn does not reach the objective {optimum}")


def measure(program: str, problem: str, rows: int, columns: int, folder: str) -> list[float]:
    X, y = draw(problem, rows, columns)
    spec, path = f"{problem}:lambda={PENALTIES[problem]}", f"{folder}/rows.csv"
    result = p2popt.fit(X, y, spec, NODES)
    model = peer(problem, X, y, result.objective)
    names = ",".join([*(f"x{k}" for k in range(columns)), "y"])
    np.savetxt(path, np.c_[X, y], "%.6g", ",", header=names, comments="")

    def run(*options: str) -> None:
        command = [program, "run", path, "--label=y", "-p", spec, f"-n{NODES}", f"-o{folder}/out", "--force"]
        subprocess.run([*command, *options], capture_output=True, check=True)

    def read_and_fit() -> None:
        frame = pandas.read_csv(path)
        labels = frame.pop("y")
        model.fit(preprocessing.scale(frame), labels)

    jobs = (lambda: p2popt.fit(X, y, spec, NODES), lambda: model.fit(X, y), lambda: run("--transport=sim"), run)
    return [milliseconds(job) for job in (*jobs, read_and_fit)]


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        for size in sys.argv[2:] or ("5000x50", "50000x100"):
            rows, columns = map(int, size.split("x"))
            for problem in PENALTIES:
                cells = " | ".join(f"{time:.1f}" for time in measure(sys.argv[1], problem, rows, columns, folder))
                print(f"| {rows:,} x {columns} | `{problem}` | {cells} |", flush=True)


if __name__ == "__main__":
    main()
