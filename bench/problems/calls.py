"""calls.py [--markdown] [--seed N] [PATTERN...]: what a default run costs if the gradients are the expensive part.

For each user-defined problem, this counts the gradient calls of the busiest node, and those that L-BFGS-B needs on the
pooled function for the same error. The nodes run in the simulator, where a gradient takes one unit of time and the
links take none, so all figures are independent of the machine's load. Shell patterns select problems by name. The
output has the format of run-bench.sh or, with --markdown, that of a Markdown table.
"""
import statistics

import numpy as np
from scipy import optimize, sparse, special

import p2popt
import problem_table
from p2popt._library import array_of, ffi, lib, sized
from p2popt.errors import check
from p2popt.verdict import verdict_of

# family/parameters x nodes/variant. The variant raw has units from 0.1 to 10, and the others move the initial point.
PROBLEMS = """mean/3x4 logistic/20x8 correlated/100x4 robust/30x32/warm poisson/500x32 logistic/1000x8/raw
    factors/2000x4 text/5000x8 stiff/10000x4 robust/20000x4/warm easy/20000x8 easy/20000x8/hot easy/200000x4""".split()
START_ERRORS = {"warm": 1e-2, "hot": 1e-6}
DENSE_DIM_MAX, SPARSE_ROW_ENTRIES = 300, 10
GRADIENT_SECONDS, ROUNDS, LEAST_ERROR = 1e-3, 3000, 1e-10


def draw_rows(family, dim, nodes, random):
    """Return the rows of one node. The words of a text follow Zipf's law."""
    is_dense = dim <= DENSE_DIM_MAX
    count, width = (10 * dim + 200, dim) if is_dense else (5 * dim, SPARSE_ROW_ENTRIES)
    shape = -(-count // nodes), width
    entries = np.ones(shape) if family == "text" else random.normal(size=shape)
    for k in range(1, width if family == "correlated" else 0):
        entries[:, k] = 0.98 * entries[:, k - 1] + np.sqrt(1 - 0.98**2) * entries[:, k]
    entries *= (0.5 if family == "poisson" else 1) / np.sqrt(width)
    if is_dense:
        return entries
    u = random.random(entries.size)
    columns = ((dim + 1) ** u - 1 if family == "text" else dim * u).astype(int)
    return sparse.csr_matrix((entries.ravel(), columns, np.arange(0, entries.size + 1, width)), (len(entries), dim))


def regression(family, solution, nodes, random):
    """Return the gradient of one node's generalised linear model with a ridge penalty."""
    rows = draw_rows(family, solution.size, nodes, random)
    scores, columns = rows @ solution, rows.T
    ridge = (0.5 if sparse.issparse(rows) else 0.01) / nodes
    if family in ("logistic", "text"):
        link, labels = special.expit, random.random(scores.size) < special.expit(scores)
    elif family == "poisson":
        link, labels = np.exp, random.poisson(np.exp(scores))
    else:
        link, labels = np.positive, scores + random.normal(size=scores.size)

    def gradient(x):
        residuals = link(rows @ x) - labels
        return columns @ (residuals / np.sqrt(1 + residuals**2) if family == "robust" else residuals) + ridge * x

    return gradient


def denoising(family, solution, loadings, random):
    """Return the gradient of one node's distance from noisy data, with a penalty on differences or on six factors."""
    centre, weights = solution + random.normal(size=solution.size), random.uniform(0.5, 2, solution.size)
    coupling = {"easy": 1, "stiff": 200}.get(family, 0)
    strengths = random.uniform(1, 2, len(loadings)) * np.geomspace(3, 1000, len(loadings)) / solution.size

    def gradient(x):
        r = x - centre
        if family == "mean":
            return r
        g, pull = weights * r + r / np.sqrt(1 + r * r), coupling * np.diff(x)
        g[:-1] -= pull
        g[1:] += pull
        return g + (strengths * (loadings @ x)) @ loadings if family == "factors" else g

    return gradient


class Problem:
    """A linear term, which is the same at all nodes, plants the solution."""

    def __init__(self, name, seed):
        family, size, variant = (name.split("/") + [""])[:3]
        self.dim, self.nodes = map(int, size.split("x"))
        random = np.random.default_rng(seed)
        solution = random.normal(size=self.dim)
        if family in ("mean", "easy", "stiff", "factors"):
            loadings = random.normal(size=(6, self.dim))
            self.parts = [denoising(family, solution, loadings, random) for _ in range(self.nodes)]
        else:
            self.parts = [regression(family, solution, self.nodes, random) for _ in range(self.nodes)]
        self.shift = sum(part(solution) for part in self.parts) / self.nodes
        self.units = 10 ** random.uniform(-1, 1, self.dim) if variant == "raw" else 1.0
        self.solution, self.start = solution / self.units, np.zeros(self.dim)
        if variant in START_ERRORS:
            self.start = solution + START_ERRORS[variant] * random.normal(size=self.dim)

    def gradient(self, rank, x):
        return self.units * (self.parts[rank](self.units * x) - self.shift)

    def pooled_gradient(self, x):
        return sum(self.gradient(rank, x) for rank in range(self.nodes)) / self.nodes

    def error(self, x):
        return np.linalg.norm(self.units * (x - self.solution)) / np.linalg.norm(self.units * self.solution)


def run_swarm(problem, seed):
    """Return the verdict, the error, and the calls of the busiest node."""
    calls, results = [0] * problem.nodes, []
    layer = ffi.new("p2p_layer *", {"name": (name := ffi.new("char[]", b"x")), "rows": problem.dim, "cols": 1})

    @ffi.callback("p2p_status(void *, p2p_view, const size_t *, size_t, p2p_vec)", error=lib.P2P_EUSER)
    def gradient(user, x, _rows, _count, g):
        rank = int(ffi.cast("size_t", user))
        calls[rank] += 1
        array_of(g)[:] = problem.gradient(rank, array_of(x))
        return lib.P2P_OK

    @ffi.callback("p2p_status(void *, p2p_vec)", error=lib.P2P_EUSER)
    def start(_user, x):
        array_of(x)[:] = problem.start
        return lib.P2P_OK

    @ffi.callback("p2p_status(void *, size_t, p2p_problem **)", error=lib.P2P_EUSER)
    def problem_of(_user, rank, out):
        table = sized("p2p_problem_definition", layers=layer, layer_count=1, gradient=gradient, start=start)
        return lib.p2p_problem_new_custom(out, table, ffi.cast("void *", rank), lib.P2P_F64)

    @ffi.callback("void(void *, p2p_report *)")
    def on_report(_user, report):
        if report.end != lib.P2P_END_NONE and report.rank == 0:
            results.extend([verdict_of(report.verdict, report.diagnostics), problem.error(array_of(report.x))])

    swarm = p2popt.Swarm(problem.nodes, seed=seed, rounds=ROUNDS, tolerance="auto")
    config = sized("p2p_node_config", swarm=swarm.handle, on_report=on_report)
    with np.errstate(all="ignore"):  # trial points may overflow
        check(lib.p2p_swarm_run(config, f"sim:compute={GRADIENT_SECONDS}".encode(), problem_of, ffi.NULL))
    del name
    return *results, max(calls)


def lbfgsb_calls(problem, error):
    """Return the pooled gradients that L-BFGS-B needs to reach this error, or infinity.

    Its line search gets f - f* by quadrature of the gradient from the solution, which is not charged. Unlike f itself,
    that value has no rounding floor, so L-BFGS-B can reach any error.
    """
    errors = []

    def evaluate(x):
        errors.append(problem.error(x))
        if errors[-1] <= error:
            raise StopIteration
        g, step = problem.pooled_gradient(x), x - problem.solution
        if errors[-1] < 1e-3:
            return g @ step / 2, g
        points = zip(*np.polynomial.legendre.leggauss(3))
        return sum(w / 2 * problem.pooled_gradient(x + (t - 1) / 2 * step) @ step for t, w in points), g

    try:
        options = {"ftol": 0, "gtol": 0, "maxiter": ROUNDS, "maxfun": ROUNDS}
        optimize.minimize(evaluate, problem.start, jac=True, method="L-BFGS-B", options=options)
    except StopIteration:
        return len(errors)
    return np.inf


def measure(name, seed):
    """Return the measurements for one problem. One gradient on the pooled data costs as much as one on every node."""
    problem = Problem(name, seed)
    verdict, error, calls = run_swarm(problem, seed)
    if not verdict.success:
        raise SystemExit(f"{name}: {verdict}")
    reference, time = lbfgsb_calls(problem, max(error, LEAST_ERROR)), verdict.seconds / GRADIENT_SECONDS
    return {
        "error": error,
        "rounds": verdict.rounds,
        "calls": calls,
        "L-BFGS-B": reference,
        "calls / L-BFGS-B": calls / reference,
        "time / own work": time / calls,
        "time / L-BFGS-B": time / (problem.nodes * reference),
    }


def print_summary(figures):
    for label, least in ("all problems", 0), ("more than ten times the calls of L-BFGS-B", 10):
        if calls := [row["calls"] for row in figures.values() if row["calls / L-BFGS-B"] > least]:
            print(f"\ngeometric mean of the calls, {label} ({len(calls)}): {statistics.geometric_mean(calls):.0f}")


if __name__ == "__main__":
    formats = ".0e", "d", "d", ".0f", ".1f", ".2f", ".2f"
    problem_table.run("calls", __doc__, PROBLEMS, measure, formats, print_summary)
