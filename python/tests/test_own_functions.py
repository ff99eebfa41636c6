"""Compressors and aggregators in Python."""

import dataclasses
import itertools
import traceback

import numpy as np
import pytest
from processes import local_swarm, run
from test_own_method import CHURN, GAINS, application, assert_equal_runs, redefine, solve

import p2popt
from p2popt import custom


class TopK(custom.Compressor, name="py-topk"):
    k = "30%"

    def constants(self):
        return {"delta": self.k / self.dim}

    def encode(self, x, random):
        index = np.argsort(-abs(x))[: self.k]
        return index.astype("u1").tobytes() + x[index].astype("<f8").tobytes()

    def decode(self, message, random):
        y = np.zeros(self.dim)
        y[np.frombuffer(message, "u1", self.k)] = np.frombuffer(message, "<f8", offset=self.k)
        return y


class RandK(custom.Compressor, name="py-randk"):
    k = 5
    common = False

    def constants(self):
        return {"omega": self.dim / self.k - 1}

    def index(self, random):
        return (random.shared if self.common else random).permutation(self.dim)[-self.k :]

    def encode(self, x, random):
        return x[self.index(random)].tobytes()

    def decode(self, message, random):
        y = np.zeros(self.dim)
        y[self.index(random)] = np.frombuffer(message, self.dtype) * (self.dim / self.k)
        return y


class TrimmedMean(custom.Aggregator, name="py-trimmed"):
    f = 1

    def combine(self, vectors, inputs):
        return np.sort(vectors, axis=0)[inputs.f : len(vectors) - inputs.f].mean(axis=0)


def compressor(**functions):
    """Register a variant of TopK with these methods as "py-short", replacing the previous one."""
    return type("Short", (TopK,), {"__module__": __name__, **functions}, name="py-short")


def aggregator(combine):
    return type("Short", (custom.Aggregator,), {"combine": combine, "f": 1}, name="py-short")


def raising_function(error):
    return traceback.extract_tb(error.tb)[-1].name


# ---- compressors


@pytest.mark.parametrize("method", [f"cold:{GAINS}", f"py-cold:{GAINS}"])
def test_a_compressor_has_the_iterates_of_the_built_in_one_and_its_own_bytes(method):
    """Each of the 40 rounds sends 3 entries, with an 8-bit index and a 64-bit value."""
    mine, built_in = solve(method, compressor=TopK), solve(f"cold:{GAINS}", compressor="topk:k=3")
    np.testing.assert_allclose(mine.x, built_in.x, atol=1e-12)
    assert mine.bits_per_node == 40 * 3 * (8 + 64) != built_in.bits_per_node


def test_a_random_compressor_sends_no_indices_and_survives_failures():
    settings = dict(transport=CHURN, round_timeout="0.1s", rounds=150, seed=2)
    mine = solve(f"cold:{GAINS}", compressor="scaled(py-randk:k=5)", **settings)
    built_in = solve(f"cold:{GAINS}", compressor="scaled(randk:k=5)", **settings)
    assert min(row["nodes"] for row in mine._rows) < 5
    np.testing.assert_allclose(mine.x, built_in.x, atol=1e-12)


def test_shared_numbers_give_all_nodes_the_same_support():
    """Three nodes draw 6 different supports in two rounds, or one per round if they share their random numbers."""

    def supports(spec):
        c = p2popt.Compressor(spec, 30)
        return len({tuple(c(np.ones(30), node=node, round=round)) for node in range(3) for round in range(2)})

    assert (supports("py-randk"), supports("py-randk:common=yes")) == (6, 2)


def test_the_bytes_of_a_compressor_cross_the_sockets():
    settings = dict(topology="ring", method=f"cold:{GAINS}", compressor="py-topk:k=2", rounds=20)
    real, simulated = run(application, local_swarm(3, **settings)), p2popt.simulate(3, **settings).run(application)
    np.testing.assert_array_equal([x for x, _ in real], [x for x, _ in simulated])
    # Each of the 20 rounds sends 2 entries, with an 8-bit index and a 64-bit value.
    assert [bits for _, bits in real] == [20 * 2 * (8 + 64)] * 3


def test_automatic_parameters_use_the_constants_without_a_search():
    fit = solve("cold", compressor=TopK, rounds=3)
    assert fit.method == solve("cold", compressor="topk:k=3", search="no", rounds=3).method
    assert p2popt.Swarm(2, compressor="ef14(py-topk)")["search"] != p2popt.Swarm(2, compressor="topk")["search"]
    assert p2popt.Swarm(2, compressor=TopK, search="yes")["search"] == p2popt.Swarm(2, search="yes")["search"]


def test_an_invalid_message_counts_against_its_sender():
    with pytest.raises(p2popt.ProtocolError, match="IndexError"):
        p2popt.Compressor("py-topk:k=1", 5).decompress(b"\xff" + bytes(8))
    fit = solve(
        "robust-choco:step=0.3", compressor=TopK, topology="complete", max_byzantine=1, attack="garbage-bytes@1"
    )
    assert fit.objective < 0.6


@pytest.mark.filterwarnings("ignore:overflow", "ignore:the aggregator almost entirely excluded")
@pytest.mark.parametrize("attack", ["bit-flip@1", "sign-flip:scale=1e6@1"])
def test_an_attack_that_overflows_a_short_format_ends_only_the_attacker(attack):
    half = compressor(
        encode=lambda self, x, random: x.astype("<f2").tobytes(),
        decode=lambda self, message, random: np.frombuffer(message, "<f2"),
    )
    settings = dict(topology="star", shard="iid", aggregator="median", attack=attack)
    assert solve("py-heavy-ball", compressor=half, **settings).gap < 0.05


@pytest.mark.parametrize(
    "functions, message",
    [
        (dict(encode=lambda self, x, random: x), "returned a ndarray: expected bytes"),
        (dict(encode=lambda self, x, random: b""), "returned 0 bytes"),
        (dict(constants=lambda self: {"bound": 5}), "returned 27 bytes: expected 1 to the constant bound=5"),
        (dict(constants=lambda self: {"alpha": 1}), "returned 'alpha': expected some of omega"),
        (dict(decode=lambda self, message, random: np.zeros(3)), r"decode has the shape \(3,\): expected \(10,\)"),
        (dict(decode=lambda self, message, random: np.random.rand(10)), "draw only from `random`"),
        (dict(decode=lambda self, message, random: np.full(10, np.inf)), "not finite"),
        (dict(encode=lambda self, x, random: setattr(self, "error", x)), "a custom compressor cannot have state"),
    ],
)
def test_a_mistake_in_a_compressor_is_explained(functions, message):
    with pytest.raises(Exception, match=message):
        solve(f"cold:{GAINS}", compressor=compressor(**functions))


@pytest.mark.parametrize("method", ["dcgd:step=0.1", "py-heavy-ball"])
def test_an_exception_of_a_compressor_is_no_attack(method):
    def decode(self, message, random):
        if random.node == 3:
            raise LookupError
        return TopK.decode(self, message, random)

    with pytest.raises(LookupError) as caught:
        solve(method, topology="star", compressor=compressor(decode=decode))
    assert raising_function(caught) == "decode"


# ---- aggregators


@pytest.mark.parametrize("method, topology", [("gd:step=0.5", "star"), ("robust-gossip:step=0.5", "complete")])
@pytest.mark.filterwarnings("ignore:the aggregator almost entirely excluded")
@pytest.mark.parametrize("attack", ["sign-flip:scale=5@2", "alie@2"])
def test_an_aggregator_has_the_iterates_of_the_built_in_one(method, topology, attack):
    settings = dict(topology=topology, attack=attack, shard="iid", compressor="identity")
    mine = solve(method, aggregator="nnm|py-trimmed:f=1", **settings)
    assert_equal_runs(mine, solve(method, aggregator="nnm|trimmed-mean:f=1", **settings))


def test_an_aggregator_runs_in_processes():
    settings = dict(method="robust-gossip:step=0.5", rounds=10, topology="complete", compressor="identity")
    real = run(application, local_swarm(4, aggregator=TrimmedMean, **settings))
    expected = p2popt.simulate(4, aggregator="trimmed-mean:f=1", **settings).run(application)
    np.testing.assert_allclose([x for x, _ in real], [x for x, _ in expected], atol=1e-14)


def test_an_aggregator_gets_weights_its_last_result_and_only_finite_vectors():
    """With f = 1, the first result is 0 + 1.5 + 100.

    In the second call, the NaN vector is dropped and counts as the attacker, so f = 0 and the result is 101.5 + 3.
    """
    aggregator(lambda self, vectors, inputs: inputs.previous + inputs.weights @ vectors + 100 * inputs.f)
    rule = p2popt.Aggregator("py-short", 3, 1)
    assert rule([[1], [2], [3]], weights=[0.5, 0.5, 0]) == [101.5]
    assert rule([[2], [np.nan], [4]]) == [104.5]
    with pytest.raises(p2popt.InvalidArgument, match="needs at least 5"):
        p2popt.aggregate(np.ones((3, 2)), "py-trimmed:f=2")


@pytest.mark.parametrize("method", ["gd", "robust-gossip", "robust-choco", "py-cold", "py-heavy-ball"])
def test_an_exception_of_an_aggregator_ends_the_run(method):
    def combine(self, vectors, inputs):
        raise LookupError

    with pytest.raises(LookupError) as caught:
        solve(method, topology="complete", aggregator=aggregator(combine))
    assert raising_function(caught) == "combine"


@pytest.mark.parametrize(
    "combine, message",
    [
        (lambda self, vectors, inputs: vectors.mean(), r"combine has the shape \(\): expected \(2,\)"),
        (lambda self, vectors, inputs: np.full(2, np.nan), "not finite"),
        (lambda self, vectors, inputs: np.random.rand(2), "draw only from inputs.random"),
        (lambda self, vectors, inputs: setattr(self, "centre", 0), "a custom aggregator cannot have state"),
    ],
)
def test_a_mistake_in_an_aggregator_is_explained(combine, message):
    with pytest.raises(Exception, match=message):
        p2popt.aggregate(np.ones((3, 2)), aggregator(combine).spec)


async def idle(self, node):
    pass


@pytest.mark.parametrize(
    "define, method, settings",
    [
        (lambda: redefine(idle), "py-short", {}),
        (compressor, "choco", {"compressor": "py-short"}),
        (lambda: aggregator(TrimmedMean.combine), "gd", {"aggregator": "py-short", "topology": "star"}),
    ],
)
def test_the_init_of_a_decorator_is_refused(define, method, settings):
    dataclasses.dataclass(define())
    with pytest.raises(TypeError, match="Short has __init__"):
        solve(method, **settings)


def test_a_robust_minimisation_does_not_take_ctrl_c_for_a_faulty_node():
    calls = itertools.count()

    class Interrupted(TopK, name="py-interrupted-once"):
        def encode(self, x, random):
            if next(calls) == 100:
                raise KeyboardInterrupt
            return super().encode(x, random)

    with pytest.raises(KeyboardInterrupt):
        p2popt.minimize(None, np.ones(4), jac=[lambda x: x] * 5, max_byzantine=1, compressor=Interrupted)
