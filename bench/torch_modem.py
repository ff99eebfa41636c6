"""Four processes train a transformer with a million parameters, with DDP and over slow lines. See README.md."""

import dataclasses
import math
import tempfile
import time

import torch
import torch_links
from language_model import NODES, Transformer, read_rows
from processes import context, free_ports, run
from torch_training import with_ddp

import p2popt.torch

BATCH, VALIDATION_ROWS = 8, 1024


@dataclasses.dataclass(frozen=True)
class Setting:
    """All systems have the same AdamW and the same schedule. README.md lists the settings that were tried."""

    system: str  # "DDP", "PowerSGD" for DDP with this hook of rank 4, or "p2popt"
    steps: int
    rate: float
    every: int = 0
    method: str = ""
    compressor: str = ""
    width: int = 164
    blocks: int = 3


DDP = Setting("DDP", 300, 6e-3)
POWERSGD = Setting("PowerSGD", 300, 6e-3)
# A step without an all-reduce is faster, so 420 of them take about 1.25 times the time of DDP.
_STREAMING = "streaming-diloco:fragments=4,outer=sgd"
FREQUENT = Setting("p2popt", 420, 6e-3, 5, _STREAMING + ",outer-step=1.4", "qinf:bits=2,bucket=256")
RARE = Setting("p2popt", 420, 3e-3, 60, _STREAMING + ",outer-step=1,mix=0.9", "topk:k=2.5%+sign")


@dataclasses.dataclass(frozen=True)
class Result:
    loss: float  # nats per character
    seconds: float
    processor: float  # CPU seconds of all nodes
    sent: float  # bytes of a node; 0: unknown


def read_text():
    torch.manual_seed(0)
    training, validation = read_rows(None)
    return training, validation[:VALIDATION_ROWS]


def distribute(setting, model, optimizer, swarm, folder):
    if setting.system != "p2popt":
        return with_ddp(model, swarm.rank, folder, rank_of_powersgd=4 * (setting.system != "DDP")), optimizer
    swarm = swarm.replace(method=setting.method, compressor=setting.compressor)
    optimizer = p2popt.torch.Optimizer(optimizer, model, swarm, setting.every)
    optimizer.connect()
    return model, optimizer


def train(model, optimizer, rows, setting):
    for step in range(setting.steps):
        progress = (step + 1) / setting.steps
        optimizer.param_groups[0]["lr"] = (
            setting.rate * min(1, 10 * progress) * (1 + math.cos(math.pi * progress)) / 2
        )
        optimizer.zero_grad()
        model(rows[step * BATCH : (step + 1) * BATCH]).backward()
        optimizer.step()


def measure(setting, training, validation, seed=1):
    """Each node evaluates its model on a quarter of the validation rows. The time ends with the last step."""
    barrier = context.Barrier(NODES)

    def node(swarm):
        torch.manual_seed(seed)
        model = Transformer(setting.width, setting.blocks)
        adamw = torch.optim.AdamW(model.parameters(), betas=(0.9, 0.99))
        wrapped, optimizer = distribute(setting, model, adamw, swarm, folder)
        barrier.wait()
        begun, used = time.monotonic(), time.process_time()
        train(wrapped, optimizer, training[swarm.rank :: NODES], setting)
        barrier.wait()
        seconds, used = time.monotonic() - begun, time.process_time() - used
        with torch.no_grad():
            loss = model(validation[swarm.rank :: NODES]).item()
        if setting.system != "p2popt":
            return loss, seconds, used, 0
        optimizer.leave()
        return loss, seconds, used, optimizer.report.bytes_out

    endpoints = [f"tcp://{host}:{port}" for host, port in zip(torch_links.HOSTS, free_ports(NODES))]
    swarm = p2popt.Swarm(endpoints, security="none", topology="complete", round_timeout="10min", seed=seed)
    with tempfile.TemporaryDirectory() as folder:
        losses, seconds, used, sent = zip(*run(node, swarm, patience=3600))
    return Result(sum(losses) / NODES, max(seconds), sum(used), max(sent))
