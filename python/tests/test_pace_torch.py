"""`Optimizer(every="1s")` on the sites of test_pace.py."""

import copy

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from test_pace import BEST, LABELS, PULL, SECONDS, TABLES

import p2popt.torch


class Site:
    """It starts at the optimum of all sites, so a biased merge leads away from there."""

    def __init__(self, simulation, swarm, every="1s", **options):
        self.model = torch.nn.ParameterList([torch.tensor(BEST)])
        sgd = torch.optim.SGD(self.model.parameters(), **options)
        self.optimizer = p2popt.torch.Optimizer(sgd, self.model, swarm, every)
        self.sleep = lambda: simulation.sleep(SECONDS[swarm.rank])
        self.table, self.labels = torch.tensor(TABLES[swarm.rank]), torch.tensor(LABELS[swarm.rank])

    def step(self):
        self.optimizer.zero_grad()
        self.sleep()
        sum((self.table @ x - self.labels).square().mean() / 2 for x in self.model).backward()
        self.optimizer.step()

    def train(self, rounds):
        while self.optimizer.round < rounds:
            self.step()
        return self.model[0].detach().numpy().copy()


@pytest.mark.parametrize("settings, rate", [({}, 1e-3), ({"method": "diloco:outer=(nesterov:beta=0.7)"}, 5e-4)])
def test_momentum_stays_at_the_optimum_of_all_sites(settings, rate):
    simulation = p2popt.simulate(3, **settings)

    def work(swarm, _rank):
        site = Site(simulation, swarm, lr=rate, momentum=0.9)
        return site.train(30), site.optimizer.report.busy

    for x, busy in simulation.run(work):
        assert np.linalg.norm(x - BEST) < 0.15 * PULL and busy > 0.95


def test_a_step_counts_with_its_learning_rate():
    simulation = p2popt.simulate(3, round_duration="1s")
    rates = 0.01, 0.0025, 0.01
    for x in simulation.run(lambda swarm, rank: Site(simulation, swarm, every=None, lr=rates[rank]).train(30)):
        assert np.linalg.norm(x - BEST) < 0.15 * PULL


def test_a_state_from_within_a_round_keeps_its_work():
    simulation = p2popt.simulate(3, compressor="topk:k=1")

    def before(swarm, _rank):
        site = Site(simulation, swarm, lr=0.01)
        site.train(2)
        site.step()
        state = copy.deepcopy((site.model.state_dict(), site.optimizer.state_dict()))
        site.optimizer.leave()
        return state, site.model[0].tolist()

    def after(swarm, rank):
        site = Site(simulation, swarm, lr=0.01)
        site.model.load_state_dict(states[rank][0])
        site.optimizer.load_state_dict(states[rank][1])
        site.optimizer.connect()
        site.optimizer.leave()
        return site.model[0].tolist()

    states, models = zip(*simulation.run(before))
    assert simulation.run(after) == list(models)


def test_new_parameters_begin_with_their_mean():
    simulation = p2popt.simulate(3)

    def work(swarm, rank):
        site = Site(simulation, swarm, lr=0)
        site.train(1)
        site.model.append(torch.full((3,), 3.0 * rank, dtype=torch.float64))
        site.optimizer.add_param_group({"params": [site.model[1]]})
        site.train(2)
        return site.model[1].tolist()

    assert simulation.run(work) == [[3, 3, 3]] * 3


@pytest.mark.parametrize(
    "every, settings, message",
    [
        (0.5, {}, "or a time such as '30s'"),
        ("30", {}, "or a time such as '30s'"),
        ("30kB", {}, "round-duration"),
        (8, {"round_duration": "1s"}, "expected one of them"),
        ("1s", {"method": "choco"}, "cannot fill rounds of a fixed duration"),
    ],
)
def test_a_wrong_time_is_refused(every, settings, message):
    simulation = p2popt.simulate(3, **settings)
    with pytest.raises(p2popt.Error, match=message):
        simulation.run(lambda swarm, _rank: Site(simulation, swarm, every=every, lr=0.1).step())


def test_data_parallel_has_no_local_steps():
    with pytest.raises(p2popt.NotSupported, match="round-duration"):
        p2popt.torch.DataParallel(torch.nn.Linear(1, 1), p2popt.Swarm(2, rank=0, round_duration="1s"))
