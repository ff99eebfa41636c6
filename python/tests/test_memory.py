"""The peak memory of a node whose program updates the model itself."""

import re
from pathlib import Path

import numpy as np
import pytest
from processes import local_swarm, run

import p2popt

ENTRIES = 10_000_000  # malloc takes such a vector from the kernel, and returns it at once


def peak_vectors():
    return 1024 * int(re.search(r"VmHWM:\s*(\d+)", Path("/proc/self/status").read_text())[1]) / (4 * ENTRIES)


def added_vectors(swarm, start, rounds, **arguments):
    x = np.full(ENTRIES, start, np.float32)
    before = peak_vectors()
    with p2popt.Node(swarm, x, **arguments) as node:
        while node.next() and node.round < rounds:
            x[::1000] += swarm.rank
        return peak_vectors() - before


def check_peak(node, swarm, limit):
    """Early messages can add memory in some runs. A vector too many is there in all runs, so the best one counts."""
    peaks = []
    while not peaks or peaks[-1] >= limit:
        assert len(peaks) < 8, f"{peaks}: expected a value below {limit}"
        peaks.append(max(run(node, swarm)))


@pytest.mark.parametrize("method, vectors", [("choco", 3), ("cold", 4)])
def test_gossip_needs_no_vector_for_the_update(method, vectors):
    swarm = local_swarm(3, method=method, topology="path", compressor="topk:k=1%", search=False)
    check_peak(lambda swarm: added_vectors(swarm, 1, 3), swarm, vectors + 0.8)


def test_a_node_forwards_the_first_model_without_a_further_copy():
    swarm = local_swarm(3, method="dgd:step=1", topology="path", compressor="identity", search=False)
    check_peak(lambda swarm: added_vectors(swarm, swarm.rank, 0), swarm, 3.8)


def test_powersgd_needs_no_copy_of_the_update():
    swarm = local_swarm(4, method="sgd:step=1", compressor="powersgd", topology="ring", search=False)
    layers = {f"w{i}": (1000, 1000) for i in range(10)}
    check_peak(lambda swarm: added_vectors(swarm, swarm.rank, 3, layers=layers), swarm, 3.8)


@pytest.mark.parametrize("topology, compressor", [("complete", "randk:k=1%"), ("star", "qinf:bits=4")])
def test_sgd_needs_no_tables_of_randk_and_no_whole_downlink(topology, compressor):
    swarm = local_swarm(4, method="sgd:step=1", compressor=compressor, topology=topology, search=False)
    check_peak(lambda swarm: added_vectors(swarm, 1, 3), swarm, 3.5)


@pytest.mark.parametrize(
    "topology, compressor, vectors",
    [
        ("complete", "ef14(topk:k=1%+qinf:bits=4)", 3.9),
        ("complete", "topk:k=10%", 3.9),
        ("complete", "fastsgd", 3.9),
        ("complete", "induced(topk,randk)", 3.6),
        ("star", "topk:k=1%", 3.9),
        ("ring", "clt", 3.9),
        ("ring", "maxnorm", 3.4),
        ("ring", "multiscale", 3.6),
    ],
)
def test_sgd_needs_the_work_memory_of_one_layer(topology, compressor, vectors):
    def node(swarm):
        x, update = np.ones(ENTRIES, np.float32), np.random.default_rng(0).standard_normal(ENTRIES, np.float32)
        before = peak_vectors()
        with p2popt.Node(swarm, x, layers={f"w{i}": (1000, 481 + 2 * i) for i in range(20)}) as node:
            while node.next() and node.round < 2:
                x += update
            return peak_vectors() - before

    swarm = local_swarm(4, method="sgd:step=1", compressor=compressor, topology=topology, search=False)
    check_peak(node, swarm, vectors)


@pytest.mark.parametrize(
    "method, topology, compressor, vectors",
    [
        ("diloco", "complete", "topk:k=1%", 4.6),  # iterate, update, momentum, compression error
        ("local-sgd:step=1", "complete", "qinf:bits=4", 4.5),  # iterate, update, local model, messages
        ("streaming-diloco", "complete", "topk:k=1%", 5.9),  # as diloco, with the drift and a fragment
        ("streaming-diloco", "ring", "identity", 5.7),
        ("streaming-diloco", "star", "qinf:bits=4", 5.9),
    ],
)
def test_local_steps_need_little_more_than_their_state(method, topology, compressor, vectors):
    swarm = local_swarm(4, method=method, topology=topology, compressor=compressor, search=False)
    check_peak(lambda swarm: added_vectors(swarm, 1, 9 if "stream" in method else 3), swarm, vectors)


def test_randk_by_layers_needs_the_tables_of_one_layer():
    swarm = local_swarm(3, method="choco", topology="path", compressor="randk:k=10%", granularity="layer")
    layers = {f"w{i}": (1000, width) for i, width in enumerate(range(405, 596, 10))}
    check_peak(lambda swarm: added_vectors(swarm, 1, 2, layers=layers), swarm, 4.2)


def test_undivided_gossip_needs_no_scratch_vector():
    swarm = local_swarm(3, method="choco", topology="path", compressor="sign", part=0, search=False)
    check_peak(lambda swarm: added_vectors(swarm, 1, 3), swarm, 4.8)


def test_muon_needs_the_work_memory_of_one_layer():
    swarm = local_swarm(2, method="diloco:outer=muon", topology="complete", compressor="sign", search=False)
    layers = {f"w{i}": (250, 250) for i in range(160)}
    check_peak(lambda swarm: added_vectors(swarm.replace(part="250kB"), swarm.rank, 2, layers=layers), swarm, 5.5)
