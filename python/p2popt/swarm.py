"""The swarm description, and the place of this process in it."""

import contextlib
import os
from typing import Any, Callable, ContextManager, Iterator, Sequence

from . import _launch, _meeting, _units
from ._library import ffi, lib, text
from ._member import names_own_compressor
from .errors import InvalidArgument, Refused, check, new
from .topology import Topology

Path = str | os.PathLike
Setting = str | int | float | bool | Topology


def _key(name: str) -> bytes:
    return name.replace("_", "-").encode()


def _value(value: Setting) -> bytes:
    return str(int(value) if isinstance(value, bool) else getattr(value, "spec", value)).encode()


class Host:
    """The place at which nodes run: this computer. `simulate` replaces it."""

    def admit(self, owner: Any, rank: int) -> Any:
        """Called before the owner makes its node. Return the p2p_simulator of the node, or NULL."""
        return ffi.NULL

    def wait(self) -> None:
        """Called after a function of the node has returned P2P_ETIMEDOUT."""

    def compute(self) -> None:
        """Called before the program computes a gradient."""


class Swarm:
    """The settings that are equal at all nodes, and the addresses of the nodes; see p2popt-swarm(5).

    Args:
        nodes: one endpoint for each node, such as "tcp://127.0.0.1:5600". A number gives nodes without endpoints,
            for runs in one process. Such nodes have no keys, so use `Swarm.launched` or `Swarm.read` between computers.
        rank: the node of this process, from 0. Default: the node that has `key`, else the variable RANK.
        key: the secret key file of this node, from `p2popt init`. Default: the variable P2POPT_KEY.
        listen: the endpoint to bind, if it is not the endpoint in the description.
        file: a description that is read first.
        host: set by `simulate`.
        seat: set by `Swarm.launched`, `invite` and `join`.
        settings: keys of the description, with "_" for "-", such as `method="sgd", round_timeout="30s"`.

    Raises:
        InvalidArgument: a key, a value or an endpoint is invalid.
        OSError: the file cannot be read.
    """

    def __init__(
        self,
        nodes: int | Sequence[str] = (),
        *,
        rank: int | None = None,
        key: Path | None = None,
        listen: str | None = None,
        file: Path | None = None,
        host: Host = Host(),
        seat: _launch.Seat | None = None,
        **settings: Setting,
    ) -> None:
        if isinstance(nodes, str):
            raise InvalidArgument(f"nodes={nodes!r}: expected a list of endpoints. Swarm.read reads a file")
        self._arguments: dict[str, Any] = dict(nodes=nodes, rank=rank, key=key, listen=listen, file=file, **settings)
        self._arguments.update(host=host, seat=seat)
        self.key = None if seat else key or os.environ.get("P2POPT_KEY")
        self.listen, self.host, self._seat = listen, host, seat
        if file is None and seat:
            self.handle = new("p2p_swarm", lib.p2p_swarm_copy_settings, seat.nodes)
        elif file is None:
            self.handle = new("p2p_swarm", lib.p2p_swarm_new)
        else:
            self.handle = new("p2p_swarm", lib.p2p_swarm_read, os.fsencode(file))
        for name, value in settings.items():
            check(lib.p2p_swarm_set(self.handle, _key(name), _value(value)))
        if names_own_compressor(f"{self['compressor']} {self['method'].partition(':')[2]}"):
            if not lib.p2p_swarm_is_given(self.handle, b"search"):  # it would call the compressor a million times
                check(lib.p2p_swarm_set(self.handle, b"search", b"no"))
        for endpoint in [ffi.NULL] * nodes if isinstance(nodes, int) else map(str.encode, nodes):
            check(lib.p2p_swarm_add(self.handle, endpoint, ffi.NULL))
        if seat:
            check(lib.p2p_swarm_copy_nodes(self.handle, seat.nodes))

    @classmethod
    def read(cls, file: Path, key: Path | None = None, **arguments: Any) -> "Swarm":
        """Read a description of `p2popt init`. Arguments and errors are those of `Swarm`."""
        return cls(file=file, key=key, **arguments)

    @classmethod
    def launched(cls, *, interface: str | None = None, file: Path | None = None, **settings: Setting) -> "Swarm":
        """Make an encrypted swarm of all ranks of torchrun, srun, mpirun or P2POPT_MEET; see p2popt-launch(7).

        Each rank must call this method within connect_timeout. It needs no process group, and writes no file.

        Args:
            interface: the network interface to listen on, such as "ib0".
            file, settings: as for `Swarm`. The file has no nodes.

        Raises:
            InvalidArgument: there is no launcher, or its variables are incomplete.
            Refused: the ranks have different values of P2POPT_SECRET.
            Timeout: a rank has not started.
        """
        empty = cls(file=file, **settings)
        rank, seat = _launch.launched(empty.handle, interface)
        return empty.replace(rank=rank, seat=seat)

    @classmethod
    def gathered(
        cls,
        gather: _launch.Gather,
        rank: int,
        nodes: int,
        *,
        interface: str | None = None,
        file: Path | None = None,
        **settings: Setting,
    ) -> "Swarm":
        """As `launched`, with an all-gather of the program, such as `allgather` of mpi4py.

        Args:
            gather: gets the card of this rank, and returns the cards of all ranks in their order. Cards are public.
        """
        empty = cls(file=file, **settings)
        rank, seat = _launch.gathered(empty.handle, gather, rank, nodes, interface=interface)
        return empty.replace(rank=rank, seat=seat)

    @classmethod
    def invite(
        cls,
        nodes: int,
        *,
        approve: _meeting.Approve | bool | None = None,
        send: Callable[[str], None] = _meeting.print_ticket,
        expires: float | str = "1d",
        relay: str | None = None,
        name: str | None = None,
        host: str | None = None,
        listen: str | None = None,
        **settings: Setting,
    ) -> "Swarm":
        """Print a ticket for each other site, and wait until all have joined; see p2popt-invite(1).

        The key stays in memory, so a process that restarts needs a new invitation. The codes go to standard error.

        Args:
            nodes: the number of sites, with this one.
            approve: gets the name and the pair code of a guest. True approves each holder of a ticket, also a thief.
                Default: a question on the terminal.
            send: gets each ticket, which is a secret.
            expires: the time after which an unused ticket is replaced.
            relay: "HOST:PORT" of a transit relay, for sites that accept no connections.
            name, host, listen: as for `join`.
            settings: as for `Swarm`. All sites get them, and treat them as the keys of a file.

        Raises:
            InvalidArgument: an argument is invalid, or there is no terminal to ask for confirmation.
            OSError: the port or the relay fails.
            Timeout: the swarm is not complete after connect_timeout, by default 14 days.
        """
        if nodes < 2:
            raise InvalidArgument(f"nodes={nodes}: expected at least 2")
        offer, lifetime = cls(**settings), _units.parse(_units.TIME, "expires", expires)
        meeting = _meeting.Meeting(name=name, host=host, listen=listen, relay=relay)
        rank, seat = meeting.invite(offer.handle, nodes - 1, lifetime, approve, send)
        return cls(rank=rank, seat=seat, listen=listen)

    @classmethod
    def join(
        cls,
        ticket: str,
        *,
        agree: _meeting.Agree | bool | None = None,
        name: str | None = None,
        host: str | None = None,
        listen: str | None = None,
    ) -> "Swarm":
        """Join with a ticket of `invite`, or of `p2popt invite` without a table. The key stays in memory.

        Args:
            agree: is called when all sites are known. It gets the settings that differ from the defaults, "nodes",
                the swarm "code", and the public "keys" with spaces between them. True agrees to all.
                Default: a question on the terminal.
            name: of this site. Default: the name of the machine.
            host: "HOST[:PORT]" at which the others reach this site, or "nat". Default: the relay, or a guess.
            listen: the endpoint to bind, if a router forwards the port of `host`.

        Raises:
            InvalidArgument: the ticket is altered, or there is no terminal to ask for confirmation.
            Refused: the ticket is used or has expired, or a side has declined.
            Timeout, OSError: the inviter or the relay does not answer.
        """
        rank, seat = _meeting.Meeting(name=name, host=host, listen=listen).join(ticket, agree)
        return cls(rank=rank, seat=seat, listen=listen)

    def replace(self, **arguments: Any) -> "Swarm":
        """Return a copy in which some arguments of `Swarm` have other values."""
        # Settings are applied in order. The new values go last, so that they also override a former name of their setting.
        kept = {name: value for name, value in self._arguments.items() if name not in arguments}
        return type(self)(**kept, **arguments)

    def with_defaults(self, **settings: Setting) -> "Swarm":
        """Return a copy that has these values for the keys that no argument and no file has set."""
        unset = [name for name in settings if not lib.p2p_swarm_is_given(self.handle, _key(name))]
        return self.replace(**{name: settings[name] for name in unset})

    def __len__(self) -> int:
        """Return the number of nodes."""
        return lib.p2p_swarm_size(self.handle)

    def __getitem__(self, name: str) -> str:
        """Return a setting as text. Raises KeyError for an unknown name."""
        value = lib.p2p_swarm_get(self.handle, _key(name))
        if not value:
            raise KeyError(name)
        return text(value)

    def __repr__(self) -> str:
        return f"<Swarm of {len(self)} nodes: {self['topology']}, {self['method']}, {self['compressor']}>"

    @property
    def rank(self) -> int:
        """The node of this process. Raises InvalidArgument if it is unknown, and Refused if no node has the key."""
        rank = self._arguments["rank"]
        if rank is None:
            rank = self._rank_of_key() if self.key else os.environ.get("RANK")
        if rank is None:
            raise InvalidArgument("the node of this process is unknown: pass key= or rank=, or set P2POPT_KEY")
        if not str(rank).isdecimal() or int(rank) >= len(self):
            raise InvalidArgument(f"rank {rank}: expected 0 to {len(self) - 1}")
        return int(rank)

    @contextlib.contextmanager
    def identity(self) -> Iterator[Any]:
        """Provide the key pair as a p2p_identity, or NULL. The keys are overwritten afterwards."""
        pair = ffi.new("p2p_identity *")
        try:
            if self.key:
                check(lib.p2p_identity_read(pair, os.fsencode(self.key)))
            elif self._seat and self["security"] == "curve":
                pair[0] = self._seat.identity[0]
            yield pair if text(pair.public_key) else ffi.NULL
        finally:
            lib.p2p_identity_clear(pair)

    def listener(self) -> ContextManager[int]:
        """Provide the listen_fd of a new node. 0: the node binds its endpoint itself."""
        return self._seat.descriptor() if self._seat else contextlib.nullcontext(0)

    def set_user(self, node: Any, is_connected: bool) -> None:
        """Record whether a node uses the listener."""
        if self._seat:
            (self._seat.users.add if is_connected else self._seat.users.discard)(node)

    def _rank_of_key(self) -> int:
        keys = [text(lib.p2p_swarm_public_key(self.handle, rank)) for rank in range(len(self))]
        with self.identity() as pair:
            if text(pair.public_key) not in keys:
                raise Refused(f"{self.key}: no node in the swarm configuration has this key")
            return keys.index(text(pair.public_key))


def canonical_spec(swarm: Swarm, key: str) -> str:
    """Return the spec of a key, which is the same for all its spellings."""
    return text(lib.p2p_swarm_spec(swarm.handle, key.encode()).s)
