"""A gradient that disagrees with its objective; see p2popt-verdict(7)."""

import warnings

import numpy as np
import pytest

import p2popt

WARNING = "the gradient does not agree with the objective"
NODES, DIM = 3, 6
RANDOM = np.random.default_rng(0)
A, B = RANDOM.normal(size=(NODES, 12, DIM)), RANDOM.normal(size=(NODES, 12))


def ridge(i, x):
    r = A[i] @ x - B[i]
    return r @ r / 2 + 5 * x @ x, A[i].T @ r + 10 * x


def changed(change):
    return lambda i, x: (ridge(i, x)[0], change(i, x, ridge(i, x)[1]))


def minimize(pair, units=1.0, x0=np.zeros(DIM), nodes=NODES, **settings):
    """Minimise in the variables x * units."""

    def node(i):
        return lambda y: (lambda f, g: (f, g / units))(*pair(i, y / units))

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        result = p2popt.minimize([node(i) for i in range(nodes)], x0 * units, jac=True, **{"rounds": 150, **settings})
    has_warned = any(str(warning.message).startswith(WARNING) for warning in caught)
    assert result.verdict.diagnostics.wrong_gradient == result.message.startswith(WARNING) == has_warned
    return result


UNITS = [1.0, 1e-7, 1e7, np.logspace(-7, 7, DIM)]
MISTAKES = {
    "one entry is halved": changed(lambda i, x, g: g * np.where(np.arange(DIM) == 0, 0.5, 1)),
    "the sign is wrong": changed(lambda i, x, g: -g),
    "the penalty is missing, which does not show at 0": changed(lambda i, x, g: g - 10 * x),
    "only the last node is wrong": changed(lambda i, x, g: g * (2 if i == NODES - 1 else 1)),
}


@pytest.mark.parametrize("units", UNITS)
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_reported_in_any_units(mistake, units):
    assert minimize(MISTAKES[mistake], units, rounds=100).verdict.diagnostics.wrong_gradient


@pytest.mark.parametrize("units", UNITS[:3])
def test_a_forgotten_entry_is_reported_although_it_stays_at_0(units):
    def pair(i, x):
        r = x - 2 - B[i, :DIM] / 2
        return r @ r / 2, np.r_[r[:-1], 0]

    assert minimize(pair, units).verdict.diagnostics.wrong_gradient


@pytest.mark.parametrize(
    "settings",
    [dict(bounds=[(0, 1)]), dict(set="simplex"), dict(dtype="f32"), dict(method="tree-lbfgs"), dict(max_byzantine=1)],
)
def test_a_mistake_is_reported_in_other_kinds_of_run(settings):
    doubled = changed(lambda i, x, g: 2 * g)
    assert minimize(lambda i, x: doubled(i % NODES, x), nodes=4, **settings).verdict.diagnostics.wrong_gradient


@pytest.mark.parametrize("method", ["gossip-lbfgs", "acold", "nids"])
def test_a_result_that_is_no_minimum_of_the_objective_fails_with_a_lower_point(method):
    pair = MISTAKES["only the last node is wrong"]
    result = minimize(pair, method=method, rounds=1000)
    unchecked = p2popt.minimize(None, np.zeros(DIM), jac=[lambda x, i=i: pair(i, x)[1] for i in range(NODES)])
    assert unchecked.success and not result.success and result.verdict.reason == "refuted"
    assert result.fun < np.mean([ridge(i, unchecked.x)[0] for i in range(NODES)])


def test_a_mistake_that_leaves_the_minimum_in_place_is_only_a_warning(caplog):
    result = minimize(changed(lambda i, x, g: 2 * g), nodes=2)
    assert result.success and np.allclose(result.x, minimize(ridge, nodes=2).x)
    assert caplog.text.count(WARNING + ": a short step changes the objective by") == 2


def test_constraints_are_no_obstacle():
    constraint = pytest.importorskip("scipy.optimize").LinearConstraint(np.ones((1, DIM)), 1, 1)
    assert minimize(changed(lambda i, x, g: 2 * g), constraints=constraint).verdict.diagnostics.wrong_gradient
    assert not minimize(ridge, constraints=constraint).verdict.diagnostics.wrong_gradient


@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_each_member_of_a_swarm_reports_the_gradient():
    def member(swarm, rank):
        pair = MISTAKES["only the last node is wrong"]
        return p2popt.minimize(lambda x: pair(rank, x), np.zeros(DIM), jac=True, swarm=swarm).message

    assert [message.startswith(WARNING) for message in p2popt.simulate(NODES).run(member)] == [True] * NODES


def test_the_error_of_a_run_that_diverges_begins_with_the_warning():
    with pytest.raises(p2popt.Diverged, match=f"^(node .: )?{WARNING}"):
        minimize(MISTAKES["the sign is wrong"], method="cold:step=1", rounds=1000)


# ---- correct gradients


def absolute_deviations(i, x):
    r = A[i] @ x - np.where(np.arange(12) < 6, 0, B[i])  # half of the kinks pass through 0
    return abs(r).sum() + abs(x).sum(), A[i].T @ np.sign(r) + np.sign(x)


def in_single_precision(i, x):
    r = (A[i] @ x - B[i]).astype(np.float32)
    return float(np.float32(1e6) + r @ r / np.float32(2)) + x @ x, A[i].T @ r + 2 * x


def with_noisy_values(i, x):
    f, g = ridge(i, x)
    return f + 1e-2 * np.sin(1e12 * f), g


def with_rounded_values(i, x):
    f, g = ridge(i, x)
    return round(f, 1), g


def with_inner_solver(i, x):
    """Minimise |y - x|^2 / 2 + ridge(y) / 40 over y by five gradient steps, and apply the envelope theorem."""
    y = np.zeros(DIM)
    for _ in range(5):
        y -= 0.6 * (y - x + ridge(i, y)[1] / 40)
    return (y - x) @ (y - x) / 2 + ridge(i, y)[0] / 40, x - y


def periodic(i, x):
    return np.sum(np.cos(A[i] @ x + B[i])) + x @ x, 2 * x - A[i].T @ np.sin(A[i] @ x + B[i])


@pytest.mark.parametrize("nodes, units", [(1, 1.0), (NODES, 1.0), (NODES, UNITS[-1])])
@pytest.mark.parametrize(
    "pair",
    [
        ridge,
        absolute_deviations,
        in_single_precision,
        with_noisy_values,
        with_rounded_values,
        with_inner_solver,
        periodic,
    ],
)
def test_an_imperfect_objective_raises_no_warning(pair, nodes, units):
    result = minimize(pair, units, nodes=nodes)
    assert not result.verdict.diagnostics.wrong_gradient
    assert not minimize(pair, units, result.x / units, nodes, rounds=20).verdict.diagnostics.wrong_gradient


def test_the_comparison_costs_two_gradients():
    functions = [lambda x, i=i: ridge(i, x)[0] for i in range(NODES)]
    gradients = [lambda x, i=i: ridge(i, x)[1] for i in range(NODES)]
    checked, unchecked = (p2popt.minimize(fun, np.zeros(DIM), jac=gradients) for fun in (functions, None))
    assert checked.njev == unchecked.njev + 2
