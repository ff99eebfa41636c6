"""The optimizer for local steps and gossip."""

import sys
from typing import Any, Callable, Literal, Sequence

import torch

from ..errors import InvalidArgument, NotSupported
from ..node import Report
from ..swarm import Swarm
from ..verdict import Verdict
from ._connection import Connection
from ._mistakes import OTHER_FILE, check_buffers, check_model, check_type
from ._replica import Options
from ._several import Several


def _forwarded(name: str) -> property:
    """Return an attribute of the wrapped optimizer."""
    return property(
        lambda self: getattr(self._connection.optimizer, name),
        lambda self, value: setattr(self._connection.optimizer, name, value),
    )


def _schedule(swarm: Swarm, every: int | str | None) -> tuple[Swarm, int | None]:
    """Return the swarm, and the steps in a round. None: the default, or the time of the swarm key `round_duration`."""
    if isinstance(every, str) and every[-1:].isalpha():
        swarm = swarm.replace(round_duration=every)
    elif every is not None and not (isinstance(every, int) and every >= 1):
        raise InvalidArgument(f"every={every!r}: expected a whole number of at least 1, or a time such as '30s'")
    if float(swarm["round-duration"]) == 0:
        return swarm, every if isinstance(every, int) else None
    if isinstance(every, int):
        raise InvalidArgument(
            f"every={every} conflicts with the setting round_duration={swarm['round-duration']}s: expected one of them"
        )
    return swarm, None


class Optimizer(torch.optim.Optimizer):
    """Wraps torch optimizers for gossip or local steps; p2popt-neural-networks(7) says when to use which.

    By default, Adam, AdamW and SGD get the gossip of COLD, which suits sites with different data. Each step adds a
    dual vector to the gradients, and the run ends with one model and a `verdict`. With other optimizers or a named
    method, the nodes combine their updates. That is biased for Adam and similar optimizers, and logs a warning.

    The node connects at the first forward pass, so `load_state_dict` can come before. All nodes then take one model.
    A node that joins later gets the current model. `param_groups`, `state`, hooks and all other public attributes
    belong to the wrapped optimizers.

    Args:
        optimizer: any torch optimizer, or a list of optimizers that step together. Their parameters that require
            gradients are exchanged.
        model: the module of these parameters, with equal shapes at all nodes.
        swarm: the description, with the rank or the key of this node. By default, the rounds have no limit.
        every: number of steps in a round, at least 1. Or a time such as "30s", which each node fills with steps.
            The default method is then local-sgd. Default: the swarm key `round_duration`, or else 4 steps for the gossip of COLD,
            and one for other methods.
        buffers: "mean" averages vectors of statistics after each round, as those of batch normalisation. Other
            buffers are copied at the start. "local" leaves all buffers to each node.
        loss: returns the loss of the model on the data of this site, for the verdict of the default method. It is
            called at the end with the first and with the last weights, in the mode `eval` and without gradients.

    Raises:
        InvalidArgument: an argument is outside its range, or the model has lazy parameters.
        NotSupported: the model is sharded, or has replicas in other processes.
    """

    param_groups, state, defaults = map(_forwarded, ("param_groups", "state", "defaults"))

    def __init__(
        self,
        optimizer: torch.optim.Optimizer | Sequence[torch.optim.Optimizer],
        model: torch.nn.Module,
        swarm: Swarm,
        every: int | str | None = None,
        buffers: Literal["mean", "local"] = "mean",
        loss: Callable[[], torch.Tensor | float] | None = None,
    ) -> None:
        optimizers = optimizer if isinstance(optimizer, (list, tuple)) and optimizer else [optimizer]
        for each in optimizers:
            check_type(each, torch.optim.Optimizer)
        check_model(model)
        check_type(swarm, Swarm)
        check_buffers(buffers)
        swarm, every = _schedule(swarm, every)
        if loss is not None and not callable(loss):
            raise InvalidArgument(f"loss={loss!r}: expected a function without arguments")
        # The constructor of the base class is not called, because it would make parameter groups of its own.
        # The wrappers of Lightning inherit from this class and forward only reads. No method may set an attribute.
        self.optimizer: Any = Several(optimizers) if len(optimizers) > 1 else optimizers[0]
        options = Options(every, buffers, loss)
        self._connection = Connection(self.optimizer, model, swarm.replace(rank=swarm.rank), options)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name == "optimizer":
            raise AttributeError(f"p2popt.torch.Optimizer has no attribute {name!r}")
        return getattr(self.optimizer, name)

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
        result = self._connection.open().step(closure)
        self._connection.after_step()
        return result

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
        """Load a result of `state_dict`, or of a plain optimizer.

        Raises:
            NotSupported: the node has connected.
            InvalidArgument: the state is from another node.
        """
        state = dict(state_dict)
        saved = state.pop("p2popt", {})
        if saved and self._connection.replica:
            raise NotSupported("the node is already connected: load its state before the first forward pass")
        if saved and saved["rank"] != self._connection.rank:
            raise InvalidArgument(
                OTHER_FILE % (self._connection.rank, saved["rank"])
                + ": save one file at each node, or delete the key 'p2popt' from the state at all nodes"
            )
        self.optimizer.load_state_dict(state)
        self._connection.saved = saved

    @property
    def round(self) -> int:
        """The number of complete rounds of the swarm. After a restart, it continues with that of the other nodes."""
        self._connection.loop_end.note_read()
        return self._connection.open().round

    @property
    def report(self) -> Report:
        """Traffic, times and absent neighbours."""
        return self._connection.open().node.report

    @property
    def verdict(self) -> Verdict:
        """After `leave`: the outcome, the sites that the model lacks, and the loss; see p2popt-verdict(7)."""
        return self._connection.open().node.verdict

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Wait for the mean of a value over the nodes that ask for it in this round. Call it after `step`.

        A warning in the log names the nodes that are left out. The next message comes when these nodes change.
        Returns a float64 tensor of the same shape on the CPU. Errors are those of `Node.mean`.
        """
        values = torch.as_tensor(value, dtype=torch.float64, device="cpu").detach().numpy()
        return torch.from_numpy(self._connection.open().node.mean(values))

    def leave(self) -> None:
        """Send the last local steps, and leave the swarm. Nodes with more data continue.

        With the default method, the call returns when all nodes have finished, and writes their common model. The
        centre of a star waits for them with any method. During an exception, as in `finally`, the node leaves at once.
        StopIteration is a normal end of the data. The `verdict` "not converged" gives a ToleranceWarning, and "partial"
        a warning in the log. Errors are those of `step` and of `loss`.
        """
        if replica := self._connection.replica:
            try:
                if isinstance(sys.exception(), StopIteration | None):
                    replica.finish()
                    replica.announce_verdict()
            finally:
                replica.disconnect()


# The base class would store hooks in attributes that only its constructor makes.
for _name in dir(torch.optim.Optimizer):
    if _name.startswith("register_"):
        setattr(Optimizer, _name, _forwarded(_name))
