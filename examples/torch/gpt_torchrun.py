"""Trains a small GPT on the bytes of a text. Each process trains on its own part of the text.

    torchrun --nproc-per-node 2 gpt_torchrun.py TEXT

For several machines, use the usual options of torchrun, and set P2POPT_SECRET to the same random text on each.
The script needs no process group.
"""

import argparse
import math
from pathlib import Path

import torch
from torch import nn

import p2popt.torch

CONTEXT, WIDTH, HEADS, BLOCKS, BATCH = 32, 48, 4, 2, 8


class Block(nn.Module):
    def __init__(self):
        super().__init__()
        self.project = nn.Sequential(nn.LayerNorm(WIDTH), nn.Linear(WIDTH, 3 * WIDTH))
        self.combine = nn.Linear(WIDTH, WIDTH)
        self.perceptron = nn.Sequential(
            nn.LayerNorm(WIDTH), nn.Linear(WIDTH, 4 * WIDTH), nn.GELU(), nn.Linear(4 * WIDTH, WIDTH)
        )

    def forward(self, hidden):
        query, key, value = self.project(hidden).unflatten(-1, (3, HEADS, -1)).permute(2, 0, 3, 1, 4)
        attended = nn.functional.scaled_dot_product_attention(query, key, value, is_causal=True)
        hidden = hidden + self.combine(attended.transpose(1, 2).flatten(2))
        return hidden + self.perceptron(hidden)


class GPT(nn.Module):
    def __init__(self):
        super().__init__()
        self.symbols, self.positions = nn.Embedding(256, WIDTH), nn.Parameter(torch.zeros(CONTEXT, WIDTH))
        self.layers = nn.Sequential(*(Block() for _ in range(BLOCKS)), nn.LayerNorm(WIDTH), nn.Linear(WIDTH, 256))

    def forward(self, rows):
        """Return the loss in nats per byte, for rows of CONTEXT + 1 bytes."""
        scores = self.layers(self.symbols(rows[:, :-1]) + self.positions)
        return nn.functional.cross_entropy(scores.flatten(0, 1), rows[:, 1:].flatten())


parser = argparse.ArgumentParser()
parser.add_argument("text", type=Path)
parser.add_argument("--steps", type=int, default=1000)
options = parser.parse_args()

swarm = p2popt.Swarm.launched()
torch.manual_seed(1)  # equal weights at all nodes
model = GPT()
sync = p2popt.torch.DataParallel(model, swarm)
optimizer = torch.optim.AdamW(model.parameters(), lr=5e-3)
schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: math.cos(math.pi / 2 * step / options.steps))
sync.register(optimizer, schedule)

text = torch.tensor(list(options.text.read_bytes()))
training, validation = text.tensor_split([len(text) * 19 // 20])
rows = training.tensor_split(len(swarm))[swarm.rank].unfold(0, CONTEXT + 1, 1)

torch.manual_seed(swarm.rank)  # different batches at each node
while sync.round < options.steps:
    optimizer.zero_grad()
    model(rows[torch.randint(len(rows), (BATCH,))]).backward()
    nn.utils.clip_grad_norm_(model.parameters(), 1)
    optimizer.step()
    schedule.step()
sync.leave()

with torch.no_grad():
    loss = model(validation.unfold(0, CONTEXT + 1, CONTEXT)[:1000])
print(f"node {swarm.rank}: validation loss {loss:.6f}, {sync.report.bytes_sent} bytes sent\n", end="")
