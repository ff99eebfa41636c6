"""Integration with the Hugging Face Trainer."""

import inspect
import math
import numbers
from typing import Any

import transformers
from accelerate.state import GradientState

from ..errors import NotSupported
from ..swarm import Swarm
from ._exchange import check_swarm
from ._steered import Steered

_SPEEDS = "runtime", "per_second", "preparation_time"  # These metrics describe the machine.


class _Progress:
    """The part of a TrainerState that a returning node takes from the swarm."""

    def __init__(self, state: transformers.TrainerState) -> None:
        self._state, self.has_jumped = state, False

    def state_dict(self) -> dict[str, Any]:
        return {name: getattr(self._state, name) for name in ("global_step", "best_metric")}

    def load_state_dict(self, values: dict[str, Any]) -> None:
        self.has_jumped |= values["global_step"] != self._state.global_step
        for name, value in values.items():
            setattr(self._state, name, value)


def _move_to_front(callback: transformers.TrainerCallback) -> None:
    """Place a callback, during one of its events, directly behind the Trainer's default flow.

    The Trainer calls the reporters of `report_to` before the user's callbacks, so they would record this node's
    metrics instead of the swarm's. It tells no callback about the list, which is therefore found on the stack.
    """
    frame = inspect.currentframe()
    while frame and not isinstance(frame.f_locals.get("self"), transformers.trainer_callback.CallbackHandler):
        frame = frame.f_back
    if frame:
        handler = frame.f_locals["self"]
        handler.callbacks = sorted(  # a new list, because the handler is iterating over the old one
            handler.callbacks, key=lambda c: (not isinstance(c, transformers.DefaultFlowCallback), c is not callback)
        )


class TrainerCallback(transformers.TrainerCallback):
    """Turns a Hugging Face Trainer into a swarm node. Each node runs one single-process Trainer on its local data.

        Trainer(model, arguments, train_dataset=data, callbacks=[p2popt.torch.TrainerCallback(swarm)]).train()

    The nodes average their gradients once per optimiser step, and their metrics after each evaluation during
    training. If one Trainer stops, all stop with the same model. A restarted node adopts the swarm's model,
    optimiser, scheduler and step count.

    Args:
        swarm, options: as for `DataParallel`.

    Attributes:
        sync: the `DataParallel` of the latest training run, or None before the first.

    Besides the errors of `DataParallel`, `Trainer.train` raises InvalidArgument if the nodes plan different numbers
    of steps, and NotSupported if the Trainer uses several processes or devices.
    """

    def __init__(self, swarm: Swarm, **options: Any) -> None:
        check_swarm(swarm)
        self.sync: Steered | None = None
        self._swarm, self._options = swarm, options
        self._is_training = False

    def on_train_begin(self, args, state, control, *, model, optimizer, lr_scheduler, **_):
        if args.world_size > 1 or args.n_gpu > 1:
            raise NotSupported("the Trainer uses several processes or devices: expected one for each node")
        _move_to_front(self)
        self._progress = _Progress(state)
        scalers = [scaler] if (scaler := getattr(optimizer, "scaler", None)) else []
        self.sync = Steered(model, self._swarm, **self._options)
        self.sync.averages = lambda: GradientState().sync_gradients
        self.sync.register(optimizer, lr_scheduler, *scalers, self._progress)
        self.sync.load_state_dict({"round": state.global_step, "epoch": 0})
        self.sync.check_equal_steps(state.max_steps)
        self._is_training = True

    def on_pre_optimizer_step(self, args, state, control, *, model, **_):
        if self.sync.is_stopped:
            model.zero_grad(set_to_none=True)  # The optimizer then changes nothing.

    def on_step_end(self, args, state, control, *, train_dataloader, **_):
        """Stop if another node has stopped, and make a node that rejoined in mid-epoch end it with the others."""
        if self.sync.is_stopped:
            state.global_step -= 1
            self._end_at_once(control)
        elif self._progress.has_jumped and transformers.trainer_utils.has_length(train_dataloader):
            steps = math.ceil(len(train_dataloader) / args.gradient_accumulation_steps)
            control.should_epoch_stop |= state.global_step % steps == 0

    def on_epoch_end(self, args, state, control, **_):
        if self.sync.is_stopped:
            self._end_at_once(control)

    @staticmethod
    def _end_at_once(control: transformers.TrainerControl) -> None:
        control.should_training_stop = True
        control.should_log = control.should_evaluate = control.should_save = False

    def on_log(self, args, state, control, logs=None, **_):
        """Average the evaluation metrics here, before other callbacks or the best-checkpoint selection read them."""
        own = {
            name: float(value)
            for name, value in logs.items()
            if name.startswith("eval_") and not name.endswith(_SPEEDS) and isinstance(value, numbers.Real)
        }
        if own and self._is_training:
            means = self.sync.mean_of_metrics(own)
            logs.update(means)
            state.log_history[-1].update(means)

    def on_train_end(self, args, state, control, **_):
        self._is_training = False
        self.sync.stop()
