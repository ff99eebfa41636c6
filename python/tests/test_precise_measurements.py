"""The recipe of p2popt-verdict(7) for least squares with a few very precise measurements."""

import numpy as np
import pytest

import p2popt

BUSES, AREAS = 12, 3
IS_IDLE = np.arange(BUSES) % 3 == 1
OWNERS = np.tile(np.arange(BUSES) * AREAS // BUSES, 3)
# Standard deviations of the active powers, the reactive powers and the voltages. An idle bus injects exactly 0.
DEVIATIONS = np.r_[np.tile(np.where(IS_IDLE, 1e-6, 0.02), 2), np.full(BUSES, 0.004)]


def state_estimation(seed):
    """Return the residuals of a power grid and their Jacobian. x holds all angles but the first, then the voltages."""
    random, Y = np.random.default_rng(seed), np.zeros((BUSES, BUSES), complex)
    for a, b in [(k, (k + 1) % BUSES) for k in range(BUSES)] + [(k, (k + 5) % BUSES) for k in range(0, BUSES, 4)]:
        y = 1 / (complex(0.2, 1) * random.uniform(0.02, 0.1))
        Y[[a, b], [a, b]] += y
        Y[[a, b], [b, a]] -= y
    injected, V = np.where(IS_IDLE, 0, random.uniform(-2, 2, BUSES) * complex(1, 0.3)), np.ones(BUSES, complex)
    for _ in range(100):
        V[1:] = np.linalg.solve(Y[1:, 1:], np.conj(injected / V)[1:] - Y[1:, 0])
    power = V * np.conj(Y @ V)
    measured = np.r_[power.real, power.imag, abs(V)] + DEVIATIONS * random.normal(size=3 * BUSES) * (
        DEVIATIONS > 1e-6
    )

    def residuals(x, deviations):
        size = x[BUSES - 1 :]
        v = size * np.exp(1j * np.r_[0, x[: BUSES - 1]])
        s, coupling = v * np.conj(Y @ v), v[:, None] * np.conj(Y * v)
        ds = np.c_[1j * (np.diag(s) - coupling)[:, 1:], (np.diag(s) + coupling) / size]
        jacobian = np.r_[ds.real, ds.imag, np.eye(2 * BUSES - 1)[BUSES - 1 :]]
        return (np.r_[s.real, s.imag, size] - measured) / deviations, jacobian / deviations[:, None]

    return residuals


@pytest.mark.parametrize("seed", range(3))
def test_gradually_rising_weights_reach_the_estimate_of_gauss_newton(seed):
    residuals = state_estimation(seed)
    x = best = np.r_[np.zeros(BUSES - 1), np.ones(BUSES)]
    for _ in range(8):
        r, jacobian = residuals(best, DEVIATIONS)
        best = best - np.linalg.lstsq(jacobian, r, rcond=None)[0]

    def area(index):
        def cost(x, least_deviation):
            r, jacobian = residuals(x, np.maximum(DEVIATIONS, least_deviation))
            r = r * (OWNERS == index)
            return r @ r / 2, jacobian.T @ r

        return cost

    for least_deviation in 1e-2, 1e-3, 1e-4, 1e-5, 1e-6:
        result = p2popt.minimize([area(i) for i in range(AREAS)], x, (least_deviation,), jac=True, rounds=1000)
        x = result.x
        assert result.success and not result.verdict.diagnostics.wrong_gradient
    np.testing.assert_allclose(x, best, atol=1e-6)
