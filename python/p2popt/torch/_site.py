"""Several processes under DistributedDataParallel that act as one node. Process 0 of their group has the node."""

from typing import Any, Callable

import numpy as np
import torch
import torch.distributed as dist

from ..errors import NotSupported
from ..node import Report
from ._exchange import Exchange
from ._state import State
from ._vector import Vector, real


def leads(ddp: torch.nn.parallel.DistributedDataParallel) -> bool:
    return dist.get_rank(ddp.process_group) == 0


def _like(view: torch.Tensor, parameter: torch.Tensor) -> torch.Tensor:
    """A bucket has the memory format of the parameter, such as channels_last."""
    return view.as_strided(parameter.shape, torch.empty_like(parameter, device="meta").stride())


class Site:
    """Has the methods of `Exchange`. All processes call them together, and get the results of process 0."""

    def __init__(self, ddp: torch.nn.parallel.DistributedDataParallel, state: State, connect: Callable[[], Exchange]):
        self._group, self._state = ddp.process_group, state
        self._first = 0 if self._group is dist.group.WORLD else dist.get_global_rank(self._group, 0)
        self._indices = {parameter: index for index, parameter in enumerate(state.trained.values())}
        self._views: dict[int, torch.Tensor] = {}  # the gradients in the buckets of this backward pass
        self._exchange = connect() if leads(ddp) else None
        self.result = self._exchange.result if self._exchange else Vector(state.trained)
        self.steps, self.agreed = 0, False

    def _broadcast(self, tensor: torch.Tensor) -> torch.Tensor:
        """NCCL needs tensors on the device."""
        shared = tensor.to(self.result.parameters[0].device)
        dist.broadcast(shared, self._first, self._group)
        return tensor if self._exchange else tensor.copy_(shared)

    def _sum(self, values: np.ndarray) -> np.ndarray:
        tensor = torch.tensor(values, dtype=torch.float64, device=self.result.parameters[0].device)
        dist.all_reduce(tensor, group=self._group)
        return tensor.cpu().numpy()

    def _share_progress(self, *values: int) -> list[int]:
        own = [self._exchange.steps, self._exchange.agreed] if self._exchange else [0, 0]
        self.steps, agreed, *others = self._broadcast(torch.tensor([*own, *values], device="cpu")).tolist()
        self.agreed = bool(agreed)
        return others

    def settle(self) -> None:
        if self.agreed:
            return
        data = bytearray(self._state.dump(True) if self._exchange and self._exchange.settle() else 0)
        (size,) = self._share_progress(len(data))
        if size > 0:
            data = data or bytearray(size)
            self._broadcast(torch.frombuffer(data, dtype=torch.uint8))
        if size > 0 and not self._exchange:
            self._state.load(data)

    def reduce(self, bucket: dist.GradBucket) -> None:
        """Average a bucket of DDP within the site, and send its gradients."""
        if bucket.buffer().is_sparse:
            raise NotSupported("a site with several devices has a sparse gradient: expected dense gradients")
        dist.all_reduce(bucket.buffer().div_(dist.get_world_size(self._group)), group=self._group)
        for parameter, view in zip(bucket.parameters(), bucket.gradients()):
            if (index := self._indices.get(parameter)) is not None:
                self._views[index] = _like(view, parameter)
                if self._exchange:
                    self._exchange.take(index, self._views[index])

    def take(self, _index: int, _gradient: torch.Tensor | None) -> None:
        """The gradients of one process count only through `reduce`."""

    def finish(self, used: np.ndarray) -> np.ndarray:
        """DDP copies its buckets to the gradients afterwards, so they get the result too."""
        if len(self._views) < len(used):
            raise NotSupported(
                "DistributedDataParallel has not reduced all gradients: set find_unused_parameters=True"
            )
        used = self._sum(used) > 0
        used = np.array(
            self._share_progress(*map(int, self._exchange.finish(used) if self._exchange else used)), bool
        )
        self._broadcast(self.result.whole)
        while self._views:
            index, view = self._views.popitem()
            real(view).copy_(self.result.pieces[index])
        return used

    def mean(self, values: np.ndarray) -> np.ndarray:
        own = np.asarray(self._sum(values) / dist.get_world_size(self._group))
        return self._broadcast(torch.from_numpy(self._exchange.mean(own) if self._exchange else own)).numpy()

    @property
    def report(self) -> Report | None:
        return self._exchange.report if self._exchange else None

    def dump(self) -> dict[str, Any]:
        return self._exchange.dump() if self._exchange else {"steps": self.steps}

    def leave(self) -> None:
        if self._exchange:
            self._exchange.leave()
