"""Dynamic membership and continuous mode.

A "seat" is a rank that a new member can take in a running swarm. A "service" is a run with rounds="unlimited".
"""

import concurrent.futures
import queue
import time

import numpy as np
import pytest

import p2popt
from processes import PATIENCE, free_ports


class Member:
    """A loop that minimises curvature (x - target)^2 / 2 on its own thread."""

    def __init__(self, pool, swarm, target, curvature=1):
        self.x, g, self.shown = np.zeros(1), np.zeros(1), None
        self.node, self.tasks = p2popt.Node(swarm, self.x, g), queue.Queue()

        def loop():
            while self.node.next():
                if not self.tasks.empty():
                    self.tasks.get()(self.node)
                g[:] = curvature * (self.x - target)
                self.shown = float(self.x[0])

        self.result = pool.submit(loop)


def await_value(members, value):
    deadline = time.monotonic() + PATIENCE
    while not all(member.shown == pytest.approx(value, abs=1e-6) for member in members):
        assert time.monotonic() < deadline, [member.shown for member in members]
        for member in members:
            assert not member.result.done(), member.result.exception()
        time.sleep(0.02)


def remove_before_a_mean(node):
    """Removing a member restarts the node's session, but only after the current gradient, so `mean` must
    still work.
    """
    node.remove(1)
    assert node.mean([4], quiet=True) == [4]


def test_an_application_fills_and_empties_a_seat():
    """The optimum is the curvature-weighted mean of the members' targets.

    That is (0 + 6) / 2 at first, (0 + 6 + 4 * 9) / 6 once a third has joined, and (0 + 4 * 9) / 5 without the second.
    """
    tickets, members, seen = queue.Queue(), [], []
    ticket = lambda: tickets.get(timeout=PATIENCE)
    here = dict(host="127.0.0.1", approve=True, send=tickets.put)
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        try:
            inviter = pool.submit(p2popt.Swarm.invite, 2, max_nodes=4, rounds="unlimited", round_timeout="1s", **here)
            guest = p2popt.Swarm.join(ticket(), agree=lambda settings: seen.append(settings) or True)
            members += Member(pool, inviter.result(), 0), Member(pool, guest, 6)
            assert seen[0]["max-nodes"] == "4"
            await_value(members, 3)
            with pytest.raises(p2popt.Refused, match="cannot admit"):
                members[1].node.remove(0)
            here["host"] = f"127.0.0.1:{free_ports(1)[0]}"
            invitation = pool.submit(members[0].node.invite, **here)
            members.append(Member(pool, p2popt.Swarm.join(ticket(), agree=True), 9, curvature=4))
            invitation.result()
            await_value(members, 7)
            members[0].tasks.put(remove_before_a_mean)
            await_value(members[::2], 7.2)
            assert members[0].node.verdict.diagnostics.participation[:3] == ("included", "vacant", "included")
            with pytest.raises(p2popt.Refused, match="was removed"):
                members[1].result.result(PATIENCE)
        finally:
            for member in members:
                member.node.stop()
            for member in members:
                concurrent.futures.wait([member.result])
                member.node.close()


def test_a_new_member_gets_the_sketch():
    """Above 512 entries, only a low-rank sketch of the Hessian removes the steep direction.

    A diagonal preconditioner alone would need thousands of rounds, so the limit of 2000 shows that the sketch is
    used.
    """
    dim, tickets, rounds = 600, queue.Queue(), {}
    here = dict(host="127.0.0.1", approve=True, send=tickets.put)
    wave, nodes, shown = np.cos(np.arange(dim)), [], {}

    def loop(node, x, g, target):
        while node.next():
            error = x - target * (1 + wave)
            g[:] = error + 1e6 * error.mean()
            shown[target], rounds[target] = x.copy(), node.round

    def start(swarm, target):
        x, g = np.zeros(dim), np.zeros(dim)
        nodes.append(p2popt.Node(swarm, x, g))
        return pool.submit(loop, nodes[-1], x, g, target)

    def await_mean(count, mean):
        deadline = time.monotonic() + PATIENCE
        while len(shown) < count or max(abs(x - mean * (1 + wave)).max() for x in list(shown.values())) > 1e-2:
            assert time.monotonic() < deadline and max(list(rounds.values()), default=0) < 2000
            time.sleep(0.02)

    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        loops = []
        try:
            inviter = pool.submit(p2popt.Swarm.invite, 2, max_nodes=3, rounds="unlimited", **here)
            guest = p2popt.Swarm.join(tickets.get(timeout=PATIENCE), agree=True)
            loops += start(inviter.result(), 1), start(guest, 3)
            await_mean(2, 2)
            here["host"] = f"127.0.0.1:{free_ports(1)[0]}"
            invitation = pool.submit(nodes[0].invite, **here)
            loops.append(start(p2popt.Swarm.join(tickets.get(timeout=PATIENCE), agree=True), 8))
            invitation.result()
            await_mean(3, 4)
        finally:
            for node in nodes:
                node.stop()
            concurrent.futures.wait(loops)
            for node in nodes:
                node.close()


@pytest.mark.parametrize("rounds", [4000000000, "unlimited"])
def test_a_dead_sensor_leaves_the_average(rounds):
    def sensor(swarm, rank):
        x, g = np.zeros(1), np.zeros(1)
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1) as node:
            while node.next():
                if rank == 3 and node.round >= 1000:
                    return node.suspend()
                if node.round >= 1900:
                    return float(x[0])
                g[:] = x - (60 if rank == 3 else 20)

    with p2popt.simulate(4, rounds=rounds, tolerance="auto" if rounds == "unlimited" else 0, compute="1s") as sim:
        assert sim.run(sensor)[0] == pytest.approx(20, abs=1e-3)


def test_a_service_follows_an_objective_that_changes_in_each_round():
    """In round 500, the optimum is the mean rank 1.5 plus 500 / 100."""

    def sensor(swarm, rank):
        x, g = np.zeros(1), np.zeros(1)
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1) as node:
            while node.next() and node.round < 500:
                g[:] = x - (rank + node.round / 100)
            return float(x[0]), node.verdict.measure

    with p2popt.simulate(4, rounds="unlimited", compute="1s") as sim:
        assert sim.run(sensor)[0] == (pytest.approx(6.5, abs=0.05), "none")


def test_a_service_starts_again_from_its_state_folder(tmp_path):
    """Each run starts from the last saved model. The optimum is 3 with four members, and 1 with the first two.

    Saving a model requires a majority, so the third run starts from 3 again.
    """

    def site(swarm, rank, present):
        x, g, points = np.zeros(1), np.zeros(1), []
        if rank >= present:
            return None
        with p2popt.Node(swarm, x, g, state_folder=tmp_path) as node:
            while node.next() and node.round < 300:
                points.append(float(x[0]))
                g[:] = x - 2 * rank
        return points[0], points[-1]

    for present, first, last in (4, 0, 3), (2, 3, 1), (4, 3, 3):
        with p2popt.simulate(4, rounds="unlimited", topology="complete", compute="1s") as sim:
            assert sim.run(lambda swarm, rank: site(swarm, rank, present))[0] == pytest.approx(
                (first, last), abs=1e-5
            )


def test_a_service_returns_to_its_first_point_after_a_divergence():
    """Node 0 causes a divergence after round 100. The loop ends when the restart resets the round counter."""

    def site(swarm, rank):
        x, g, spoils, last = np.full(1, 7.0), np.zeros(1), rank == 0, 0
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=1) as node:
            while node.next() and last <= node.round < 300:
                last = node.round
                g[:] = x - (1e100 if spoils and last > 100 else rank)
            return float(x[0])

    with p2popt.simulate(2, rounds="unlimited", compute="1s") as sim:
        assert sim.run(site) == [7, 7]


def test_a_drifting_service_takes_only_one_stall_for_the_effect_of_a_divergence():
    """The nodes restart twice: after the divergence, and after the first stall that follows it.

    The optimum keeps moving, so later stalls are to be expected and must cause no further restarts.
    """

    def site(swarm, rank):
        x, g, last, rounds, restarts = np.zeros(1), np.zeros(1), 0, 0, 0
        with p2popt.Node(swarm, x, g, smoothness=1, strong_convexity=0.01) as node:
            while node.next() and rounds < 3500:
                restarts += node.round < last
                rounds += node.round != last
                last = node.round
                spoils = rank == 0 and restarts == 0 and rounds > 100
                g[:] = 0.01 * (x - (1e100 if spoils else rank + rounds // 7))
            node.stop()
        return restarts

    with p2popt.simulate(2, rounds="unlimited", compute="1s") as sim:
        assert sim.run(site) == [2, 2]
