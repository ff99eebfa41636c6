"""The hooks and attributes that DataParallel and Optimizer put on a model. A copy or a pickle lacks them."""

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


def _plain_state(state: Any) -> Any:
    """Return the attributes of a module without the hooks, and any other value as it is."""
    if type(state) is not dict:
        return state
    plain = {name: _without_hooks(value) for name, value in _without_hooks(state).items()}
    if isinstance(state.get("no_sync"), _Hook):
        plain.pop("require_backward_grad_sync", None)
    return plain


def _plain_reduce(module: torch.nn.Module, protocol: int) -> Any:
    """The attributes are usually the state, but torch.fx passes them as an argument."""
    kind: Any = type(module)
    reduced = kind.__reduce_ex__(module, protocol)
    if isinstance(reduced, str):
        return reduced
    function, arguments, *others = reduced
    return function, tuple(map(_plain_state, arguments)), *map(_plain_state, others)


def _plain_deepcopy(module: Any, memo: dict[int, Any]) -> Any:
    """A class with its own __deepcopy__ bypasses __reduce_ex__, so the hooks are taken out of the finished copy."""
    duplicate = type(module).__deepcopy__(module, memo)
    if duplicate is module:
        return duplicate
    members, plain = vars(duplicate), _plain_state(vars(module))
    for name, value in list(vars(module).items()):
        if name not in plain:
            members.pop(name, None)
        elif plain[name] is not value and name in members:
            members[name] = copy.copy(members[name])
            for key in value.keys() - plain[name].keys():
                members[name].pop(key, None)
    return duplicate


class _ForwardHooks:
    """TorchScript compiles the hooks of a module. They are therefore removed before it does, until the next call."""

    def __init__(self, module: torch.nn.Module, before: Callable, after: Callable | None) -> None:
        self._module = weakref.ref(module)
        self._before, self._after = _ForwardHook(before, _NO_HOOK), after and _ForwardHook(after, _NO_HOOK)
        self.removal = contextlib.ExitStack()  # it does not keep this object alive

    def add(self, module: torch.nn.Module) -> None:
        """The first hook precedes those that read parameters, such as weight_norm. Torch 1.13 has no `prepend`."""
        self.removal.close()
        handle = torch.nn.Module.register_forward_pre_hook(module, self._before)  # a ScriptModule hides this method
        self.removal.enter_context(handle).hooks_dict_ref().move_to_end(handle.id, last=False)
        if self._after:
            self.removal.enter_context(module.register_forward_hook(self._after))

    def _resume(self, called: torch.nn.Module, inputs: Any) -> None:
        if called is self._module():
            self.add(called)
            self._before(called, inputs)  # torch has already listed the hooks of this call

    def suspend(self) -> None:
        self.removal.close()
        handle = torch.nn.modules.module.register_module_forward_pre_hook(
            _ForwardHook(weakly(self._resume), _NO_HOOK)
        )
        self.removal.enter_context(handle)
        weakref.finalize(self, handle.remove)


class _Methods(_Hook):
    """The methods that hide all hooks of one module, whoever has added them. This object is __prepare_scriptable__."""

    def __init__(self, module: torch.nn.Module) -> None:
        reference = weakref.ref(module)
        self.hooks = hooks = list[_ForwardHooks]()

        def prepare(alive: torch.nn.Module) -> torch.nn.Module:
            for each in hooks:
                each.suspend()
            return getattr(type(alive), "__prepare_scriptable__", lambda same: same)(alive)

        def bound(function: Callable[..., Any]) -> Callable[..., Any]:
            return lambda *arguments: function(reference(), *arguments)

        super().__init__(bound(prepare), _NO_FUNCTION)
        vars(module).update(__prepare_scriptable__=self, __reduce_ex__=_Hook(bound(_plain_reduce), _NO_FUNCTION))
        if hasattr(type(module), "__deepcopy__"):
            vars(module)["__deepcopy__"] = _Hook(bound(_plain_deepcopy), _NO_FUNCTION)


def _release(module: "weakref.ref[torch.nn.Module]", hooks: "weakref.ref[_ForwardHooks]") -> None:
    """The last user of the methods removes them."""
    if (alive := module()) is None:
        return
    members = vars(alive)
    users = members["__prepare_scriptable__"].hooks
    users.remove(hooks())
    if not users:
        for name in "__prepare_scriptable__", "__reduce_ex__", "__deepcopy__":
            members.pop(name, None)


def add_forward_hooks(
    module: torch.nn.Module, before: Callable, after: Callable | None, undo: contextlib.ExitStack
) -> None:
    """Pickle and copy do not see the hooks, because a safe torch.load rejects functions."""
    hooks = _ForwardHooks(module, before, after)
    hooks.add(module)
    undo.enter_context(hooks.removal)
    if not isinstance(module, torch.jit.ScriptModule):  # only its compiled part is ever copied
        methods = vars(module).get("__prepare_scriptable__")
        (methods if isinstance(methods, _Methods) else _Methods(module)).hooks.append(hooks)
        undo.callback(_release, weakref.ref(module), weakref.ref(hooks))


def add_switches(module: torch.nn.Module, no_sync: Callable) -> None:
    """Give the model the two members of DDP with which scripts accumulate gradients."""
    module.require_backward_grad_sync = True
    module.no_sync = _Hook(no_sync, _NO_CONTEXT)


def remove_switches(module: torch.nn.Module) -> None:
    del module.require_backward_grad_sync, module.no_sync
