"""The model whose gradients are averaged over a swarm."""

import contextlib
import operator
import sys
import weakref
from typing import Any, Callable, Iterator, Literal

import torch
import torch.distributed as dist
from torch.nn.parallel import DistributedDataParallel

from ..errors import InvalidArgument, NotSupported
from ..node import Report
from ..swarm import Swarm
from ._backward import Backward
from ._encoding import decode, encode
from ._exchange import Exchange, describe
from ._mistakes import check_buffers, check_model, check_no_outer_ddp, check_type
from ._site import Site, leads
from ._state import State
from ._watch import LoneSteps


def _eager(method: Callable[..., Any]) -> Callable[..., Any]:
    """torch.compile must not trace the network."""
    return torch.compiler.disable(method) if hasattr(torch, "compiler") else method


def _accept_plain_state(_module: torch.nn.Module, keys: Any) -> None:
    """A checkpoint of DDP has the same keys, except for the state of the node."""
    keys.missing_keys[:] = [key for key in keys.missing_keys if key != "_extra_state"]


def _reduce(backward: Backward, bucket: dist.GradBucket) -> torch.futures.Future[torch.Tensor]:
    """The communication hook of DDP. The bucket gets its final values at the end of the backward pass."""
    backward.link.reduce(bucket)
    future: torch.futures.Future[torch.Tensor] = torch.futures.Future()
    future.set_result(bucket.buffer())
    return future


class DataParallel(torch.nn.Module):
    """Averages the gradients of a model over the nodes of a swarm, as DistributedDataParallel does.

        model = p2popt.torch.DataParallel(model, swarm)

    After `backward`, each gradient is the mean of the compressed gradients of all nodes. After an overflow at one node,
    it is NaN at all nodes. A parameter that no node has used keeps its gradient. All nodes must do the same steps.

    The node connects at the first forward pass with gradients. All nodes then take the weights of one node. Other
    attributes are those of `module`. A copy or a pickle of this object is the plain module.

    Args:
        module: the model, on one device, with equal shapes at all nodes. Its parameters that now require gradients are
            averaged. For several devices in a site, give a DistributedDataParallel. Its processes are then one node.
        swarm: the description, with the rank or the key of this node. Only process 0 of a site needs it. By default,
            the graph is complete, the compressor is "qinf:bits=3,round=near,bucket=512", and the rounds have no limit.
        buffers: "mean" averages the persistent buffers that a forward pass has changed, as those of batch
            normalisation. "local" leaves all buffers to each node.

    Raises:
        InvalidArgument: an argument is outside its range, or the model has lazy parameters or no trained ones.
        NotSupported: the model is sharded, or the description names another method, topology or aggregator.
    """

    def __init__(self, module: torch.nn.Module, swarm: Swarm | None, buffers: Literal["mean", "local"] = "mean"):
        super().__init__()
        self._is_site = isinstance(module, DistributedDataParallel)
        plain = module.module if self._is_site else module
        check_model(plain)
        check_buffers(buffers)
        if not self._is_site or leads(module):
            check_type(swarm, Swarm)
            swarm = describe(swarm)
        self.module, self._swarm = module, swarm
        self._state = State(plain, buffers == "mean")
        self._trained = set(self._state.trained.values())
        if len(devices := {str(parameter.device) for parameter in self._trained}) != 1:
            raise InvalidArgument(f"the trained parameters are on {len(devices)} devices: expected one")
        self._backward, self._lone_steps = Backward(self._state.trained), LoneSteps(self._state)
        self._averages = True
        self._saved: dict[str, Any] = {}
        self.register_load_state_dict_post_hook(_accept_plain_state)
        if self._is_site:
            if module.static_graph:
                raise NotSupported("DistributedDataParallel has static_graph=True: expected False")
            module.register_comm_hook(weakref.proxy(self._backward), _reduce)

    def __getattr__(self, name: str) -> Any:
        try:
            return super().__getattr__(name)
        except AttributeError:
            if name.startswith("_") or name == "module":
                raise
        return getattr(self.module, name)

    def __reduce_ex__(self, _protocol: Any) -> Any:
        return operator.getitem, ([self.module.module if self._is_site else self.module], 0)

    def register(self, *objects: Any) -> None:
        """Name the optimizers, schedulers and loss scalers, in the same order at all nodes, before they connect.

        A node that returns or joins late gets their state with the model. Each object needs `state_dict` and
        `load_state_dict`. Tensors, numbers and texts are sent, but no functions or other objects.
        """
        for target in objects:
            if not hasattr(target, "state_dict") or not hasattr(target, "load_state_dict"):
                raise TypeError(f"argument of type {type(target).__name__}: expected state_dict and load_state_dict")
        self._state.registered.extend(objects)

    def _link(self) -> Exchange | Site:
        def connect() -> Exchange:
            return Exchange(self._swarm, self._state, self._saved)

        if self._backward.link is None:
            check_no_outer_ddp(self.module)
            with torch.inference_mode(False):
                self._backward.link = Site(self.module, self._state, connect) if self._is_site else connect()
                self._saved = {}
                self._backward.link.settle()
        return self._backward.link

    def connect(self) -> None:
        """Wait for the swarm now, and take its model. Later calls have no effect.

        Raises:
            Timeout: a node has not connected within connect-timeout. Without keys, other settings cause it too.
            Refused: a node has other settings or another model, or refuses the key.
            InvalidArgument, NotSupported: the settings are invalid.
            OSError: the endpoint is in use.
        """
        self._link()

    @_eager
    def _before_forward(self) -> None:
        """The script has done its step, so the state can now go to a node that lacks it."""
        self._backward.before_forward()
        if self._backward.has_left:
            return
        for name, parameter in self.module.named_parameters():
            if parameter.requires_grad and parameter not in self._trained and parameter.numel() > 0:
                raise NotSupported(
                    f"parameter {name} was frozen or absent when the model was wrapped, so its replicas would drift "
                    "apart: call leave(), and wrap the module again"
                )
        self._link().settle()
        self._lone_steps.check(self.round)

    @_eager
    def _after_forward(self, outputs: Any) -> Any:
        averages = self.module.require_backward_grad_sync if self._is_site else self._averages
        return self._backward.tie(outputs, averages)

    def forward(self, *arguments: Any, **keywords: Any) -> Any:
        """Call the module. Its outputs may be in lists, tuples, dictionaries, dataclasses and distributions.

        The backward pass waits for the other nodes. It raises:
            Timeout: all other nodes have failed, and none has returned within connect-timeout.
            RunEnded: the node has left, or the swarm has done its rounds or was stopped.
            Refused: the weights of this node have drifted from those of the others.
        """
        if not torch.is_grad_enabled():
            return self.module(*arguments, **keywords)
        self._before_forward()
        return self._after_forward(self.module(*arguments, **keywords))

    @contextlib.contextmanager
    def no_sync(self) -> Iterator[None]:
        """The gradients of the forward passes in this block only accumulate. The next round averages their sum."""
        earlier, self._averages = self._averages, False
        try:
            with self.module.no_sync() if self._is_site else contextlib.nullcontext():
                yield
        finally:
            self._averages = earlier

    @property
    def round(self) -> int:
        """The number of backward passes that the swarm has averaged. It connects the node."""
        return self._link().steps

    @property
    def report(self) -> Report | None:
        """Traffic, times and absent nodes. In a site, only process 0 has a report."""
        return self._link().report

    def mean(self, value: torch.Tensor | float) -> torch.Tensor:
        """Wait for the mean of a value over the nodes that ask for it between the same two backward passes.

        Returns a float64 tensor of the same shape on the CPU. Errors are those of `Node.mean`.
        """
        values = torch.as_tensor(value, dtype=torch.float64, device="cpu").detach().numpy()
        return torch.from_numpy(self._link().mean(values))

    def leave(self) -> None:
        """Leave the swarm after the last step. Nodes with more data continue."""
        link, self._backward.has_left = self._backward.link, True
        if link is None:
            return
        try:
            if sys.exception() is None and not self._backward.is_incomplete():
                link.settle()
        finally:
            link.leave()

    def get_extra_state(self) -> torch.Tensor:
        """Return the part of `state_dict` that belongs to this node: the round, and the compression error."""
        state = self._backward.link.dump() if self._backward.link else self._saved
        return torch.frombuffer(bytearray(encode(state)), dtype=torch.uint8)

    def set_extra_state(self, state: torch.Tensor) -> None:
        """After the node has connected, `load_state_dict` changes only the weights."""
        if self._backward.link is None:
            self._saved = decode(state.cpu().numpy())
