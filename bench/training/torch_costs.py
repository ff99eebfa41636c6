"""Time and memory that p2popt.torch.Optimizer adds to a training loop."""

import re
import statistics
import time
from pathlib import Path

import torch
from processes import local_swarm, run
from torch import nn

import p2popt.torch

WIDTHS = range(700, 1300, 37)  # 65 MB; each layer has another shape


class Idle(torch.optim.Optimizer):
    def __init__(self, parameters):
        self.param_groups = [{"params": list(parameters)}]

    def step(self):
        pass


def microseconds(function):
    times = []
    for _ in range(3000):
        begun = time.perf_counter()
        function()
        times.append(time.perf_counter() - begun)
    return 1e6 * statistics.median(times)


def step_time(tensors):
    """Return the microseconds of a step of one node with tiny tensors. They include the round in the library."""
    model = nn.ParameterList(torch.zeros(4) for _ in range(tensors))
    swarm = local_swarm(1, method="sgd", compressor="identity")
    return run(lambda swarm: microseconds(p2popt.torch.Optimizer(Idle(model), model, swarm).step), swarm)[0]


def peak_bytes():
    return 1024 * int(re.search(r"VmHWM:\s*(\d+)", Path("/proc/self/status").read_text())[1])


def peak_vectors(widths, **settings):
    """Return the increase of the peak memory in sizes of the model. It is the maximum over four nodes."""

    def train(model, optimizer):
        for _ in range(5):
            optimizer.zero_grad(set_to_none=False)
            model(torch.randn(1, widths[0])).square().sum().backward()
            optimizer.step()
        return peak_bytes()

    def node(swarm):
        torch.manual_seed(swarm.rank)
        model = nn.Sequential(*map(nn.Linear, widths, widths[1:]))
        optimizer = torch.optim.SGD(model.parameters(), lr=0.01)
        alone = train(model, optimizer)
        optimizer = p2popt.torch.Optimizer(optimizer, model, swarm)
        together = train(model, optimizer)
        optimizer.leave()
        return (together - alone) / sum(4 * parameter.numel() for parameter in model.parameters())

    return max(run(node, local_swarm(4, **settings), patience=3600))
