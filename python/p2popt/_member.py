"""Registration, options and callbacks shared by custom methods, compressors and aggregators."""

import contextlib
import dataclasses
import inspect
import numbers
import re
import signal
import threading
from typing import Any, Callable, ContextManager, ClassVar, Iterator

import numpy as np

from ._library import ffi, lib, text
from .errors import InvalidArgument, keep

OPTIONS_MAX = 16
_SLOT = ffi.sizeof("p2p_text")  # each option has the size of the largest type
_FIRST_SLOT = ffi.sizeof("p2p_method_options")
_INTERVAL = re.compile(r"([(\[])\s*([^\s,]+)\s*,\s*([^\s,]+)\s*([)\]])")
_C_TYPES = {
    lib.P2P_OPT_BOOL: "int64_t *",
    lib.P2P_OPT_INT: "int64_t *",
    lib.P2P_OPT_REAL: "double *",
    lib.P2P_OPT_STEP: "double *",
    lib.P2P_OPT_COUNT: "p2p_count *",
    lib.P2P_OPT_TEXT: "p2p_text *",
}

# numpy measures these limits at their first use, which fails while a node flushes denormals to zero.
np.finfo(np.float32), np.finfo(np.float64)


@dataclasses.dataclass(frozen=True)
class Option:
    """An option's default and valid range, such as Option(0.5, "(0, 1]"). Other values raise InvalidArgument."""

    default: bool | int | float | str
    range: str = "(-inf, inf)"


def _type_of(default: Any) -> int | None:
    if isinstance(default, str):
        return lib.P2P_OPT_COUNT if default.endswith("%") else lib.P2P_OPT_TEXT
    kinds = (bool, lib.P2P_OPT_BOOL), (numbers.Integral, lib.P2P_OPT_INT), (numbers.Real, lib.P2P_OPT_REAL)
    return next((number for kind, number in kinds if isinstance(default, kind)), None)


def _limits(place: str, interval: str) -> tuple[str | None, str | None]:
    """Return the members min and max of a p2p_option."""
    if not (match := _INTERVAL.fullmatch(interval)):
        raise InvalidArgument(f"{place} has the range {interval!r}: expected an interval such as '(0, 1]'")
    left, low, high, right = match.groups()
    return None if low == "-inf" else left.strip("[") + low, None if high == "inf" else high + right.strip("]")


def _row(cls: type, key: str, value: Any, slot: int) -> dict[str, Any]:
    """Return the members of a p2p_option. The engine implements the step size of a method."""
    option, place = value if isinstance(value, Option) else Option(value), f"{cls.__name__}.{key}"
    kind, (low, high) = _type_of(option.default), _limits(place, option.range)
    if kind is None:
        raise TypeError(
            f"{place} has the type {type(option.default).__name__}: expected the default of an option, which is a "
            "number or a string. A method creates its state in start, and constants belong outside of the class"
        )
    default = str(int(option.default) if kind == lib.P2P_OPT_BOOL else option.default)
    row = {"key": key.replace("_", "-"), "type": kind, "value": default, "min": low, "max": high, "help": key}
    row["offset"] = _FIRST_SLOT + slot * _SLOT
    if kind == lib.P2P_OPT_COUNT:
        row.update(min="1", max="100%")
    if (cls.family, key) == ("method", "step"):
        row.update(type=lib.P2P_OPT_STEP, min=low or "(0", offset=ffi.offsetof("p2p_method_options", "step"))
    return row


def _option_rows(cls: type) -> dict[str, dict[str, Any]]:
    """Each attribute of the class is an option, unless it is a function or a property."""
    values = {key: getattr(cls, key) for base in reversed(cls.__mro__) for key in vars(base)}
    keys = [key for key, value in values.items() if not (callable(value) or hasattr(value, "__get__"))]
    keys = [key for key in keys if not key.startswith("__") and key not in ("family", "spec")]
    if len(keys) > OPTIONS_MAX:
        raise InvalidArgument(f"{cls.__name__} has {len(keys)} options: expected at most {OPTIONS_MAX}")
    return {key: _row(cls, key, values[key], slot) for slot, key in enumerate(keys)}


def _refuse_init(cls: type) -> None:
    if cls.__init__ is not object.__init__:
        raise TypeError(
            f"{cls.__name__} has __init__, perhaps from a base class or a decorator: expected none. "
            "Options are attributes of the class, and a method creates its state in start"
        )


_callback_code: set[Any] = set()


def node_callback(function: Callable[..., Any]) -> Callable[..., Any]:
    """Mark a function that a node may call."""
    _callback_code.add(function.__code__)
    return function


def is_in_callback() -> bool:
    """Inspect the stack for a callback. A flag would not do, as a signal handler can run before its first line."""
    frame = inspect.currentframe()
    while frame is not None and frame.f_code not in _callback_code:
        frame = frame.f_back
    return frame is not None


class Registration:
    """A name that stays registered in the library until the process ends. Redefining the class rebinds it."""

    def __init__(self, cls: type, properties: Any) -> None:
        self.properties, self.place = properties, f'{cls.family} "{cls.spec}"'
        self._borrowed: list[Any] = []
        self.entry = {
            "name": self.string(cls.spec),
            "help": self.string(f"the Python class {cls.__name__}"),
            "source": self.string(cls.__module__),
            "options": ffi.new("p2p_option[]", OPTIONS_MAX + 1),
            "param_size": _FIRST_SLOT + OPTIONS_MAX * _SLOT,
        }
        self.define(cls)

    def string(self, value: str) -> Any:
        """Return a C string that stays valid."""
        self._borrowed.append(ffi.new("char[]", value.encode()))
        return self._borrowed[-1]

    def _member_of(self, value: Any) -> Any:
        return self.string(value) if isinstance(value, str) else ffi.NULL if value is None else value

    def callback(self, signature: str, function: Callable[..., Any]) -> Any:
        """Return a C function that stays valid. An exception becomes a failure with P2P_EUSER."""

        def on_error(_class: type, error: BaseException, traceback: Any) -> int | None:
            status = keep(error.with_traceback(traceback), self.place)
            return status if signature.startswith("p2p_status") else None

        self._borrowed.append(ffi.callback(signature, node_callback(function), onerror=on_error))
        return self._borrowed[-1]

    def define(self, cls: type) -> None:
        """Let the name stand for this class, if the library accepts the defaults of its options."""
        rows = _option_rows(cls)
        table = [{key: self._member_of(value) for key, value in row.items()} for row in rows.values()]
        options = ffi.new("p2p_option[]", table + [{}] * (OPTIONS_MAX + 1 - len(table)))
        entry, param = ffi.new("p2p_component_info *", {**self.entry, "options": options}), self.entry["param_size"]
        if lib.p2p_options_parse(cls.family.encode(), entry, b"", ffi.new("char[]", param)):
            raise InvalidArgument(text(lib.p2p_last_error()))
        ffi.memmove(self.entry["options"], options, ffi.sizeof(options))
        self.cls, self._rows = cls, rows

    def instance(self, param: Any, dim: int) -> Any:
        """Return an instance whose attributes are the parsed options. Percentages are relative to dim."""
        _refuse_init(self.cls)  # a decorator such as dataclass adds it after the registration
        member = self.cls()
        for key, row in self._rows.items():
            value = ffi.cast(_C_TYPES[row["type"]], ffi.cast("char *", param) + row["offset"])[0]
            if row["type"] == lib.P2P_OPT_COUNT:
                value = lib.p2p_count_of(value, dim)
            elif row["type"] == lib.P2P_OPT_TEXT:
                value = text(value.s)
            vars(member)[key] = bool(value) if row["type"] == lib.P2P_OPT_BOOL else value
        return member


_registrations: dict[tuple[str, str], Registration] = {}


def names_own_compressor(spec: str) -> bool:
    """Return True if a spec contains the name of a compressor in Python."""
    return any(("compressor", word) in _registrations for word in re.findall(r"[a-z0-9-]+", spec))


class Member:
    """Base of the classes that specs can name. Its objects keep no state."""

    family: ClassVar[str]
    spec: ClassVar[str]  #: the name, so that the class itself can stand for a spec

    @classmethod
    def _register(
        cls, name: str, needed: tuple[str, ...], properties: Any, add: Callable[[Registration], None]
    ) -> None:
        if not re.fullmatch(r"[a-z][a-z0-9-]{0,31}", name):
            raise InvalidArgument(
                f"name={name!r}: expected up to 32 lower-case letters, digits and '-', starting with a letter"
            )
        if missing := [function for function in needed if not callable(getattr(cls, function, None))]:
            raise TypeError(
                f"{cls.__name__} has no function {missing[0]}: a {cls.family} needs {' and '.join(needed)}"
            )
        _refuse_init(cls)
        cls.spec = name
        known = _registrations.get((cls.family, name))
        if known is None:
            add(registration := Registration(cls, properties))
            _registrations[cls.family, name] = registration
        elif known.cls.__module__ != cls.__module__:
            raise InvalidArgument(f"{known.place}: the name is taken by the module {known.cls.__module__}")
        elif known.properties != properties:
            raise InvalidArgument(f"{known.place} was defined with {known.properties}: use another name, or restart")
        else:
            known.define(cls)

    def __setattr__(self, key: str, value: Any) -> None:
        raise AttributeError(
            f"self.{key}: a custom {self.family} cannot have state, because no checkpoint would save it. "
            "Keep the state in the method"
        )


def vector_of(name: str, value: Any, shape: tuple[int, ...], dtype: np.dtype) -> np.ndarray:
    """Return a copy of an array supplied by user code, after checking that it is real and has exactly this shape."""
    array = np.asarray(value)
    if array.dtype.kind not in "biuf":
        found = array.dtype if isinstance(value, np.ndarray) else type(value).__name__
        raise TypeError(f"{name} has the type {found}: expected real numbers of the shape {shape}")
    if array.shape != shape:
        raise ValueError(f"{name} has the shape {array.shape}: expected {shape}")
    return np.array(array, dtype, order="C")


def delayed_interrupt() -> ContextManager[None]:
    """Defer Ctrl-C until a library call returns, because it would break a round that runs custom Python code.

    A second Ctrl-C takes effect at once, so that an endless loop can still be interrupted.
    """
    is_exposed = _registrations and threading.current_thread() is threading.main_thread()
    if not is_exposed or not callable(handler := signal.getsignal(signal.SIGINT)):
        return _UNDELAYED
    return _delaying(handler)


_UNDELAYED = contextlib.nullcontext()  # far cheaper than a generator, and used for each layer in each step


@contextlib.contextmanager
def _delaying(handler: Callable[..., Any]) -> Iterator[None]:
    delayed = []

    def delay(*arguments: Any) -> None:
        delayed.append(arguments)
        signal.signal(signal.SIGINT, handler)

    signal.signal(signal.SIGINT, delay)
    try:
        yield
    finally:
        if signal.getsignal(signal.SIGINT) is delay:
            signal.signal(signal.SIGINT, handler)
        if delayed:
            handler(*delayed[0])
