"""Trains a CNN on fashion10k with four processes: DDP, DDP with PowerSGD, and p2popt."""

import dataclasses
import gzip
import os
import tempfile
import time
from pathlib import Path

import numpy as np
import torch
from processes import context, local_swarm, run
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import powerSGD_hook
from torch_costs import peak_bytes

import p2popt.torch

NODES, BATCH, STEPS, TRAINING_ROWS = 4, 32, 300, 8000

# Newer versions of torch import many modules for the first optimizer. Forked nodes inherit them.
torch.optim.SGD([torch.zeros(1)], lr=1)


def read_pictures():
    with gzip.open(Path(__file__).resolve().parents[2] / "share/data/fashion10k.csv.gz") as file:
        table = torch.from_numpy(np.loadtxt(file, np.float32, delimiter=","))
    return table[:, 1:].reshape(-1, 1, 28, 28), table[:, 0].long()


def network():
    """Return a CNN of 206,922 parameters."""
    first = [nn.Conv2d(1, 16, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2)]
    second = [nn.Conv2d(16, 32, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2)]
    return nn.Sequential(*first, *second, nn.Flatten(), nn.Linear(1568, 128), nn.ReLU(), nn.Linear(128, 10))


@dataclasses.dataclass(frozen=True)
class Setting:
    system: str  # "DDP", "PowerSGD" for DDP with this hook, or "p2popt"
    rank: int = 0  # of PowerSGD
    compressor: str = ""  # of p2popt; empty: its default

    def __str__(self):
        return f"{self.system} {self.rank or self.compressor}".strip()


def powersgd(state, bucket):
    """Gloo fails if the processes interleave the all-reduces of several buckets in different orders."""
    future = powerSGD_hook.powerSGD_hook(state, bucket)
    future.wait()
    return future


def with_ddp(model, rank, folder, rank_of_powersgd):
    os.dup2(2, 1)  # Gloo prints to standard output, which has the rows
    os.environ["GLOO_SOCKET_IFNAME"] = "lo"
    torch.distributed.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=NODES)
    model = nn.parallel.DistributedDataParallel(model, gradient_as_bucket_view=True)
    if rank_of_powersgd:
        state = powerSGD_hook.PowerSGDState(None, rank_of_powersgd, start_powerSGD_iter=2)
        model.register_comm_hook(state, powersgd)
    return model


def distribute(setting, model, swarm, folder):
    """Return the model to train, and the handle of p2popt."""
    if setting.system != "p2popt":
        return with_ddp(model, swarm.rank, folder, setting.rank), None
    sync = p2popt.torch.DataParallel(
        model, swarm.replace(compressor=setting.compressor) if setting.compressor else swarm
    )
    sync.connect()
    return model, sync


def train(model, optimizer, pictures, labels, seed, steps):
    scheduler = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, steps)
    for rows in torch.randint(len(labels), (steps, BATCH), generator=torch.Generator().manual_seed(seed)):
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(pictures[rows]), labels[rows]).backward()
        optimizer.step()
        scheduler.step()


def measure(setting, seed, pictures, labels, steps=STEPS):
    """Return the seconds, the CPU seconds of all nodes, and the accuracy in percent.

    All systems get the same model, batches and optimiser.
    """
    barrier = context.Barrier(NODES)

    def node(swarm):
        torch.manual_seed(seed)
        model, shard = network(), slice(swarm.rank, TRAINING_ROWS, NODES)
        optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
        distributed, sync = distribute(setting, model, swarm, folder)
        barrier.wait()
        begun, used = time.monotonic(), time.process_time()
        train(distributed, optimizer, pictures[shard], labels[shard], NODES * seed + swarm.rank, steps)
        barrier.wait()
        seconds, used = time.monotonic() - begun, time.process_time() - used
        if sync:
            sync.leave()
        held_out = slice(TRAINING_ROWS + swarm.rank, None, NODES)
        with torch.no_grad():
            return seconds, used, (model(pictures[held_out]).argmax(1) == labels[held_out]).double().mean().item()

    with tempfile.TemporaryDirectory() as folder:
        seconds, used, accuracies = zip(*run(node, local_swarm(NODES, seed=seed), patience=3600))
    return max(seconds), sum(used), 100 * sum(accuracies) / NODES


def bytes_of_a_step(nodes, pictures, labels, steps):
    """Return the bytes that the busiest node sends in a step with the defaults, including the start and the end."""

    def node(swarm):
        torch.manual_seed(1)
        model, shard = network(), slice(swarm.rank, TRAINING_ROWS, nodes)
        sync = p2popt.torch.DataParallel(model, swarm)
        optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
        train(model, optimizer, pictures[shard], labels[shard], swarm.rank, steps)
        sync.leave()
        return sync.report.bytes_sent / steps

    return max(run(node, local_swarm(nodes), patience=3600))


def bytes_of_a_parameter(setting, widths):
    """Return the increase of the peak memory by a perceptron and its training with AdamW, at the largest node."""

    def node(swarm):
        torch.manual_seed(1)
        before, model = peak_bytes(), nn.Sequential(*map(nn.Linear, widths, widths[1:]))
        optimizer = torch.optim.AdamW(model.parameters())
        distributed, sync = distribute(setting, model, swarm, folder)
        torch.manual_seed(swarm.rank)
        for _ in range(5):
            optimizer.zero_grad()
            distributed(torch.randn(4, widths[0])).square().sum().backward()
            optimizer.step()
        (sync.leave if sync else torch.distributed.barrier)()
        return (peak_bytes() - before) / sum(parameter.numel() for parameter in model.parameters())

    with tempfile.TemporaryDirectory() as folder:
        return max(run(node, local_swarm(NODES), patience=3600))
