"""Callbacks see only feasible points, apart from the exceptions in SETS of p2popt-problems(7)."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

NODES = 4


def feasible_set(name, dim):
    """Return the arguments, the violation of all constraints but the total of a simplex, and that of the total."""
    half = dim // 2
    sets = {
        "bounds": (dict(bounds=[(0.1, 0.7)]), lambda x: max(0.1 - x.min(), x.max() - 0.7)),
        "orthant": (dict(set="orthant"), lambda x: -x.min()),
        "box": (dict(set="box:lo=0.1,hi=0.7"), lambda x: max(0.1 - x.min(), x.max() - 0.7)),
        "ball": (dict(set="ball:r=1"), lambda x: np.linalg.norm(x) - 1),
        "l1-ball": (dict(set="l1-ball:r=1"), lambda x: abs(x).sum() - 1),
        "l1": (dict(set="l1:lambda=0.1", bounds=[(0, 0.7)]), lambda x: max(-x.min(), x.max() - 0.7)),
        "simplex": (dict(set="simplex:total=3"), lambda x: -x.min(), lambda x: abs(x.sum() / 3 - 1)),
        "capped": (
            dict(set="simplex", bounds=[(0, 2 / dim)]),
            lambda x: max(-x.min(), x.max() - 2 / dim),
            lambda x: abs(x.sum() - 1),
        ),
        "product": (
            dict(set="simplex|ball:r=1", layers=dict(u=half, v=dim - half)),
            lambda x: max(-x[:half].min(), np.linalg.norm(x[half:]) - 1),
            lambda x: abs(x[:half].sum() - 1),
        ),
    }
    return (*sets[name], lambda x: 0)[:3]


# Each variant adds a kind of probe to those of the convergence checks and the Newton attempts.
VARIANTS = {
    "default": {},
    "round limit": dict(rounds=7),
    "diagonal scales": dict(second_order="no"),
    "single precision": dict(dtype="f32"),
    "noise trial": dict(noise=1e-7),
    "sketch": dict(dim=130),
    "wrong gradient": dict(factor=2, rounds=7),
    "robust": dict(max_byzantine=1, rounds=10),
}


@pytest.mark.parametrize("variant", VARIANTS)
@pytest.mark.parametrize(
    "name", ["bounds", "orthant", "box", "ball", "l1-ball", "l1", "simplex", "capped", "product"]
)
@pytest.mark.parametrize("is_game", [False, True])
def test_callbacks_and_results_are_feasible(is_game, name, variant):
    settings = {"rounds": 100, **VARIANTS[variant]}
    dim, noise, factor = settings.pop("dim", 10), settings.pop("noise", 0), settings.pop("factor", 1)
    arguments, violation, error_of_total = feasible_set(name, dim)
    random, values, gradients = np.random.default_rng(1), [], []
    scales = 10 ** random.uniform(-1, 1, dim)

    def node():
        A, S, b = (
            random.normal(size=(dim // 2, dim)) * scales,
            random.normal(size=(dim, dim)),
            random.normal(size=dim),
        )
        M = (A.T @ A + is_game * (S - S.T)) / dim

        def value(x):
            values.append(x)
            return x @ M @ x / 2 - b @ x + np.sum(x**4) / 40

        def gradient(x):
            gradients.append(x)
            return (M @ x - b + x**3 / 10) * (factor + noise * random.normal(size=dim))

        return value, gradient

    fun, jac = zip(*(node() for _ in range(NODES)))
    if is_game:
        result = p2popt.solve_vi(jac, np.ones(dim), **arguments, **settings)
    else:
        result = p2popt.minimize(fun, np.ones(dim), jac=jac, **arguments, **settings)
    rounding = 1e-6 if variant == "single precision" else 1e-12
    measures_curvature = not is_game or variant == "robust"
    assert max(map(violation, [result.x, *values, *gradients])) <= rounding
    assert max(map(error_of_total, [result.x, *values, *([] if measures_curvature else gradients)])) <= rounding


@pytest.mark.parametrize("settings", [{}, dict(second_order="no")])
def test_the_path_flows_of_a_traffic_equilibrium_meet_the_demands(settings):
    """Most pairs end with one path, so a check projects with step sizes that differ by hundreds of digits."""
    pairs, paths, links, random, errors = 60, 5, 120, np.random.default_rng(1), []
    uses = random.random((links, pairs * paths)) < 0.05
    demands, (free_times, capacities) = (
        random.integers(50, 400, pairs),
        random.uniform([1, 300], [5, 900], (links, 2)).T,
    )

    def error(flows):
        return abs(flows.reshape(pairs, paths).sum(axis=1) / demands - 1).max()

    def costs(rank):
        own = uses[rank::NODES].astype(float)

        def operator(flows):
            errors.append(error(flows))
            load = own @ flows / capacities[rank::NODES]
            return own.T @ (free_times[rank::NODES] * (1 + 0.05 * load + 0.15 * load**4))

        return operator

    result = p2popt.solve_vi(
        [costs(rank) for rank in range(NODES)],
        np.zeros(pairs * paths),
        set="|".join(f"simplex:total={demand}" for demand in demands),
        layers={f"pair{k}": paths for k in range(pairs)},
        rounds=300,
        **settings,
    )
    assert max(*errors, error(result.x)) < 1e-12
