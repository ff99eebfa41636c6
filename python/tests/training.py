"""A small model and its training loop."""

import functools
import gzip
import io
import os
import pickletools
import zipfile

import torch
from processes import local_swarm
from torch import nn

from p2popt.torch import DataParallel

# Newer versions of torch import many modules for the first optimizer. Forked nodes inherit them.
torch.optim.SGD([torch.zeros(1)], lr=1)


def exact_swarm(nodes=2, **settings):
    """Return a swarm without compression, in which each round gives every node the exact mean of the models."""
    return local_swarm(nodes, **{"method": "sgd", "compressor": "identity", **settings})


def network(seed=0, norm=nn.Identity, width=16):
    """Return a classifier for `samples`. Layers 0, 3 and 5 are linear, 1 is `norm`, and 2 and 4 are activations."""
    torch.manual_seed(seed)
    hidden = nn.Linear(8, width), norm(width), nn.Tanh(), nn.Linear(width, width), nn.Tanh()
    return nn.Sequential(*hidden, nn.Linear(width, 2))


def hooked(model, swarm, *arguments):
    """Return the model and its DataParallel wrapper."""
    return model, DataParallel(model, swarm, *arguments)


def momentum(model):
    return torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)


def samples(rank, step, count=16):
    """Return a reproducible minibatch for this rank and step. Its two classes are linearly separable."""
    x = torch.randn(count, 8, generator=torch.Generator().manual_seed(100 * step + rank))
    return x, (x[:, 0] + x[:, 1] > 0).long()


@functools.cache
def digits():
    """Return 1400 pictures of 64 pixels and their labels, sorted by class, and 397 other ones for tests."""
    x, y = torch.zeros(1797, 64), []
    with gzip.open(f"{os.environ['SRCDIR']}/share/data/digits.svm.gz", "rt") as file:
        for row, (label, *entries) in zip(x.numpy(), map(str.split, file)):
            y.append(int(label))
            for column, value in (entry.split(":") for entry in entries):
                row[int(column) - 1] = float(value)
    x, y = x / x.max(), torch.tensor(y)
    rows, others = torch.randperm(len(y), generator=torch.Generator().manual_seed(0)).split(1400)
    rows = rows[y[rows].argsort(stable=True)]
    return x[rows], y[rows], x[others], y[others]


def loss_of(model, rank, step):
    x, y = samples(rank, step)
    return nn.functional.cross_entropy(model(x.to(next(model.parameters()))).float(), y)


def accuracy(model):
    """Return the accuracy on fresh samples. The classes are equally likely, so guessing gives 0.5."""
    x, y = samples(99, 0, 4000)
    return (model.eval()(x).argmax(1) == y).float().mean().item()


def train(model, optimizer, rank, steps):
    for step in steps:
        optimizer.zero_grad()
        loss_of(model, rank, step).backward()
        optimizer.step()


def flat(model):
    """Return all floating-point parameters and buffers as one vector of doubles."""
    tensors = [tensor for tensor in model.state_dict().values() if tensor.is_floating_point()]
    return torch.cat([tensor.reshape(-1).double().cpu() for tensor in tensors]).numpy()


def saved_names(model):
    """Return the classes and functions in the file of a model. The safe torch.load needs a permission for each."""
    torch.save(model, file := io.BytesIO())
    archive = zipfile.ZipFile(file)
    (data,) = [archive.read(name) for name in archive.namelist() if name.endswith("data.pkl")]
    return {name for code, name, _ in pickletools.genops(data) if code.name == "GLOBAL"}
