"""Training of PyTorch models over slow links; see p2popt-python(7)."""

from .data_parallel import DataParallel
from .optimizer import Optimizer

__all__ = ["DataParallel", "Optimizer"]
