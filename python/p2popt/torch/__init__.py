"""Training of PyTorch models over slow links; see p2popt-python(7)."""

from .optimizer import Optimizer

__all__ = ["Optimizer"]
