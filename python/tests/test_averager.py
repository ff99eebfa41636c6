"""Averager on healthy links. test_averager_failures.py has the failures."""

import numpy as np
import pytest
from processes import local_swarm, run

import p2popt

SHAPES = {"first": (300, 70), "empty": (0,), "bias": (7,), "long": (90_000,), "last": (40, 1000)}


def gradients(rank, step, dtype=np.float32):
    random = np.random.default_rng([rank, step])
    return [random.normal(size=shape).astype(dtype) for shape in SHAPES.values()]


def exact_means(nodes, step):
    return [np.mean(layers, 0) for layers in zip(*(gradients(rank, step, np.float64) for rank in range(nodes)))]


def refuse(_):
    """A callback for `sync` and `leave` that fails the test if a node tries to send or load a state."""
    raise AssertionError("equal states must not travel")


def average(swarm, rank=None, steps=2, dtype=np.float32, **arguments):
    """Return the means of the last step, the number of hops, and the bytes that the node has sent."""
    with p2popt.averager.Averager(swarm, SHAPES, dtype, **arguments) as averager:
        for step in range(steps):
            assert not averager.sync(refuse, refuse)
            layers = gradients(swarm.rank, step, dtype)
            for index in reversed(range(len(layers))):
                averager.put(index, layers[index])
            assert averager.step().missing == ()
            assert [averager.get(index, layer) for index, layer in enumerate(layers)] == [x.size > 0 for x in layers]
        averager.leave(refuse, refuse)
        return layers, averager.hops, averager.report.bytes_sent


def assert_equal_bits(results):
    assert len({b"".join(layer.tobytes() for layer in layers) for layers, *_ in results}) == 1


@pytest.mark.parametrize("nodes, hops", [(1, 1), (2, 1), (3, 2), (5, 2)])
@pytest.mark.parametrize("dtype", [np.float32, np.float64])
def test_the_mean_is_exact_without_compression(nodes, hops, dtype):
    simulation = p2popt.simulate(nodes, compressor="identity", latency="1ms")
    results = simulation.run(lambda swarm, _: average(swarm, dtype=dtype))
    assert_equal_bits(results)
    assert results[0][1] == hops
    for mean, expected in zip(results[0][0], exact_means(nodes, 1)):
        np.testing.assert_allclose(mean, expected, atol=8 * np.finfo(dtype).eps, rtol=0)


def test_real_nodes_get_the_bits_of_the_simulator():
    results = run(average, local_swarm(4)) + p2popt.simulate(4).run(average)
    assert_equal_bits(results)
    error = results[0][0][3] - exact_means(4, 1)[3]
    # The default compressor adds noise, but no bias.
    assert 0.01 < error.std() < 0.2 and abs(error.mean()) < 0.002


def test_the_traffic_does_not_grow_with_the_swarm():
    def bytes_of_a_step(nodes):
        short, long = (p2popt.simulate(nodes).run(lambda swarm, _: average(swarm, steps=steps)) for steps in (1, 2))
        return max(after[2] - before[2] for before, after in zip(short, long))

    assert bytes_of_a_step(16) < 1.5 * bytes_of_a_step(4)  # sending to every peer would give 15 / 3 = 5


@pytest.mark.parametrize("bandwidth, hops", [("1Gbps", 1), ("1Mbps", 2)])
def test_the_chosen_number_of_hops_is_the_faster_one(bandwidth, hops):
    """Compare the choice for the true links with the other choice, which wrong assumptions about the links force."""

    def seconds(expected_hops, **assumed):
        simulation = p2popt.simulate(4, latency="30ms", bandwidth=bandwidth)
        results = simulation.run(lambda swarm, _: average(swarm, steps=4, **assumed))
        assert_equal_bits(results)
        assert results[0][1] == expected_hops
        return simulation.seconds

    other = {} if hops == 1 else {"latency": 1, "bandwidth": 1e9}
    assert seconds(hops, latency="30ms", bandwidth=bandwidth) < seconds(3 - hops, **other)


@pytest.mark.parametrize("nodes", [2, 3])
def test_error_feedback_delivers_all_entries_of_a_biased_compressor(nodes):
    def node(swarm, rank):
        total, mean = np.zeros(300), np.zeros(300)
        with p2popt.averager.Averager(swarm, {"x": (300,)}, np.float64) as averager:
            for _ in range(200):
                averager.put(0, np.linspace(1, 2, 300) * (rank + 1))
                averager.step()
                averager.get(0, mean)
                total += mean
            averager.leave(refuse, refuse)
        assert np.count_nonzero(mean) < 150
        return total / 200

    for total in p2popt.simulate(nodes, compressor="topk:k=20%").run(node):
        np.testing.assert_allclose(total, np.linspace(1, 2, 300) * (nodes + 1) / 2, rtol=0.06)


def test_exact_unused_and_overflowing_layers():
    """Exact layers bypass compression, and a node that omits a layer contributes zeros to its mean.

    If no node submits a layer, the output keeps its old value of 7. One infinite entry turns a whole layer into NaN.
    """
    values = np.random.default_rng(1).normal(size=50).astype(np.float32)

    def node(swarm, rank):
        names = ["exact", "by key", "rare", "unused", "overflow"]
        means = np.full((5, 50), 7, np.float32)
        with p2popt.averager.Averager(swarm, dict.fromkeys(names, (50,)), exact=["exact", "rare"]) as averager:
            averager.put(0, values)
            averager.put(1, values)
            if rank == 1:
                averager.put(2, values)
                averager.put(4, np.where(values > 2, np.inf, values))
            averager.step()
            assert [averager.get(index, mean) for index, mean in enumerate(means)] == [True, True, True, False, True]
            averager.leave(refuse, refuse)
        return means

    for means in p2popt.simulate(4, layer_compressors="by*=identity").run(node):
        np.testing.assert_allclose(means, [values, values, values / 4, [7] * 50, [np.nan] * 50], rtol=1e-6)


def test_a_mean_names_the_nodes_that_it_leaves_out():
    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {"x": (1,)}) as averager:
            results = [averager.mean([rank, 1])] + ([averager.mean(rank)] if rank != 1 else [])
            outcome = averager.step(bytes([rank]), flag=rank > 0)
            assert outcome == p2popt.averager.StepResult({0: b"\0", 1: b"\1", 2: b"\2"}, (), False)
            assert averager.step(flag=True).all_flags
            averager.leave(refuse, refuse)
        return [(mean.tolist(), missing) for mean, missing in results]

    both = [([1, 1], ()), (1, (1,))]
    assert p2popt.simulate(3).run(node) == [both, both[:1], both]


def test_the_leader_has_the_most_steps_and_has_not_renounced():
    """The leader is the node whose state the others load. At first that is node 1, which has taken 9 steps.

    Nodes 0 and 1 then renounce their states, so they load that of node 2, whose last byte is 12.
    """

    def node(swarm, rank):
        state, seen = bytearray([rank]) * 3_000_000, []  # large enough to be sent in three pieces

        def take(data):
            state[:] = data

        with p2popt.averager.Averager(swarm, {"x": (1,)}, steps=[4, 9, 4][rank], digest=bytes([rank])) as averager:
            seen.append((averager.sync(lambda _: state, take), averager.steps, set(state)))
            state[-1] = 10 + rank
            if rank != 2:
                averager.invalidate_state()
            return seen + [(averager.leave(lambda _: state, take), state[-1])]

    assert p2popt.simulate(3).run(node) == [[(rank != 1, 9, {1}), (rank != 2, 12)] for rank in range(3)]


def test_a_node_returns_after_close_and_the_end_names_an_absent_node(caplog):
    """Nodes 0 and 1 close after three steps, and only node 1 returns. Each result counts the states that
    were loaded.
    """
    simulation = p2popt.simulate(3, compute=1, latency="1ms")

    def session(swarm, last):
        with p2popt.averager.Averager(swarm, {"x": (1,)}) as averager:
            taken = 0
            while averager.steps < last:
                taken += averager.sync(lambda _: b"", lambda _: None)
                averager.step()
            if last == 30:
                averager.leave(refuse, refuse)
            return taken

    def node(swarm, rank):
        if rank < 2:
            session(swarm, 3)
            simulation.sleep(5)
        return session(swarm, 30) if rank else None

    assert simulation.run(node) == [None, 1, 0]
    assert "node 2: the nodes 0 were absent at the end" in caplog.text


def test_a_node_that_leaves_early_says_so(caplog):
    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {"x": (1,)}) as averager:
            for _ in range(1 if rank == 0 else 2):
                averager.step()
            averager.leave(refuse, refuse)

    p2popt.simulate(3).run(node)
    assert "node 0: the nodes 1, 2 were absent at the end or are still running" in caplog.text


def test_a_mean_leaves_out_a_node_with_an_old_state():
    """Node 0 is one step behind the others. Each result is a mean of ranks, and the ranks that it leaves out."""

    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {"x": (1,)}, steps=min(rank, 1)) as averager:
            result = averager.mean(rank)
            averager.leave(lambda _: b"", lambda _: None)
            return result

    assert p2popt.simulate(3).run(node) == [(0, (1, 2)), (1.5, (0,)), (1.5, (0,))]


def test_nodes_with_an_old_state_continue_if_the_leader_fails():
    """Node 0 is the furthest ahead, but closes without sending its state. Node 2 then loads that of node 1, at step
    5.
    """

    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {"x": (1,)}, steps=[9, 5, 4][rank]) as averager:
            if rank == 0:
                return averager.gather(b"").missing
            assert averager.step() is None
            averager.gather(b"")
            return averager.leave(lambda _: b"", lambda _: None), averager.steps

    assert p2popt.simulate(3, latency="1ms").run(node)[1:] == [(False, 5), (True, 5)]


@pytest.mark.parametrize(
    "key, value", [("max-byzantine", 1), ("method", "cold"), ("topology", "ring"), ("chunk-size", "1kB")]
)
def test_keys_without_effect_are_refused(key, value):
    with pytest.raises(p2popt.NotSupported, match=f"{key} .*remove this setting"):
        p2popt.simulate(4, **{key: value}).run(average)


def test_nodes_with_other_layers_are_refused():
    def node(swarm, rank):
        p2popt.averager.Averager(swarm, {"a": (2 + rank,), "b": (3 - rank,)}).sync(refuse, refuse)

    with pytest.raises(p2popt.Refused, match="layers="):
        p2popt.simulate(2).run(node)


@pytest.mark.parametrize("nodes", [2, 3])
def test_the_layers_of_an_abandoned_gradient_do_not_count(nodes):
    """A backward pass may fail after its last layers have been sent. Here node 0 sends 100s and then starts again."""

    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, SHAPES) as averager:
            averager.sync(refuse, refuse)
            if rank == 0:
                averager.put(4, np.full(SHAPES["last"], 100, np.float32))
                averager.sync(refuse, refuse)
            mean = np.ones(SHAPES["last"], np.float32)
            averager.put(4, mean)
            assert averager.step() and averager.get(4, mean)
            averager.leave(refuse, refuse)
        return mean

    np.testing.assert_allclose(p2popt.simulate(nodes, compressor="identity").run(node), 1, rtol=1e-6)
