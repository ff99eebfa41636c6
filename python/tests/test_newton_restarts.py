"""Newton restart points for variational inequalities and constrained problems, and the verdicts that use them.

In a Newton "attempt", the root of the convergence checks takes Newton steps with the summed Jacobian. If they
converge, all nodes restart from the result.
"""

import logging
import os
import pathlib
import runpy
import signal
import subprocess

import numpy as np
import processes
import pytest
from numpy.testing import assert_allclose

import p2popt

optimize = pytest.importorskip("scipy.optimize")
sparse = pytest.importorskip("scipy.sparse")

MASSES = np.array([1, 1, 1, 1000.0])
FORCES = 9.81 * np.cumsum(MASSES[::-1])[::-1]


def contact(rank):
    """Return the operator of one contact in a stack of MASSES. At rest, each contact carries the weight above it."""
    gaps = np.eye(4) - np.eye(4, k=-1)
    return lambda x: np.eye(4)[rank] * (gaps @ (x @ gaps / MASSES - 9.81))


def solve_stack(operators=None, **keywords):
    operators = operators or [contact(rank) for rank in range(4)]
    return p2popt.solve_vi(operators, np.zeros(4), bounds=[(0, None)], **keywords)


def assert_solved(result, expected):
    assert result.success, result.message
    assert_allclose(result.x, expected, rtol=1e-5, atol=1e-8)


def test_a_stiff_contact_problem_is_solved():
    result = solve_stack(rounds=1000)
    assert_solved(result, FORCES)
    assert result.verdict.diagnostics.newton_restart


def test_zeros_in_a_newton_point_cost_no_rounds():
    """Two equations contain only the first two variables, so their zeros must be exact."""
    rng = np.random.default_rng(0)
    coupling = np.triu(rng.uniform(1, 2, (6, 6)))
    matrix = np.block([[0 * coupling, coupling], [-coupling.T, 0 * coupling]])

    def rounds_to(solution):
        result = p2popt.solve_vi([lambda x: matrix @ x - matrix @ solution] * 2, np.zeros(12))
        assert_solved(result, solution)
        return result.nit

    positive = rng.uniform(1, 2, 12)
    assert rounds_to(np.r_[0, 0, positive[2:]]) < 1.2 * rounds_to(positive)


def test_an_operator_that_is_flat_at_the_start_is_solved():
    """At first, all residuals of this Huber regression exceed the threshold. At the solution, none does."""
    rng = np.random.default_rng(0)
    rows = np.c_[rng.normal(5, 1, size=(80, 2)), np.ones(80)]
    labels = rows @ [1, 2, 20] + rng.uniform(-0.3, 0.3, 80)
    operators = [lambda w, a=rows[i::4], b=labels[i::4]: a.T @ np.clip(a @ w - b, -1, 1) for i in range(4)]
    assert_solved(p2popt.solve_vi(operators, np.zeros(3), rounds=1000), np.linalg.lstsq(rows, labels, None)[0])


@pytest.mark.parametrize("ridge, others", [(1e-6, 0), (0, 1)])
def test_an_operator_may_be_partly_or_nearly_flat_at_the_start(ridge, others):
    rows = np.c_[np.random.default_rng(0).normal(5, 1, size=(80, 2)), np.ones(80)]
    exact = np.r_[1, 2, 20, np.ones(others)]

    def operator(w):
        return np.r_[rows.T @ np.clip(rows @ (w - exact)[:3], -1, 1), (w - exact)[3:]] + ridge * (w - exact)

    assert_solved(p2popt.solve_vi([operator] * 2, 0 * exact, rounds=600), exact)


def project_on_total(total, **keywords):
    """Project (-1, -2, 3) onto the set with x >= 0 and x[0] + x[1] = total, which is empty if the total
    is negative.
    """
    jac = [lambda x, c=np.array([-1.0, -2, 3]) + i - 1.5: x - c for i in range(4)]
    balance = optimize.LinearConstraint([[1, 1, 0]], total, total)
    return p2popt.minimize(
        None, np.zeros(3), jac=jac, bounds=[(0, None)], constraints=balance, rounds=600, **keywords
    )


@pytest.mark.parametrize("second_order", ["auto", "no"])
@pytest.mark.parametrize("sign", [1, -1])
def test_a_right_hand_side_may_be_zero_up_to_rounding(sign, second_order):
    assert_solved(project_on_total(sign * (0.1 + 0.2 - 0.3), second_order=second_order), [0, 0, 3])


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_a_small_infeasibility_is_no_rounding_error():
    assert not project_on_total(-1e-9).success


def least_squares(dim, independence, nodes=2):
    """Returns the gradients and the solution. Column 1 differs from column 0 by the fraction `independence`."""
    rows = np.random.default_rng(0).normal(size=(20 * dim, dim))
    rows[:, 1] = (1 - independence) * rows[:, 0] + independence * rows[:, 1]
    rows *= np.resize([1, 2, 3, 5, 8], dim)
    exact = np.r_[-1, np.linspace(2, 5, dim - 1)]
    return [lambda w, h=rows[i::nodes].T @ rows[i::nodes]: h @ (w - exact) for i in range(nodes)], exact


def fit(dim, independence, start=None, **keywords):
    """Solve least_squares as a variational inequality, by adding an inactive constraint. Also return the exact
    solution.
    """
    jac, exact = least_squares(dim, independence, nodes=4)
    inactive = optimize.LinearConstraint(np.ones((1, dim)), -np.inf, 1000)
    start = np.zeros(dim) if start is None else start
    return p2popt.minimize(None, start, jac=jac, constraints=inactive, rounds=3000, **keywords), exact


@pytest.mark.parametrize("dim", [5, 200])
def test_a_flat_direction_causes_no_false_success(dim):
    assert_solved(*fit(dim, 1e-4))


def solve_in_loop(operators, start, state=None):
    """Returns x, the verdict, and the final states of all nodes."""

    def work(swarm, rank):
        x, f = start.copy(), np.zeros_like(start)
        with p2popt.Node(swarm, x, f, kind="variational inequality", state=state and state[rank]) as node:
            while node.next():
                f[:] = operators[rank](x)
            return x, node.verdict, node.state()

    points, verdicts, states = zip(*p2popt.simulate(len(operators), rounds=1000, tolerance="auto").run(work))
    return points[0], verdicts[0], states


@pytest.mark.parametrize("dim, independence, dtype", [(5, 3e-3, "f4"), (140, 3e-3, "f4"), (140, 3e-6, "f8")])
def test_newton_steps_follow_a_flat_direction_near_rounding_level(dim, independence, dtype):
    operators, exact = least_squares(dim, independence)
    x, verdict, _ = solve_in_loop(operators, np.zeros(dim, dtype))
    assert verdict.outcome == "converged"
    assert_allclose(x, exact, atol=0.1)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_the_result_of_a_failed_run_is_not_trusted_on_resuming():
    """The first problem has no solution. That of the second lies along a flat direction from where the first ended."""
    end, verdict, state = solve_in_loop([lambda x: [-1, 1]] * 2, np.zeros(2))
    assert verdict.diagnostics.suspect_entries
    hessian = 1 + 1e-9 * np.eye(2)
    x, verdict, _ = solve_in_loop([lambda x: hessian @ (x - 2 * end) / end[0]] * 2, np.zeros(2), state=state)
    assert verdict.outcome == "converged"
    assert_allclose(x, 2 * end, rtol=1e-3)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_a_failed_attempt_allows_no_success(caplog):
    """With a column of Unix times, the residual meets the tolerance at the slope 1e-8 instead of 0.006."""
    times = 10 * np.arange(200.0)
    X, y = np.vander(1.7e9 + times, 2), 20 + 0.006 * times + np.sin(1.7e9 + times)
    jac = [lambda w, a=X[i::2], b=y[i::2]: a.T @ (a @ w - b) for i in range(2)]
    rising = optimize.LinearConstraint([1, 0], 0, np.inf)
    assert not p2popt.minimize(None, [0, 0], jac=jac, constraints=rising, rounds=1000).success
    assert caplog.text.count("Newton test for a hidden error failed") == 1


def run_program(folder, c, A, b):
    """Minimise c'x subject to A x >= b and x >= 0, with row 0 as an equality. Return the command's exit status."""
    A, b = np.r_[A, -np.array(A[:1])], np.r_[b, -b[0]]
    matrix = np.block([[np.zeros((len(c), len(c))), -A.T], [A, np.zeros((len(b), len(b)))]])
    np.savetxt(folder / "lp.csv", np.c_[matrix, np.r_[c, -b]], "%.10g", ",")
    words = (
        "run --transport sim -n 2 --data lp.csv --problem affine-game:set=orthant --dtype f32 --rounds 4000 -o out"
    )
    return subprocess.run([os.environ["BUILDDIR"] + "/p2popt", *words.split()], cwd=folder).returncode


INFEASIBLE = (
    [2, 4, 2, -2],
    [[1, 3, 0, -1], [0] * 4, [0, 1, -3, 0], [3, -3, -1, -3], [0, 0, -3, 0]],
    [-1, 0, -4, 1, -1],
)
UNBOUNDED = [3, 3, 0, -3], [[3, 0, 1, -3], [0, -1, 1, 0]], [-3, -2]


@pytest.mark.parametrize("program", [INFEASIBLE, UNBOUNDED])
def test_single_precision_solves_only_programs_with_a_solution(program, tmp_path):
    assert run_program(tmp_path, *program) == 1


def test_huge_multipliers_excuse_no_residual(tmp_path):
    c, A = [1, -0.1, -10, 0], [[0.02, 0, 3, 0], [-0.2, -10, 0, 0], [-2, 100, -200, 0], [0, 2000, 0, 0]]
    assert run_program(tmp_path, c, A, [1000, -40000, 1000, 0]) == 0
    assert_allclose(np.load(tmp_path / "out/solution.npy").ravel()[:4] @ c, -11200 / 3, rtol=1e-4)


@pytest.mark.parametrize("dtype, accuracy", [("f64", 1e-12), ("f32", 1e-5)])
@pytest.mark.parametrize("diagonal, settings", [(3, {}), (3, {"second_order": "no"}), (12, {})])
def test_a_solution_may_decay_to_zero(diagonal, settings, dtype, accuracy):
    matrix, source = diagonal * np.eye(60) - np.eye(60, k=1) - np.eye(60, k=-1), np.eye(60)[0]
    operators = [lambda x: matrix @ x - source] * 3
    result = p2popt.solve_vi(operators, np.zeros(60), rounds=800, dtype=dtype, **settings)
    assert result.verdict.outcome == "converged"
    assert_allclose(result.x, np.linalg.solve(matrix, source), rtol=1e-5, atol=accuracy)


def test_a_built_in_game_may_decay_to_zero(tmp_path):
    matrix, source = 3 * np.eye(60) - np.eye(60, k=1) - np.eye(60, k=-1), np.eye(60)[0]
    np.savetxt(tmp_path / "game.csv", np.c_[matrix, -source], "%g", ",")
    words = "run --transport sim -n 3 --data game.csv --problem affine-game --rounds 600 -o out"
    subprocess.run([os.environ["BUILDDIR"] + "/p2popt", *words.split()], cwd=tmp_path, check=True)
    assert_allclose(np.load(tmp_path / "out/solution.npy").ravel(), np.linalg.solve(matrix, source), atol=1e-7)


@pytest.mark.parametrize("dtype, accuracy", [("f64", 1e-6), ("f32", 1e-3)])
def test_predictive_control_may_have_a_long_horizon(dtype, accuracy):
    """Steers a double integrator to 0 with bounded inputs. x holds all states, followed by all inputs."""
    steps, A, B = 160, np.array([[1, 0.1], [0, 1]]), np.array([[0.005], [0.1]])
    of_states, of_inputs = np.eye(2 * steps) - np.kron(np.eye(steps, k=-1), A), np.kron(np.eye(steps), B)
    right = np.r_[A @ [3, 0], np.zeros(2 * steps - 2)]
    weights = np.r_[np.tile([1, 0.1], steps), np.full(steps, 0.01)]
    owner = np.r_[np.repeat(np.arange(steps), 2), np.arange(steps)] * 3 // steps
    result = p2popt.minimize(
        None,
        np.zeros(3 * steps),
        jac=[lambda x, w=weights * (owner == rank): w * x for rank in range(3)],
        bounds=[(None, None)] * (2 * steps) + [(-1, 1)] * steps,
        constraints=optimize.LinearConstraint(sparse.csr_matrix(np.c_[of_states, -of_inputs]), right, right),
        rounds=1000,
        dtype=dtype,
    )
    # The reference eliminates the states, and solves a bounded least-squares problem in the inputs.
    free = np.r_[np.linalg.solve(of_states, right), np.zeros(steps)]
    gain, root = np.r_[np.linalg.solve(of_states, of_inputs), np.eye(steps)], np.sqrt(weights)
    inputs = optimize.lsq_linear(root[:, None] * gain, -root * free, (-1, 1), "bvls", 1e-14, max_iter=10000).x
    assert result.success
    assert_allclose(result.x, free + gain @ inputs, atol=accuracy)


def test_a_loose_tolerance_saves_rounds():
    operators, _ = least_squares(140, 1)
    loose, default = (p2popt.solve_vi(operators, np.zeros(140), tol=tol) for tol in (1e-2, None))
    assert loose.success and loose.nit < default.nit


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_a_verdict_that_is_withheld_at_the_round_limit_is_explained(caplog):
    """The round limit is just enough to meet the tolerance on the residual, but not to test for a hidden error."""
    operators, _ = least_squares(140, 1e-4)
    rounds = p2popt.solve_vi(operators, np.zeros(140), second_order="no").nit + 10
    assert not p2popt.solve_vi(operators, np.zeros(140), rounds=rounds).success
    assert caplog.text.count("too few rounds may remain") == 1


def test_a_first_order_verdict_says_that_it_rests_on_the_residual():
    result, exact = fit(5, 1e-4, second_order="no")
    assert "not an error bound" in result.message and not result.verdict.diagnostics.newton_restart
    assert_solved(fit(5, 1e-4, start=result.x)[0], exact)


def test_an_easy_problem_needs_no_jacobian():
    result, exact = fit(200, 1)
    assert_solved(result, exact)
    assert not result.verdict.diagnostics.newton_restart


def test_steady_convergence_needs_a_jacobian_only_if_the_rounds_would_run_out():
    rng = np.random.default_rng(0)
    coupling, exact = rng.normal(size=(300, 300)), rng.normal(size=300)
    matrix = 8 * np.eye(300) + coupling - coupling.T

    def solve(**settings):
        result = p2popt.solve_vi([lambda x: matrix @ (x - exact)] * 2, np.zeros(300), **settings)
        assert_solved(result, exact)
        return result

    unlimited = solve()
    assert not unlimited.verdict.diagnostics.newton_restart
    assert solve(rounds=unlimited.nit * 3 // 4).verdict.diagnostics.newton_restart


def test_newton_steps_avoid_a_saddle_point():
    rng = np.random.default_rng(0)
    basis = np.linalg.qr(rng.normal(size=(8, 8)))[0]
    hessian = basis * np.r_[np.geomspace(1, 0.1, 7), -0.01] @ basis.T
    saddle = 0.1 * rng.normal(size=8)
    result = p2popt.solve_vi([lambda x: hessian @ (x - saddle)] * 2, np.zeros(8), bounds=[(-1, 1)], rounds=5000)
    free = abs(result.x) < 1
    assert result.success and np.linalg.eigvalsh(hessian[np.ix_(free, free)])[0] > 0


@pytest.mark.parametrize("value", [np.nan, np.inf])
def test_a_trial_point_may_have_no_finite_operator(value):
    """The iterates are still far below half of the solution when the first Newton step gets there."""
    failures = [value]

    def operator(x):
        return np.full(4, failures.pop()) if failures and x[3] > FORCES[3] / 2 else contact(3)(x)

    assert_solved(solve_stack([contact(0), contact(1), contact(2), operator], rounds=1000), FORCES)
    assert not failures


def solve_on_socket(swarm, dies):
    """If `dies` is set, the node kills itself at the first probe for a Jacobian.

    Only those probes differ from the previous point in exactly two entries.
    """
    previous = np.zeros(4)

    def operator(x):
        if dies and x.all() and previous.all() and np.count_nonzero(x != previous) == 2:
            os.kill(os.getpid(), signal.SIGKILL)
        previous[:] = x
        return contact(swarm.rank)(x)

    return solve_stack(operator, swarm=swarm)


def test_real_nodes_converge_if_the_root_is_killed_during_an_attempt():
    swarm = processes.local_swarm(4)
    with processes.started(lambda own: solve_on_socket(own, own.rank == 0), swarm) as (root, *others):
        root.join(processes.PATIENCE)
        assert root.exitcode == -signal.SIGKILL
        with processes.Process(solve_on_socket, swarm.replace(rank=0), False) as restarted:
            for node in restarted, *others:
                assert_solved(node.result(), FORCES)


@pytest.fixture
def node_files(tmp_path, monkeypatch):
    """The configuration file and the secret key of each of three nodes."""
    monkeypatch.setenv("PATH", os.environ["BUILDDIR"], prepend=":")
    folder = tmp_path / "grid"
    p2popt.init(folder, nodes=3, host="127.0.0.1", port_base=5600)
    text = (folder / "swarm.yaml").read_text()
    for rank, port in enumerate(processes.free_ports(3)):
        text = text.replace(f':{5600 + rank}"', f':{port}"')
    (folder / "swarm.yaml").write_text(text)
    return [(folder / "swarm.yaml", folder / f"node-{rank}.cert_secret") for rank in range(3)]


def test_a_requested_jacobian_may_be_twice_as_long_as_any_other_message(node_files):
    exact = 2 + np.cos(np.arange(128))
    operator = lambda x: x - exact + 1e5 * np.mean(x - exact)
    solve = lambda rank: p2popt.solve_vi(operator, np.zeros(128), swarm=p2popt.Swarm.read(*node_files[rank]))
    node = lambda rank: processes.Process(solve, rank)
    with node(0) as first, node(1) as second, node(2) as third:
        for result in first.result(), second.result(), third.result():
            assert_solved(result, exact)
            assert result.verdict.diagnostics.newton_restart


def spring_regions(dim):
    """Returns the stiffness matrix and the load of each third of a chain, which is too long for first-order methods."""
    rng = np.random.default_rng(0)
    edges = sparse.diags(rng.uniform(0.7, 1.4, dim - 1)) @ sparse.diags([-1, 1], [0, 1], (dim - 1, dim), "csr")
    matrices = [edges[own].T @ edges[own] + 1e-6 * sparse.eye(dim) for own in np.array_split(range(dim - 1), 3)]
    return [(matrix, matrix @ rng.uniform(1, 3, dim)) for matrix in matrices]


@pytest.mark.parametrize("game", [False, True])
def test_a_large_problem_is_solved_if_the_root_is_killed_during_an_attempt(game, node_files, caplog):
    regions = spring_regions(10_000)
    expected = sparse.linalg.spsolve(*map(sum, zip(*regions)))
    caplog.set_level(logging.DEBUG, "p2popt")

    def solve(rank, probes_left=np.inf):
        matrix, load = regions[rank]

        def operator(x):
            nonlocal probes_left
            probes_left -= "beginning a Newton attempt" in caplog.text
            if probes_left == 0:
                os.kill(os.getpid(), signal.SIGKILL)
            return matrix @ x - load

        keywords = {"x0": np.zeros_like(load), "swarm": p2popt.Swarm.read(*node_files[rank])}
        return p2popt.solve_vi(operator, **keywords) if game else p2popt.minimize(None, jac=operator, **keywords)

    with processes.Process(solve, 1) as second, processes.Process(solve, 2) as third:
        with processes.Process(solve, 0, 10) as root:
            root.join(processes.PATIENCE)
            assert root.exitcode == -signal.SIGKILL
        with processes.Process(solve, 0) as restarted:
            for result in restarted.result(), second.result(), third.result():
                assert result.success and result.verdict.diagnostics.newton_restart, result.message
                assert_allclose(result.x, expected, atol=1e-5)


def test_the_power_flow_example_agrees_with_scipy_over_tcp(node_files):
    grid = runpy.run_path(str(pathlib.Path(__file__).parents[2] / "examples" / "power_flow.py"))
    costs = [grid["cost_of"](region) for region in range(3)]
    expected = optimize.minimize(
        lambda x: sum(cost(x)[0] for cost in costs),
        np.zeros(39),
        jac=lambda x: sum(cost(x)[1] for cost in costs),
        bounds=grid["BOUNDS"],
        constraints=grid["CONSTRAINTS"],
        method="SLSQP",
    )
    assert np.isclose(abs(grid["FLOWS"] @ expected.x), grid["LIMITS"]).any()

    region = lambda rank: processes.Process(grid["main"], *node_files[rank])
    with region(0) as first, region(1) as second, region(2) as third:
        for result in first.result(), second.result(), third.result():
            assert result.success and result.nit < 1000  # a loose empirical limit; it takes about 140
            assert_allclose(result.x, expected.x, rtol=1e-3, atol=1e-4)


def solve_in_f32(operator, dim, **settings):
    """Solves a VI on two nodes whose mean operator is `operator`."""
    shares = [lambda z, weight=weight: weight * operator(z) for weight in (0.7, 1.3)]
    return p2popt.solve_vi(shares, np.zeros(dim), dtype="f32", **settings)


def test_a_saturating_operator_passes_the_test_of_its_flattest_direction():
    """Five equations leave three of eight directions to a weak Huber loss, whose slope saturates near the solution.
    A line through samples along such a direction has an intercept, although the operator vanishes at the solution."""
    rng = np.random.default_rng(4)
    B, centre = rng.normal(size=(5, 8)) * np.logspace(0, -1, 5)[:, None], rng.normal(3, 1, 8)
    C, y = rng.normal(size=(10, 8)), rng.normal(size=10) * 3

    def operator(z):
        return B.T @ (B @ (z - centre)) + 0.1 * C.T @ (0.1 * np.clip(C @ (z - centre) - y, -0.1, 0.1))

    result = solve_in_f32(operator, 8, rounds=4000)
    assert result.success
    np.testing.assert_allclose(result.x, optimize.root(operator, result.x.astype(float), method="lm").x, atol=1e-2)


def test_a_round_limit_during_the_test_of_a_newton_point_keeps_the_point():
    """The multipliers of a balanced transport problem are not unique, so the root samples their flat direction.
    Round 100 falls within these samples, when the rounds alone still have an error of about 10 %."""
    rng = np.random.default_rng(2)
    flows, costs = rng.integers(5, 30, 12), rng.integers(1, 6, 12)
    A = np.r_[np.kron(np.eye(3), np.ones(4)), np.kron(np.ones(3), np.eye(4))]  # three sources and four sinks
    b, bounds = A @ flows, [(0, None)] * 12 + [(None, None)] * 7
    result = solve_in_f32(lambda z: np.r_[costs + A.T @ z[12:], b - A @ z[:12]], 19, bounds=bounds, rounds=100)
    np.testing.assert_allclose(A @ result.x[:12], b, rtol=1e-4)
    assert costs @ result.x[:12] == pytest.approx(optimize.linprog(costs, A_eq=A, b_eq=b).fun, rel=1e-4)
