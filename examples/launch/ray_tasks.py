"""Three Ray tasks jointly fit a line to their local points. Ray carries only their addresses and public keys."""

import asyncio

import numpy as np
import ray

import p2popt

NODES = 3


@ray.remote(num_cpus=0)
class AllGather:
    def __init__(self):
        self.cards, self.complete = {}, asyncio.Event()

    async def exchange(self, rank, card):
        self.cards[rank] = card
        if len(self.cards) == NODES:
            self.complete.set()
        await self.complete.wait()
        return [self.cards[rank] for rank in range(NODES)]


@ray.remote(max_retries=0)
def train(rank, all_gather):
    def gather(card):
        return ray.get(all_gather.exchange.remote(rank, card))

    settings = dict(method="sgd:step=0.2", topology="complete", rounds=300, tolerance=0)
    swarm = p2popt.Swarm.gathered(gather, rank, NODES, **settings)
    t = np.linspace(rank - 1.5, rank - 0.5, 50)
    A, b = np.column_stack([np.ones(50), t]), np.exp(t)
    x, g = np.zeros(2), np.zeros(2)
    with p2popt.Node(swarm, x, g) as node:
        while node.next():
            g[:] = A.T @ (A @ x - b) / len(b)
    return x


ray.init(num_cpus=NODES, include_dashboard=False)  # on a cluster: ray.init("auto")
all_gather = AllGather.remote()
for intercept, slope in ray.get([train.remote(rank, all_gather) for rank in range(NODES)]):
    print(f"intercept {intercept:.6f} slope {slope:.6f}")
