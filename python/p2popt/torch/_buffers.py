"""The exchange of the buffers that the forward pass has changed, such as the statistics of batch normalisation."""

import collections
from typing import Callable, Iterable

import numpy as np
import torch

from ..errors import NotSupported
from ._encoding import size_of, tensor_of
from ._note import longest_payload
from ._vector import bytes_of


class Buffers:
    """A message has one bit for each buffer, and then the exact values of the changed ones."""

    def __init__(self, lookup: Callable[[], list[torch.Tensor]], vector_bytes: int) -> None:
        self._lookup, self._limit = lookup, longest_payload(vector_bytes)
        self.remember()

    def remember(self) -> None:
        """The present values are equal at all nodes."""
        self._common = [buffer.clone() for buffer in self._lookup()]

    def _is_news(self, buffer: torch.Tensor, common: torch.Tensor) -> bool:
        """After an overflow, the node takes the values of the other nodes. A buffer with another shape stays local."""
        same_kind = (buffer.shape, buffer.dtype) == (common.shape, common.dtype)
        return same_kind and not torch.equal(buffer, common) and bool(buffer.isfinite().all())

    def pack(self) -> bytes:
        buffers = self._lookup()
        news = list(map(self._is_news, buffers, self._common))
        values = [bytes_of(buffer).data for buffer, new in zip(buffers, news) if new]
        if (size := sum(map(len, values))) > self._limit:
            raise NotSupported(f"changed buffers of {size} bytes: expected at most {self._limit}, or buffers='local'")
        return b"".join([np.packbits(np.array(news, bool)).data, *values])

    def merge(self, messages: Iterable[bytes]) -> None:
        """Real numbers become the mean of the changed values. Other buffers take the first one."""
        if not self._common:
            return
        values = collections.defaultdict(list)
        for message in messages:
            at = (len(self._common) + 7) // 8
            for index in np.flatnonzero(np.unpackbits(np.frombuffer(message, np.uint8, at))):
                dtype, shape = self._common[index].dtype, self._common[index].shape
                values[index].append(tensor_of(message[at : (at := at + size_of(dtype, shape))], dtype, shape))
        buffers = self._lookup()
        for index, changed in values.items():
            value = sum(v.double() for v in changed) / len(changed) if changed[0].is_floating_point() else changed[0]
            self._common[index].copy_(value)
            if buffers[index].shape == value.shape:
                buffers[index].copy_(value)
