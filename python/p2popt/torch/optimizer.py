"""The optimizer for local steps and gossip."""

import numbers
import operator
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
    """Return the swarm and the steps per round, which are None for the default or if `round_duration` applies."""
    if isinstance(every, numbers.Integral):
        every = int(every)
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
    """Wraps PyTorch optimisers for gossip or local steps; p2popt-neural-networks(7) explains when to use which.

    By default, the nodes gossip with COLD (see p2popt-cold(7)), which suits non-IID data: each step adds a dual
    correction to the gradients, and the run ends with a common model and a `verdict`. This requires SGD, Adam, AdamW,
    NAdam, Adagrad or uncentred RMSprop. With a named method, the nodes combine the updates of any optimiser
    instead, which is biased for adaptive optimisers such as Adam and logs a warning.

    The node connects at the first forward pass, so call `load_state_dict` before that. All nodes then adopt the same
    model, and a node that joins later receives the current one. Parameters are overwritten in place. `param_groups`,
    `state`, hooks and all other public attributes are forwarded to the wrapped optimisers.

    Args:
        optimizer: any PyTorch optimiser, or a list of optimisers that step together. Those of their parameters that
            require gradients are exchanged.
        model: the module that owns these parameters, with the same names and shapes at all nodes.
        swarm: the configuration, with this node's rank or key. By default, the number of rounds is unlimited.
        every: local steps per round (at least 1), or a round duration such as "30s", in which each node takes as many
            steps as it can and the default method is local-sgd. Default: the setting `round_duration` if it is set,
            otherwise 4 steps for COLD and 1 for other methods.
        buffers: "mean" averages the floating-point buffers that change, such as batch normalisation statistics,
            after each round, and copies other buffers at start-up. "local" does not share buffers.
        loss: a function without arguments that returns the model's loss on the local data, for the default method's
            verdict. It is called at the end with the initial and the final weights, in eval mode and without
            gradients.

    Raises:
        InvalidArgument: an argument is out of range, or the model has lazy parameters.
        NotSupported: the model is sharded or has replicas in other processes.
        ValueError: the swarm has a straggler timeout.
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

    def __reduce_ex__(self, _protocol: Any) -> tuple[Any, ...]:
        """A pickle or a copy is the wrapped optimiser, without the node. The state of some schedulers contains one."""
        return operator.getitem, ([self.optimizer], 0)

    def connect(self) -> None:
        """Connect now instead of at the first forward pass, and adopt the swarm's model. Later calls do nothing.

        Raises:
            Timeout: a neighbour did not connect within connect-timeout. Without keys, mismatched settings also cause
                this.
            Refused: a neighbour has different settings or a different model, or rejects this node's key.
            InvalidArgument, NotSupported: the settings are invalid, or the default method cannot correct the optimiser.
            OSError: the endpoint is in use.
        """
        self._connection.open()

    def zero_grad(self, *arguments: Any, **keywords: Any) -> None:
        """Reset the gradients, as the wrapped optimizer does."""
        self._connection.open()
        self.optimizer.zero_grad(*arguments, **keywords)

    def step(self, closure: Callable[[], Any] | None = None) -> Any:
        """Step the wrapped optimiser and return its result. The last step of a round waits for the neighbours.

        Raises:
            Diverged: a parameter is not finite, and was therefore not sent.
            Timeout: all neighbours have failed, and none returned within connect-timeout.
            RunEnded: the node has left, or the swarm has completed its rounds or was stopped.
        """
        result = self._connection.open().step(closure)
        self._connection.after_step()
        return result

    def add_param_group(self, param_group: dict[str, Any]) -> None:
        """Add parameters. All nodes must add, freeze or unfreeze parameters in the same round."""
        self.optimizer.add_param_group(param_group)

    def state_dict(self) -> dict[str, Any]:
        """Return the wrapped optimiser's state, with the method's state added under "p2popt".

        The state differs between nodes, so each must save its own. If all save after the same step, they resume
        without losing progress.
        """
        connection = self._connection
        own = connection.replica.state() if connection.replica else connection.saved
        return {**connection.optimizer.state_dict(), "p2popt": own and {**own, "names": connection.names()}}

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        """Load a state saved by `state_dict` or by an unwrapped optimiser.

        Raises:
            NotSupported: the state includes a "p2popt" part, but the node is already connected.
            InvalidArgument: the state was saved by another node, or for parameters with other names.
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
        self._connection.load(state, saved)

    @property
    def round(self) -> int:
        """The number of rounds that the swarm has completed, even after a restart. The first use connects the
        node."""
        self._connection.loop_end.note_read()
        return self._connection.open().round

    @property
    def report(self) -> Report:
        """A snapshot of traffic, timings and absent neighbours. The first use connects the node."""
        return self._connection.open().node.report

    @property
    def verdict(self) -> Verdict:
        """After `leave`, the termination status with any missing sites and the loss; see p2popt-verdict(7)."""
        return self._connection.open().node.verdict

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Average a value over the nodes that call this in the same round, after `step`, and wait for the result.

        Returns a new float64 CPU tensor with the shape of `value`. Logging and errors are as for `Node.mean`.
        """
        values = torch.as_tensor(value, dtype=torch.float64, device="cpu").detach().numpy()
        return torch.from_numpy(self._connection.open().node.mean(values))

    def leave(self) -> None:
        """Send the remaining local steps and leave the swarm. Nodes with more data continue.

        With the default method, this waits until all nodes have finished and then loads their common model. The
        centre of a star waits for them with any method. While an exception other than StopIteration is being handled,
        as in `finally`, the node leaves at once. Weights that the script has loaded after its last step stay in the
        model, and are not sent.

        The outcome "not converged" issues a ToleranceWarning, and "partial" logs a warning. Raises the errors of
        `step` and of the function `loss`.
        """
        if replica := self._connection.replica:
            with replica.setting_aside_restored():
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
