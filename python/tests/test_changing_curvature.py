"""Problems whose curvature at one point says little about the next: poles, exponentials and flat regions."""

import numpy as np
import pytest

import p2popt

pytestmark = pytest.mark.filterwarnings("ignore")


@pytest.mark.parametrize("lower", [0, 1e-9])
@pytest.mark.parametrize("start", [10, 100])
def test_a_vi_steps_back_into_the_domain(start, lower):
    """The operator has a pole at a price of 0. Supply equals demand at the prices 100 / 50 and 100 / 200."""
    supply, demand = lambda price: np.array([50.0, 200]), lambda price: -100 / price
    result = p2popt.solve_vi([supply, demand], [start] * 2, bounds=[(lower, None)], rounds=1000)
    assert result.success and result.x == pytest.approx([2, 0.5])


@pytest.mark.parametrize("level", [1e3, 1e6, 1e9, 1e12])
def test_a_steep_exponential_is_solved(level):
    result = p2popt.solve_vi([lambda x: np.exp(x) - level] * 2, [0.0], rounds=1000)
    assert result.success and result.x == pytest.approx([np.log(level)])


def test_a_long_way_back_is_no_ray():
    """The operator is constant for most of the way to the solution, which must not be mistaken for
    unbounded growth.
    """
    result = p2popt.solve_vi([lambda x: np.exp(x) - 1e6] * 2, [-1e4], rounds=1000)
    assert "no solution" not in result.message


def test_a_user_defined_huber_loss_finds_labels_far_from_zero():
    random = np.random.default_rng(3)
    a = np.c_[random.normal(size=(200, 3)), np.ones(200)]
    y = a @ [1, -0.6, 0.8, 1e5] + 0.7 * random.normal(size=200)

    def gradient_of(a, y):
        return lambda x: a.T @ np.clip(a @ x - y, -1, 1) / 100 + 0.01 * np.r_[x[:3], 0]

    parts = [gradient_of(a[i::2], y[i::2]) for i in range(2)]
    result = p2popt.minimize(None, np.zeros(4), jac=parts, rounds=2000)
    assert result.success and abs(sum(g(result.x) for g in parts)).max() < 1e-3


@pytest.mark.parametrize("seed", [1, 4])
def test_newton_steps_reach_a_singular_minimum(seed):
    random = np.random.default_rng(seed)
    best, weights = random.normal(size=160), 0.5 + random.random(160)
    parts = [lambda x, w=weights * (np.arange(160) % 4 == i): w * (x - best) ** 3 for i in range(4)]
    result = p2popt.minimize(None, np.zeros(160), jac=parts, rounds=2000)
    assert result.success and result.x == pytest.approx(best, abs=1e-5)
