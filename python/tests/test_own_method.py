"""Methods in Python against the built-in ones, also with failures and attacks, and the mistakes of their authors."""

import os
import signal
import traceback

import numpy as np
import pytest
from processes import Process, local_swarm, run, started

import p2popt
from p2popt import custom

X = np.random.default_rng(1).normal(size=(120, 9))
Y = X[:, 0] + X[:, 1] ** 2 > 1
CHURN = "sim:latency=10ms,churn=4,churn-every=0.2s,churn-for=0.3s"
GAINS = "step=0.5,gossip=0.4,dual=0.2"


class Cold(custom.Method, name="py-cold", traits="prox"):
    step = "auto"
    gossip = custom.Option(0.5, "(0, 1]")
    dual = 0.5

    def start(self, node):
        self.e = custom.Gossip("reference")
        self.d = custom.Duals()

    async def round(self, node):
        g = await node.gradient(self.x)
        self.d.guess(-g)
        y = (
            self.x - self.step * g - self.step * self.d.value
        )  # in the order of C: a quantiser amplifies rounding errors
        await self.e.send(y)
        s = self.e.laplacian(add_to=self.d, factor=self.dual / self.step)
        self.x = node.prox(y - self.gossip * s, self.step)


class HeavyBall(custom.Method, name="py-heavy-ball", traits="root"):
    """A parameter-server method with three kinds of state: a private array, a replicated array and a replicated
    number.
    """

    step = 0.2

    def start(self, node):
        self.up, self.down = custom.Gather("reference"), custom.Broadcast()
        self.m, self.v, self.t = np.zeros(node.dim), custom.Common(np.zeros(node.dim)), custom.Common(0)

    async def round(self, node):
        self.m = 0.5 * self.m + 0.5 * await node.gradient(self.x)
        await self.up.send(self.m)
        await self.down.send(self.up.mean())
        self.t += 1
        self.v = 0.5 * self.v + self.down.value()
        self.x -= self.step * (1 + 1 / self.t) * self.v


def solve(method, **settings):
    settings = {"problem": "logistic:lambda=0.05", "nodes": 5, "rounds": 40, "shard": "by-label", **settings}
    return p2popt.fit(X, Y, method=method, report_every=1, **{"tolerance": 0, **settings})


def assert_equal_runs(mine, built_in):
    for field in "round", "nodes", "bits_per_node", "objective", "consensus_distance":
        found, expected = ([row[field] for row in fit._rows] for fit in (mine, built_in))
        np.testing.assert_allclose(found, expected, rtol=1e-9, atol=1e-13, err_msg=field)
    np.testing.assert_allclose(mine.x, built_in.x, rtol=0, atol=1e-12)
    assert np.linalg.norm(mine.x) > 0.1


def test_a_method_with_a_root_gets_a_star():
    assert_equal_runs(solve("py-heavy-ball"), solve("py-heavy-ball", topology="star"))


def redefine(round, start=lambda self, node: None, **options):
    """Register a method as "py-short", replacing the previous one, because the library accepts only 32
    custom names.
    """
    return type("Short", (custom.Method,), {"start": start, "round": round, **options}, name="py-short")


def application(swarm, rank=None, **arguments):
    """Minimise the mean of |x - rank|^2 / 2, weighted by entry."""
    x, g = np.zeros(6), np.zeros(6)
    with p2popt.Node(swarm, x, g, smoothness=1, **arguments) as node:
        while node.next():
            g[:] = np.linspace(0.5, 1, 6) * (x - swarm.rank)
        return x, node.report.bits_sent


# ---- equal iterates


@pytest.mark.parametrize(
    "settings",
    [
        dict(compressor="topk:k=3"),
        dict(compressor="qinf:bits=3", seed=7),
        dict(compressor="scaled(randk:k=5)", batch=4),
        dict(compressor="qinf:bits=3", problem="lasso:lambda=0.02"),
        dict(compressor="qinf:bits=3", transport="inproc"),
        dict(topology="complete", aggregator="trimmed-mean:f=1", attack="sign-flip@2", compressor="qinf:bits=3"),
    ],
    ids=str,
)
def test_cold_has_the_iterates_of_the_built_in_method(settings):
    assert_equal_runs(solve(f"py-cold:{GAINS}", **settings), solve(f"cold:{GAINS}", **settings))


def test_cold_has_the_iterates_of_the_built_in_method_after_failures():
    settings = dict(compressor="qinf:bits=3", transport=CHURN, round_timeout="0.1s", rounds=200, batch=4, seed=2)
    mine = solve(f"py-cold:{GAINS}", **settings)
    assert min(row["nodes"] for row in mine._rows) < 5 == mine._rows[-1]["nodes"]
    assert_equal_runs(mine, solve(f"cold:{GAINS}", **settings))


def test_processes_and_the_simulator_have_the_result_of_the_built_in_method():
    settings = dict(topology="ring", compressor="qinf:bits=3", rounds=25)
    expected = p2popt.simulate(4, method=f"cold:{GAINS}", **settings).run(application)
    simulated = p2popt.simulate(4, method=f"py-cold:{GAINS}", **settings).run(application)
    real = run(application, local_swarm(4, method=f"py-cold:{GAINS}", **settings))
    for results in simulated, real:
        np.testing.assert_allclose([x for x, _ in results], [x for x, _ in expected], atol=1e-12)
        assert [bits for _, bits in results] == [bits for _, bits in expected]


def test_two_vectors_travel_together():
    """With a latency of 1 s, 300 rounds of gradient tracking would take 600 s if each vector needed its own hop."""

    def start(self, node):
        self.X, self.Y = custom.Gossip(), custom.Gossip()
        self.y, self.g = np.zeros(node.dim), np.zeros(node.dim)

    async def tracking(self, node):
        g = await node.gradient(self.x)
        y, self.g = self.y + g - self.g, g
        await node.together(self.X.send(self.x - self.step * y), self.Y.send(y))
        self.x, self.y = self.X.mix(), sum(message.weight * message.vector for message in self.Y.messages())

    fit = solve(redefine(tracking, start, step=0.5), rounds=300, transport="sim:latency=1s")
    assert fit.gap < 1e-9 and fit.seconds < 310


@pytest.mark.parametrize("topology", ["star", "complete"])
@pytest.mark.parametrize("robust", [{}, dict(aggregator="median", attack="sign-flip@3")], ids=["mean", "median"])
def test_error_feedback_has_the_iterates_of_the_built_in_method(topology, robust):
    def start(self, node):
        self.up = custom.AllReduce("error")

    async def feedback(self, node):
        await self.up.send(self.step * await node.gradient(self.x))
        self.x -= self.up.mean()

    settings = dict(topology=topology, compressor="topk:k=2", shard="iid", **robust)
    mine, built_in = solve(redefine(feedback, start, step=0.3), **settings), solve("ef-sgd:step=0.3", **settings)
    np.testing.assert_allclose(mine.x, built_in.x, atol=1e-12)


def test_a_server_method_follows_its_equations():
    x, m, v, weights = np.zeros(6), np.zeros((3, 6)), 0, np.linspace(0.5, 1, 6)
    for t in range(1, 9):
        m = 0.5 * m + 0.5 * weights * (x - np.arange(3)[:, None])
        v = 0.5 * v + m.mean(axis=0)
        x = x - 0.2 * (1 + 1 / t) * v
    for topology in "star", "complete":
        results = p2popt.simulate(3, method=HeavyBall, topology=topology, rounds=8).run(application)
        np.testing.assert_allclose([result for result, _ in results], [x] * 3, atol=1e-14)


def test_a_robust_aggregator_protects_a_server_method():
    settings = dict(topology="star", shard="iid", attack="sign-flip:scale=4@3", compressor="topk:k=5")
    assert solve(HeavyBall, aggregator="median", **settings).gap < 0.05 < 0.1 < solve(HeavyBall, **settings).gap


# ---- state


@pytest.mark.parametrize("topology", ["star", "complete"])
def test_a_server_method_is_exact_after_failures(topology):
    settings = dict(transport=CHURN, round_timeout="0.1s", compressor="topk:k=5", rounds=300, seed=2)
    fit = solve(HeavyBall, topology=topology, **settings)
    assert min(row["nodes"] for row in fit._rows) < 5
    assert fit.gap < 1e-10 and fit._rows[-1]["consensus_distance"] < 1e-14


def test_a_killed_process_rejoins_and_the_swarm_finds_the_optimum():
    def node(swarm, dies=True):
        x, g = np.zeros(6), np.zeros(6)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                g[:] = x - swarm.rank
                if swarm.rank == 2 and dies and node.round == 5:
                    os.kill(os.getpid(), signal.SIGKILL)
                if not dies and node.report.bits_sent > 1000 and abs(x - 1).max() < 1e-9:
                    node.stop()
        return x

    swarm = local_swarm(3, method=f"py-cold:{GAINS}", compressor="qinf:bits=3", rounds=10**9, round_timeout=2)
    with started(node, swarm) as (first, second, third):
        third.join()
        with Process(node, swarm.replace(rank=2), False) as again:
            np.testing.assert_allclose([first.result(), second.result(), again.result()], 1, atol=1e-7)


def test_a_node_of_floats_uses_its_step_size():
    async def descend(self, node):
        await self.W.send(self.x - self.step * await node.gradient(self.x))
        self.x = self.W.mix()

    def train(swarm, rank):
        x, g, points = np.zeros(1, np.float32), np.zeros(1, np.float32), []
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                points.append(x[0])
                g[:] = -1
        return np.diff(points)

    steps = p2popt.simulate(2, method=redefine(descend, with_state, step=4.0), rounds=9).run(train)[0]
    assert (steps[0], steps[-1]) == (4, 4)


def test_a_checkpoint_has_the_whole_state():
    def saving(swarm, rank):
        x, g = np.zeros(6), np.zeros(6)
        with p2popt.Node(swarm, x, g) as node:
            while node.next():
                states[rank] = node.state() if node.round == 4 else states.get(rank)
                g[:] = np.linspace(0.5, 1, 6) * (x - rank)
        return x

    sim, states = p2popt.simulate(3, method=HeavyBall, topology="star", compressor="topk:k=2", rounds=9), {}
    whole = sim.run(saving)
    resumed = sim.run(lambda swarm, rank: application(swarm, state=states[rank])[0])
    np.testing.assert_array_equal(resumed, whole)


def test_random_numbers_follow_the_seed():
    """In two rounds, two nodes draw 8 private numbers, and 2 that they share."""

    async def draw(self, node):
        drawn[node.rank, node.round] = node.random.normal(), node.random.normal(), node.random.shared.uniform()

    runs = []
    for seed in 1, 1, 2:
        runs.append(drawn := {})
        solve(redefine(draw), nodes=2, rounds=2, seed=seed)
    assert runs[0] == runs[1] != runs[2] and len({value for row in drawn.values() for value in row}) == 8 + 2
    assert drawn[0, 1][2] == drawn[1, 1][2]


def test_each_gradient_has_a_new_minibatch_unless_the_method_asks_for_another():
    """Each gradient is mapped to its first occurrence. x never moves, so the full gradient recurs in the second
    round.
    """

    async def look(self, node):
        for samples in "new", "same", "new", "all":
            found.append(tuple(await node.gradient(self.x, samples)))

    found = []
    solve(redefine(look), nodes=1, rounds=2, batch=5)
    assert [found.index(g) for g in found] == [0, 0, 2, 3, 4, 4, 6, 3]


def test_a_node_may_stay_silent():
    """Only rounds 0 and 4 send a message, which has one byte of flags and 10 doubles."""

    def start(self, node):
        self.W = custom.Gossip("reference", optional=True)

    async def lazy(self, node):
        await self.W.send(self.x if node.round % 4 == 0 else None)

    assert solve(redefine(lazy, start), rounds=8).bits_per_node == 2 * 8 * (1 + 8 * 10)


# ---- options and names


def test_a_spec_sets_options_of_each_type():
    async def look(self, node):
        found.append((self.step * node.L, self.local_steps, self.rule, self.fast, self.k))

    found = []
    redefine(look, step="auto", local_steps=2, rule="", fast=False, k="50%")
    solve("py-short", nodes=1, rounds=1)
    solve("py-short:step=auto*0.5,local-steps=7,rule=abc,fast=yes,k=3", nodes=1, rounds=1)
    assert found == [(pytest.approx(1), 2, "", False, 5), (pytest.approx(0.5), 7, "abc", True, 3)]
    with pytest.raises(p2popt.InvalidArgument, match="gossip.*1.5"):
        solve("py-cold:gossip=1.5")
    with pytest.raises(p2popt.NotSupported, match="has no proximal step"):
        solve("py-short", problem="lasso")


@pytest.mark.parametrize(
    "attributes, keywords, message",
    [
        ({}, dict(name="cold"), "the name is taken"),
        ({}, dict(name="My Method"), "expected up to 32 lower-case letters"),
        ({}, dict(name="py-cold"), "was defined with .*prox"),
        ({"__module__": "other"}, dict(name="py-cold", traits="prox"), "taken by the module test_own_method"),
        ({}, dict(name="new", traits=["fast"]), "expected some of exact"),
        ({"history": []}, dict(name="new"), "Wrong.history has the type list"),
        ({"beta": custom.Option(2.0, "[0, 1)")}, dict(name="new"), "beta"),
        ({"round": lambda self, node: None}, dict(name="new"), "async def round"),
        ({"__init__": lambda self: None}, dict(name="new"), "Wrong has __init__"),
    ],
)
def test_a_wrong_class_is_refused(attributes, keywords, message):
    with pytest.raises((TypeError, ValueError), match=message):
        type("Wrong", (Cold,), {"__module__": __name__, **attributes}, **keywords)


# ---- mistakes


def with_state(self, node):
    self.W, self.m = custom.Gossip(), np.zeros(node.dim)


@pytest.mark.parametrize(
    "line, message",
    [
        ("self.last = self.x", "self.last is not part of the state"),
        ("node.last = self.x", "node.last: checkpoints would not"),
        ("self.step /= 2", "self.step is an option"),
        ("self.x = self.x[:, None]", r"self.x has the shape \(10, 1\): expected \(10,\)"),
        ("self.m = 0", r"self.m has the shape \(\)"),
        ("self.x = node.gradient(self.x)", "self.x has the type Gradient"),
        ("await self.W.send(self.x[1:])", r"the vector has the shape \(9,\)"),
        ("await self.W.send(None)", "the vector has the type NoneType"),
        ("await node.gradient(1)", r"the point has the shape \(\)"),
        ("self.W.send(self.x)", "send without await"),
        ("self.W.send(self.x); await node.gradient(self.x)", "send without await"),
        ("self.W.mix()", "has no messages"),
        ("await self.W.send(self.x); await node.gradient(self.x); self.W.mix()", "has no messages"),
        ("await custom.Gossip().send(self.x)", "Gossip is not open"),
        ("await asyncio.sleep(0)", "expected a new call of gradient"),
        ("return self.x", "expected an assignment to self.x"),
    ],
)
def test_a_mistake_in_a_round_is_explained(line, message):
    names = {}
    exec(f"import asyncio\nfrom p2popt import custom\nasync def round(self, node): {line}", names)
    with pytest.raises(Exception, match=message):
        solve(redefine(names["round"], with_state, step=0.1))


@pytest.mark.parametrize("value", [[], None, np.zeros(3, int)], ids=repr)
def test_state_that_cannot_be_saved_is_refused(value):
    with pytest.raises(TypeError, match="self.history .* cannot be saved"):
        solve(redefine(Cold.round, lambda self, node: setattr(self, "history", value)))


def failing_method(rounds):
    async def faulty(self, node):
        rounds.append(node.round)
        await node.gradient(self.x)
        await self.W.send(self.x)
        if (node.rank, node.round) == (2, 3):
            raise LookupError("my mistake")

    return redefine(faulty, with_state)


@pytest.mark.parametrize(
    "call",
    [
        lambda method: solve(method, rounds=5000),
        lambda method: solve(method, rounds=5000, transport="inproc"),
        lambda method: solve(method, rounds=5000, attack="sign-flip@2"),
        lambda method: p2popt.simulate(4, method=method, rounds=5000).run(application),
    ],
    ids=["sim", "inproc", "byzantine", "simulate"],
)
def test_an_exception_ends_the_run_and_keeps_its_traceback(call):
    """Node 2 raises in round 3. No other node may continue to round 4999, the last of the 5000."""
    rounds = []
    with pytest.raises(LookupError, match="my mistake") as caught:
        call(failing_method(rounds))
    assert traceback.extract_tb(caught.tb)[-1].line == 'raise LookupError("my mistake")'
    assert "in round 3 of node 2" in caught.value.__notes__ and max(rounds) < 4999


def test_an_exception_ends_only_its_own_process():
    def node(swarm):
        try:
            return len(application(swarm))
        except LookupError as error:
            return traceback.extract_tb(error.__traceback__)[-1].name

    # The nodes that finish return 2, the length of the result of `application`.
    assert run(node, local_swarm(3, method=failing_method([]), rounds=10)) == [2, 2, "faulty"]


def test_a_divergence_is_reported_as_for_a_built_in_method():
    with pytest.raises(p2popt.Diverged, match="py-cold:step=1e"):
        solve("py-cold:step=1e6", problem="least-squares")


@pytest.mark.parametrize("signals", [1, 2])
def test_ctrl_c_waits_for_the_end_of_the_round_and_a_second_one_does_not(signals):
    """x counts the completed rounds. One signal in round 2 lets all five complete, whereas two abort that round."""

    async def interrupted(self, node):
        await node.gradient(self.x)
        for _ in range(signals if node.round == 2 else 0):
            signal.raise_signal(signal.SIGINT)
        self.x += 1

    def train():
        signal.signal(signal.SIGINT, signal.default_int_handler)
        x, g, interruptions = np.zeros(1), np.zeros(1), 0
        with p2popt.Node(local_swarm(1, method=redefine(interrupted), rounds=5, rank=0), x, g) as node:
            while not node.end:
                try:
                    node.next()
                except KeyboardInterrupt:
                    interruptions += 1
            return interruptions, node.end, x[0]

    with Process(train) as child:
        assert child.result() == ((1, "rounds", 5) if signals == 1 else (1, "failed", 2))


@pytest.mark.parametrize(
    "sends, settings", [(True, {}), (False, {}), (False, dict(topology="complete", aggregator="median"))], ids=str
)
def test_ctrl_c_ends_a_simulated_run(sends, settings):
    signals = [signal.SIGINT]

    async def interrupted(self, node):
        await (self.W.send(self.x) if sends else node.gradient(self.x))
        if node.round == 2 and signals:
            os.kill(os.getpid(), signals.pop())

    def train():
        signal.signal(signal.SIGINT, signal.default_int_handler)
        with pytest.raises(KeyboardInterrupt):
            solve(redefine(interrupted, with_state), rounds=10**9, **settings)

    with Process(train) as child:
        child.result()
