"""Pools the variances of batch normalisation across sites, by the law of total variance.

Averaging the sites' variances ignores the differences between their means: two sites with means -1 and 1 and variance
0.01 have a pooled variance of 1.01. Each node therefore tracks the offset of its running mean from the common one,
and adds its square to the batch variances. Small offsets are treated as noise, so IID sites keep the plain average.
"""

import weakref
from typing import Any

import torch

from ._mistakes import logger

_KINDS = torch.nn.BatchNorm1d, torch.nn.BatchNorm2d, torch.nn.BatchNorm3d, torch.nn.SyncBatchNorm
# A squared offset counts as large above this fraction of the variance. IID sites with batches of two rows reach half
# of it through noise alone at the usual momentum of 0.1, and that noise grows with the momentum.
_LARGE_SHARE, _USUAL_MOMENTUM = 0.05, 0.1
_DIFFERENT = (
    "node %d: the statistics of the batch normalisation %s differ greatly between the sites. Each site trains with its "
    "local statistics, so the common model can be far less accurate: use GroupNorm or LayerNorm, or shuffle the data"
)


class _Layer:
    def __init__(self, module: Any) -> None:
        self.module = weakref.proxy(module)  # it may be the model, whose hooks own this object
        self.offset = torch.zeros(module.num_features, dtype=torch.float64, device="cpu")
        self.share = 0.0  # a running mean of `shares`
        self.count = int(module.num_batches_tracked)  # at the last mean
        self.weight, self.own_mean = 0.0, self.offset
        self.large_share = _LARGE_SHARE * max(1, (module.momentum or 0) / _USUAL_MOMENTUM)

    def shares(self) -> torch.Tensor:
        return self.offset.square() / (self.module.running_var.cpu() + self.module.eps)

    def widen(self) -> None:
        """Add large squared offsets to the variance, scaled by the new batches' weight in the running statistics."""
        module, count = self.module, int(self.module.num_batches_tracked)
        new = max(0, count - self.count)
        self.weight = new / max(count, 1) if module.momentum is None else 1 - (1 - module.momentum) ** new
        self.own_mean = module.running_mean.to("cpu", torch.float64, copy=True)
        if self.weight > 0:
            added = self.weight * self.offset.square() * (self.shares() > self.large_share)
            module.running_var.data.add_(added.to(module.running_var))

    def follow(self) -> bool:
        """Update the offset, and return True if it indicates strongly non-IID data."""
        module = self.module
        self.count = int(module.num_batches_tracked)
        offset = (1 - self.weight) * self.offset + self.own_mean - module.running_mean.cpu()
        if self.weight == 0 or not offset.isfinite().all():
            return False
        self.offset = offset
        self.share += min(self.weight, _USUAL_MOMENTUM) * (self.shares().mean().item() - self.share)
        return self.share > self.large_share


class BatchNorms:
    """Call `before_mean` and `after_mean` around each mean of the running statistics."""

    def __init__(self, model: torch.nn.Module | None, rank: int) -> None:
        modules = model.named_modules(prefix="model") if model is not None else ()
        self._layers = {name: _Layer(m) for name, m in modules if isinstance(m, _KINDS) and m.running_var is not None}
        self._rank, self._has_warned = rank, False

    def before_mean(self) -> None:
        for layer in self._layers.values():
            layer.widen()

    def after_mean(self) -> None:
        different = [name for name, layer in self._layers.items() if layer.follow()]
        if different and not self._has_warned:
            self._has_warned = True
            logger.warning(_DIFFERENT, self._rank, different[0])

    def restart(self) -> None:
        """Reset the batch counts after the model has adopted another node's statistics."""
        for layer in self._layers.values():
            layer.count = int(layer.module.num_batches_tracked)

    def state(self) -> dict[str, Any]:
        return {name: [layer.offset.clone(), layer.count] for name, layer in self._layers.items()}

    def load(self, state: dict[str, Any]) -> None:
        for name, layer in self._layers.items():
            if name in state:
                layer.offset, layer.count = state[name][0].cpu(), state[name][1]
