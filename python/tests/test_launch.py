"""Swarm.launched and Swarm.gathered. tests/launch/ runs the real launchers.

A "card" is a peer record: the name, address and public keys that a node passes to the all-gather.
"""

import concurrent.futures
import os
import signal
import socket
import threading

import numpy as np
import pytest

import p2popt
from p2popt._launch import StoreGather
from p2popt._library import ffi
from processes import PATIENCE, Process, free_ports, wait_until


def in_threads(function, count):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(function, range(count)))


def gathered(nodes, **settings):
    cards, barrier = [b""] * nodes, threading.Barrier(nodes, timeout=PATIENCE)

    def start(rank):
        def gather(card):
            cards[rank] = card
            barrier.wait()
            return cards

        return p2popt.Swarm.gathered(gather, rank, nodes, interface="lo", **settings)

    return in_threads(start, nodes)


def mean_of_ranks(swarm):
    x, g = np.zeros(2), np.zeros(2)
    with p2popt.Node(swarm.replace(method="sgd:step=0.5", topology="complete", rounds=60), x, g) as node:
        while node.next():
            g[:] = x - swarm.rank
    return x[0]


def test_a_gathered_swarm_runs_twice_with_other_settings():
    swarms = gathered(3)
    assert [(swarm.rank, len(swarm), swarm["security"]) for swarm in swarms] == [(i, 3, "curve") for i in range(3)]
    for seed in (1, 2):
        assert in_threads(lambda rank: mean_of_ranks(swarms[rank].replace(seed=seed)), 3) == pytest.approx([1] * 3)


def test_a_failed_node_keeps_no_descriptor():
    (swarm,) = gathered(1)
    before = len(os.listdir("/proc/self/fd"))
    with pytest.raises(p2popt.InvalidArgument):
        p2popt.Node(swarm, np.zeros(2), np.zeros(3))
    assert len(os.listdir("/proc/self/fd")) <= before


def test_errors_of_the_all_gather_reach_the_caller():
    with pytest.raises(ZeroDivisionError):
        p2popt.Swarm.gathered(lambda card: 1 / 0, 0, 2)
    with pytest.raises(p2popt.InvalidArgument, match="returned 1 peer records: expected 2"):
        p2popt.Swarm.gathered(lambda card: [card], 0, 2)
    with pytest.raises(p2popt.ProtocolError, match="peer record of rank 1 of 2"):
        p2popt.Swarm.gathered(lambda card: [card, card], 0, 2)


def test_a_card_has_no_secret_key():
    cards = []
    swarm = p2popt.Swarm.gathered(lambda card: cards.append(card) or cards, 0, 1)
    with swarm.identity() as pair:
        assert ffi.string(pair.public_key) in cards[0] and ffi.string(pair.secret_key) not in cards[0]


def card_of_rank_1():
    """Capture the peer record of rank 1 from an all-gather that then fails on purpose."""
    cards = []
    with pytest.raises(p2popt.InvalidArgument):
        p2popt.Swarm.gathered(lambda card: cards.append(card) or [], 1, 2, interface="lo")
    return cards[0]


def test_with_a_secret_a_stranger_cannot_replace_a_card(monkeypatch):
    without = card_of_rank_1()
    monkeypatch.setenv("P2POPT_SECRET", "fedcba9876543210")
    guessed = card_of_rank_1()
    monkeypatch.setenv("P2POPT_SECRET", "0123456789abcdef")
    true = card_of_rank_1()
    assert len(p2popt.Swarm.gathered(lambda card: [card, true], 0, 2)) == 2
    for other in without, guessed, true.replace(b"127.0.0.1", b"127.0.0.2"):
        with pytest.raises(p2popt.Refused, match="the peer record of rank 1 is not authentic"):
            p2popt.Swarm.gathered(lambda card: [card, other], 0, 2)


@pytest.fixture
def torchrun(monkeypatch):
    """Launch rank 0 of two, with a store in which rank 1 has left the given peer record."""

    def launch(host, card, local_ranks=1, interface=None):
        variables = dict(RANK=0, WORLD_SIZE=2, LOCAL_WORLD_SIZE=local_ranks, MASTER_ADDR=host, MASTER_PORT=1)
        for name, value in variables.items():
            monkeypatch.setenv(name, str(value))
        monkeypatch.setattr("p2popt._launch._open_store", lambda seconds: None)
        monkeypatch.setattr(StoreGather, "__call__", lambda self, own: [own, card])
        return p2popt.Swarm.launched(interface=interface)

    return launch


def test_a_store_beyond_loopback_needs_a_secret(torchrun, monkeypatch):
    card = card_of_rank_1()
    for host in "127.0.0.1", "::1", "localhost":
        assert len(torchrun(host, card)) == 2
    assert len(torchrun(socket.getfqdn(socket.gethostname()), card, local_ranks=2)) == 2  # torchrun --standalone
    for host in "192.0.2.1", "n1.invalid":
        with pytest.raises(p2popt.InvalidArgument, match=f"MASTER_ADDR={host} .* set P2POPT_SECRET"):
            torchrun(host, card)
    monkeypatch.setenv("P2POPT_SECRET", "0123456789abcdef")
    assert len(torchrun("192.0.2.1", card_of_rank_1(), interface="lo")) == 2


def test_without_a_secret_no_other_machine_joins_through_a_store(torchrun):
    with pytest.raises(p2popt.InvalidArgument, match="rank 1 listens at tcp://192.0.2.1:.* set P2POPT_SECRET"):
        torchrun("127.0.0.1", card_of_rank_1().replace(b"127.0.0.1", b"192.0.2.1"))


def test_without_a_launcher_there_is_no_swarm(monkeypatch):
    assert p2popt.launcher() is None
    with pytest.raises(p2popt.InvalidArgument, match="this process was not started by a launcher"):
        p2popt.Swarm.launched()
    monkeypatch.setenv("RANK", "1")
    monkeypatch.setenv("WORLD_SIZE", "2")
    with pytest.raises(p2popt.InvalidArgument, match="RANK is set, but MASTER_ADDR is not"):
        p2popt.Swarm.launched()


def test_ctrl_c_ends_the_wait_for_other_ranks():
    (port,) = free_ports(1)

    def start():
        os.environ.update(P2POPT_MEET=f"localhost:{port}", P2POPT_SECRET="s" * 16, P2POPT_RANK="0", P2POPT_NODES="2")
        signal.signal(signal.SIGINT, signal.default_int_handler)
        with pytest.raises(KeyboardInterrupt):
            p2popt.Swarm.launched(connect_timeout="1d")

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with Process(start) as process:
        wait_until(listens)
        os.kill(process.pid, signal.SIGINT)
        process.result()


class Store(dict):
    """An in-memory substitute for the key-value store of torch.distributed."""

    lock = threading.Lock()
    set, get = dict.__setitem__, dict.__getitem__

    def add(self, key, number):
        with self.lock:
            self[key] = self.setdefault(key, 0) + number
            return self[key]


@pytest.mark.parametrize("earlier", [0, 1, 2])
def test_the_store_may_have_the_cards_of_ranks_before_a_restart(earlier):
    """Before the restart, `earlier` of the two ranks wrote to the store. One rank alone leaves an unfinished
    all-gather.
    """
    store = Store()

    def old(rank):
        try:
            StoreGather(store, rank, 2, PATIENCE if earlier == 2 else 0)(b"old")
        except p2popt.Timeout:
            assert earlier == 1

    def new(rank):
        if rank == 0 and earlier == 1:  # rank 1 joins the old all-gather first
            wait_until(lambda: store.add("1/claims/1", 0) == 1)
        return StoreGather(store, rank, 2, PATIENCE)(b"new %d" % rank)

    if earlier:
        in_threads(old, earlier)
    assert in_threads(new, 2) == [[b"new 0", b"new 1"]] * 2


@pytest.mark.parametrize("is_alive", [False, True])
def test_a_rank_replaces_its_earlier_process_in_the_store(is_alive):
    store = Store()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:

        def start(rank, card, seconds=PATIENCE):
            process = pool.submit(StoreGather(store, rank, 3, seconds), card)
            wait_until(lambda: dict.get(store, f"1/record/{rank}") == card)
            return process

        first = start(0, b"new 0")
        with pytest.raises(p2popt.Refused if is_alive else p2popt.Timeout):
            old = start(1, b"old 1", PATIENCE if is_alive else 0)
            if not is_alive:
                old.exception()
            second = start(1, b"new 1")
            old.result()
        third = start(2, b"new 2")
        assert first.result() == second.result() == third.result() == [b"new 0", b"new 1", b"new 2"]


def test_a_swarm_has_one_node_at_a_time():
    (swarm,) = gathered(1, method="sgd:step=1")
    with p2popt.Node(swarm, np.zeros(2)) as first:
        with pytest.raises(p2popt.InvalidArgument, match="another node or model uses this swarm"):
            p2popt.Node(swarm.replace(seed=2), np.zeros(2))
        first.disconnect()
        p2popt.Node(swarm, np.zeros(2)).close()
