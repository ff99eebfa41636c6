"""DataParallel under a framework, whose loop decides when a node evaluates, accumulates and stops."""

from typing import Any, Callable

import torch

from ..errors import InvalidArgument
from .data_parallel import DataParallel


class Steered(DataParallel):
    """`averages` tells whether the present batch ends an accumulation."""

    averages: Callable[[], bool]

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._loop_end.note_read()  # the callback registers the counters of the framework

    def _after_forward(self, model: torch.nn.Module, inputs: object, outputs: object) -> object:
        self.require_backward_grad_sync = self.averages()
        return super()._after_forward(model, inputs, outputs)

    def check_equal_steps(self, steps: float) -> None:
        """Require equal step counts, because a framework derives its schedule from them and cannot repeat a
        loader."""
        if len(set((planned := self._link().gather("steps", steps)).values())) > 1:
            self.leave()
            counts = ", ".join(f"{count} at node {rank}" for rank, count in planned.items())
            raise InvalidArgument(f"the numbers of steps differ: {counts}: set the same max_steps at all nodes")

    def mean_of_metrics(self, metrics: dict[str, float]) -> dict[str, float]:
        link = self._link()
        with self._backward.interruptible():
            nodes = link.gather_for_mean("metrics", metrics)
        if uneven := [name for name in metrics if any(name not in node for node in nodes)]:
            raise InvalidArgument(f"the metric {uneven[0]} is missing at another node: expected equal metrics")
        return {name: sum(node[name] for node in nodes) / len(nodes) for name in metrics}

    @property
    def is_stopped(self) -> bool:
        """Another node has ended the training, so the last backward pass has no mean."""
        return bool(self._backward.link and self._backward.link.is_stopped)

    def stop(self) -> None:
        """End the training at all nodes, and leave."""
        link = self._link()
        with self._backward.interruptible():
            link.stop()
        self.leave()


class WithoutForwardHooks(Steered):
    """For a framework that reports its backward passes. The loss may then come from any part of the model."""

    def _install(self, model: torch.nn.Module) -> None:
        pass

    def before_batch(self) -> None:
        with torch.enable_grad():
            self._before_forward(self._model(), ())

    def before_backward(self) -> None:
        self._backward.begin(self.averages())

    def after_backward(self) -> None:
        self._backward.end(self.averages())
