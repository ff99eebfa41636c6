"""The tensors of a model that the optimizer does not train."""

import hashlib
from typing import Callable

import numpy as np
import torch

from ..errors import Refused
from ._vector import bytes_of

_DIGEST = hashlib.sha256().digest_size


class Constants:
    """Packs frozen parameters and constant buffers for `Node.app_state`: a digest, then the values if they fit."""

    def __init__(self, frozen: list[torch.Tensor], buffers: Callable[[], list[torch.Tensor]]) -> None:
        self._frozen, self._buffers = frozen, buffers
        self._digest = self._present_digest()
        self.are_sent = False  # the last result of `pack` has values

    def _tensors(self) -> list[torch.Tensor]:
        """Look up the tensors on each call, because a module may replace its buffers."""
        return [t for t in (*self._frozen, *self._buffers()) if t.layout == torch.strided and t.numel() > 0]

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

    def pack(self, limit: int) -> bytes:
        """Serialise the constants. Call this directly after the constructor or `refresh`, while the digest is
        current."""
        self.are_sent = 0 < sum(self._sizes()) <= limit - _DIGEST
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
