"""Compressors and aggregators as functions on arrays."""

import numpy as np
import pytest
from numpy.testing import assert_allclose, assert_array_equal

import p2popt

X = np.random.default_rng(1).normal(size=(7, 20, 5))


@pytest.mark.parametrize("x", [X, X.T, X[::2], X.astype("f4"), X.astype(">f8"), np.arange(9), list(X[0, 0])])
def test_topk_accepts_any_layout(x):
    size = np.abs(x)
    assert_array_equal(p2popt.compress(x, "topk:k=3"), x * (size >= np.sort(size, None)[-3]))


def test_another_compressor_decodes_the_message():
    """Keeping a random tenth is unbiased if it is scaled by 10, which gives the variance omega = 10 - 1."""
    sender, receiver = (p2popt.Compressor("randk:k=10%", X.size, X.dtype, seed=5) for _ in range(2))
    message, total = sender.compress(X, round=3), np.ones_like(X)
    y = receiver.decompress(message, round=3).reshape(X.shape)
    receiver.add_to(total, message, 2, round=3)
    assert len(message) < X.nbytes / 9 and np.count_nonzero(y) == 70 and sender.omega == 9
    assert_allclose(y, 10 * X * (y != 0))
    assert_allclose(total, 1 + 2 * y)
    assert sender.compress(X, round=4) != message


def test_error_feedback_continues_from_its_state():
    first, second = (p2popt.Compressor("ef14(topk:k=1%)", X.size) for _ in range(2))
    before = first.compress(X)
    second.state = first.state
    assert first.compress(X) == second.compress(X) != before


@pytest.mark.parametrize(
    "call, error",
    [
        (lambda c: c.compress(X[0]), p2popt.InvalidArgument),
        (lambda c: c.compress(X * np.nan), p2popt.InvalidArgument),
        (lambda c: c.compress(X * 1j), TypeError),
        (lambda c: c.decompress(c.compress(X)[:-1]), p2popt.ProtocolError),
        (lambda c: c.add_to(X.copy(), c.compress(X)), p2popt.InvalidArgument),
        (lambda c: p2popt.aggregate([], "mean"), p2popt.InvalidArgument),
        (lambda c: p2popt.aggregate(X, "mean", weights=[1]), p2popt.InvalidArgument),
        (lambda c: p2popt.aggregate(X, "mean", own=[1]), p2popt.InvalidArgument),
        (lambda c: p2popt.aggregate(X, "trimmed-mean:f=4"), p2popt.InvalidArgument),
        (lambda c: p2popt.Aggregator("mean", 2, 100)(X), p2popt.InvalidArgument),
    ],
)
def test_wrong_input_is_refused(call, error):
    with pytest.raises(error):
        call(p2popt.Compressor("topk", X.size))


def test_aggregators_equal_numpy():
    weights = np.arange(1, 8) / 28
    assert_allclose(p2popt.aggregate(X, "median"), np.median(X, 0))
    assert_allclose(p2popt.aggregate(X, "trimmed-mean:f=2"), np.sort(X, 0)[2:-2].mean(0))
    assert_allclose(p2popt.aggregate(X, "mean", weights=weights), np.average(X, 0, weights))
    assert_allclose(p2popt.aggregate(X[1:], "mean", own=X[0], weights=weights), np.average(X, 0, weights))


def test_invalid_arrays_are_left_out():
    with pytest.warns(RuntimeWarning, match=r"arrays \[1\]"):
        assert p2popt.aggregate([1, np.nan, 2, 9], "median") == 2
