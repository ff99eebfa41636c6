"""Checks the arguments of the public functions against their annotations, so that an error names the argument."""

import collections.abc as abc
import functools
import numbers
import os
import reprlib
import types
import typing
from typing import Any, Callable, Mapping, Sequence

import numpy as np
from numpy.typing import ArrayLike, DTypeLike

from .errors import InvalidArgument, WrongType

Layers = Mapping[str, int | Sequence[int]]

_ARRAYS = set(typing.get_args(ArrayLike))
_SIMPLE: dict[Any, tuple[Any, str]] = {
    type(None): (type(None), "None"),
    bool: ((numbers.Integral, np.bool_), "True or False"),
    int: (numbers.Integral, "an integer"),
    float: (numbers.Real, "a number"),
    str: (str, "a string"),
    bytes: ((bytes, bytearray, memoryview), "bytes"),
    os.PathLike: (os.PathLike, "a path"),
    np.ndarray: (np.ndarray, "a NumPy array"),
    abc.Callable: (abc.Callable, "a function"),
}


def _is_array(value: Any) -> bool:
    """Sparse matrices and data frames are checked where they are converted."""
    if hasattr(value, "tocsr") or hasattr(value, "columns"):
        return True
    try:
        return value is not None and not np.iscomplexobj(value) and np.asarray(value, np.float64) is not None
    except (TypeError, ValueError):
        return False


def _form(hint: Any) -> tuple[Callable[[Any], bool], str]:
    """Return a test for values of this type, and its description. An iterator is not consumed."""
    origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
    if hint == DTypeLike:
        return lambda value: isinstance(value, (type, str, np.dtype)), "float32 or float64"
    if origin in (typing.Union, types.UnionType):
        has_array = _ARRAYS and _ARRAYS <= set(parts)
        forms = [_form(ArrayLike)] if has_array and hint != ArrayLike else []
        forms += [_form(part) for part in parts if not (has_array and part in _ARRAYS)]
        if forms:
            return lambda value: any(test(value) for test, _ in forms), " or ".join(words for _, words in forms)
    if hint == ArrayLike:
        return _is_array, "an array of real numbers"
    if origin is abc.Mapping:
        fits, words = _form(parts[1])
        return (
            lambda v: isinstance(v, abc.Mapping)
            and all(isinstance(key, str) and fits(item) for key, item in v.items()),
            f"a dict that maps each name to {words}",
        )
    if origin in (abc.Sequence, abc.Iterable, abc.Collection):
        fits, words = _form(parts[0])
        return (
            lambda v: isinstance(v, abc.Iterator)
            or (np.iterable(v) and not isinstance(v, str) and all(map(fits, v))),
            f"a list of which each item is {words}",
        )
    if origin is str:  # a Topology or a custom component stands for its spec
        return lambda value: isinstance(value, str) or hasattr(value, "spec"), "a string"
    if origin is Any or not isinstance(origin, type):
        return lambda value: True, "a value"
    classes, words = _SIMPLE.get(origin, (origin, f"a {origin.__name__}"))
    return lambda value: isinstance(value, classes), words


@functools.cache
def _forms(function: Callable[..., Any]) -> dict[str, tuple[Callable[[Any], bool], str]]:
    """Return the form of each argument. Equal hints can list their parts in another order, so they are no cache key."""
    return {
        name: _form(hint) for name, hint in function.__annotations__.items() if name not in ("return", "settings")
    }


def check_string(name: str, value: str) -> str:
    """Return the value, unless the library would see only its beginning."""
    if "\0" in value:
        raise InvalidArgument(f"{name} is {reprlib.repr(value)}: expected a string without a null character")
    return value


def check_arguments(function: Callable[..., Any], values: Mapping[str, Any], besides: Sequence[str] = ()) -> None:
    """Call this first, with locals(). A decorator would add a frame between the caller and its warnings.

    besides: arguments for which the function has a better message. Settings are left to the library.
    """
    for name, (fits, words) in _forms(getattr(function, "__func__", function)).items():
        if name in values and name not in besides:
            if not fits(values[name]):
                raise WrongType(f"{name} is {reprlib.repr(values[name])}: expected {words}")
            if isinstance(values[name], str):
                check_string(name, values[name])


def shapes_of(layers: Layers) -> dict[str, tuple[int, ...]]:
    """Return the shape of each layer. As in NumPy, an integer stands for a vector."""
    shapes = {name: tuple(shape) if np.iterable(shape) else (shape,) for name, shape in layers.items()}
    for name, shape in shapes.items():
        if min(shape, default=0) < 0:
            raise InvalidArgument(f"layers[{name!r}] is {layers[name]!r}: expected a shape without negative sizes")
    return shapes
