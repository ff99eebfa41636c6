"""Bytes and accuracy of DataParallel and of Optimizer, also with a Byzantine node. p2popt-neural-networks(7) has the results.

A small convolutional network learns the digits with AdamW on simulated nodes, so the results do not depend on the machine.
"""

import logging
import statistics
import sys

import torch
from language_model import RECIPE
from torch import nn
from training import digits

import p2popt.torch

QUICK = "--quick" in sys.argv
STEPS, SEEDS = (8, 1) if QUICK else (240, 3)
BATCH, RATE, EVERY = 16, 0.01, 8

# Eight nodes: the steps in a round, and the swarm. Without steps, the class is DataParallel.
SYSTEMS = {
    "gossip, ring": (4, dict(topology="ring")),
    "local steps": (16, RECIPE),
    "max-byzantine=1, complete": (EVERY, dict(max_byzantine=1)),
    "DataParallel": (None, {}),
}
# Four nodes. The last one knows the updates of the others, one in each row, and sends the result instead of its own.
ATTACKS = {
    "no attack": None,
    "sign flip": lambda own, honest: -5 * own,
    "ALIE": lambda own, honest: honest.mean(0) - 1.5 * honest.std(0),
    "IPM": lambda own, honest: -5 * honest.mean(0),
}
DEFENCES = {
    "mean": dict(method="sgd", compressor="identity", topology="complete"),
    "max-byzantine=1": dict(max_byzantine=1),
}


def network():
    return nn.Sequential(
        nn.Unflatten(1, (1, 8, 8)),
        nn.Conv2d(1, 8, 3),
        nn.ReLU(),
        nn.Flatten(),
        nn.Linear(8 * 36, 48),
        nn.ReLU(),
        nn.Linear(48, 10),
    )


def shard(count, nodes, rank, is_sorted):
    """The rows are sorted by class. A node has a block of them, or else half a block and as many rows from all blocks."""
    rows = torch.arange(count)
    if is_sorted:
        return rows.tensor_split(nodes)[rank]
    return torch.cat([rows[0::2].tensor_split(nodes)[rank], rows[1::2][rank::nodes]])


def weights_of(model):
    return nn.utils.parameters_to_vector(model.parameters()).detach()


class AdamW(torch.optim.AdamW):
    """Calls `after_step` before the wrapper reads the update."""

    def step(self):
        super().step()
        self.after_step()


def train(nodes, every, settings, attack, is_sorted, seed):
    """Return the lowest accuracy of an honest node in per cent, and the most bytes that one has sent in a step."""
    x, y, x_test, y_test = digits()
    simulation, updates = p2popt.simulate(nodes, seed=seed, **settings), {}
    honest = nodes - (attack is not None)

    def node(swarm, rank):
        torch.manual_seed(seed)
        model, rows, draws = (
            network(),
            shard(len(y), nodes, rank, is_sorted),
            torch.Generator().manual_seed(100 * seed + rank),
        )

        def falsify():
            if step % EVERY < EVERY - 1:
                return
            updates[rank] = weights_of(model) - start
            if rank >= honest:
                simulation.sleep("10ms")  # the honest nodes end their local steps first
                update = attack(updates[rank], torch.stack([updates[other] for other in range(honest)]))
                nn.utils.vector_to_parameters(start + update, model.parameters())

        optimizer = AdamW(model.parameters(), RATE)
        optimizer.after_step = falsify
        if every is None:
            handle = p2popt.torch.DataParallel(model, swarm)
            handle.register(optimizer)
        else:
            handle = optimizer = p2popt.torch.Optimizer(optimizer, model, swarm, every=every)
        for step in range(STEPS):
            optimizer.zero_grad()
            start = weights_of(model) if step % EVERY == 0 else start
            batch = rows[torch.randint(len(rows), (BATCH,), generator=draws)]
            nn.functional.cross_entropy(model(x[batch]), y[batch]).backward()
            optimizer.step()
        handle.leave()
        return 100 * (model(x_test).argmax(1) == y_test).double().mean().item(), handle.report.bytes_sent / STEPS

    accuracies, sent = zip(*simulation.run(node)[:honest])
    return min(accuracies), max(sent)


def measure(name, nodes, *arguments):
    """Print two rows for run-bench.sh, with the means over the seeds."""
    accuracies, sent = zip(*(train(nodes, *arguments, seed) for seed in range(1, SEEDS + 1)))
    for value, unit in (statistics.mean(accuracies), "%"), (statistics.mean(sent) / 1000, "kB/step"):
        print("row", "networks", name, f"{nodes} nodes", f"{value:.3g}", unit, 0, 0, sep="\t", flush=True)


logging.getLogger("p2popt").setLevel(logging.ERROR)
for name, swarm_keys in DEFENCES.items():
    for attack_name, function in ATTACKS.items():
        measure(f"{name}, {attack_name}", 4, EVERY, swarm_keys, function, False)
for name, (steps, swarm_keys) in SYSTEMS.items():
    measure(name, 8, steps, swarm_keys, None, False)
    measure(f"{name}, sorted", 8, steps, swarm_keys, None, True)
