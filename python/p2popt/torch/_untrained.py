"""The tensors of a model that the optimizer does not train."""

import hashlib
from typing import Any

import numpy as np
import torch

from ..errors import Refused
from ..node import Node
from ._batch_norm import BatchNorms
from ._vector import bytes_of

_DIGEST = hashlib.sha256().digest_size


class Constants:
    """Packs frozen parameters and constant buffers into `Node.app_state`: a digest, then the values if they fit
    `limit`."""

    def __init__(self, frozen: list[torch.Tensor], model: torch.nn.Module, tables: list[str], limit: int) -> None:
        self._frozen, self._model, self._tables, self._limit = frozen, model, tables, limit
        self._digest = self._present_digest()
        self.are_sent = False  # the last result of `pack` has values

    def _tensors(self) -> list[torch.Tensor]:
        """Look up the tensors on each call, because a module may replace its buffers."""
        tensors = [*self._frozen, *(b for name, b in self._model.named_buffers() if name in self._tables)]
        return [t for t in tensors if t.layout == torch.strided and t.numel() > 0]

    def _sizes(self) -> list[int]:
        return [tensor.numel() * tensor.element_size() for tensor in self._tensors()]

    def _present_digest(self) -> bytes:
        digest = hashlib.sha256()
        for tensor in self._tensors():
            digest.update(bytes_of(tensor).data)
        return digest.digest()

    def refresh(self) -> bool:
        """Return True if a value has changed. All are read, because torch does not count writes through `.data`."""
        earlier, self._digest = self._digest, self._present_digest()
        return self._digest != earlier

    def pack(self) -> bytes:
        """Serialise the constants. Call this directly after the constructor or `refresh`, while the digest is
        current."""
        self.are_sent = 0 < sum(self._sizes()) <= self._limit - _DIGEST
        return b"".join([self._digest, *(bytes_of(t).data for t in self._tensors() if self.are_sent)])

    def unpack(self, kept: bytes) -> None:
        """Take the values of the swarm."""
        if kept[:_DIGEST] == self._digest:
            return
        sizes = self._sizes()
        if len(kept) != _DIGEST + sum(sizes):
            raise Refused(
                f"the untrained tensors ({sum(sizes)} bytes) differ from those of the swarm, and are too large "
                "to be sent or have different shapes: load the same weights, or set the same seed, at all nodes"
            )
        pieces = np.split(np.frombuffer(kept, np.uint8, offset=_DIGEST), np.cumsum(sizes))
        for tensor, piece in zip(self._tensors(), pieces):
            tensor.data.copy_(torch.from_numpy(piece.copy()).view(tensor.dtype).view(tensor.shape))


class Statistics:
    """Buffers that are averaged without compression, because a compression error could make a variance negative."""

    def __init__(self, model: torch.nn.Module, names: list[str], rank: int) -> None:
        self._norms = BatchNorms(model if names else None, rank)
        self.common: torch.Tensor | None = None  # the result of the last mean, which is equal at all nodes
        # A module may replace its buffer, so the tensors are looked up each time.
        self._places = [(model.get_submodule(path), last) for path, _, last in (n.rpartition(".") for n in names)]

    def average(self, node: Node, contributes: bool = True) -> None:
        if not self._places:
            return
        self._norms.before_mean()
        values = torch.cat([tensor.reshape(-1).cpu().double() for tensor in self._tensors()]).numpy()
        for piece in np.split(values, range(Node.MEAN_MAX - 1, values.size, Node.MEAN_MAX - 1)):
            _weighted_mean(node, piece, contributes)
        self.common = torch.from_numpy(values)
        self.write(self.common)
        self._norms.after_mean()

    def _tensors(self) -> list[torch.Tensor]:
        return [getattr(module, name).data for module, name in self._places]

    def write(self, values: torch.Tensor | None) -> None:
        """Give the model a present or earlier value of `common`."""
        if values is None:
            return
        tensors = self._tensors()
        for tensor, mean in zip(tensors, values.split([tensor.numel() for tensor in tensors])):
            tensor.copy_(mean.view(tensor.shape))

    def state(self) -> dict[str, Any]:
        return {"norms": self._norms.state(), "common": self.common}

    def load(self, state: dict[str, Any]) -> None:
        self._norms.load(state["norms"])
        self.common = state["common"]


def _weighted_mean(node: Node, values: np.ndarray, contributes: bool) -> None:
    """Average in place. Each message carries its own weight, because a node can fail between two messages."""
    valid = contributes and np.isfinite(values).all()
    mean = node.mean(np.append(values, 1) if valid else np.zeros(values.size + 1), quiet=True)
    if mean[-1] > 0:
        values[:] = mean[:-1] / mean[-1]


def classify_buffers(model: torch.nn.Module) -> tuple[list[str], list[str]]:
    """Return the names of the statistics and of the constant buffers, omitting counters and non-persistent ones."""
    persistent = model.state_dict().keys()
    statistics, tables = [], []
    for name, buffer in model.named_buffers():
        if name not in persistent:
            continue
        if buffer.is_floating_point() and sum(n > 1 for n in buffer.shape) <= 1 and buffer.isfinite().all():
            statistics.append(name)
        elif buffer.numel() > 1:
            tables.append(name)
    return statistics, tables
