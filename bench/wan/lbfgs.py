"""The competitors: SciPy's L-BFGS-B on sums over the sites, without encryption.

A transport is a function that takes one NumPy vector from each site, and returns all of them or their sum as the rows
of a matrix. The options are `dtype` (of the messages), `memory` (of L-BFGS), `sum` (all-reduce or all-to-all) and
`timeout` (in seconds).
"""
import os
import socket
import time
from datetime import timedelta

import numpy as np
import scipy.optimize
from regression import TOLERANCE

PORT = 5600
MPI_POLL_SECONDS = 0.001


def gloo(rank, sites, options):
    import torch
    import torch.distributed as dist

    os.environ["GLOO_SOCKET_IFNAME"] = "wan0"
    timeout = timedelta(seconds=float(options.get("timeout", 60)))
    dist.init_process_group("gloo", f"tcp://10.9.0.2:{PORT}", timeout, sites, rank)

    def all_reduce(vector):
        dist.all_reduce(total := torch.from_numpy(vector))
        return total.numpy()[None]

    def all_to_all(vector):
        rows = torch.empty(sites, len(vector), dtype=torch.from_numpy(vector).dtype)
        dist.all_to_all_single(rows, torch.from_numpy(np.tile(vector, (sites, 1))))
        return rows.numpy()

    return all_to_all if options.get("sum") == "all-to-all" else all_reduce


def mpi(rank, sites, options):
    from mpi4py import MPI

    def all_reduce(vector):
        # A blocking call would spin, and take the processor from the other sites on this machine.
        request = MPI.COMM_WORLD.Iallreduce(MPI.IN_PLACE, vector)
        while not request.Test():
            time.sleep(MPI_POLL_SECONDS)
        return vector[None]

    return all_reduce


def sockets(rank, sites, options):
    """Gather over plain sockets, with one connection per pair of sites and one hop per call."""
    timeout, server = float(options.get("timeout", 60)), socket.create_server(("", PORT))
    server.settimeout(timeout)
    links = {other: socket.socket() for other in range(rank)}
    time.sleep(0.02)  # until the other sites listen
    for other, link in links.items():
        link.setblocking(False)  # so that the handshakes overlap
        link.connect_ex((f"10.9.{other}.2", PORT))
    for _ in range(rank + 1, sites):
        link, (address, _) = server.accept()
        links[int(address.split(".")[2])] = link
    for link in links.values():
        link.settimeout(timeout)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    readers = {other: link.makefile("rb") for other, link in links.items()}

    def gather(vector):
        for link in links.values():
            link.sendall(vector.tobytes())
        received = {other: np.frombuffer(file.read(vector.nbytes), vector.dtype) for other, file in readers.items()}
        return np.stack([received.get(site, vector) for site in range(sites)])

    return gather


def exchange_floats(exchange, change, dtype, known, rank):
    message = change.astype(dtype)
    known[rank] += message
    known[rank - 1] += exchange(message.copy()).sum(0, dtype=float) - message  # only the sum of the rows matters


def exchange_integers(exchange, change, dtype, known, rank):
    """The change of f and the scale travel as doubles. This needs a transport that gathers."""
    scale = max(abs(change[1:]).max(), 1e-300) / np.iinfo(dtype).max
    codes = np.round(change[1:] / scale).astype(dtype)
    rows = exchange(np.append(np.array([change[0], scale]).view(np.uint8), codes.view(np.uint8)))
    for total, row in zip(known, rows):
        value, scale = row[:16].copy().view(float)
        total += np.append(value, scale * row[16:].copy().view(dtype))


class Certified(Exception):
    """Ends the solver when |g|^2 / (2 lambda), which bounds f - f*, meets the tolerance."""


def solve(transport, rank, options, problem, folder):
    """Save the solution as node-RANK.npy, and return the report of this site."""
    sites, dtype, calls = len(problem.shards), np.dtype(options.get("dtype", "float64")), []
    exchange, send = transport(rank, sites, options), exchange_floats if dtype.kind == "f" else exchange_integers
    checkpoint, x, known = folder / "checkpoint.npy", np.zeros(problem.dim), np.zeros((sites, problem.dim + 1))
    if (folder / "restarted").exists():  # site 0 has the checkpoint
        x = exchange(np.load(checkpoint) if rank == 0 and checkpoint.exists() else x).sum(0)

    def evaluate(x):
        # Sites send the change since their last message, so that rounding errors shrink as the run converges.
        send(exchange, np.append(*problem.local(rank, x)) - known[rank], dtype, known, rank)
        f, g = np.split(known.mean(0), [1])
        calls.append(time.time())
        if g @ g / (2 * problem.penalty) <= TOLERANCE * f[0]:
            raise Certified(x)
        return f[0], g

    def save(x):
        if rank == 0:
            np.save(folder / "new.npy", x)
            os.replace(folder / "new.npy", checkpoint)

    limits = {"maxcor": int(options.get("memory", 10)), "ftol": 0, "gtol": 0}
    try:
        scipy.optimize.minimize(evaluate, x, jac=True, method="L-BFGS-B", options=limits, callback=save)
    except Certified as end:
        np.save(folder / f"node-{rank}.npy", end.args[0])
        return {"rounds": len(calls), "seconds": calls[-1] - calls[0]}
    raise RuntimeError("L-BFGS-B stopped before it met the tolerance")
