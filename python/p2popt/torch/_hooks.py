"""The hooks and attributes that DataParallel puts on a model. A copy or a pickle of the model lacks them."""

import contextlib
import copy
import functools
import weakref
from typing import Any, Callable

import torch


class _Hook:
    """A hook that is copied and pickled as `inert` (a __reduce__ value), for models whose custom copying keeps it."""

    def __init__(self, function: Callable[..., Any], inert: tuple[Any, ...]) -> None:
        # torch.compile must not trace the communication.
        self._function = torch.compiler.disable(function) if hasattr(torch, "compiler") else function
        self._inert = inert

    def __call__(self, *arguments: Any) -> Any:
        return self._function(*arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return self._inert


_NO_HOOK = getattr, (contextlib.nullcontext(), "__exit__")  # takes any arguments, and returns None
_NO_CONTEXT = functools.partial, (contextlib.nullcontext,)
_NO_FUNCTION = bool, ()


def _without_hooks(value: Any) -> Any:
    if not isinstance(value, dict) or not any(isinstance(item, _Hook) for item in value.values()):
        return value
    plain = copy.copy(value)
    for key, item in value.items():
        if isinstance(item, _Hook):
            del plain[key]
    return plain


def _plain_state(reference: "weakref.ref[torch.nn.Module]") -> Any:
    module = reference()
    state = type(module).__getstate__(module)
    if not isinstance(state, dict):
        return state
    plain = {name: _without_hooks(value) for name, value in _without_hooks(state).items()}
    if isinstance(state.get("no_sync"), _Hook):
        plain.pop("require_backward_grad_sync", None)
    return plain


def _hide_hooks(module: torch.nn.Module, undo: contextlib.ExitStack) -> None:
    """Hide the hooks from pickle and copy with a per-instance __getstate__, as a safe torch.load rejects
    functions."""
    if hasattr(type(module), "__deepcopy__"):  # its copies would get the __getstate__ of this instance
        return
    reference = weakref.ref(module)
    vars(module)["__getstate__"] = _Hook(lambda: _plain_state(reference), _NO_FUNCTION)
    undo.callback(lambda: (alive := reference()) is not None and vars(alive).pop("__getstate__"))


def add_forward_hooks(module: torch.nn.Module, before: Callable, after: Callable, undo: contextlib.ExitStack) -> None:
    undo.enter_context(module.register_forward_pre_hook(_Hook(before, _NO_HOOK)))
    undo.enter_context(module.register_forward_hook(_Hook(after, _NO_HOOK)))
    _hide_hooks(module, undo)


def add_switches(module: torch.nn.Module, no_sync: Callable) -> None:
    """Give the model the two members of DDP with which scripts accumulate gradients."""
    module.require_backward_grad_sync = True
    module.no_sync = _Hook(no_sync, _NO_CONTEXT)


def remove_switches(module: torch.nn.Module) -> None:
    del module.require_backward_grad_sync, module.no_sync
