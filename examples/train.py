"""Two nodes learn whether a point lies inside a circle. Each node sees only one half of the plane.

    $ p2popt init --nodes 2
    $ for i in 0 1; do P2POPT_KEY=swarm/node-$i.cert_secret python3 examples/train.py & done; wait
"""

import torch
from torch import nn

import p2popt.torch

torch.manual_seed(1)  # the same weights at all nodes
model = nn.Sequential(nn.Linear(2, 256), nn.ReLU(), nn.Linear(256, 2))

swarm = p2popt.Swarm.read("swarm/swarm.yaml")
sync = p2popt.torch.DataParallel(model, swarm)

opt = torch.optim.AdamW(model.parameters(), lr=0.01)
sync.register(opt)  # so that a restarted node receives the optimiser state
torch.manual_seed(swarm.rank)  # different batches at each node


def label(x):
    return (x.norm(dim=1) < 1.2).long()


while sync.round < 300:
    x = torch.randn(64, 2)
    x[:, 0] = x[:, 0].abs() * (-1) ** swarm.rank
    opt.zero_grad()
    nn.functional.cross_entropy(model(x), label(x)).backward()
    opt.step()
sync.leave()

torch.manual_seed(2)
x = torch.randn(10000, 2)
right = (model(x).argmax(1) == label(x)).float().mean()
print(f"accuracy {right:.3f} on the whole plane, {sync.report.bytes_sent} bytes sent")
