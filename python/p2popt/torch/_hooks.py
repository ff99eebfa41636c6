"""The hooks and attributes that DataParallel puts on a model. A copy or a pickle of the model lacks them."""

import contextlib
import copy
import functools
import weakref
from typing import Any, Callable

import torch

from ._backward import weakly
from ._tracing import is_traced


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


class _ForwardHook(_Hook):
    def __call__(self, *arguments: Any) -> Any:
        return None if is_traced() else self._function(*arguments)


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


class _ForwardHooks:
    """TorchScript compiles the hooks of a module. They are therefore removed before it does, until the next call."""

    def __init__(self, module: torch.nn.Module, before: Callable, after: Callable) -> None:
        self._module = weakref.ref(module)
        self._before, self._after = _ForwardHook(before, _NO_HOOK), _ForwardHook(after, _NO_HOOK)
        self.removal = contextlib.ExitStack()  # it does not keep this object alive

    def add(self, module: torch.nn.Module) -> None:
        self.removal.close()
        self.removal.enter_context(module.register_forward_pre_hook(self._before))
        self.removal.enter_context(module.register_forward_hook(self._after))

    def _resume(self, called: torch.nn.Module, inputs: Any) -> None:
        if called is self._module():
            self.add(called)
            self._before(called, inputs)  # torch has already listed the hooks of this call

    def suspend(self) -> torch.nn.Module:
        self.removal.close()
        module = self._module()
        handle = torch.nn.modules.module.register_module_forward_pre_hook(
            _ForwardHook(weakly(self._resume), _NO_HOOK)
        )
        self.removal.enter_context(handle)
        weakref.finalize(self, handle.remove)
        return getattr(type(module), "__prepare_scriptable__", lambda same: same)(module)


def _add_method(module: torch.nn.Module, name: str, method: _Hook, undo: contextlib.ExitStack) -> None:
    reference = weakref.ref(module)
    vars(module)[name] = method
    undo.callback(lambda: (alive := reference()) is not None and vars(alive).pop(name))


def add_forward_hooks(module: torch.nn.Module, before: Callable, after: Callable, undo: contextlib.ExitStack) -> None:
    """Pickle and copy do not see the hooks, because a safe torch.load rejects functions."""
    hooks, reference = _ForwardHooks(module, before, after), weakref.ref(module)
    hooks.add(module)
    undo.enter_context(hooks.removal)
    if not hasattr(type(module), "__deepcopy__"):  # its copies would get the methods of this instance
        _add_method(module, "__getstate__", _Hook(lambda: _plain_state(reference), _NO_FUNCTION), undo)
        _add_method(module, "__prepare_scriptable__", _Hook(hooks.suspend, _NO_FUNCTION), undo)


def add_switches(module: torch.nn.Module, no_sync: Callable) -> None:
    """Give the model the two members of DDP with which scripts accumulate gradients."""
    module.require_backward_grad_sync = True
    module.no_sync = _Hook(no_sync, _NO_CONTEXT)


def remove_switches(module: torch.nn.Module) -> None:
    del module.require_backward_grad_sync, module.no_sync
