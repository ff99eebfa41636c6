"""The optimizer that trains one model together with other nodes."""

import contextlib
import sys
import time
import weakref
from typing import Any, Callable, Literal

import torch

from ..errors import InvalidArgument, NotSupported, Refused
from ..node import Report
from ..swarm import Swarm
from ._replica import Replica
from ._selection import parameters_of


def _before_forward(model: torch.nn.Module, method: Callable[[], None]) -> list[Any]:
    """Call a method before any module runs, as long as its object exists. Return the handles of the hooks."""
    reference = weakref.WeakMethod(method)

    def call(*_inputs: Any) -> None:
        if alive := reference():
            alive()

    hook = torch.compiler.disable(call) if hasattr(torch, "compiler") else call
    modules = [module for module in model.modules() if not isinstance(module, torch.jit.ScriptModule)]
    return [module.register_forward_pre_hook(hook) for module in modules]


class Optimizer(torch.optim.Optimizer):
    """Wraps a torch optimizer. After its steps, the nodes combine their updates by the method of the swarm.

    The node connects at the first forward pass, so `load_state_dict` can come before. All nodes then take one model.
    A node that joins later gets the current model. `param_groups` and `state` are those of the wrapped optimizer.

    Args:
        optimizer: any torch optimizer. Its parameters that require gradients are exchanged.
        model: the module of these parameters, with equal shapes at all nodes.
        swarm: the description, with the rank or the key of this node. By default, the rounds have no limit.
        every: number of steps in a round, at least 1.
        buffers: "mean" averages vectors of statistics after each round, as those of batch normalisation. Other
            buffers are copied at the start. "local" leaves all buffers to each node.
        overlap: send the last layers during backward(), in parts of the swarm key `part`. This costs a second
            step of the optimizer. It is switched off if the loop changes the gradients, as clipping does.

    Raises:
        InvalidArgument: an argument is outside its range, or the model has lazy parameters.
    """

    # A loss scaler then calls `step` also after an overflow, and sets `found_inf` and `grad_scale` during the call.
    _step_supports_amp_scaling = hasattr(torch.amp, "GradScaler")
    found_inf: torch.Tensor | None = None

    def __init__(
        self,
        optimizer: torch.optim.Optimizer,
        model: torch.nn.Module,
        swarm: Swarm,
        every: int = 1,
        buffers: Literal["mean", "local"] = "mean",
        overlap: bool = True,
    ) -> None:
        for value, kind in (optimizer, torch.optim.Optimizer), (model, torch.nn.Module), (swarm, Swarm):
            if not isinstance(value, kind):
                raise TypeError(f"argument of type {type(value).__name__}: expected {kind.__name__}")
        if not isinstance(every, int) or every < 1:
            raise InvalidArgument(f"every={every!r}: expected a whole number of at least 1")
        if buffers not in ("mean", "local"):
            raise InvalidArgument(f"buffers={buffers!r}: expected 'mean' or 'local'")
        if any(map(torch.nn.parameter.is_lazy, model.parameters())):
            raise InvalidArgument("the model has lazy parameters: run one forward pass before you wrap the optimizer")
        # The constructor of the base class is not called, because it would make parameter groups of its own.
        self.optimizer = optimizer
        self._model, self._swarm = model, swarm.replace(rank=swarm.rank)
        self._every, self._buffers, self._overlap = every, buffers, overlap
        self._replica: Replica | None = None
        self._saved: dict[str, Any] = {}
        self._triggers = _before_forward(model, self.connect)

    def __getattr__(self, name: str) -> Any:
        if name in ("param_groups", "state", "defaults") or name.startswith("_optimizer_"):
            return getattr(self.optimizer, name)
        raise AttributeError(f"p2popt.torch.Optimizer has no attribute {name!r}")

    def connect(self) -> None:
        """Wait for the swarm now, and take its model. Later calls have no effect.

        Raises:
            Timeout: a neighbour has not connected within connect-timeout. Without keys, other settings cause it too.
            Refused: a neighbour has other settings or another model, or refuses the key.
            InvalidArgument, NotSupported: the settings are invalid.
            OSError: the endpoint is in use.
        """
        self._connected()

    def _connected(self) -> Replica:
        return self._replica or self._open(None)

    def _open(self, earlier: int | None) -> Replica:
        with torch.inference_mode(False):
            self._replica = Replica(self.optimizer, self._model, self._swarm, self._buffers, self._saved, earlier)
            if self._overlap:
                self._replica.watch_backward(self.optimizer)
        self._saved = {}
        for trigger in self._triggers:
            trigger.remove()
        return self._replica

    def _reopen(self, old: Replica) -> Replica:
        """Other trained parameters need a new run. Its first round combines the values that the nodes had."""
        old.node.mean(0)
        old.disconnect()
        own = [(p, p.detach().clone()) for p in parameters_of(self.optimizer) if p.requires_grad]
        replica = self._open_after(old)
        for parameter, value in own:
            parameter.data.copy_(value)
        replica.exchange()
        return replica

    def _open_after(self, old: Replica) -> Replica:
        """A neighbour refuses the new run until it has ended its old one. The last round gets its number again."""
        deadline = time.monotonic() + float(self._swarm["round-timeout"])
        while time.monotonic() < deadline:
            with contextlib.suppress(Refused):
                return self._open(old.round - 1)
        return self._open(old.round - 1)

    def _scaled_step(self) -> Any:
        """A step with an overflow changes nothing, but it counts, so that the nodes stay in the same iteration."""
        if self.found_inf:
            return None
        if self.grad_scale is not None:
            inverse = 1 / float(self.grad_scale)
            for parameter in parameters_of(self.optimizer):
                if parameter.grad is not None:
                    parameter.grad.mul_(inverse)
        return self.optimizer.step()

    def zero_grad(self, *arguments: Any, **keywords: Any) -> None:
        """Reset the gradients, as the wrapped optimizer does."""
        self._connected()
        self.optimizer.zero_grad(*arguments, **keywords)

    def step(self, closure: Callable[[], Any] | None = None) -> Any:
        """Do a step of the wrapped optimizer, and return its result. The last step of a round waits for neighbours.

        Raises:
            Diverged: a parameter is not finite. It was not sent.
            Timeout: all neighbours have failed, and none has returned within connect-timeout.
            RunEnded: the node has left, or the swarm has done its rounds or was stopped.
        """
        replica = self._connected()
        replica.before_step()
        if self.found_inf is not None:
            result = self._scaled_step()
        else:
            result = self.optimizer.step() if closure is None else self.optimizer.step(closure)
        replica.steps += 1
        if replica.steps >= self._every and replica.exchange():
            replica = self._reopen(replica)
        if replica.overlap:
            replica.overlap.armed = replica.running and replica.steps + 1 == self._every
        return result

    def add_param_group(self, param_group: dict[str, Any]) -> None:
        """Add parameters. All nodes must add, freeze or unfreeze parameters in the same round."""
        self.optimizer.add_param_group(param_group)

    def state_dict(self) -> dict[str, Any]:
        """Return the state of the wrapped optimizer, with that of the method under the key "p2popt".

        Each node has its own state. If all nodes save after the same step, they resume without any loss.
        """
        return {**self.optimizer.state_dict(), "p2popt": self._replica.state() if self._replica else self._saved}

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        """Load a result of `state_dict`, or of a plain optimizer. Raises NotSupported after the node has connected."""
        state = dict(state_dict)
        saved = state.pop("p2popt", {})
        if saved and self._replica:
            raise NotSupported("the node has connected already: load its state before the first forward pass")
        self.optimizer.load_state_dict(state)
        self._saved = saved

    @property
    def round(self) -> int:
        """The number of complete rounds of the swarm. After a restart, it continues with that of the other nodes."""
        return self._connected().round

    @property
    def report(self) -> Report:
        """Traffic, times and absent neighbours."""
        return self._connected().node.report

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Wait for the mean of a value over the nodes that ask for it in this round. Call it after `step`.

        Returns a float64 tensor of the same shape on the CPU. Errors are those of `Node.mean`.
        """
        values = torch.as_tensor(value, dtype=torch.float64, device="cpu").detach().numpy()
        return torch.from_numpy(self._connected().node.mean(values))

    def leave(self) -> None:
        """Send the last local steps, and leave the swarm. Nodes with more data continue.

        The centre of a star returns only after all other nodes have left. After Ctrl-C, the node leaves at once.
        Errors are those of `step`.
        """
        if self._replica:
            try:
                if not isinstance(sys.exception(), KeyboardInterrupt):
                    self._replica.finish()
            finally:
                self._replica.disconnect()
