"""The gossip of p2popt.torch.Optimizer against pooled AdamW and DataParallel, on fashion10k."""

import copy
import functools
import time

import torch
from processes import Process, local_swarm, run
from torch import nn
from torch_costs import peak_bytes
from torch_training import TRAINING_ROWS, read_pictures

import p2popt.torch

STEPS, BATCH, WARM_UP, DECAY = 800, 128, 0.05, 0.05  # the batch is that of all nodes together
GRAPHS = {"ring of 4": (4, dict(topology="ring")), "ring of 8": (8, dict(topology="ring")), "default of 16": (16, {})}


def convolutional():
    first = nn.AvgPool2d(2), nn.Conv2d(1, 16, 4, stride=2), nn.ReLU()
    return nn.Sequential(*first, nn.Conv2d(16, 32, 2, stride=2), nn.ReLU(), nn.Flatten(), nn.Linear(288, 10))


class Transformer(nn.Module):
    """One block on the four quarters of a picture."""

    def __init__(self, width=32):
        super().__init__()
        self.embed, self.places = nn.Linear(49, width), nn.Parameter(torch.randn(4, width))
        self.block = nn.TransformerEncoderLayer(width, 2, 2 * width, dropout=0, batch_first=True, norm_first=True)
        self.head = nn.Sequential(nn.LayerNorm(width), nn.Linear(width, 10))

    def forward(self, pictures):
        quarters = nn.functional.unfold(nn.functional.avg_pool2d(pictures, 2), 7, stride=7).mT
        return self.head(self.block(self.embed(quarters) + self.places).mean(1))


TASKS, RATES = {"CNN": convolutional, "transformer": Transformer}, (0.003, 0.01, 0.03)


@functools.cache
def pictures():
    x, y = read_pictures()
    return (x - x.mean()) / x.std(), y


def wrap(system, optimizer, model, swarm, **arguments):
    """Return the optimizer for the loop, and the object with `leave` and `report`."""
    if system == "pooled":
        return optimizer, None
    if system == "DataParallel":
        return optimizer, p2popt.torch.DataParallel(model, swarm)
    return (p2popt.torch.Optimizer(optimizer, model, swarm, **arguments),) * 2


def measure(system, make, rate, steps, seed, is_sorted=False, nodes=1, keys=None):
    """Return the lowest accuracy in per cent, and the most bits that a node sends for each parameter and step."""
    x, y = pictures()
    torch.manual_seed(seed)
    start, rows = make(), y[:TRAINING_ROWS].argsort(stable=True) if is_sorted else torch.randperm(TRAINING_ROWS)
    batches = [shard[torch.randint(len(shard), (steps, BATCH // nodes))] for shard in rows.tensor_split(nodes)]

    def train(swarm, rank):
        model = copy.deepcopy(start)
        inner = torch.optim.AdamW(model.parameters(), weight_decay=DECAY)
        optimizer, node = wrap(system, inner, model, swarm)
        for step, batch in enumerate(batches[rank]):
            inner.param_groups[0]["lr"] = rate * min((step + 1) / WARM_UP, (steps - step) / (1 - WARM_UP)) / steps
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(x[batch]), y[batch]).backward()
            optimizer.step()
        if node:
            node.leave()
        with torch.no_grad():
            accuracy = (model(x[TRAINING_ROWS:]).argmax(1) == y[TRAINING_ROWS:]).double().mean().item()
        sent = node.report.bytes_sent if node else 0
        return 100 * accuracy, 8 * sent / steps / sum(p.numel() for p in model.parameters())

    if system == "pooled":
        return train(None, 0)
    accuracies, bits = zip(*p2popt.simulate(nodes, seed=seed, **keys or {}).run(train))
    return min(accuracies), max(bits)


def bytes_sent(node):
    if node is None:
        return 0
    time.sleep(1.5)  # a report may be a second old
    return node.report.bytes_sent


def costs(system, width, steps, **arguments):
    """Four processes train five square layers. Return the maxima of four figures over the nodes.

    These are the CPU milliseconds of a step without its gradient, the peak bytes for each parameter beyond the weights
    and the gradients before and after `leave`, and the sent bits for each parameter and step. The first 8 rounds all
    exchange second moments, so they count only for the memory.
    """
    x, y = pictures()

    def train(swarm):
        torch.manual_seed(0)
        hidden = [layer for _ in range(4) for layer in (nn.Linear(width, width), nn.ReLU())]
        model = nn.Sequential(nn.Flatten(), nn.Linear(784, width), nn.ReLU(), *hidden, nn.Linear(width, 10))
        count, seconds, sent = sum(p.numel() for p in model.parameters()), 0, 0
        torch.manual_seed(swarm.rank if swarm else 0)

        def backward():
            batch = torch.randint(TRAINING_ROWS, (8,))
            model.zero_grad(set_to_none=False)
            nn.functional.cross_entropy(model(x[batch]), y[batch]).backward()

        begun = time.process_time()
        for _ in range(4):
            backward()
        of_gradient, before = (time.process_time() - begun) / 4, peak_bytes()
        optimizer, node = wrap(system, torch.optim.AdamW(model.parameters(), 3e-4), model, swarm, **arguments)
        for step in range(-min(8 * arguments.get("every", 4), steps), steps):
            if step == 0:
                sent, seconds = bytes_sent(node), time.process_time()
            backward()
            optimizer.step()
        seconds = (time.process_time() - seconds) / steps - of_gradient
        peak, sent = peak_bytes(), bytes_sent(node) - sent
        if node:
            node.leave()
        return 1000 * seconds, (peak - before) / count, (peak_bytes() - before) / count, 8 * sent / steps / count

    if system == "pooled":
        with Process(train, None) as process:
            return process.result(3600)
    swarm = local_swarm(4, topology="ring" if system == "gossip" else "complete", round_timeout=600)
    return [max(column) for column in zip(*run(train, swarm, patience=3600))]
