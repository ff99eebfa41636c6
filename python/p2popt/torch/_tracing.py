"""Finds out whether torch is running a model to export it, or under a transformation of torch.func."""

import concurrent.futures
from typing import Any, Callable

import torch

_compiler: Any = getattr(torch, "compiler", None)


def is_traced() -> bool:
    """Return whether the model runs for an export. is_exporting exists since torch 2.7."""
    return torch.jit.is_tracing() or getattr(_compiler, "is_exporting", bool)()


if _compiler:  # The compiler then calls the function, instead of taking every compilation for an export.
    _compiler.assume_constant_result(is_traced)


class _Probe(torch.autograd.Function):
    @staticmethod
    def forward(_context: Any) -> None:
        return None


def is_transformed() -> bool:
    """Torch has no public test, but its transformations reject a function without the method setup_context."""
    try:
        _Probe.apply()
    except RuntimeError:
        return True
    return False


def untransformed(function: Callable[[], Any]) -> None:
    """Call a function that needs the memory of tensors. A transformation hides it, but only from its own thread."""
    pool = concurrent.futures.ThreadPoolExecutor(1)
    try:
        pool.submit(function).result()
    finally:
        pool.shutdown(wait=False)
