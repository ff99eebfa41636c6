"""Finds the tensors in the output of a model, which may be any nest of containers and objects."""

import dataclasses
import types
from collections.abc import MutableMapping
from typing import Any, Callable

import torch

_RECORDS = torch.distributions.Distribution, types.SimpleNamespace
_OPAQUE = torch.nn.Module, torch.optim.Optimizer, type, types.ModuleType, types.FunctionType, types.MethodType


def _attributes(value: Any) -> dict[str, Any]:
    members = (vars(kind).items() for kind in type(value).__mro__ if "__slots__" in vars(kind))
    names = (name for items in members for name, member in items if isinstance(member, types.MemberDescriptorType))
    return {name: getattr(value, name, None) for name in names} | getattr(value, "__dict__", {})


class _Walk:
    def __init__(self, function: Callable[[torch.Tensor], torch.Tensor]) -> None:
        self._function = function
        self._seen: dict[int, tuple[Any, Any]] = {}  # each value, which keeps its id unique, and its replacement

    def visit(self, value: Any, may_last: bool) -> Any:
        """An object of an unknown class may outlive the step, so it must keep any parameters that it refers to."""
        if isinstance(value, torch.Tensor):
            return value if may_last and isinstance(value, torch.nn.Parameter) else self._function(value)
        if value is None or isinstance(value, (int, float, str, *_OPAQUE)):
            return value
        if id(value) not in self._seen:
            self._seen[id(value)] = value, value
            self._seen[id(value)] = value, self._visit_parts(value, may_last)
        return self._seen[id(value)][1]

    def _visit_parts(self, value: Any, may_last: bool) -> Any:
        if isinstance(value, (list, tuple)):
            items = [self.visit(item, may_last) for item in value]
            if all(new is old for new, old in zip(items, value)):
                return value
            kind: Any = type(value)
            return kind(*items) if hasattr(value, "_fields") else kind(items)
        if isinstance(value, MutableMapping):
            for key, item in list(value.items()):
                if (new := self.visit(item, may_last)) is not item:
                    value[key] = new
            return value
        may_last = may_last or not (dataclasses.is_dataclass(value) or isinstance(value, _RECORDS))
        for name, item in _attributes(value).items():
            if (new := self.visit(item, may_last)) is not item:
                object.__setattr__(value, name, new)
        return value


def replace_tensors(output: Any, function: Callable[[torch.Tensor], torch.Tensor]) -> Any:
    """Replace each tensor by the result of the function. Mappings and objects are changed in place."""
    return _Walk(function).visit(output, False)
