"""Usage: [REPEATS=3] [SCALES="1 10"] python3 feature_speed.py BUILD [PATTERN...]

Prints the CPU time in ms of all nodes for each feature, next to its usual peer, on inputs whose number of values is
proportional to the scale. Shell patterns select the rows by their names. fit_speed.py covers the dense fits.
"""

import fnmatch
import logging
import os
import re
import subprocess
import sys
import tempfile
import time
import warnings
from functools import partial
from pathlib import Path
from typing import Any, Callable

import numpy as np
import pandas
from fit_speed import NODES, PENALTIES, draw, milliseconds, peer
from scipy import optimize, sparse
from sklearn import datasets, linear_model, neural_network

import p2popt

SOURCE = Path(__file__).resolve().parents[2]
ACCURACY = 1e-6  # of |x - x*| / |x*|, at which L-BFGS-B is stopped. p2popt is at least as accurate
BATCH, ROUNDS, STEPS = 32, 60, 40
Times = tuple[float, float]


def shape(scale: float, rows: int, columns: int) -> tuple[int, int]:
    return int(rows * scale**0.5), max(int(columns * scale**0.5), 2)


def command(*words: Any) -> Callable[[], Any]:
    return partial(subprocess.run, list(map(str, words)), capture_output=True, check=True)


def lbfgsb(function: Callable[[np.ndarray], Any], dim: int, bounds: Any) -> float:
    """Time L-BFGS-B with the number of iterations that it needs for ACCURACY."""
    solve = partial(optimize.minimize, function, np.zeros(dim), jac=True, bounds=bounds, method="L-BFGS-B")
    points: list[np.ndarray] = []
    best = solve(tol=0, callback=lambda x: points.append(x.copy())).x
    needed = next(k for k, x in enumerate(points, 1) if np.linalg.norm(x - best) <= ACCURACY * np.linalg.norm(best))
    return milliseconds(lambda: solve(tol=0, options={"maxiter": needed}))


def minimise_in_python(is_bounded: bool, scale: float) -> Times:
    """A regression with the pseudo-Huber loss."""

    def loss(X: np.ndarray, y: np.ndarray, x: np.ndarray) -> tuple[float, np.ndarray]:
        residuals = X @ x - y
        losses = np.hypot(1, residuals)
        return losses.mean(), X.T @ (residuals / losses) / len(y)

    X, y = draw("ridge", *shape(scale, 4000, 60))
    dim = X.shape[1]
    bounds = optimize.Bounds(np.zeros(dim), np.inf) if is_bounded else None
    parts = [partial(loss, *part) for part in zip(np.array_split(X, NODES), np.array_split(y, NODES))]
    own = milliseconds(lambda: p2popt.minimize(parts, np.zeros(dim), jac=True, bounds=bounds))
    return own, lbfgsb(partial(loss, X, y), dim, bounds)


def minimise_in_c(is_bounded: bool, scale: float) -> Times:
    """The denoising problem of regressions_solve.c, whose gradient costs almost nothing."""

    def loss(x: np.ndarray) -> tuple[float, np.ndarray]:
        losses, steps = np.sqrt(1 + (x - signals) ** 2), np.diff(x)
        gradient = ((x - signals) / losses).mean(0) - 2 * np.diff(steps, prepend=0, append=0)
        return losses.mean(0).sum() + steps @ steps, gradient

    dim, libraries = int(7000 * scale), BUILD / ".libs"
    signal = np.sin(np.arange(dim + 14) / 50) + np.random.default_rng(0).uniform(-1, 1, dim + 14)
    signals = np.array([signal[shift:][:dim] for shift in (0, 7, 14)])
    flags = (
        f"-I{SOURCE}/include",
        f"-I{BUILD}/include",
        f"-L{libraries}",
        f"-Wl,-rpath,{libraries}",
        "-lp2popt",
        "-lm",
    )
    command("cc", "-O2", "-osolve", SOURCE / "bench/releases/regressions_solve.c", *flags)()
    own = milliseconds(command("./solve", dim, "bounded" if is_bounded else "unbounded"))
    return own, lbfgsb(loss, dim, optimize.Bounds(np.zeros(dim), np.inf) if is_bounded else None)


def variational_inequality(scale: float) -> Times:
    """A monotone operator with a skew-symmetric part and a saturating term."""

    def operator(A: np.ndarray, b: np.ndarray, x: np.ndarray) -> np.ndarray:
        return A @ x + np.tanh(x) - b

    dim, random = shape(scale, 0, 60)[1], np.random.default_rng(0)
    R, b = random.normal(size=(NODES, dim, dim)) / dim**0.5, random.normal(size=(NODES, dim))
    A = R - R.transpose(0, 2, 1) + R @ R.transpose(0, 2, 1) / 4
    parts, pooled = [partial(operator, *part) for part in zip(A, b)], partial(operator, A.mean(0), b.mean(0))
    start = np.zeros(dim)
    return milliseconds(lambda: p2popt.solve_vi(parts, start)), milliseconds(lambda: optimize.root(pooled, start))


def coupled(scale: float) -> Times:
    """Consumers with quadratic costs share a budget in each period."""

    def consumer(cost: np.ndarray, wish: np.ndarray) -> p2popt.CoupledProblem:
        def solve(w: np.ndarray, t: np.ndarray) -> np.ndarray:
            return np.maximum((cost * wish + w * t) / (cost + w), 0)

        return p2popt.CoupledProblem(periods, solve, share=np.ones(periods))

    def total(x: np.ndarray) -> tuple[float, np.ndarray]:
        return costs.ravel() @ (x - wishes.ravel()) ** 2 / 2, costs.ravel() * (x - wishes.ravel())

    periods = max(int(8 * scale), 1)
    costs, wishes = np.random.default_rng(0).lognormal(size=(2, NODES, periods))
    budgets = optimize.LinearConstraint(np.tile(np.eye(periods), NODES), -np.inf, NODES)
    limits = {"bounds": [(0, None)] * costs.size, "constraints": budgets}
    own = milliseconds(lambda: p2popt.solve_coupled(list(map(consumer, costs, wishes))))
    return own, milliseconds(
        lambda: optimize.minimize(total, np.zeros(costs.size), jac=True, method="SLSQP", **limits)
    )


def fit(X: Any, y: np.ndarray, spec: str, is_command: bool, **settings: Any) -> float:
    """Time a fit in Python, or that of the command, which reads rows.svm and simulates the nodes."""
    if not is_command:
        return milliseconds(lambda: p2popt.fit(X, y, spec, NODES, **settings))
    datasets.dump_svmlight_file(X.astype(np.float32), y, "rows.svm", zero_based=False)
    options = [f"--{key.replace('_', '-')}={value}" for key, value in settings.items()]
    return milliseconds(
        command(BUILD / "p2popt", "run", "-drows.svm", "-p", spec, f"-n{NODES}", "--transport=sim", *options)
    )


def fit_peer(model: Any, X: Any, y: np.ndarray, is_command: bool) -> float:
    def read_and_fit() -> None:
        rows, labels = datasets.load_svmlight_file("rows.svm")
        model.fit(rows.tocoo().tocsr() if sparse.issparse(X) else rows.toarray(), labels)

    return milliseconds(read_and_fit if is_command else lambda: model.fit(X, y))


def train(problem: str, is_command: bool, scale: float) -> Times:
    """Both sides make the same number of passes over the rows."""
    X, y = draw("logistic", *shape(scale, 4000, 40))
    settings = {"batch": BATCH, "rounds": int(ROUNDS * max(scale, 1) ** 0.5)}
    local_steps = int(re.search(r"local=(\d+)", p2popt.fit(X, y, problem, NODES, **settings).method)[1])
    passes = max(round(settings["rounds"] * local_steps * NODES * BATCH / len(y)), 1)
    if problem == "mlp":
        model = neural_network.MLPClassifier(64, batch_size=NODES * BATCH, max_iter=passes, n_iter_no_change=passes)
    else:
        model = linear_model.SGDClassifier("log_loss", max_iter=passes, tol=None)
    own = fit(X, y, problem, is_command, **settings)
    return own, fit_peer(model, X, y, is_command)


def sparse_fit(problem: str, is_command: bool, scale: float) -> Times:
    """Each row has 30 words, whose frequencies follow Zipf's law."""
    rows, columns, random = int(3000 * scale), int(2000 * scale), np.random.default_rng(0)
    words = (columns ** random.random((rows, 30))).astype(int) - 1
    X = sparse.csr_matrix((np.ones(words.size), (np.repeat(range(rows), 30), words.ravel())), (rows, columns)).sign()
    y = X @ random.normal(size=columns) / 2 + random.logistic(size=rows)
    y = y if problem == "lasso" else (y > np.median(y)).astype(int)
    spec = f"{problem}:lambda={PENALTIES[problem]},intercept=yes"
    model = peer(problem, X, y, p2popt.fit(X, y, spec, NODES).objective * (1 + 1e-7))  # its L-BFGS stalls before 1e-8
    return fit(X, y, spec, is_command), fit_peer(model, X, y, is_command)


def robust_fit(is_command: bool, scale: float) -> Times:
    X, y = draw("logistic", *shape(scale, 4000, 30))
    return fit(X, y, "logistic", is_command, max_byzantine=1), fit(X, y, "logistic", is_command)


def predict(scale: float) -> Times:
    X, y = draw("logistic", int(20000 * scale), 20)
    frame = pandas.DataFrame(X).add_prefix("x")
    frame.to_csv("rows.csv", index=False, float_format="%.6g")
    frame[:1000].assign(y=y[:1000]).to_csv("known.csv", index=False)
    command(BUILD / "p2popt", "reference", "known.csv", "--label=y", "-omodel", "--force")()
    model = p2popt.load_model("model").to_sklearn()
    own = milliseconds(command(BUILD / "p2popt", "predict", "-mmodel", "rows.csv", "-oown.csv", "--force"))
    return own, milliseconds(lambda: np.savetxt("peer.csv", model.predict_proba(pandas.read_csv("rows.csv")), "%.6g"))


def pytorch(wrapper: str, scale: float) -> Times:
    """Two processes take STEPS steps of AdamW over TCP. The peer of DataParallel is DDP, of Optimizer no wrapper."""
    import processes
    import torch

    import p2popt.torch

    def node(wrapper: str, swarm: p2popt.Swarm) -> float:
        torch.manual_seed(0)
        model = torch.nn.Sequential(torch.nn.Linear(width, width), torch.nn.ReLU(), torch.nn.Linear(width, 10))
        optimizer, member = torch.optim.AdamW(model.parameters()), None
        if wrapper == "DDP":
            torch.distributed.init_process_group(
                "gloo", Path("store").resolve().as_uri(), rank=swarm.rank, world_size=2
            )
            model = torch.nn.parallel.DistributedDataParallel(model)
        elif wrapper == "DataParallel":
            member = p2popt.torch.DataParallel(model, swarm)
        elif wrapper == "Optimizer":
            member = optimizer = p2popt.torch.Optimizer(optimizer, model, swarm)
        torch.manual_seed(swarm.rank)
        start = time.process_time()
        for rows in torch.randn(STEPS, 2 * BATCH, width):
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(model(rows), rows[:, :10].argmax(1)).backward()
            optimizer.step()
        seconds = time.process_time() - start
        if member is not None:
            member.leave()
        return 1e3 * seconds

    def run(wrapper: str) -> float:
        Path("store").unlink(missing_ok=True)
        return sum(processes.run(partial(node, wrapper), processes.local_swarm(2)))

    torch.set_num_threads(1)
    width = shape(scale, 0, 300)[1]
    return run(wrapper), run("DDP" if wrapper == "DataParallel" else "")


ROWS = {
    "`minimize` | Python | L-BFGS-B": partial(minimise_in_python, False),
    "`minimize`, bounds | Python | L-BFGS-B": partial(minimise_in_python, True),
    "`p2p_solve` | C | L-BFGS-B": partial(minimise_in_c, False),
    "`p2p_solve`, bounds | C | L-BFGS-B": partial(minimise_in_c, True),
    "`solve_vi` | Python | `scipy.optimize.root`": variational_inequality,
    "`solve_coupled` | Python | SLSQP": coupled,
    "sparse `logistic` | Python | `LogisticRegression`": partial(sparse_fit, "logistic", False),
    "sparse `logistic` | command | `LogisticRegression`": partial(sparse_fit, "logistic", True),
    "sparse `lasso` | Python | `Lasso`": partial(sparse_fit, "lasso", False),
    "SGD | Python | `SGDClassifier`": partial(train, "logistic", False),
    "SGD | command | `SGDClassifier`": partial(train, "logistic", True),
    "`mlp` | Python | `MLPClassifier`": partial(train, "mlp", False),
    "`mlp` | command | `MLPClassifier`": partial(train, "mlp", True),
    "robust fit | Python | the plain fit": partial(robust_fit, False),
    "robust fit | command | the plain fit": partial(robust_fit, True),
    "`p2popt predict` | command | pandas and scikit-learn": predict,
    "`DataParallel` | PyTorch | DDP": partial(pytorch, "DataParallel"),
    "`Optimizer` | PyTorch | AdamW alone": partial(pytorch, "Optimizer"),
}


def main() -> None:
    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    scales = list(map(float, os.environ.get("SCALES", "1 10").split()))
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for name, measure in ROWS.items():
            if any(fnmatch.fnmatch(name, pattern) for pattern in sys.argv[2:] or "*"):
                cells = (f"{own:.0f}/{other:.1f} = {own / other:.1f}" for own, other in map(measure, scales))
                print(f"| {name} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    BUILD = Path(sys.argv[1]).resolve()
    main()
