"""Integration with the Lightning Trainer."""

import importlib
import importlib.util
from typing import Any

import torch

from ..errors import NotSupported
from ..swarm import Swarm
from ._exchange import check_swarm
from ._steered import WithoutForwardHooks

# Lightning has two packages, and the Trainer of each accepts only its own class.
_PACKAGES = [name for name in ("lightning", "pytorch_lightning") if importlib.util.find_spec(name)] or ["lightning"]
_CALLBACKS = [importlib.import_module(name).Callback for name in _PACKAGES]


def _progress_of(trainer: Any) -> list[Any]:
    """Return the counters of the epochs, of the batches and of the steps."""
    loop = trainer.fit_loop.epoch_loop
    steps = loop.automatic_optimization.optim_progress, loop.manual_optimization.optim_step_progress
    return [trainer.fit_loop.epoch_progress, loop.batch_progress, *steps]


def _ends_accumulation(trainer: Any) -> bool:
    batches = trainer.fit_loop.epoch_loop.batch_progress.current.ready
    is_last = trainer.is_last_batch or batches == trainer.num_training_batches
    return is_last or batches % trainer.accumulate_grad_batches == 0


class LightningCallback(*_CALLBACKS):
    """Turns a Lightning Trainer into a swarm node. Each node runs one single-process Trainer on its local data.

        Trainer(devices=1, callbacks=[p2popt.torch.LightningCallback(swarm)]).fit(module, loader)

    The nodes average their gradients once per optimiser step, and their metrics after each validation during `fit`.
    If one Trainer stops, all stop with the same model. A restarted node adopts the swarm's model, optimisers,
    schedulers, epoch and step count.

    Args:
        swarm, options: as for `DataParallel`.

    Attributes:
        sync: the `DataParallel` of the latest training run, or None before the first.

    Besides the errors of `DataParallel`, `Trainer.fit` raises InvalidArgument if the nodes plan different numbers of
    steps, and NotSupported if the Trainer uses several processes.
    """

    def __init__(self, swarm: Swarm, **options: Any) -> None:
        check_swarm(swarm)
        self.sync: WithoutForwardHooks | None = None
        self._swarm, self._options = swarm, options
        self._saved = {"round": 0, "epoch": 0}
        self._is_training = False
        self._earlier: dict[str, torch.Tensor] = {}  # the metrics before a validation

    def state_dict(self) -> dict[str, int]:
        return self.sync.state_dict() if self._is_training else self._saved

    def load_state_dict(self, state_dict: dict[str, int]) -> None:
        self._saved = state_dict

    def setup(self, trainer, module, stage):
        """Move this callback to the front, so that early stopping sees the averaged metrics."""
        if trainer.world_size > 1:
            raise NotSupported(f"the Trainer has {trainer.world_size} processes: expected devices=1 at each node")
        trainer.callbacks = [self, *(other for other in trainer.callbacks if other is not self)]

    def _connect(self, trainer: Any, module: torch.nn.Module) -> None:
        """The nodes exchange their counters at the start of a batch, so a node also connects there."""
        self.sync = WithoutForwardHooks(module, self._swarm, **self._options)
        self.sync.averages = lambda: _ends_accumulation(trainer)
        schedulers = [config.scheduler for config in trainer.lr_scheduler_configs]
        self.sync.register(*trainer.optimizers, *schedulers, trainer.precision_plugin, *_progress_of(trainer))
        self.sync.load_state_dict(self._saved)
        self.sync.check_equal_steps(trainer.estimated_stepping_batches)
        self._is_training, self._validated = True, trainer.limit_val_batches

    def on_train_batch_start(self, trainer, module, batch, index):
        if not self._is_training:
            self._connect(trainer, module)
        self.sync.before_batch()

    def on_before_backward(self, trainer, module, loss):
        self.sync.before_backward()

    def on_after_backward(self, trainer, module):
        self.sync.after_backward()
        if self.sync.is_stopped:
            trainer.should_stop, trainer.limit_val_batches = True, 0

    def on_before_optimizer_step(self, trainer, module, optimizer):
        if self.sync.is_stopped:
            module.zero_grad(set_to_none=True)  # The optimizer then changes nothing.

    def on_validation_start(self, trainer, module):
        self._earlier = dict(trainer.callback_metrics)

    def on_validation_end(self, trainer, module):
        """Average the new metrics in place, because Lightning reads these tensors again for each callback."""
        if not self._is_training:
            return
        earlier = {tensor.data_ptr() for tensor in self._earlier.values()}
        metrics = {name: t for name, t in trainer.callback_metrics.items() if t.data_ptr() not in earlier}
        for name, mean in self.sync.mean_of_metrics({name: float(t) for name, t in metrics.items()}).items():
            metrics[name].fill_(mean)

    def _end(self, trainer: Any) -> None:
        self._is_training, self._saved = False, self.sync.state_dict()
        trainer.limit_val_batches = self._validated

    def on_train_end(self, trainer, module):
        if self._is_training:
            self.sync.stop()
            self._end(trainer)

    def on_exception(self, trainer, module, exception):
        if self._is_training:
            self.sync.close()
            self._end(trainer)
