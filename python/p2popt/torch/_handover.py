"""The state of the leader travels to other nodes, with one piece in each idle round."""

import functools
import struct
from typing import Iterator

from ._note import Note, longest_payload
from ._state import State

_LONGEST = 2**24  # bytes of a piece
_PIECE = struct.Struct("<QQ")  # offset and total bytes


class Handover:
    """Lives while the nodes disagree. The script waits meanwhile, so the state of the leader is constant."""

    def __init__(self, state: State, vector_bytes: int) -> None:
        self.frozen = state.frozen_digest()
        self._dump = functools.cache(state.dump)
        self._piece = min(longest_payload(vector_bytes), _LONGEST)
        self._outgoing: dict[int, Iterator[bytes]] = {}
        self._source, self._received = b"", bytearray()

    def _pieces(self, with_frozen: bool) -> Iterator[bytes]:
        """The receiver confirms a state in the next round. Without this note, the pieces begin again."""
        data = self._dump(with_frozen)
        while True:
            for at in range(0, len(data), self._piece):
                yield _PIECE.pack(at, len(data)) + data[at : at + self._piece]
            yield b""

    def serve(self, takers: dict[int, Note]) -> dict[int, bytes]:
        """Return the next piece for each node. Frozen parameters travel only if they differ."""
        known = self._outgoing
        self._outgoing = {r: known.get(r) or self._pieces(note.used != self.frozen) for r, note in takers.items()}
        return {rank: next(pieces) for rank, pieces in self._outgoing.items()}

    def receive(self, leader: Note) -> bytearray | None:
        """Return the state, if this piece completes it."""
        if leader.contributes or not leader.payload:
            return None
        at, total = _PIECE.unpack_from(leader.payload)
        if at == 0:
            self._source, self._received = leader.history, bytearray()
        if (self._source, len(self._received)) != (leader.history, at):
            return None
        self._received += leader.payload[_PIECE.size :]
        return self._received if len(self._received) == total else None
