"""minimize and solve_vi return the same outcome and the same point as p2p_solve_in_process, also if they fail."""

import numpy as np
import pytest

import p2popt
from p2popt._library import ffi, lib, pointer, sized, text

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")


def regression(nodes=4, units=1, broken=0, shift=0):
    """Return a value and a gradient for each node. The first `broken` nodes add `shift` to their labels."""
    random = np.random.default_rng(0)
    rows = random.normal(size=(nodes, 20, 3))
    labels = rows @ [1, -2, 0.5] + 0.1 * random.normal(size=(nodes, 20))
    labels[:broken] += shift
    return [
        (lambda x, a=a, y=y: np.mean((a @ x - y) ** 2) / 2, lambda x, a=a, y=y: a.T @ (a @ x - y) / 20)
        for a, y in zip(rows * units, labels)
    ]


def noisy():
    """There are no values, because minimize would draw from the generator to test the gradient against them."""
    random = np.random.default_rng(1)
    return [(None, lambda x, g=g: g(x) + 0.1 * random.normal(size=3)) for _, g in regression()]


def rotation():
    matrix = np.array([[0.5, 1, 0], [-1, 0.5, 2], [0, -2, 0.5]])
    return [(None, lambda x, c=c: matrix @ x - c) for c in range(3)]


def double_well():
    return [(lambda x: np.sum(x**4 / 4 - x**2 / 2), lambda x: x**3 - x)] * 2


def non_iid():
    """Return three terms h (x - c)^2 / 2. Their mean plus 0.1 |x| is least where (11 x - 90) / 3 + 0.1 = 0."""
    terms = (1, 0), (1, 0), (9, 10)
    return [(lambda x, h=h, c=c: h * (x[0] - c) ** 2 / 2, lambda x, h=h, c=c: h * (x - c)) for h, c in terms]


# From the minimiser of non_iid, the bias of dgd nearly doubles the objective, although it lowers the penalty.
BIASED = dict(x0=[89.7 / 11], set="l1:lambda=0.1", method="dgd:step=0.1", topology="path", rounds=300)
CASES = {
    "regression": (regression, {}, "converged"),
    "one node": (lambda: regression(1), {}, "converged"),
    "nine nodes": (lambda: regression(9), dict(topology="ring"), "converged"),
    "badly scaled": (lambda: regression(units=[1e-3, 1, 1e3]), {}, "converged"),
    "box": (regression, dict(bounds=[(0, 0.7)] * 3), "converged"),
    "simplex": (regression, dict(set="simplex"), "converged"),
    "lasso": (regression, dict(set="l1:lambda=0.6"), "converged"),
    "single precision": (regression, dict(dtype="f32"), "converged"),
    "compressed": (regression, dict(method="cold", compressor="qinf:bits=4"), "converged"),
    "nonconvex": (double_well, dict(x0=[1.2, -1.4, 2]), "converged"),
    "game": (rotation, dict(game=True), "converged"),
    "bounded game": (rotation, dict(game=True, bounds=[(0, 1)] * 3), "converged"),
    "detected noise": (noisy, dict(rounds=100), "unchecked"),
    "declared noise": (noisy, dict(rounds=100, batch=8), "unchecked"),
    "outlier": (lambda: regression(5, broken=1, shift=1e3), dict(max_byzantine=1), "approximate"),
    "tolerated NaN": (lambda: regression(5, broken=1, shift=np.nan), dict(max_byzantine=1), "partial"),
    "no tolerance": (regression, dict(tolerance=0, rounds=20), "unchecked"),
    "too few rounds": (regression, dict(rounds=3), "not converged"),
    "no solution": (lambda: [(None, np.ones_like)] * 2, dict(game=True, rounds=50), "not converged"),
    "biased": (non_iid, BIASED, "not converged"),
}
ERRORS = {
    "NaN": (lambda: regression(broken=1, shift=np.nan), {}, p2popt.Diverged),
    "too many NaNs": (lambda: regression(5, broken=2, shift=np.nan), dict(max_byzantine=1), p2popt.Diverged),
    "long step": (regression, dict(method="dgd:step=100"), p2popt.Diverged),
    "empty set": (regression, dict(set="simplex", bounds=[(0, 0.1)] * 3), p2popt.InvalidArgument),
}


def in_c(terms, x0=(0, 0, 0), game=False, set=None, bounds=None, **settings):
    """Use only the stable interface, and return the status, x and the verdict."""
    x, verdict = np.array(x0, float), sized("p2p_verdict")

    @ffi.callback("p2p_gradient_fn", error=lib.P2P_EUSER)
    def gradient(_user, rank, at, g):
        g[0 : x.size] = list(terms[rank][1](np.array(ffi.unpack(at, x.size))))
        return lib.P2P_OK

    @ffi.callback("p2p_objective_fn", error=lib.P2P_EUSER)
    def value(_user, rank, at, f):
        f[0] = terms[rank][0](np.array(ffi.unpack(at, x.size)))
        return lib.P2P_OK

    words = " ".join(f"{key.replace('_', '-')}={word}" for key, word in settings.items())
    members = dict(gradient=gradient, objective=value if terms[0][0] else ffi.NULL, kind=game)
    members.update(
        settings=ffi.new("char[]", words.encode()), set=ffi.new("char[]", set.encode()) if set else ffi.NULL
    )
    if bounds:
        members["lower"], members["upper"] = (pointer("double", side) for side in zip(*bounds))
    config = sized("p2p_solve_config", dim=x.size, **members)
    return lib.p2p_solve_in_process(config, len(terms), pointer("double", x), verdict), x, verdict


def in_python(terms, x0=(0, 0, 0), game=False, **keywords):
    values, gradients = zip(*terms)
    if game:
        return p2popt.solve_vi(gradients, x0, **keywords)
    return p2popt.minimize(values if values[0] else None, x0, jac=gradients, **keywords)


@pytest.mark.parametrize("make, keywords, outcome", CASES.values(), ids=CASES)
def test_the_outcome_and_the_point_are_the_same(make, keywords, outcome):
    (status, x, verdict), result = in_c(make(), **keywords), in_python(make(), **keywords)
    assert status == lib.P2P_OK and text(lib.p2p_outcome_name(verdict.outcome)) == result.verdict.outcome == outcome
    assert (list(x), verdict.rounds, verdict.bytes_sent) == (list(result.x), result.nit, result.bytes_sent)


@pytest.mark.parametrize("make, keywords, error", ERRORS.values(), ids=ERRORS)
def test_the_error_is_the_same(make, keywords, error):
    assert in_c(make(), **keywords)[0] != lib.P2P_OK
    message = text(lib.p2p_last_error())
    with pytest.raises(error) as raised:
        in_python(make(), **keywords)
    assert str(raised.value) == message


def test_a_lower_penalty_does_not_excuse_a_higher_objective():
    """The objective at x0 is the mean loss 27.274 plus the penalty 0.815. The value 54.03 is the observed objective
    after dgd, whose constant step size biases the result towards the two nodes with their minimum at 0.
    """
    with pytest.warns(p2popt.ToleranceWarning):
        result = in_python(non_iid(), **BIASED)
    assert not result.success and result.verdict.reason == "no-improvement"
    assert (result.verdict.diagnostics.initial_objective, result.verdict.objective) == pytest.approx(
        (28.09, 54.03), abs=0.01
    )
