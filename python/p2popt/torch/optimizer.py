"""The optimizer that trains one model together with other nodes."""

import functools
import sys
from typing import Any, Callable, Literal

import torch

from ..errors import InvalidArgument, NotSupported
from ..node import Report
from ..swarm import Swarm
from ._connection import Connection
from ._selection import parameters_of

_SCALER = "torch.amp.grad_scaler"  # a module of torch 2.3 and later


def _forwarded(name: str) -> property:
    """Return an attribute of the wrapped optimizer."""
    return property(
        lambda self: getattr(self._connection.optimizer, name),
        lambda self, value: setattr(self._connection.optimizer, name, value),
    )


class Optimizer(torch.optim.Optimizer):
    """Wraps a torch optimizer. After its steps, the nodes combine their updates by the method of the swarm.

    The node connects at the first forward pass, so `load_state_dict` can come before. All nodes then take one model.
    A node that joins later gets the current model. `param_groups`, `state` and hooks belong to the wrapped optimizer.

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

    param_groups, state, defaults = map(_forwarded, ("param_groups", "state", "defaults"))
    found_inf: torch.Tensor | None = None  # A loss scaler sets it and `grad_scale` during `step`.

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
        # The wrappers of Lightning inherit from this class and forward only reads. No method may set an attribute.
        self.optimizer, self._every = optimizer, every
        self._connection = Connection(optimizer, model, swarm.replace(rank=swarm.rank), buffers, overlap)

    def __getattr__(self, name: str) -> Any:
        if name == "_step_supports_amp_scaling":
            # With this flag, a loss scaler calls `step` also after an overflow. Lightning would refuse to clip.
            return hasattr(torch.amp, "GradScaler") and sys._getframe(1).f_globals.get("__name__") == _SCALER
        if name.startswith("_optimizer_"):
            return getattr(self.optimizer, name)
        raise AttributeError(f"p2popt.torch.Optimizer has no attribute {name!r}")

    def __getstate__(self) -> Any:
        raise TypeError("p2popt.torch.Optimizer cannot be pickled or copied: save its state_dict()")

    def connect(self) -> None:
        """Wait for the swarm now, and take its model. Later calls have no effect.

        Raises:
            Timeout: a neighbour has not connected within connect-timeout. Without keys, other settings cause it too.
            Refused: a neighbour has other settings or another model, or refuses the key.
            InvalidArgument, NotSupported: the settings are invalid.
            OSError: the endpoint is in use.
        """
        self._connection.open()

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
        self._connection.open()
        self.optimizer.zero_grad(*arguments, **keywords)

    def step(self, closure: Callable[[], Any] | None = None) -> Any:
        """Do a step of the wrapped optimizer, and return its result. The last step of a round waits for neighbours.

        Raises:
            Diverged: a parameter is not finite. It was not sent.
            Timeout: all neighbours have failed, and none has returned within connect-timeout.
            RunEnded: the node has left, or the swarm has done its rounds or was stopped.
        """
        self._connection.open().before_step()
        if self.found_inf is not None:
            result = self._scaled_step()
        elif closure is None:
            result = self.optimizer.step()
        else:
            result = self.optimizer.step(functools.partial(self._evaluate, closure))
        if self._connection.open().after_step(self._every):
            self._connection.reopen()
        self._connection.open().arm(self._every)
        return result

    def _evaluate(self, closure: Callable[[], Any]) -> Any:
        """A closure computes the gradients within the step, and may clip them."""
        loss = closure()
        self._connection.open().before_step()
        return loss

    def add_param_group(self, param_group: dict[str, Any]) -> None:
        """Add parameters. All nodes must add, freeze or unfreeze parameters in the same round."""
        self.optimizer.add_param_group(param_group)

    def state_dict(self) -> dict[str, Any]:
        """Return the state of the wrapped optimizer, with that of the method under the key "p2popt".

        Each node has its own state. If all nodes save after the same step, they resume without any loss.
        """
        connection = self._connection
        own = connection.replica.state() if connection.replica else connection.saved
        return {**connection.optimizer.state_dict(), "p2popt": own}

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        """Load a result of `state_dict`, or of a plain optimizer. Raises NotSupported after the node has connected."""
        state = dict(state_dict)
        saved = state.pop("p2popt", {})
        if saved and self._connection.replica:
            raise NotSupported("the node has connected already: load its state before the first forward pass")
        self.optimizer.load_state_dict(state)
        self._connection.saved = saved

    @property
    def round(self) -> int:
        """The number of complete rounds of the swarm. After a restart, it continues with that of the other nodes."""
        return self._connection.open().round

    @property
    def report(self) -> Report:
        """Traffic, times and absent neighbours."""
        return self._connection.open().node.report

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Wait for the mean of a value over the nodes that ask for it in this round. Call it after `step`.

        Returns a float64 tensor of the same shape on the CPU. Errors are those of `Node.mean`.
        """
        values = torch.as_tensor(value, dtype=torch.float64, device="cpu").detach().numpy()
        return torch.from_numpy(self._connection.open().node.mean(values))

    def leave(self) -> None:
        """Send the last local steps, and leave the swarm. Nodes with more data continue.

        The centre of a star returns only after all other nodes have left. After Ctrl-C, the node leaves at once.
        Errors are those of `step`.
        """
        if replica := self._connection.replica:
            try:
                if not isinstance(sys.exception(), KeyboardInterrupt):
                    replica.finish()
            finally:
                replica.disconnect()
