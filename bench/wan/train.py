"""A 784-64-10 network on fashion10k: 8000 shuffled training images, 2000 test images, batches of 32 per site.

Contenders: ddp, powersgd (rank=), fedavg (every=), p2popt-dp (DataParallel) and p2popt-opt (Optimizer, every=).
Common options: steps=, lr= and seed=. The remaining options are settings of p2popt's swarm.
"""
import functools
import gzip
import os
import time

import numpy as np
import p2popt.torch
import torch
import torch.distributed as dist
from regression import SHARE
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import powerSGD_hook
from torch.nn.utils import parameters_to_vector, vector_to_parameters


@functools.cache
def load():
    torch.set_num_threads(1)
    with gzip.open(SHARE / "data" / "fashion10k.csv.gz", "rt") as file:
        table = torch.from_numpy(np.loadtxt(file, np.float32, delimiter=","))
    return table[:, 1:] - table[:, 1:].mean(0), table[:, 0].long()


def train(contender, rank, sites, options, folder):
    """Return the report of this site."""
    options, (images, labels) = dict(options), load()
    steps, every, seed = (int(options.pop(key, value)) for key, value in (("steps", 192), ("every", 16), ("seed", 1)))
    rate = float(options.pop("lr", 0.1))
    torch.manual_seed(seed)
    model = plain = nn.Sequential(nn.Linear(784, 64), nn.ReLU(), nn.Linear(64, 10))
    optimiser, node = torch.optim.SGD(model.parameters(), rate, momentum=0.9), None

    if contender.startswith("p2popt"):
        os.environ["P2POPT_KEY"] = f"{folder}/node-{rank}.cert_secret"
        links = {key: options.pop(key) for key in ("latency", "bandwidth") if key in options}
        swarm = p2popt.Swarm.read(f"{folder}/swarm.yaml").replace(**options)
        if contender == "p2popt-dp":
            node = p2popt.torch.DataParallel(model, swarm, **links)
            node.register(optimiser)
        else:
            node = optimiser = p2popt.torch.Optimizer(optimiser, model, swarm, every=every)
    else:
        os.environ["GLOO_SOCKET_IFNAME"] = "wan0"
        dist.init_process_group("gloo", "tcp://10.9.0.2:5600", world_size=sites, rank=rank)
        if contender != "fedavg":
            model = nn.parallel.DistributedDataParallel(model)
        if contender == "powersgd":
            state = powerSGD_hook.PowerSGDState(None, int(options.get("rank", 2)), start_powerSGD_iter=2)
            model.register_comm_hook(state, powerSGD_hook.powerSGD_hook)

    torch.manual_seed(1000 * seed + rank)
    times = []
    for step in range(steps):
        rows = torch.randint(8000 // sites, (32,)) * sites + rank
        optimiser.param_groups[0]["lr"] = rate * (1 - step / steps)
        optimiser.zero_grad()
        nn.functional.cross_entropy(model(images[rows]), labels[rows]).backward()
        optimiser.step()
        if contender == "fedavg" and (step + 1) % every == 0:  # site 0 is the server; the weights travel as fp16
            weights = parameters_to_vector(model.parameters()).detach().half()
            parts = [torch.empty_like(weights) for _ in range(sites)] if rank == 0 else None
            dist.gather(weights, parts)
            weights = torch.stack(parts).float().mean(0).half() if rank == 0 else weights
            dist.broadcast(weights, 0)
            vector_to_parameters(weights.float(), model.parameters())
        times.append(time.time())
    if node is not None:
        node.leave()

    with torch.no_grad():
        scores = plain(images[8000:])
    return {
        "rounds": steps,
        "seconds": times[-1] - times[0],
        "step_seconds": np.median(np.diff(times)),
        "loss": nn.functional.cross_entropy(scores, labels[8000:]).item(),
        "accuracy": (scores.argmax(1) == labels[8000:]).float().mean().item(),
    }
