"""Descent attempts, in which the root of the convergence checks runs L-BFGS while the rounds are slow."""

import re

import numpy as np
import pytest

import p2popt

optimize = pytest.importorskip("scipy.optimize")
sparse = pytest.importorskip("scipy.sparse")

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")

NODES = 4

# ---- problems on which gossip stalls. Each returns one function per node, which gives the value and the gradient.


def transport(random, dim=300):
    """The semi-dual of entropic optimal transport. A target far from all sources has a slope but no curvature."""
    targets, sources = random.random((dim, 2)), random.beta(2, 3, (160, 2))

    def part(v, cost):
        z = v - cost
        top = z.max(1, keepdims=True)
        e = np.exp(np.maximum(z - top, -60))
        total = e.sum(1)
        return np.mean(np.log(total) + top[:, 0]) - v.mean(), (1 / total) @ e / len(cost) - 1 / dim

    regions = np.array_split(sources[np.argsort(sources[:, 0])], NODES)
    costs = [((own[:, None] - targets) ** 2).sum(2) / 0.004 for own in regions]
    return [lambda v, cost=cost: part(v, cost) for cost in costs], np.zeros(dim)


def pca(random, dim=600, rank=4):
    """The best low-rank fit X X' to a covariance. The local terms are not convex at the solution."""

    def draw_rows():
        rows = random.normal(size=(40, dim)) * (1 + np.arange(dim)) ** -0.2 + 0.3 * random.normal(size=dim)
        return rows / 40**0.5

    def part(x, rows):
        w = x.reshape(dim, rank)
        scores, gram = rows @ w, w.T @ w
        return (gram**2).sum() / 4 - (scores**2).sum() / 2, (w @ gram - rows.T @ scores).ravel()

    parts = [lambda x, rows=draw_rows(): part(x, rows) for _ in range(NODES)]
    return parts, 0.1 * random.normal(size=dim * rank)


def maxcut(random, vertices=400, rank=6):
    """The low-rank relaxation of MaxCut, which does not depend on the lengths of its rows."""
    ends = random.integers(0, vertices, (2, 5 * vertices))

    def part(x, edges):
        w = x.reshape(vertices, rank)
        length = np.linalg.norm(w, axis=1, keepdims=True)
        u = w / length
        g = edges @ u
        return (u * g).sum() / 2, ((g - u * (u * g).sum(1, keepdims=True)) / length).ravel()

    shares = np.array_split(np.argsort(ends[0], kind="stable"), NODES)
    halves = [sparse.csr_matrix((np.ones(k.size), ends[:, k]), (vertices, vertices)) for k in shares]
    return [lambda x, a=NODES * (a + a.T): part(x, a) for a in halves], random.normal(size=vertices * rank)


def lbfgsb_values(parts, start):
    """Return the best value of the pooled function after each call of L-BFGS-B."""
    values = []

    def pooled(x):
        value, gradient = (np.mean(terms, axis=0) for terms in zip(*(part(x) for part in parts)))
        values.append(value)
        return value, gradient

    optimize.minimize(pooled, start, jac=True, method="L-BFGS-B", options={"ftol": 0, "gtol": 0, "maxfun": 3000})
    return np.fmin.accumulate(values)


@pytest.mark.parametrize("problem, calls_max", [(transport, 6400), (pca, 540), (maxcut, 4360)])
@pytest.mark.parametrize("method", ["acold", "auto"])
def test_a_stalling_problem_is_solved(problem, calls_max, method):
    """The limits are 100, 20 and 20 times the calls of L-BFGS-B. Any local minimum is accepted."""
    parts, start = problem(np.random.default_rng(1))
    with np.errstate(all="ignore"):
        gradients = [lambda x, part=part: part(x)[1] for part in parts]
        result = p2popt.minimize(None, start, jac=gradients, method=method, rounds=3000)
    assert result.success and (result.verdict.diagnostics.lbfgs_restart or method == "auto")
    assert result.njev < calls_max
    whole, rest = lbfgsb_values(parts, start), lbfgsb_values(parts, result.x)
    assert rest[0] - rest[-1] < 1e-8 * (whole[0] - whole[-1])


def test_the_rounds_solve_a_saturated_problem():
    parts, start = transport(np.random.default_rng(2))
    gradients = [lambda x, part=part: part(x)[1] for part in parts]
    assert p2popt.minimize(None, start, jac=gradients, second_order="no", rounds=2000).success


# ---- a dense quadratic, which is too large for a Newton attempt or a Hessian within these runs

DIM = 600
RANDOM = np.random.default_rng(0)
SPECTRUM = RANDOM.permutation(np.geomspace(4e-4, 1, DIM // 2 + 1))
BEST, PULLS = RANDOM.normal(size=DIM), RANDOM.normal(size=(NODES, DIM))
PULLS -= PULLS.mean(0)


def hessian_times(v):
    return np.fft.irfft(SPECTRUM * np.fft.rfft(v), DIM)


def excess(x):
    return (x - BEST) @ hessian_times(x - BEST) / 2


GRADIENTS = [lambda x, pull=pull: hessian_times(x - BEST) + pull for pull in PULLS]


def minimize(fun=None, **settings):
    return p2popt.minimize(fun, np.zeros(DIM), jac=GRADIENTS, **{"method": "acold", "rounds": 6000} | settings)


def trips_in(caplog):
    return sum(map(int, re.findall(r"a leg of the descent attempt ends after (\d+) trips", caplog.text)))


@pytest.mark.parametrize("method", ["acold", "cold", "dyna-cold"])
def test_the_rounds_rest_and_the_sums_are_compressed(method, caplog):
    """A trip takes four rounds, and an exact sum would have 8 bytes per entry, as have the 40 probes for a valley."""
    caplog.set_level("DEBUG", "p2popt")
    results = simulate(method=method).run(fit)
    assert_solved(results)
    trips = trips_in(caplog)
    assert trips > 100
    for verdict, _, rounds in results:
        assert len(set(rounds)) < verdict.rounds - 2.5 * trips
        assert verdict.bytes_sent < DIM * (7 * trips + 40 * 2 * 8)


def test_second_order_no_turns_the_attempts_off(caplog):
    caplog.set_level("DEBUG", "p2popt")
    assert not minimize(second_order="no", rounds=600).verdict.diagnostics.lbfgs_restart and trips_in(caplog) == 0


def test_fast_rounds_need_no_attempt():
    result = p2popt.minimize(None, np.zeros(DIM), jac=[lambda x, pull=pull: x - BEST + pull for pull in PULLS])
    assert result.success and not result.verdict.diagnostics.lbfgs_restart


@pytest.mark.parametrize("penalty, lower", [(0, -1.5), (1e-4, -np.inf), (1e-4, -1.5)])
def test_an_attempt_respects_bounds_and_the_l1_penalty(penalty, lower):
    """The linear terms plant a solution with entries at 0 and on the bound."""
    best = np.maximum(BEST * (abs(BEST) > 0.1), lower)
    slope = -penalty * np.sign(best) + 1e-4 * (best == lower)

    def gradient(x, pull):
        assert x.min() >= lower
        return hessian_times(x - best) + slope + pull / 100

    settings = {"set": f"l1:lambda={penalty}" if penalty else None, "bounds": optimize.Bounds(lower, np.inf)}
    gradients = [lambda x, pull=pull: gradient(x, pull) for pull in PULLS]
    result = p2popt.minimize(None, np.zeros(DIM), jac=gradients, rounds=6000, **settings)
    assert result.success and result.verdict.diagnostics.lbfgs_restart
    assert abs(result.x - best).max() < 1e-4


def test_a_leg_must_not_raise_the_objective(caplog):
    """The objective has a cliff around the solution, of which the gradients show nothing."""
    caplog.set_level("DEBUG", "p2popt")

    def objectives(height):
        return [lambda x, pull=pull: excess(x) + pull @ x + height * (excess(x) < 0.01) for pull in PULLS]

    assert minimize(objectives(0)).success and "raised the objective" not in caplog.text
    minimize(objectives(100), rounds=400)
    assert "raised the objective" in caplog.text


# ---- faults in an application-driven loop


def simulate(**settings):
    usual = {"method": "acold", "tolerance": "auto", "rounds": 6000}
    return p2popt.simulate(NODES, latency=0.02, compute=0.02, **usual | settings)


def fit(swarm, rank, acts_in=None, action=None, state=None, best=BEST):
    """Return the verdict, the result and the round of each gradient, or None if the action returns True."""
    x, g, rounds = np.zeros(DIM), np.zeros(DIM), []
    with p2popt.Node(swarm, x, g, state=state) as node:
        while node.next():
            if action is not None and node.round >= acts_in:
                if action(node):
                    return node.suspend()
                action = None
            rounds.append(node.round)
            g[:] = hessian_times(x - best) + PULLS[rank]
    return node.verdict, x, rounds


def assert_solved(results, best=BEST):
    for verdict, x, _ in results:
        assert verdict.success and verdict.diagnostics.lbfgs_restart and abs(x - best).max() < 1e-4


@pytest.fixture(scope="module")
def trips():
    """The rounds of the trips, each of which follows a round without a gradient."""
    rounds = np.unique(simulate().run(fit)[0][2])
    return rounds[1:][np.diff(rounds) > 1]


@pytest.mark.parametrize("victim, pause", [(0, 2), (0, 20), (1, 2), (2, 20)])
def test_a_node_may_restart_during_a_leg(victim, pause, trips):
    """Node 0 is the root, node 1 an inner node of its tree, and node 2 a leaf."""
    simulation = simulate()

    def work(swarm, rank):
        if rank == victim:
            assert fit(swarm, rank, trips[50], lambda node: True) is None
            simulation.sleep(pause)
        return fit(swarm, rank)

    assert_solved(simulation.run(work))


def test_a_straggler_may_be_skipped_during_a_leg(trips):
    simulation = simulate(straggler_timeout="100ms")
    assert_solved(
        simulation.run(lambda swarm, rank: fit(swarm, rank, trips[20 * rank], lambda _: simulation.sleep(1)))
    )


def test_a_run_resumes_from_a_checkpoint_during_a_leg(trips):
    states = {}

    def save(swarm, rank):
        def save_and_stop(node):
            states[rank] = node.state()
            node.stop()

        fit(swarm, rank, trips[50], save_and_stop)

    simulate().run(save)
    assert_solved(simulate().run(lambda swarm, rank: fit(swarm, rank, state=states[rank])))


def test_new_data_during_a_leg_are_fitted(trips):
    def work(swarm, rank):
        best = BEST.copy()
        return fit(swarm, rank, trips[50], lambda node: np.copyto(best, BEST + 1), best=best)

    assert_solved(simulate().run(work), BEST + 1)


def test_a_stopped_run_returns_its_best_checked_point(trips):
    """The stops fall into the first three legs. All nodes must return the same point, which improves with each leg."""
    values = []
    for stop in trips[[10, 45, 90]]:
        points = [x for _, x, _ in simulate().run(lambda swarm, rank: fit(swarm, rank, stop, p2popt.Node.stop))]
        assert all(np.array_equal(x, points[0]) for x in points)
        values.append(excess(points[0]))
    assert excess(np.zeros(DIM)) > values[0] > values[1] > values[2]


def fit_far_from_zero(stops_in=np.inf, restarts_in=np.inf, **settings):
    """Fit a robust loss near 1e5 in single precision, where the descent test accepts large increases.

    Return each node's verdict, result and loss. In round `restarts_in`, node 2 restarts with other data,
    and from another point, so that its first gradient does not show them.
    """
    dim, random = 150, np.random.default_rng(2)
    rows = np.linalg.qr(random.normal(size=(dim, dim)))[0] * np.geomspace(0.1, 10, dim)[:, None]
    best = 1e5 + 5 * random.normal(size=dim)
    simulation = simulate(**settings)

    def work(swarm, rank, has_restarted=False):
        x, g = np.full(dim, 1e5 + has_restarted, np.float32), np.zeros(dim, np.float32)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                z = rows @ (x - best)
                g[:] = rows.T @ (z / np.hypot(1, z)) + PULLS[rank, :dim] / (5 if has_restarted else 10)
                if node.round >= stops_in:
                    node.stop()
                if rank == 2 and node.round >= restarts_in and not has_restarted:
                    node.suspend()
                    break
            else:
                return node.verdict, x, (np.hypot(1, rows @ (x - best)) - 1).sum()
        simulation.sleep(0.5)
        return work(swarm, rank, True)

    return simulation.run(work)


@pytest.mark.parametrize("end", [{"stops_in": 450}, {"rounds": 500}])
def test_an_unconverged_run_keeps_the_gain_of_its_legs(end):
    """A leg lowers the loss to about 5, and the points that follow raise it above 1e5."""
    results = fit_far_from_zero(**end)
    for verdict, x, loss in results:
        assert verdict.diagnostics.lbfgs_restart and not verdict.success
        assert loss < 50 and np.array_equal(x, results[0][1])
        assert not verdict.optimality > 1e-3  # the residual of the later points


def test_the_best_point_is_forgotten_if_a_node_returns_with_other_data():
    outdated = fit_far_from_zero(stops_in=360)[0][1]
    for _, x, _ in fit_far_from_zero(stops_in=360, restarts_in=330):
        assert not np.array_equal(x, outdated)


def serve(best_at, last_round):
    """Run in continuous mode, and return the verdict, the last point and the rounds without a gradient of one node."""

    def work(swarm, rank):
        x, g, rounds = np.zeros(DIM), np.zeros(DIM), set()
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                rounds.add(node.round)
                g[:] = hessian_times(x - best_at(node.round)) + PULLS[rank]
                if node.round >= last_round:
                    node.stop()
        return node.verdict, x, max(rounds) + 1 - len(rounds)

    return simulate(rounds="unlimited").run(work)[0]


def test_attempts_follow_a_change_in_continuous_mode():
    verdict, x, _ = serve(lambda round_: BEST if round_ < 1500 else -BEST, 3500)
    assert verdict.diagnostics.lbfgs_restart and abs(x + BEST).max() < 1e-4


def test_drifting_data_are_left_to_the_rounds(caplog):
    caplog.set_level("DEBUG", "p2popt")
    _, _, idle_rounds = serve(lambda round_: BEST * np.cos(max(round_ - 20, 0) / 50), 1000)
    assert "the gradient at the checked point has changed" in caplog.text
    assert idle_rounds < 100


def test_the_objective_of_a_loop_includes_the_penalty():
    """The application supplies only its loss, which an attempt may raise in order to lower the penalty."""

    def work(swarm, rank):
        x, g = np.zeros(2), np.zeros(2)
        with p2popt.Node(swarm, x, g, set="l1:lambda=1") as node:
            while node.next():
                g[:] = x - 3
                node._give_loss(g @ g / 2)
        return node.verdict.objective

    assert simulate().run(work) == pytest.approx([5] * NODES)


# ---- unbounded problems


@pytest.mark.parametrize("seed", [129, 145, 147, 150])
def test_an_attempt_does_not_hide_a_ray(seed):
    """f falls without bound along the null space of B. Without the guards against rays, these seeds succeed.

    The problem is padded, because a small one would get a dense Hessian instead of an attempt.
    """
    random = np.random.default_rng(seed)
    dim = int(random.choice([4, 12, 30]))
    pull = random.normal(size=dim).astype(np.float32)
    B = (random.normal(size=(dim - 1, dim)) * 10 ** random.uniform(-1, 1, dim)).astype(np.float32)
    b = (0.03 * random.normal(size=dim) + B.T @ random.normal(size=dim - 1)).astype(np.float32)

    def gradient(x, sign):
        product = B @ x[:dim].astype(np.float32)
        return np.r_[B.T @ (product + np.tanh(product)) - b + sign * pull, x[dim:]]

    sites = [lambda x, sign=sign: gradient(x, sign) for sign in (1, -1)]
    result = p2popt.minimize(None, np.zeros(130), jac=sites, dtype="f32", rounds=1500)
    assert result.verdict.diagnostics.lbfgs_restart and not result.success
