"""Rendezvous by invitation ticket. It runs on its own thread, so that it continues while the user is prompted."""

import queue
import socket
import sys
from typing import Any, Callable

from . import _units
from ._launch import Seat
from ._library import ffi, lib, sized, text
from ._waiting import stoppable
from .errors import InvalidArgument, check, new

Approve = Callable[[str, str], bool]
Agree = Callable[[dict[str, str]], bool]


def _say(line: str) -> None:
    print(f"p2popt: {line}", file=sys.stderr, flush=True)


def print_ticket(ticket: str) -> None:
    print(ticket, flush=True)


def _confirm(question: str) -> bool:
    while (answer := input(f"{question} [y/n] ").strip().lower()) not in ("y", "yes", "n", "no"):
        pass
    return answer.startswith("y")


def _ask_to_approve(name: str, code: str) -> bool:
    return _confirm(f"Approve {name}? Its operator must see the pair code {code}.")


def _ask_to_agree(settings: dict[str, str]) -> bool:
    shown = (f"{key}={value}" for key, value in settings.items() if key not in ("code", "keys"))
    _say("non-default settings: " + ", ".join(shown))
    _say("other sites receive the models or updates of your application, which can reveal its training data")
    if "max_nodes" in settings:
        _say("dynamic membership is enabled: node 0 holds the admitting key and can add members later without asking")
    return _confirm(f"Take part? Each other operator must see the swarm code {settings['code']}.")


def _decider(name: str, given: Any, ask: Callable[..., bool]) -> Callable[..., bool]:
    if given is None and not (sys.stdin and sys.stdin.isatty()) and "ipykernel" not in sys.modules:
        raise InvalidArgument(f"there is no terminal to ask for confirmation: expected {name}=True, or a function")
    if given is not None and given is not True and not callable(given):
        raise InvalidArgument(f"{name}={given!r}: expected True, None or a function")
    return ask if given is None else (lambda *_: True) if given is True else given


def _settings(offer: Any) -> dict[str, str]:
    defaults = new("p2p_swarm", lib.p2p_swarm_new)
    nodes, code = lib.p2p_swarm_size(offer), lib.p2p_swarm_code(offer)
    keys = " ".join(text(key) for rank in range(nodes) if (key := lib.p2p_swarm_public_key(offer, rank)))
    settings = {"nodes": str(nodes), "code": text(code.s), "keys": keys}
    option = lib.p2p_swarm_options()
    while option.key:
        value = text(lib.p2p_swarm_get(offer, option.key))
        if value != text(lib.p2p_swarm_get(defaults, option.key)):
            is_time = option.type == lib.P2P_OPT_TIME
            settings[text(option.key)] = _units.format(_units.TIME, float(value)) if is_time else value
        option += 1
    return settings


class Meeting:
    """A p2p_invitation_config with a new or borrowed key pair. User callbacks run on the thread that calls `invite` or
    `join`."""

    def __init__(self, identity: Any = None, **names: str | None) -> None:
        self._identity = identity or ffi.new("p2p_identity *")
        if not identity:
            check(lib.p2p_identity_new(self._identity))
        self._config = sized("p2p_invitation_config", identity=self._identity)
        self._kept: list[Any] = []
        self._calls: queue.SimpleQueue[Callable[[], Any] | None] = queue.SimpleQueue()
        self._answers: list[bool] = []
        self._stop = [0]
        for member, name in names.items():
            if name is not None:
                self._kept.append(ffi.new("char[]", name.encode()))
                setattr(self._config, member, self._kept[-1])
        self._set("on_log", lambda _user, level, _rank, line: _say("warning: " * (level <= 1) + text(line)))
        self._set("on_wait", lambda _user: lib.P2P_ECANCELED if self._stop[0] else lib.P2P_OK)

    def invite(
        self, settings: Any, guests: int, seconds: float, approve: Approve | bool | None, send: Callable[[str], None]
    ) -> tuple[int, Seat]:
        self._receive(seconds, approve, send)
        if approve is None:
            self._confirm_by(_ask_to_agree)
        return self._run(self._meet, lib.p2p_swarm_invite, settings, guests)

    def invite_into(
        self, swarm: Any, seconds: float, approve: Approve | bool | None, send: Callable[[str], None]
    ) -> None:
        self._receive(seconds, approve, send)
        self._run(lambda: check(lib.p2p_swarm_invite_into(swarm, self._config)))

    def _receive(self, seconds: float, approve: Approve | bool | None, send: Callable[[str], None]) -> None:
        decide = _decider("approve", approve, _ask_to_approve)

        def on_ticket(_user: Any, rank: int, ticket: Any) -> None:
            _say(f"ticket for node {rank}, for Swarm.join:")
            self._calls.put(lambda line=text(ticket): send(line))

        def on_guest(_user: Any, record: Any, code: Any, again: int) -> int:
            return self._ask(again, decide, text(record.name) or text(record.endpoint), text(code))

        self._config.lifetime = seconds
        self._set("on_ticket", on_ticket)
        self._set("approve", on_guest)

    def join(self, ticket: str, agree: Agree | bool | None) -> tuple[int, Seat]:
        self._confirm_by(_decider("agree", agree, _ask_to_agree))
        return self._run(self._meet, lib.p2p_swarm_join, ticket.encode())

    def _confirm_by(self, decide: Agree) -> None:
        self._set("confirm", lambda _user, swarm, _rank, again: self._ask(again, decide, _settings(swarm)))

    def _set(self, member: str, function: Callable[..., Any]) -> None:
        """Install a callback that reports failure on an exception, which would otherwise count as approval."""
        kind = ffi.typeof(getattr(self._config, member))
        failure = None if kind.result.cname == "void" else lib.P2P_EUSER
        self._kept.append(ffi.callback(kind, function, error=failure))
        setattr(self._config, member, self._kept[-1])

    def _ask(self, again: int, decide: Callable[..., bool], *arguments: Any) -> int:
        if not again:
            answers = self._answers = []
            self._calls.put(lambda: answers.append(bool(decide(*arguments))))
        if not self._answers:
            return lib.P2P_EAGAIN
        return lib.P2P_OK if self._answers[0] else lib.p2p_fail(lib.P2P_EREFUSED, b"this site has declined")

    def _run(self, function: Any, *arguments: Any) -> Any:
        _say("press Ctrl-C to stop waiting for the other sites")
        return stoppable(lambda: function(*arguments), self._stop, self._calls)

    def _meet(self, function: Any, *arguments: Any) -> tuple[int, Seat]:
        try:
            nodes = new("p2p_swarm", function, *arguments, self._config)
        except Exception:
            lib.p2p_identity_clear(self._identity)
            raise
        rank = ffi.new("size_t *")
        check(lib.p2p_swarm_rank_of(nodes, self._identity.public_key, rank))
        descriptor = self._config.listen_fd
        return rank[0], Seat(nodes, self._identity, socket.socket(fileno=descriptor) if descriptor else None)
