"""Exceptions that correspond to the library's status codes."""

import collections
import itertools
from typing import Any, Callable

from ._library import ffi, lib, text


class Error(Exception):
    """Base class of p2popt's errors. Failed system calls raise OSError instead, and failed allocations
    MemoryError."""


class InvalidArgument(Error, ValueError):
    """A value or a spec is invalid. The message names the allowed values."""


class WrongType(InvalidArgument, TypeError):
    """An argument does not have the form that its annotation declares."""


class NotSupported(Error, ValueError):
    """The values are valid, but their combination is not supported."""


class ProtocolError(Error, ValueError):
    """A message cannot be decoded."""


class Refused(Error):
    """A cryptographic key was rejected, or two nodes have different settings."""


class Timeout(Error, TimeoutError):
    """A neighbour did not connect, or all neighbours have failed."""


class Diverged(Error, ArithmeticError):
    """A gradient or the model is not finite."""


class RunEnded(Error):
    """The node cannot do more work, because its run has ended."""


_CLASSES = {
    lib.P2P_ENOMEM: MemoryError,
    lib.P2P_EINVAL: InvalidArgument,
    lib.P2P_EPROTO: ProtocolError,
    lib.P2P_EIO: OSError,
    lib.P2P_EPARSE: InvalidArgument,
    lib.P2P_ENOTSUP: NotSupported,
    lib.P2P_EREFUSED: Refused,
    lib.P2P_ETIMEDOUT: Timeout,
    lib.P2P_EDIVERGED: Diverged,
    lib.P2P_ENONFINITE: Diverged,
}


# Exceptions from callbacks cannot propagate through C and may occur on another thread. They are stored here under a
# numbered marker, which also appears in the library's error message.
_kept: collections.deque[tuple[str, BaseException]] = collections.deque(maxlen=64)
_numbers = itertools.count(1)


def fail(status: int, message: str) -> int:
    """Set this thread's last error message, and return the status."""
    return lib.p2p_fail(status, b"%s", ffi.new("char[]", message.encode(errors="replace")))


def keep(error: BaseException, place: str, status: int = lib.P2P_EUSER) -> int:
    """Store a callback's exception and return a failure status, for which `check` raises it again."""
    mark = f"(exception {next(_numbers)})"
    _kept.append((mark, error))
    return fail(status, f"{place}: {type(error).__name__} {mark}: {error}")


def kept() -> BaseException | None:
    """Return the exception that caused this thread's last error, if any."""
    message = text(lib.p2p_last_error())
    return next((error for mark, error in _kept.copy() if mark in message), None)


def check(status: int) -> None:
    """Raise this thread's last error, unless the status is P2P_OK."""
    if status:
        raise kept() or _CLASSES.get(status, Error)(text(lib.p2p_last_error()))


def new(struct: str, constructor: Callable[..., int], *arguments: Any) -> Any:
    """Call a constructor of the library. The garbage collector calls STRUCT_destroy for the result."""
    out = ffi.new(struct + " **")
    destroy = getattr(lib, struct + "_destroy")
    check(constructor(out, *arguments))
    return ffi.gc(out[0], lambda _: destroy(out))
