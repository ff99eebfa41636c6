"""Compares compressors for the averager, in short and in long trainings on simulated nodes."""

import collections
import subprocess

import numpy as np
import torch
from torch import nn
from torch_training import network, read_pictures

import p2popt

NODES, BATCH, HELD_OUT = 4, 16, 2000
CANDIDATES = ["identity", "qinf:bits=5,bucket=512", "qinf:bits=5", "qinf:bits=3,round=near"]


def pictures():
    """Return the CNN with its rows and labels, and its optimiser."""
    model = network()
    return model, *read_pictures(), torch.optim.SGD(model.parameters(), 0.03, momentum=0.9)


def read_text():
    return subprocess.check_output(["bible", "-f", "gen1:1-deu34:12"]).lower()


class Transformer(nn.Module):
    def __init__(self, length, width=64):
        super().__init__()
        self.symbols, self.positions = nn.Embedding(128, width), nn.Parameter(torch.randn(length, width))
        self.block = nn.TransformerEncoderLayer(width, 4, 4 * width, 0, batch_first=True, norm_first=True)
        self.head, self.mask = nn.Linear(width, 128), nn.Transformer.generate_square_subsequent_mask(length)

    def forward(self, rows):
        return self.head(self.block(self.symbols(rows) + self.positions, self.mask)).transpose(1, 2)


def characters():
    windows = torch.tensor(list(read_text())).unfold(0, 13, 12)
    windows, model = windows[torch.randperm(len(windows))], Transformer(12)
    return model, windows[:, :-1], windows[:, 1:], torch.optim.AdamW(model.parameters(), 5e-3)


def words():
    """The model predicts a word from three others. Most words are rare, and Adam amplifies their small gradients."""
    text = read_text().split()
    numbers = {word: k for k, (word, _) in enumerate(collections.Counter(text).most_common(1999), 1)}
    windows = torch.tensor([numbers.get(word, 0) for word in text]).unfold(0, 4, 1)
    windows = windows[torch.randperm(len(windows))]
    model = nn.Sequential(nn.Embedding(2000, 16), nn.Flatten(), nn.Linear(48, 32), nn.ReLU(), nn.Linear(32, 500))
    labels = windows[:, 3] * (windows[:, 3] < 500)
    return model, windows[:, :3], labels, torch.optim.AdamW(model.parameters(), 1e-2)


TRAININGS = [(pictures, [200]), (characters, [200, 2000]), (words, [200, 2000])]  # with their steps


def measure(task, compressor, steps, seed):
    """Return the held-out loss, and the bits that a node sends in a step for each parameter.

    The replicas would be equal, so all nodes share one model, and the first node that has the mean updates it.
    """
    torch.manual_seed(seed)
    model, rows, labels, optimizer = task()
    scheduler = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, steps)
    parameters = dict(model.named_parameters())
    batches = torch.randint(HELD_OUT, len(rows), (steps, NODES, BATCH))

    def node(swarm, rank):
        with p2popt.averager.Averager(swarm, {name: tensor.shape for name, tensor in parameters.items()}) as averager:
            for step, batch in enumerate(batches[:, rank]):
                loss = nn.functional.cross_entropy(model(rows[batch]), labels[batch])
                for index, gradient in enumerate(torch.autograd.grad(loss, parameters.values())):
                    averager.put(index, gradient.numpy())
                averager.step()
                if scheduler.last_epoch == step:
                    for index, tensor in enumerate(parameters.values()):
                        tensor.grad = torch.empty_like(tensor)
                        averager.get(index, tensor.grad.numpy())
                    optimizer.step()
                    scheduler.step()
            averager.leave(None, None)
            return averager.report.bytes_sent

    sent = p2popt.simulate(NODES, compressor=compressor, seed=seed).run(node)
    with torch.no_grad():
        loss = nn.functional.cross_entropy(model(rows[:HELD_OUT]), labels[:HELD_OUT]).item()
    return loss, 8 * np.mean(sent) / steps / sum(tensor.numel() for tensor in parameters.values())
