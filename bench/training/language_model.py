#!/usr/bin/python3
"""Trains a small transformer on four simulated nodes, for the recipe of SLOW LINKS in p2popt-pytorch(7).

The output has the format of run-bench.sh. The yardstick of the loss is DDP.
"""

import argparse
import copy
import dataclasses
import logging
import math
import statistics
import subprocess
import sys

import torch
from torch import nn
from torch.nn import functional

import p2popt.torch

NODES, BATCH, CONTEXT, WIDTH, HEADS, BLOCKS = 4, 8, 32, 48, 2, 2
STEPS, VALIDATION_ROWS = 2000, 4096
DECAY = 0.06  # of the weights


# ---- the model


class Block(nn.Module):
    def __init__(self):
        super().__init__()
        self.attend, self.merge = nn.Linear(WIDTH, 3 * WIDTH, bias=False), nn.Linear(WIDTH, WIDTH, bias=False)
        self.widen, self.narrow = nn.Linear(WIDTH, 4 * WIDTH, bias=False), nn.Linear(4 * WIDTH, WIDTH, bias=False)
        self.future = torch.full((CONTEXT, CONTEXT), -math.inf).triu(1)

    def forward(self, hidden):
        size = WIDTH // HEADS
        parts = self.attend(normalised(hidden)).view(CONTEXT, -1, 3, size)
        query, key, value = parts.transpose(0, 1).unbind(2)
        weights = torch.baddbmm(self.future, query, key.mT, alpha=size**-0.5).softmax(2)
        hidden = hidden + self.merge(weights.bmm(value).transpose(0, 1).reshape(-1, WIDTH))
        return hidden + self.narrow(self.widen(normalised(hidden)).relu())


def normalised(hidden):
    return functional.layer_norm(hidden, [WIDTH])


class Transformer(nn.Module):
    def __init__(self, symbols):
        super().__init__()
        self.symbols, self.positions = nn.Embedding(symbols, WIDTH), nn.Embedding(CONTEXT, WIDTH)
        self.blocks = nn.Sequential(*(Block() for _ in range(BLOCKS)))
        self.head = nn.Linear(WIDTH, symbols, bias=False)

    def forward(self, rows):
        """Return the mean loss in nats per character, for rows of CONTEXT + 1 characters."""
        text = rows.T
        hidden = self.symbols(text[:-1]) + self.positions.weight[:, None]
        hidden = self.blocks(hidden.flatten(0, 1))
        return functional.cross_entropy(self.head(normalised(hidden)), text[1:].flatten())


# ---- the training


@dataclasses.dataclass(frozen=True)
class Row:
    system: str  # "DDP", "alone", or a class of p2popt.torch
    rate: float  # the highest learning rate
    momentum: float
    every: int = 1
    keys: dict = dataclasses.field(default_factory=dict)  # of the swarm


def read_text():
    """Return disjoint rows for training and for validation, and the number of symbols."""
    try:
        text = subprocess.check_output(["bible", "-l9999", "gen1:1-rev22:21"])
    except OSError as error:
        sys.exit(f"{error}. Install the Debian package bible-kjv")
    symbols, text = torch.frombuffer(bytearray(text), dtype=torch.uint8).unique(return_inverse=True)
    rows = text.unfold(0, CONTEXT + 1, CONTEXT + 1)
    rows = rows[torch.randperm(len(rows), generator=torch.Generator().manual_seed(0))]
    return rows[VALIDATION_ROWS:], rows[:VALIDATION_ROWS], len(symbols)


def adamw_of(model, row):
    return torch.optim.AdamW(model.parameters(), betas=(row.momentum, 0.99), weight_decay=DECAY)


def train(model, optimiser, batches, row):
    """The learning rate rises in the first 5 % of the rounds, and then falls to zero."""
    rounds = len(batches) // row.every
    for step, batch in enumerate(batches):
        done = step // row.every
        share = min((done + 1) / 0.05, (rounds - done) / 0.95) / rounds
        optimiser.param_groups[0]["lr"] = row.rate * share
        model.zero_grad(set_to_none=True)
        model(batch).backward()
        optimiser.step()


def train_node(model, row, swarm, batches):
    """Return the bytes that this node has sent."""
    optimiser = adamw_of(model, row)
    if row.system == "DataParallel":
        node = p2popt.torch.DataParallel(model, swarm)
    else:
        node = p2popt.torch.Optimizer(optimiser, model, swarm, row.every)
        optimiser = node
    train(model, optimiser, batches, row)
    node.leave()
    return node.report.bytes_sent


def measure(row, seed, steps, training, validation, symbols):
    """Return the validation loss of node 0, and the bits that the busiest node sends for each parameter and step."""
    torch.manual_seed(seed)
    model = Transformer(symbols)
    batches = training[torch.randperm(len(training))[: steps * NODES * BATCH]].view(steps, NODES, BATCH, -1)
    if row.system == "alone":
        train(model, adamw_of(model, row), batches[:, 0], row)
        bits = 0
    elif row.system == "DDP":  # the mean gradient of all batches, and the payload of a ring all-reduce
        train(model, adamw_of(model, row), batches.flatten(1, 2), row)
        bits = 2 * (NODES - 1) / NODES * 32
    else:
        models = [model, *(copy.deepcopy(model) for _ in range(NODES - 1))]
        simulation = p2popt.simulate(NODES, seed=seed, **row.keys)
        sent = simulation.run(lambda swarm, rank: train_node(models[rank], row, swarm, batches[:, rank]))
        bits = 8 * max(sent) / steps / sum(p.numel() for p in model.parameters())
    with torch.no_grad():
        return statistics.mean(model(rows).item() for rows in validation.split(64)), bits


# ---- the table


RECIPE = {
    "topology": "complete",
    "method": "sparseloco:outer=(muon:beta=0.6),outer-step=1.5,error-decay=0.6",
    "compressor": "topk:k=34%+sign",
}
# The settings were chosen on seed 1.
ROWS = {
    "ddp": Row("DDP", 0.014, 0.65),
    "alone": Row("alone", 0.008, 0.65),
    "data-parallel": Row("DataParallel", 0.014, 0.65),
    "optimizer": Row("Optimizer", 0.014, 0.65, 1, {"method": "cold"}),
    "recipe": Row("Optimizer", 0.008, 0.8, 16, RECIPE),
}


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS), help="[all]")
    parser.add_argument("--seeds", nargs="+", type=int, default=[2, 3, 4], help="of the weights and batches [2 3 4]")
    parser.add_argument("--quick", action="store_true", help="take two rounds with the first seed")
    return parser.parse_args()


def main():
    options = parse_options()
    logging.getLogger("p2popt").setLevel(logging.ERROR)
    torch.set_num_threads(1)
    training, validation, symbols = read_text()
    if options.quick:
        options.seeds, validation = options.seeds[:1], validation[:BATCH]
    of_ddp = 0
    for name in options.rows:
        row = ROWS[name]
        steps = 2 * row.every if options.quick else STEPS
        losses, bits = zip(*(measure(row, seed, steps, training, validation, symbols) for seed in options.seeds))
        print(name, *(f"{loss:.4f}" for loss in losses), file=sys.stderr)
        if row.system == "DDP":
            of_ddp = statistics.mean(losses)
        for figure, value, unit, yardstick in (
            ("loss", statistics.mean(losses), "nat/char", of_ddp),
            ("range of the loss", max(losses) - min(losses), "nat/char", 0),
            ("sent for a parameter", statistics.mean(bits), "bit/step", 0),
        ):
            print(
                "row", "language", f"{name}, {figure}", f"{steps} steps", value, unit, yardstick, sep="\t", flush=True
            )


if __name__ == "__main__":
    main()
