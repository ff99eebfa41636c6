"""Uses the installed wheel after numpy, pyzmq and torch have loaded their own BLAS, libzmq and libsodium."""

import concurrent.futures
from pathlib import Path

import numpy as np
import torch
import zmq

import p2popt
import p2popt.torch

assert all((Path(p2popt.torch.__file__).parent / f"{name}.py").exists() for name in ("huggingface", "lightning"))
zmq.curve_keypair()
np.linalg.eigh(np.eye(3))
p2popt.fit([[0], [1], [3]], [0, 1, 2], "ridge", nodes=3)

sites = ["alice", "bob"]
keys = [p2popt.keygen(f"{site}.cert") for site in sites]
swarm_file = p2popt.init("swarm", site=[f"{site}.cert" for site in sites], connect_timeout=300)
swarm_file.write_text(swarm_file.read_text().replace("tcp://127.0.0.1:", "ipc://"))


def prepare(key):
    model = torch.nn.Linear(1, 1, bias=False)
    sync = p2popt.torch.DataParallel(model, p2popt.Swarm.read(swarm_file, key))
    return model, sync, torch.optim.SGD(model.parameters(), lr=0.2)


def train(prepared, label):
    model, sync, optimiser = prepared
    for _ in range(60):
        optimiser.zero_grad()
        ((model(torch.ones(1)) - label) ** 2).sum().backward()
        optimiser.step()
    sync.leave()
    return model.weight.item()


# The first optimiser imports many modules of torch, so it is made before the threads start.
nodes = [prepare(key) for key in keys]
with concurrent.futures.ThreadPoolExecutor() as threads:
    runs = [threads.submit(train, node, label) for node, label in zip(nodes, [1.0, 3.0])]
    np.testing.assert_allclose([run.result() for run in concurrent.futures.as_completed(runs)], 2, atol=1e-3)

loaded = [line.split()[-1] for line in Path("/proc/self/maps").read_text().splitlines()]
for library in "libzmq", "libsodium", "libutf8proc", "libopenblas", "libklu":
    assert any(f"p2popt.libs/{library}" in path for path in loaded), library
