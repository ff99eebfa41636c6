"""PyTorch training over slow links; see p2popt-pytorch(7).

`DataParallel` averages compressed gradients in every step, whereas `Optimizer` uses local steps and gossip.
`TrainerCallback` (Hugging Face) and `LightningCallback` import their frameworks on first use.
"""

from typing import Any

from .data_parallel import DataParallel
from .optimizer import Optimizer

__all__ = ["DataParallel", "Optimizer"]


def __getattr__(name: str) -> Any:
    if name == "TrainerCallback":
        from .huggingface import TrainerCallback

        return TrainerCallback
    if name == "LightningCallback":
        from .lightning import LightningCallback

        return LightningCallback
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
