"""Eight nodes train a perceptron on fashion10k for the same time, and one of them is four times slower.

The clock is virtual, so the results do not depend on the machine.
"""

import math
import statistics

import torch
from torch import nn
from torch_training import TRAINING_ROWS, read_pictures

import p2popt.torch

NODES, BATCH = 8, 8
STEP, SLOWER, SECONDS = 0.01, 4, 4  # seconds of a step; factor at the last node; seconds of the training
LINKS = {"latency": "1ms", "bandwidth": "1gbit"}
LOCAL_STEPS = 20  # of a fast node in a round
METHOD = "diloco:outer=(nesterov:beta=0.5),outer-step=1"
RATES = 0.003, 0.01, 0.03  # each system gets the best one


def read_tables():
    """Return the training rows in random order and sorted by class, and the held-out rows. The label comes first."""
    pictures, labels = read_pictures()
    pixels = nn.functional.avg_pool2d(pictures, 4).flatten(1)
    training, held_out = torch.cat([labels[:, None], pixels / pixels.max()], 1).tensor_split([TRAINING_ROWS])
    return {"similar data": training, "sorted by class": training[training[:, 0].argsort(stable=True)]}, held_out


def loss_of(model, rows):
    return nn.functional.cross_entropy(model(rows[:, 1:]), rows[:, 0].long())


def measure(table, held_out, rate, every, slower, seconds, seed=1):
    """Return the held-out loss, the steps of all nodes in a second, and the mean share of time in steps. every None: DDP."""
    settings = {"method": METHOD} if every else {"compressor": "identity"}
    simulation = p2popt.simulate(NODES, topology="complete", **settings, **LINKS)

    def node(swarm, rank):
        torch.manual_seed(seed)
        model = nn.Sequential(nn.Linear(49, 64), nn.ReLU(), nn.Linear(64, 10))
        optimizer = torch.optim.AdamW(model.parameters(), rate)
        if every:
            optimizer = wrapper = p2popt.torch.Optimizer(optimizer, model, swarm, every)
        else:
            wrapper = p2popt.torch.DataParallel(model, swarm)
        rows, draws = table.chunk(NODES)[rank], torch.Generator().manual_seed(NODES * seed + rank)
        rounds = round(seconds / STEP / (LOCAL_STEPS if isinstance(every, str) else (every or 1) * slower))
        steps = 0
        while wrapper.round < rounds:
            optimizer.param_groups[0]["lr"] = rate * (1 + math.cos(math.pi * wrapper.round / rounds)) / 2
            optimizer.zero_grad()
            simulation.sleep(STEP * (slower if rank == NODES - 1 else 1))
            loss_of(model, rows[torch.randint(len(rows), (BATCH,), generator=draws)]).backward()
            optimizer.step()
            steps += 1
        wrapper.leave()
        with torch.no_grad():
            return loss_of(model, held_out).item(), steps, wrapper.report.busy

    losses, steps, shares = zip(*simulation.run(node))
    return losses[0], sum(steps) / simulation.seconds, statistics.mean(shares)
