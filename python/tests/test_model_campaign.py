"""Random combinations of ordinary options, judged by comparing the output of `p2popt predict` with a fit by SciPy.

The seed determines the problem, the form of the command, the precision, the batch size, the constraint and the kind of
label. MODEL_SEEDS sets the number of seeds, which is one per problem by default.
"""

import os
import subprocess

import numpy as np
import pytest

optimize = pytest.importorskip("scipy.optimize")
special = pytest.importorskip("scipy.special")

ROWS, PENALTY = 160, 0.01
SPREADS, MEANS = np.array([4, 1, 0.5]), np.array([6, 0, -1])
SETS = {"orthant": (0, None), "(box:lo=-0.2,hi=0.6)": (-0.2, 0.6), "(box:lo=0.05,hi=50)": (0.05, 50)}


def squares(scores, y):
    return (scores[:, 0] - y) ** 2 / 2


def huber(scores, y):
    return special.huber(1, scores[:, 0] - y)


def poisson(scores, y):
    return special.kl_div(y, np.exp(scores[:, 0]))


def logistic(scores, y):
    return np.logaddexp(0, (1 - 2 * y) * scores[:, 0])


def hinge(scores, y):
    return 2 * special.huber(0.5, np.maximum(0, 1 + (1 - 2 * y) * scores[:, 0]))


def softmax(scores, y):
    return special.logsumexp(scores, axis=1) - scores[np.arange(ROWS), y]


def l2(w):
    return w**2 / 2


# The loss and the penalty of each reference model. Networks are compared with the linear model that made the data.
PROBLEMS = {
    "least-squares": (squares, np.zeros_like),
    f"ridge:lambda={PENALTY}": (squares, l2),
    f"lasso:lambda={PENALTY}": (squares, abs),
    f"elastic-net:l1={PENALTY},l2={PENALTY}": (squares, lambda w: abs(w) + l2(w)),
    f"huber:lambda={PENALTY}": (huber, l2),
    "poisson": (poisson, np.zeros_like),
    "logistic": (logistic, np.zeros_like),
    f"logistic-nc:lambda={PENALTY}": (logistic, lambda w: w**2 / (1 + w**2)),
    f"svm:lambda={PENALTY}": (hinge, l2),
    f"softmax:lambda={PENALTY}": (softmax, l2),
    "mlp:hidden=6,loss=squares": (squares, np.zeros_like),
    "mlp:hidden=6": (softmax, l2),
    "rvfl:hidden=30": (softmax, l2),
    "robust-ls": (squares, np.zeros_like),
    f"logistic:l1={PENALTY}": (logistic, abs),
}
CLASSES = {logistic: 2, hinge: 2, softmax: 3}


def draw_labels(rng, signal, loss, kind):
    """Return the labels in the file, and the targets of the loss."""
    noisy = signal + 0.7 * rng.normal(size=ROWS)
    if count := CLASSES.get(loss):
        classes = np.digitize(noisy, np.quantile(noisy, [0.4, 0.7][: count - 1]))
        return np.array({"integer": [0, 1, 2], "few": [2, 5, 10], "far": [1000, 1001, 1002]}[kind])[classes], classes
    if loss is poisson:
        y = rng.poisson({"integer": 20, "few": 1, "far": 5000}[kind] * np.exp(signal / 3))
    else:
        y = {"integer": np.round(30 + 4 * noisy), "few": 5 + 2 * np.round(noisy / 2), "far": 1e4 + noisy}[kind]
    return y, y


def reference_scores(x, y, loss, penalty, bounds, is_scaled):
    """Bounds are in the units of the file, and penalties in those of the columns after any scaling."""
    outputs, spreads = 3 if loss is softmax else 1, x.std(0)
    rows = (x - x.mean(0)) / spreads
    offset = 0 if loss in CLASSES else np.log(y.mean()) if loss is poisson else y.mean()

    def scores(v):
        return rows @ v[outputs:].reshape(outputs, 3).T + v[:outputs] + offset

    def objective(v):
        weights = v[outputs:].reshape(outputs, 3) / (1 if is_scaled else spreads)
        return loss(scores(v), y).mean() + PENALTY * penalty(weights).sum()

    limits = [(None, None)] * outputs + [[b and b * spread for b in bounds] for spread in spreads] * outputs
    start = np.zeros(4 * outputs)
    size = objective(start)
    return scores(optimize.minimize(lambda v: objective(v) / size, start, method="SLSQP", bounds=limits, tol=1e-13).x)


@pytest.mark.parametrize("seed", range(int(os.environ.get("MODEL_SEEDS", len(PROBLEMS)))))
def test_predictions_agree_with_scipy(seed, tmp_path):
    def tool(arguments):
        return subprocess.run(
            [os.environ["P2POPT"], *arguments.split()], capture_output=True, text=True, cwd=tmp_path
        )

    rng = np.random.default_rng(seed)
    problem, (loss, penalty) = list(PROBLEMS.items())[seed % len(PROBLEMS)]
    # `form` is either the short command line, FILE --label, or the value of the option `scale` in a full data spec.
    kind, form = rng.choice(["integer", "few", "far"]), rng.choice(["short", "short", "standard", "none"])
    dtype, batch, constraint = rng.choice(["f32", "f64"]), rng.choice([0, 8]), rng.choice([None] * 3 + list(SETS))
    is_neural_network, is_scaled = problem.startswith(("mlp", "rvfl")), form != "none"
    if problem.startswith(("rvfl", "robust-ls")) or (is_neural_network and not is_scaled):  # SciPy has no counterpart
        constraint = None
    normal = rng.normal(size=(ROWS, 3))
    x = normal * SPREADS + MEANS
    labels, y = draw_labels(rng, normal @ [1, -0.6, 0.8], loss, kind)
    np.savetxt(tmp_path / "t.csv", np.c_[x, labels], "%.17g", ",", header="a,b,c,y", comments="")

    text = ",text=y" if loss in CLASSES and kind != "integer" else ""
    data = "t.csv --label y" if form == "short" else f"--data csv:label=y,scale={form}{text}:t.csv"
    command = f"run {data} --problem {problem} --dtype {dtype} --batch {batch} --seed {seed} --nodes 3"
    command += f" --method acold:prox={constraint}" if constraint else ""
    run = tool(f"{command} --transport sim --quiet --report-every 0 --output out")
    context = f"{kind} labels, {command}"
    if is_neural_network and constraint:
        assert run.returncode == 2 and "scale=none" in run.stderr, context
        return
    if problem == "robust-ls" and batch:
        assert run.returncode == 2 and "minibatches" in run.stderr, context
        return
    assert run.returncode == 0, f"{context}: status {run.returncode} {run.stderr[-200:]}\n{run.stdout}"

    predicted = np.loadtxt(tool("predict --model out t.csv").stdout.splitlines()[1:], delimiter=",", usecols=0)
    scores = reference_scores(x, y, loss, penalty, SETS.get(constraint, (None, None)), is_scaled)
    if loss in CLASSES:
        expected = np.unique(labels)[scores.argmax(1) if loss is softmax else (scores[:, 0] > 0).astype(int)]
        if is_neural_network:
            error, limit = np.mean(predicted != labels) - np.mean(expected != labels), 0.1
        else:
            error, limit = np.mean(predicted != expected), 0.05 if batch else 0.01
    else:
        expected = np.exp(scores[:, 0]) if loss is poisson else scores[:, 0]
        if is_neural_network:
            error, limit = np.linalg.norm(predicted - y) / np.linalg.norm(expected - y), 1.1
        else:
            error, limit = np.sqrt(np.mean((predicted - expected) ** 2)) / y.std(), 0.05 if batch else 0.01
    assert error <= limit, f"{context}: error {error:.3g}"
