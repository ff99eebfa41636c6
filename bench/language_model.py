#!/usr/bin/python3
"""Trains a small transformer language model twice: with DDP, and with local steps of p2popt.

Both runs have the same initial model, minibatches, AdamW and schedule, on four processes over TCP. Only p2popt has
an outer optimiser.
The goal is a validation loss of at most 1.01 times that of DDP, with at most 1/100 of its bytes. A miss gives status 1.
DDP counts only the payload of a ring all-reduce. p2popt counts all messages of its busiest node, with their headers.
The output has the format of run-bench.sh.
"""

import argparse
import math
import multiprocessing
import subprocess
import sys
import tempfile
from pathlib import Path

import torch
from processes import local_swarm
from torch import nn

import p2popt.torch

NODES, BATCH, CONTEXT, WIDTH, BLOCKS, SYMBOLS = 4, 8, 32, 64, 2, 128
LEARNING_RATE, WARMUP = 5e-3, 100


class Transformer(nn.Module):
    def __init__(self, width=WIDTH, blocks=BLOCKS):
        super().__init__()
        self.symbols, self.positions = nn.Embedding(SYMBOLS, width), nn.Embedding(CONTEXT, width)
        self.blocks = nn.ModuleList(
            nn.TransformerEncoderLayer(width, 4, 4 * width, dropout=0, norm_first=True) for _ in range(blocks)
        )
        self.head = nn.Sequential(nn.LayerNorm(width), nn.Linear(width, SYMBOLS))
        self.future = torch.full((CONTEXT, CONTEXT), -math.inf).triu(1)

    def forward(self, rows):
        """Return the mean loss in nats per character, for rows of CONTEXT + 1 characters."""
        text = rows.T.long()
        hidden = self.symbols(text[:-1]) + self.positions.weight[:, None]
        for block in self.blocks:
            hidden = block(hidden, self.future)
        return nn.functional.cross_entropy(self.head(hidden).flatten(0, 1), text[1:].flatten())


def read_rows(path):
    """Return disjoint rows in random order: 96 % for training, and 4 % for validation."""
    try:
        text = path.read_bytes() if path else subprocess.check_output(["bible", "-l9999", "gen1:1-rev22:21"])
    except OSError as error:
        sys.exit(f"{error}. Give --text FILE, or install the Debian package bible-kjv")
    rows = (
        torch.frombuffer(bytearray(text), dtype=torch.uint8)
        .clamp(max=SYMBOLS - 1)
        .unfold(0, CONTEXT + 1, CONTEXT + 1)
    )
    rows = rows[torch.randperm(len(rows))]
    return rows[len(rows) // 25 :], rows[: len(rows) // 25]


def train(model, optimizer, rows, steps):
    schedule = torch.optim.lr_scheduler.LambdaLR(
        optimizer, lambda step: min(1, (step + 1) / WARMUP) * (1 + math.cos(math.pi * step / steps)) / 2
    )
    for batch in torch.arange(steps * BATCH).remainder(len(rows)).split(BATCH):
        optimizer.zero_grad()
        model(rows[batch]).backward()
        optimizer.step()
        schedule.step()


def with_ddp(rank, model, adamw, rows, options):
    torch.distributed.init_process_group("gloo", f"file://{options.folder}/store", rank=rank, world_size=NODES)
    train(nn.parallel.DistributedDataParallel(model), adamw, rows, options.steps)
    torch.distributed.barrier()
    return options.steps * 2 * (NODES - 1) / NODES * 4 * sum(p.numel() for p in model.parameters())


def with_p2popt(rank, model, adamw, rows, options):
    swarm = options.swarm.replace(rank=rank)
    optimizer = p2popt.torch.Optimizer(adamw, model, swarm, every=options.every)
    train(model, optimizer, rows, options.steps)
    optimizer.leave()
    return optimizer.report.bytes_out


def work(rank, trainer, options, training, validation, results):
    torch.manual_seed(options.seed)
    model = Transformer()
    adamw = torch.optim.AdamW(model.parameters(), LEARNING_RATE, betas=(0.9, 0.99))
    sent = trainer(rank, model, adamw, training[rank::NODES], options)
    with torch.no_grad():
        results.put((sum(model(rows).item() * len(rows) for rows in validation[rank::NODES].split(64)), sent))


def measure(trainer, options, training, validation):
    """Return the validation loss, and the bytes that the busiest node has sent."""
    results = multiprocessing.get_context("fork").SimpleQueue()
    arguments = trainer, options, training, validation, results
    torch.multiprocessing.start_processes(work, arguments, NODES, start_method="fork")
    losses, sent = zip(*(results.get() for _ in range(NODES)))
    return sum(losses) / len(validation), max(sent)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--text", type=Path, help="ASCII text [the King James Bible]")
    parser.add_argument("--steps", type=int, default=2400, help="steps of each node [%(default)s]")
    parser.add_argument("--every", type=int, default=8, help="local steps in a round [%(default)s]")
    parser.add_argument("--method", default="diloco:outer=(muon:beta=0.6),outer-step=1", help="[%(default)s]")
    parser.add_argument("--compressor", default="topk:k=27%+sign", help="[%(default)s]")
    parser.add_argument("--seed", type=int, default=2, help="of the model and the order of the rows [%(default)s]")
    parser.add_argument("--quick", action="store_true", help="take two rounds, and ignore the goal")
    return parser.parse_args()


def main():
    options = parse_options()
    torch.set_num_threads(1)
    torch.manual_seed(options.seed)
    rows = read_rows(options.text)
    if options.quick:
        options.steps, rows = 2 * options.every, [part[: NODES * BATCH] for part in rows]
    options.swarm = local_swarm(NODES, method=options.method, compressor=options.compressor)
    with tempfile.TemporaryDirectory() as options.folder:
        (loss, sent), (ddp_loss, ddp_sent) = (measure(trainer, options, *rows) for trainer in (with_p2popt, with_ddp))
    for name, value, unit, yardstick in (
        ("validation loss", loss, "nat/char", ddp_loss),
        ("sent by a node", sent / 1e6, "MB", ddp_sent / 1e6),
    ):
        print("row", "language model, against DDP", name, f"{options.steps} steps", value, unit, yardstick, sep="\t")
    print(
        f"loss {loss / ddp_loss - 1:+.2%} against DDP, with {ddp_sent / sent:.0f} times fewer bytes", file=sys.stderr
    )
    return 0 if options.quick or (loss <= 1.01 * ddp_loss and 100 * sent <= ddp_sent) else 1


if __name__ == "__main__":
    sys.exit(main())
