"""The exact values that a node attaches to each round."""

import dataclasses
import struct

_HEAD = struct.Struct("<8sQQQd??III")


def longest_payload(vector_bytes: int) -> int:
    """Half of the constant in the limit of `Node.attach` remains for the other members of a note."""
    return min(2**15 + 4 * vector_bytes, 2**29)


@dataclasses.dataclass
class Note:
    history: bytes  # digest of the first model and of all mean gradients. Nodes with the same one have the same state
    steps: int  # number of these gradients
    since: int  # steps when the node last took the state of another node
    age: int  # of the references
    norm: float  # squared norm of the vector. It is not finite after an overflow
    contributes: bool  # False: the node is idle, and its vector is zero
    joins: bool  # the node has come to a running swarm, and lacks its state
    used: bytes = b""  # one bit for each trained parameter. If idle: the digest of the frozen parameters
    sample: bytes = b""  # some weights, in some rounds
    payload: bytes = b""  # the changed buffers. If idle: a piece of the state

    def pack(self) -> bytes:
        *numbers, used, sample, payload = vars(self).values()
        return _HEAD.pack(*numbers, len(used), len(sample), len(payload)) + used + sample + payload

    @classmethod
    def unpack(cls, data: bytes) -> "Note":
        *numbers, used, sample, payload = _HEAD.unpack_from(data)
        return cls(*numbers, *struct.unpack_from(f"{used}s{sample}s{payload}s", data, _HEAD.size))


def leader_of(notes: dict[int, Note]) -> int:
    """Return the node whose state counts: it has done most steps, and has kept its own state for the longest time."""
    return min(notes, key=lambda rank: (notes[rank].joins, -notes[rank].steps, notes[rank].since, rank))
