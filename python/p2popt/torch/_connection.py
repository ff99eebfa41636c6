"""The consecutive runs of one optimizer."""

import contextlib
import itertools
import threading
import weakref
from typing import Any, Callable

import torch

from ..errors import InvalidArgument
from ..swarm import Swarm
from ._hooks import add_forward_hooks
from ._loop_end import LoopEnd
from ._mistakes import check_no_outer_ddp, logger
from ._names import group_names, have_same_names, in_own_order, sorted_parameters
from ._replica import Options, Replica
from ._selection import mask_of, parameters_of
from ._several import members_of
from ._tracing import is_transformed, untransformed

_INCOMPLETE = (
    "the trained parameters have changed, so the swarm starts again: it waits for all nodes, also if they have left"
)


def _before_forward(model: torch.nn.Module, method: Callable[[], Any]) -> Callable[[], Any]:
    """Call a method before any module of the model runs, until its object is freed or the result is called.

    Each module gets its own hook, because any global hook makes torch 2.10 fail the strict export of any model.
    """
    reference, modules = weakref.WeakMethod(method), weakref.WeakSet(model.modules())

    def call(module: torch.nn.Module, _inputs: Any) -> None:
        if module in modules and (alive := reference()):
            if is_transformed():
                untransformed(alive)
            else:
                alive()

    undo = contextlib.ExitStack()
    for module in model.modules():
        add_forward_hooks(module, call, None, undo)
    return weakref.finalize(method.__self__, undo.close)


def _positions(names: list[list[list[str]]]) -> list[tuple[int, str]]:
    return [(i, name) for i, group in enumerate(itertools.chain(*names)) for name in group]


class Connection:
    """Opens a run at the first forward pass, and a new one when the trained parameters change."""

    def __init__(
        self, optimizer: torch.optim.Optimizer, model: torch.nn.Module, swarm: Swarm, options: Options
    ) -> None:
        if swarm["straggler-timeout"] != "none":
            raise ValueError(
                f"straggler-timeout={swarm['straggler-timeout']}: the optimizer requires synchronous rounds: expected none"
            )
        self.optimizer, self.rank = optimizer, swarm.rank
        self.replica: Replica | None = None
        self.loop_end = LoopEnd(swarm.rank, "optimizer.round")
        self.saved: dict[str, Any] = {}  # the state from which the next run resumes
        self._model, self._swarm, self._options = model, swarm, options
        self._earlier: int | None = None  # rounds before the present run
        self._first_mask = mask_of(optimizer)
        self._remove_trigger = _before_forward(model, self.open)

    def names(self) -> list[list[list[str]]]:
        """Return the names in the parameter groups of each optimizer."""
        names = {parameter: name for name, parameter in sorted_parameters(self._model).items()}
        return [group_names(each, names) for each in members_of(self.optimizer)]

    def load(self, state: dict[str, Any], saved: dict[str, Any]) -> None:
        """Take the state of the optimizers and that of the run, whose parameters may have had another order."""
        own = self.names()
        names = saved.get("names", own)
        if len(names) != len(own) or not all(map(have_same_names, names, own)):
            raise InvalidArgument(
                "the state was saved with other parameter names or groups: expected the same model and optimizers"
            )
        if names != own:
            states = list(map(in_own_order, state.get("optimizers", [state]), names, own))
            state = {"optimizers": states} if "optimizers" in state else states[0]
            mask = dict(zip(_positions(names), saved["mask"]))
            saved = {**saved, "mask": [mask[position] for position in _positions(own)]}
        self.optimizer.load_state_dict(state)
        self.saved = {key: value for key, value in saved.items() if key != "names"}

    def open(self) -> Replica:
        """Return the present run. Connect if there is none."""
        if self.replica is None:
            check_no_outer_ddp(self._model)
            if self._earlier is None and not any(mask_of(self.optimizer)):  # during the turn of another optimizer
                self.saved = {"mask": self._first_mask, **self.saved}
            with torch.inference_mode(False):
                self.replica = Replica(
                    self.optimizer, self._model, self._swarm, self._options, self.saved, self._earlier
                )
            if self._earlier is None:
                self.loop_end.note_start(self.saved.get("round", 0), self.replica.round)
            self.saved = {}
            self._remove_trigger()
        return self.replica

    def after_step(self) -> None:
        """Count a step, which may end a round, and the run."""
        replica = self.open()
        has_changed = replica.after_step()
        if replica.steps == 0 and replica.running:
            self.loop_end.note_round(replica.round, replica.node._is_alone())
        del replica  # _reopen frees its vectors
        if has_changed:
            self._reopen()

    def _reopen(self) -> None:
        """The first round of the new run combines the values that the nodes had. It repeats the last round number."""
        differing = [] if self._close() else parameters_of(self.optimizer)
        own = [(p, p.detach().clone()) for p in differing if p.requires_grad]
        replica = self._open_again()
        while own:
            parameter, value = own.pop()
            parameter.data.copy_(value)
        replica.exchange()

    def _open_again(self) -> Replica:
        notice = threading.Timer(float(self._swarm["round-timeout"]), logger.warning, [_INCOMPLETE])
        notice.start()
        try:
            return self.open()
        finally:
            notice.cancel()

    def _close(self) -> bool:
        """Free the vectors of the old run before the new one allocates its own. The result is that of `hand_over`."""
        old = self.open()
        last = old.round
        has_one_model = old.hand_over()
        old.disconnect()
        old.node.close()
        self.replica, self._earlier = None, last - 1
        return has_one_model
