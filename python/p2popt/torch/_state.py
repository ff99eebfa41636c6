"""The training state that all nodes replicate."""

import hashlib
import weakref
from typing import Any, Iterable

import torch

from ..errors import InvalidArgument, Refused
from ._encoding import decode, encode
from ._names import TABLES, group_names, have_same_names, in_own_order, persistent, sorted_buffers, sorted_parameters
from ._vector import assign, bytes_of, real

_SAMPLED, _ENTRIES = 16, 8  # parameters in a sample, and entries of each


def _digest(tensors: Iterable[torch.Tensor]) -> bytes:
    digest = hashlib.sha256()
    for tensor in tensors:
        digest.update(bytes_of(tensor).data if tensor.numel() else b"")
    return digest.digest()[:8]


class State:
    """The parameters, the persistent buffers unless they are local, and the objects that the script has registered."""

    def __init__(self, module: torch.nn.Module, shares_buffers: bool) -> None:
        parameters = {name: p for name, p in sorted_parameters(module).items() if p.numel() > 0}
        self.trained = {name: p for name, p in parameters.items() if p.requires_grad}
        if not self.trained:
            raise InvalidArgument("no parameter requires a gradient")
        if len(devices := {str(parameter.device) for parameter in self.trained.values()}) > 1:
            raise InvalidArgument(f"the trained parameters are on {len(devices)} devices: expected one")
        self.sparse = {m.weight for m in module.modules() if isinstance(m, TABLES) and m.sparse}
        self.steps, self.epochs = 0, 0
        self.registered: list[Any] = []
        self.names = {parameter: name for name, parameter in parameters.items()}
        self._frozen = [p for p in parameters.values() if not p.requires_grad and p.layout == torch.strided]
        self.buffer_names = persistent(module, sorted_buffers(module).items()) if shares_buffers else []
        paths = (name.rpartition(".") for name in self.buffer_names)
        self.module_with_buffers = weakref.ref(module) if shares_buffers else lambda: None
        self.places = [(weakref.proxy(module.get_submodule(path)), last) for path, _, last in paths]

    def buffers(self) -> list[torch.Tensor]:
        """A module may replace its buffer, so the tensors are looked up each time."""
        return [getattr(module, name) for module, name in self.places]

    def digest(self) -> bytes:
        """Hash the trained parameters and the buffers."""
        return _digest([*self.trained.values(), *self.buffers()])

    def frozen_digest(self) -> bytes:
        return _digest(self._frozen)

    def sample(self) -> torch.Tensor:
        """Return a few entries of the trained parameters, as float32."""
        parameters = list(self.trained.values())
        vectors = [real(p).reshape(-1) for p in parameters[:: 1 + len(parameters) // _SAMPLED]]
        return torch.cat([vector[:: 1 + len(vector) // _ENTRIES].cpu().float() for vector in vectors])

    def _groups(self) -> list[list[list[str]]]:
        return [group_names(target, self.names) for target in self.registered]

    def dump(self, with_frozen: bool) -> bytes:
        kinds = [type(target).__name__ for target in self.registered]
        states = [target.state_dict() for target in self.registered]
        parameters = [*self.trained.values(), *(self._frozen if with_frozen else ())]
        return encode([states, kinds, self._groups(), parameters, self.buffers(), self.steps, self.epochs])

    def load(self, data: Any) -> None:
        """Take a result of `dump`."""
        own_states = [target.state_dict() for target in self.registered]
        states, kinds, groups, parameters, buffers, steps, epochs = decode(data, [own_states])
        targets = [*self.trained.values(), *(self._frozen if len(parameters) > len(self.trained) else ())]
        fits = [t.shape for t in parameters] == [t.shape for t in targets] and len(buffers) == len(self.places)
        # A forward pass may have resized a buffer, which usually begins as a placeholder.
        if not fits or any(
            a.shape != b.shape and a.numel() > 1 and steps == 0 for a, b in zip(self.buffers(), buffers)
        ):
            raise Refused(
                "the buffers or frozen parameters differ in shape from those of the swarm: use the same model"
            )
        if kinds != (own := [type(target).__name__ for target in self.registered]):
            raise Refused(f"the swarm has registered {kinds}, and this node {own}: call register before connect")
        if not all(map(have_same_names, groups, self._groups())):
            raise Refused(
                "the optimizers of the swarm have other parameter groups: list the same groups in the same order"
            )
        for target, value in zip([*targets, *self.buffers()], [*parameters, *buffers]):
            assign(target, value)
        for target, state, names, own_names in zip(self.registered, states, groups, self._groups()):
            target.load_state_dict(in_own_order(state, names, own_names))
        self.steps, self.epochs = steps, epochs
