"""Custom methods, compressors and aggregators in Python; see p2popt-custom-python(7).

A subclass with a name registers itself in the library, like a C plug-in, and can then be used in any spec:

    class Dgd(custom.Method, name="my-dgd"):
        step = "auto"

        def start(self, node):
            self.W = custom.Gossip()

        async def round(self, node):
            g = await node.gradient(self.x)
            await self.W.send(self.x)
            self.x = self.W.mix() - self.step * g

    p2popt.fit(X, y, nodes=8, method="my-dgd:step=0.1", rounds=100, tolerance=0)
"""

from ._collectives import AllReduce, Broadcast, Duals, Gather, Gossip
from ._member import Option
from ._own_aggregator import Aggregator, Inputs
from ._own_compressor import Compressor
from ._own_method import Common, Method
from ._random import Random
from ._rounds import Context

__all__ = [
    "Aggregator",
    "AllReduce",
    "Broadcast",
    "Common",
    "Compressor",
    "Context",
    "Duals",
    "Gather",
    "Gossip",
    "Inputs",
    "Method",
    "Option",
    "Random",
]
