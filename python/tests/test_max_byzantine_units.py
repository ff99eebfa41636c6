"""With the setting max-byzantine, the units of a minimisation do not matter."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning", "ignore:the result excludes")

RANDOM = np.random.default_rng(1)
ROWS = np.c_[RANDOM.integers(2010, 2025, 400), RANDOM.normal(500, 100, 400), np.ones(400)]
SALES = 3 * (ROWS[:, 0] - 2000) + 0.1 * ROWS[:, 1] + RANDOM.normal(size=400)


def gradients(a=ROWS, y=SALES):
    return [lambda x, a=a[i::4], y=y[i::4]: a.T @ (a @ x - y) / 100 for i in range(4)]


def fit(a=ROWS, y=SALES):
    return np.linalg.lstsq(a, y, rcond=None)[0]


def minimize(jac, dim=3, **settings):
    return p2popt.minimize(None, np.zeros(dim), jac=jac, max_byzantine=1, options={"maxiter": 100}, **settings).x


@pytest.mark.parametrize("units, size", [(1, 1), ([1e-9, 1e6, 1], 1e9), ([1e5, 1e-8, 1e-3], 1e-9)])
def test_a_user_problem_may_use_any_units(units, size):
    assert minimize(gradients(ROWS * units, SALES * size)) * units / size == pytest.approx(fit(), rel=0.01)


def test_a_table_has_any_units():
    assert p2popt.fit(ROWS[:, :2], SALES, "least-squares", 4, max_byzantine=1).x == pytest.approx(fit(), rel=0.01)


def test_finite_differences_give_a_hessian():
    values = [lambda x, i=i: np.mean((ROWS[i::4] @ x - SALES[i::4]) ** 2) for i in range(4)]
    result = p2popt.minimize(values, np.zeros(3), max_byzantine=1, options={"maxiter": 100})
    assert result.x == pytest.approx(fit(), rel=0.01)


@pytest.mark.parametrize("lower", [None, 2.9])
def test_a_bound_holds_in_the_new_variables(lower):
    x = minimize(gradients(), bounds=[(lower, 2.9), (None, None), (None, None)])
    assert x[0] == 2.9 and x[1:] == pytest.approx(fit(ROWS[:, 1:], SALES - 2.9 * ROWS[:, 0]), rel=0.01)


def test_a_simplex_holds_in_the_new_variables():
    """The targets add up to 1.6. The excess comes off the flattest entries: 0.5 from the last and 0.1 from the
    second.
    """
    jac = [lambda x: [1e6, 1, 1e-3] * (x - [0.2, 0.9, 0.5])] * 4
    assert minimize(jac, set="simplex") == pytest.approx([0.2, 0.8, 0], abs=1e-4)


@pytest.mark.parametrize("column", [np.zeros(400), 2 * ROWS[:, 1], 1e4 * (np.arange(400) % 8 == 0)])
def test_a_column_may_be_empty_or_repeated_or_at_one_site(column):
    a, y = np.c_[ROWS, column], SALES + column / 1000
    assert np.std(a @ (minimize(gradients(a, y), 4) - fit(a, y))) < 0.1


@pytest.mark.parametrize("curvature", [0, -1e4, 1e30, 1e-30, [0, 0, 1e12]])
def test_a_false_hessian_stops_no_node(curvature):
    jac = gradients() + [lambda x: np.multiply(curvature, x) + [1e3, -1e3, 1e3]]
    assert minimize(jac) == pytest.approx(fit(), rel=0.02)


def test_a_false_curvature_of_an_unused_entry_stops_no_node():
    jac = [lambda x: [np.exp(x[0]) - 2, np.exp(x[1]) - 2, 0]] * 4 + [lambda x: [0, 0, 1e30 * x[2]]]
    result = p2popt.minimize(None, np.ones(3), jac=jac, max_byzantine=1, rounds=50)
    assert result.x[:2] == pytest.approx(np.log(2), abs=0.01)


def test_the_curvature_may_vanish_at_the_start():
    assert minimize([lambda x: x ** [3, 1, 1] - 1] * 4) == pytest.approx([1, 1, 1])


def test_a_checkpoint_keeps_its_model_if_the_hessians_change():
    """The second run resumes in round 50 of 54, with 1e4 times the curvature and therefore another preconditioner."""
    states = {}

    def site(swarm, rank, factor):
        x, g = np.zeros(2), np.zeros(2)
        with p2popt.Node(swarm, x, g, state=states.get(rank)) as node:
            while node.next():
                if node.round == 50 and rank not in states:
                    states[rank] = node.state()
                g[:] = factor * (x - [1, 2])
        return x

    for factor in (1, 1e4):
        results = p2popt.simulate(4, max_byzantine=1, rounds=54).run(lambda swarm, rank: site(swarm, rank, factor))
        assert results[0] == pytest.approx([1, 2], abs=1e-5)


def test_a_given_step_size_keeps_the_units():
    assert minimize([lambda x: 100 * (x - 1)] * 4, 1, method="byz-ef21:step=0.01,momentum=0") == pytest.approx(
        [1], abs=0.01
    )


def test_a_run_without_curvature_keeps_its_variables(caplog):
    assert list(minimize([lambda x: [1.0, -1]] * 4, 2, bounds=[(-1, 1)])) == [-1, 1]
    assert "too few nodes measured a Hessian" in caplog.text
