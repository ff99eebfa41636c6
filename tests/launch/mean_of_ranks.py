"""Each rank starts two swarms in turn, which find the mean of the ranks. It then writes its launcher to done-RANK.

Under torchrun, rank 1 fails once after the first swarm, and the second swarm runs beside a process group.
"""

import os
from pathlib import Path

import numpy as np

import p2popt


def find_mean():
    swarm = p2popt.Swarm.launched(method="sgd:step=0.5", topology="complete", rounds=60, connect_timeout="5min")
    x, g = np.zeros(2), np.zeros(2)
    with p2popt.Node(swarm, x, g) as node:
        while node.next():
            g[:] = x - swarm.rank
    assert swarm["security"] == "curve" and len(swarm) > 1 and np.allclose(x, (len(swarm) - 1) / 2)
    return swarm.rank


rank = find_mean()
if p2popt.launcher() == "torchrun":
    import torch.distributed

    if os.environ["TORCHELASTIC_RESTART_COUNT"] == "0":
        raise SystemExit(rank)
    torch.distributed.init_process_group("gloo")
    find_mean()
    torch.distributed.barrier()
    torch.distributed.destroy_process_group()
else:
    find_mean()
Path(f"done-{rank}").write_text(f"{p2popt.launcher()}\n")
