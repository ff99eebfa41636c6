"""Several processes under DistributedDataParallel that act as one node. Process 0 of their group has the node."""

from typing import Callable

import torch
import torch.distributed as dist

from ..errors import NotSupported
from ..node import Report
from ._exchange import Exchange
from ._state import State


def leads(ddp: torch.nn.parallel.DistributedDataParallel) -> bool:
    return dist.get_rank(ddp.process_group) == 0


def _like(view: torch.Tensor, parameter: torch.Tensor) -> torch.Tensor:
    """View a bucket slice with the parameter's memory format, such as channels_last, in which DDP stores it."""
    return view.as_strided(parameter.shape, torch.empty_like(parameter, device="meta").stride())


class Site:
    """Acts as an `Exchange`. All processes call its methods together, and get the results of process 0."""

    def __init__(self, ddp: torch.nn.parallel.DistributedDataParallel, state: State, connect: Callable[[], Exchange]):
        self.is_open = True
        self._group, self._state = ddp.process_group, state
        self._first = 0 if self._group is dist.group.WORLD else dist.get_global_rank(self._group, 0)
        self._parameters = list(state.trained.values())
        self._indices = {parameter: index for index, parameter in enumerate(self._parameters)}
        self._buckets: list[torch.Tensor] = []  # of this backward pass
        self._views: dict[int, torch.Tensor] = {}  # the gradients in these buckets
        self._zeros: list[int] = []  # all-zero gradients, held back because they may be unused in every process
        self._used = [False] * len(self._parameters)
        self._is_settled = False
        self._exchange = connect() if leads(ddp) else None

    def _broadcast(self, tensor: torch.Tensor) -> torch.Tensor:
        """Broadcast from process 0 by way of the model's device, as NCCL requires."""
        shared = tensor.to(self._parameters[0].device)
        dist.broadcast(shared, self._first, self._group)
        return tensor if self._exchange else tensor.copy_(shared)

    def _share(self, *values: int) -> list[int]:
        return self._broadcast(torch.tensor(values, dtype=torch.int64, device="cpu")).tolist()

    def _mean(self, values: torch.Tensor) -> torch.Tensor:
        total = values.to(self._parameters[0].device, torch.float64, copy=True)
        dist.all_reduce(total, group=self._group)
        return total.cpu() / dist.get_world_size(self._group)

    def _share_state(self, is_taken: bool) -> None:
        data = bytearray(self._state.dump(True) if is_taken else 0)
        size, self._state.steps, self._state.epochs = self._share(len(data), self._state.steps, self._state.epochs)
        if size > 0:
            data = data or bytearray(size)
            self._broadcast(torch.frombuffer(data, dtype=torch.uint8))
        if size > 0 and not self._exchange:
            self._state.load(data)

    def settle(self) -> None:
        if not self._is_settled:
            self._share_state(bool(self._exchange and self._exchange.settle()))
        self._is_settled = True

    def reduce(self, bucket: dist.GradBucket) -> None:
        """Average a bucket of DDP within the site, and send its gradients."""
        if bucket.buffer().is_sparse:
            raise NotSupported("a site with several devices has a sparse gradient: expected dense gradients")
        dist.all_reduce(bucket.buffer().div_(dist.get_world_size(self._group)), group=self._group)
        if not self.is_open:
            return
        self._buckets.append(bucket.buffer())
        for parameter, view in zip(bucket.parameters(), bucket.gradients()):
            if (index := self._indices.get(parameter)) is None:
                continue
            self._views[index] = _like(view, parameter)
            if self._exchange and view.any():
                self._exchange.put(index, self._views[index])
            elif self._exchange:
                self._zeros.append(index)

    def put(self, index: int, _gradient: torch.Tensor) -> None:
        """Mark the parameter as used. Its values arrive through `reduce`."""
        self._used[index] = True

    def _step(self, used: list[bool], is_finished: bool) -> list[bool]:
        """Return whether all nodes have finished, and then whether each view has a mean."""
        for index in self._zeros:
            if used[index]:
                self._exchange.put(index, self._views[index])
        outcome = self._exchange.step(is_finished)
        if outcome is None:
            return [False] * (1 + len(used))
        return [outcome.all_flags, *(self._exchange.get(index, self._views[index]) for index in range(len(used)))]

    def finish(self, is_finished: bool) -> bool:
        """Complete the round. The means also go into the buckets, which DDP later copies to the gradients."""
        if len(self._views) < len(self._parameters):
            raise NotSupported(
                "DistributedDataParallel has not reduced all gradients: set find_unused_parameters=True"
            )
        flags = (self._mean(torch.tensor([not is_finished, *self._used], device="cpu")) > 0).tolist()
        flags = self._step(flags[1:], not flags[0]) if self._exchange else flags
        self._state.steps, all_finished, *used = self._share(self._state.steps, *flags)
        for bucket in self._buckets:
            self._broadcast(bucket)
        for index, parameter in enumerate(self._parameters):
            if used[index]:
                parameter.grad = torch.empty_like(parameter.data) if parameter.grad is None else parameter.grad
                parameter.grad.data.copy_(self._views[index])
        self._buckets, self._views, self._zeros, self._used = [], {}, [], [False] * len(used)
        self._is_settled = False
        return bool(all_finished)

    def mean(self, value: torch.Tensor) -> torch.Tensor:
        own = self._mean(value)
        return self._broadcast(self._exchange.mean(own) if self._exchange else own)

    @property
    def report(self) -> Report | None:
        return self._exchange.report if self._exchange else None

    def leave(self) -> None:
        self._share_state(bool(self._exchange and self._exchange.leave()))

    def close(self) -> None:
        self.is_open = False
        if self._exchange:
            self._exchange.close()
