"""The decoder of the training state receives whatever a member sends."""

import json
import pickle
import struct

import pytest

torch = pytest.importorskip("torch")

import p2popt
from p2popt.torch._encoding import decode


def message(tree, data=b""):
    text = json.dumps(tree).encode()
    return struct.pack("<Q", len(text)) + text + data


def test_a_complete_tensor_is_accepted():
    assert decode(message(["tensor", "uint8", [2]], b"\x01\x02")).tolist() == [1, 2]
    assert decode(message(["tensor", "float32", [0, 3]])).shape == (0, 3)


@pytest.mark.parametrize("shape, data", [([1000], b""), ([2**20, 2**10], b""), ([2], b"1234")])
def test_a_tensor_without_its_bytes_is_refused(shape, data):
    """It would contain the receiver's earlier heap memory, which the next messages could reveal."""
    with pytest.raises(p2popt.ProtocolError, match=f"has {len(data)} bytes"):
        decode(message(["tensor", "float32", shape], data))


@pytest.mark.parametrize("name, shape", [("load", [1]), ("unknown", [1]), ("uint8", [-1]), ("uint8", ["a", 1000])])
def test_a_false_type_or_shape_is_refused(name, shape):
    with pytest.raises(p2popt.ProtocolError, match="invalid type or shape"):
        decode(message(["tensor", name, shape], b"1234"))


def test_a_pickle_runs_no_code(tmp_path):
    class Attack:
        def __reduce__(self):
            return open, (str(tmp_path / "ran"), "w")

    payload = pickle.dumps(Attack())
    with pytest.raises(ValueError):
        decode(struct.pack("<Q", len(payload)) + payload)
    assert not (tmp_path / "ran").exists()
