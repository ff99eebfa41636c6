"""The training state that all nodes replicate."""

import hashlib
import weakref
from typing import Any, Iterable

import torch

from ..errors import InvalidArgument, Refused
from ._encoding import decode, encode
from ._vector import bytes_of, real

_SAMPLED, _ENTRIES = 16, 8  # parameters in a sample, and entries of each
_TABLES = torch.nn.Embedding, torch.nn.EmbeddingBag


def _digest(tensors: Iterable[torch.Tensor]) -> bytes:
    digest = hashlib.sha256()
    for tensor in tensors:
        digest.update(bytes_of(tensor).data)
    return digest.digest()[:8]


class State:
    """The parameters, the persistent buffers unless they are local, and the objects that the script has registered."""

    def __init__(self, module: torch.nn.Module, shares_buffers: bool) -> None:
        parameters = {name: p for name, p in module.named_parameters() if p.numel() > 0}
        self.trained = {name: p for name, p in parameters.items() if p.requires_grad}
        if not self.trained:
            raise InvalidArgument("no parameter requires a gradient")
        if len(devices := {str(parameter.device) for parameter in self.trained.values()}) > 1:
            raise InvalidArgument(f"the trained parameters are on {len(devices)} devices: expected one")
        self.sparse = {m.weight for m in module.modules() if isinstance(m, _TABLES) and m.sparse}
        self.steps, self.epochs = 0, 0
        self.registered: list[Any] = []
        self._frozen = [p for p in parameters.values() if not p.requires_grad and p.layout == torch.strided]
        persistent = module.state_dict().keys() if shares_buffers else ()
        names = [name for name, b in module.named_buffers() if name in persistent and b.layout == torch.strided]
        paths = (name.rpartition(".") for name in names)
        self.module_with_buffers = weakref.ref(module) if shares_buffers else lambda: None
        self._places = [(weakref.proxy(module.get_submodule(path)), last) for path, _, last in paths]

    def buffers(self) -> list[torch.Tensor]:
        """A module may replace its buffer, so the tensors are looked up each time."""
        return [getattr(module, name).data for module, name in self._places]

    def _tensors(self, with_frozen: bool) -> list[torch.Tensor]:
        tensors = [*self.trained.values(), *self.buffers(), *(self._frozen if with_frozen else ())]
        return [tensor for tensor in tensors if tensor.numel() > 0]

    def digest(self) -> bytes:
        """Hash the trained parameters and the buffers."""
        return _digest(self._tensors(False))

    def frozen_digest(self) -> bytes:
        return _digest(self._frozen)

    def sample(self) -> torch.Tensor:
        """Return a few entries of the trained parameters, as float32."""
        parameters = list(self.trained.values())
        vectors = [real(p).reshape(-1) for p in parameters[:: 1 + len(parameters) // _SAMPLED]]
        return torch.cat([vector[:: 1 + len(vector) // _ENTRIES].cpu().float() for vector in vectors])

    def dump(self, with_frozen: bool) -> bytes:
        kinds = [type(target).__name__ for target in self.registered]
        states = [target.state_dict() for target in self.registered]
        return encode([states, kinds, self._tensors(with_frozen), self.steps, self.epochs])

    def load(self, data: Any) -> None:
        """Take a result of `dump`."""
        states, kinds, tensors, *progress = decode(data, [[target.state_dict() for target in self.registered]])
        targets = self._tensors(len(tensors) > len(self._tensors(False)))
        if [t.shape for t in tensors] != [t.shape for t in targets]:
            raise Refused(
                "the buffers or frozen parameters differ in shape from those of the swarm: use the same model"
            )
        if kinds != (own := [type(target).__name__ for target in self.registered]):
            raise Refused(f"the swarm has registered {kinds}, and this node {own}: call register before connect")
        for target, value in zip(targets, tensors):
            target.data.copy_(value)
        for target, state in zip(self.registered, states):
            target.load_state_dict(state)
        self.steps, self.epochs = progress
