"""Two computers train one model, using an invitation ticket instead of a configuration file or a launcher.

    first computer:   python two_computers.py           prints the ticket
    second computer:  python two_computers.py TICKET

Each computer has the points of two of four clusters. The model learns to separate all four.
"""

import argparse

import torch
from torch import nn

import p2popt.torch

CENTRES = torch.tensor([[3.0, 0], [0, 3], [-3, 0], [0, -3]])

parser = argparse.ArgumentParser()
parser.add_argument("ticket", nargs="?", help="a secret from the first computer")
parser.add_argument("--host", help="address at which the other computer reaches this one")
parser.add_argument("--yes", action="store_const", const=True, help="do not ask before the computers connect")
options = parser.parse_args()

if options.ticket:
    swarm = p2popt.Swarm.join(options.ticket, host=options.host, agree=options.yes)
else:
    swarm = p2popt.Swarm.invite(2, host=options.host, approve=options.yes)

torch.manual_seed(1)  # equal weights at both computers
model = nn.Sequential(nn.Linear(2, 32), nn.ReLU(), nn.Linear(32, 4))
sync = p2popt.torch.DataParallel(model, swarm)
optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)


def points(labels):
    return CENTRES[labels] + torch.randn(len(labels), 2)


torch.manual_seed(swarm.rank)
while sync.round < 100:
    labels = 2 * swarm.rank + torch.randint(2, (32,))
    optimizer.zero_grad()
    nn.functional.cross_entropy(model(points(labels)), labels).backward()
    optimizer.step()
sync.leave()

with torch.no_grad():
    labels = torch.randint(4, (10000,))
    print(f"accuracy on all four clusters: {(model(points(labels)).argmax(1) == labels).float().mean():.3f}")
