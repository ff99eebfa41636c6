"""The swarm configuration, and the identity of this process's node."""

import contextlib
import os
from typing import Any, Callable, ContextManager, Iterator, Sequence

import numpy as np

from . import _launch, _meeting, _units
from ._arguments import check_arguments, check_string
from ._library import ffi, lib, text
from ._member import names_own_compressor
from .errors import InvalidArgument, Refused, check, new
from .topology import Topology

Path = str | os.PathLike
Setting = str | int | float | bool | Topology


def _key(name: str) -> bytes:
    return check_string("the name of a setting", name).replace("_", "-").encode()


def _value(value: Setting) -> bytes:
    word = str(int(value) if isinstance(value, (bool, np.bool_)) else getattr(value, "spec", value))
    return check_string("a setting", word).encode()


class Host:
    """Hooks through which `simulate` controls its nodes. On a real network, they do nothing."""

    def admit(self, owner: Any, rank: int) -> Any:
        """Called before the owner makes its node. Return the p2p_simulator of the node, or NULL."""
        return ffi.NULL

    def wait(self) -> None:
        """Called after a function of the node has returned P2P_EAGAIN."""

    def compute(self) -> None:
        """Called before the application computes a gradient."""


class Swarm:
    """A swarm's configuration: the settings that all nodes share, and their addresses; see p2popt-swarm(5).

    Args:
        nodes: one endpoint per node, such as "tcp://127.0.0.1:5600", or a number of nodes for a run in one process.
            These nodes have no keys, so use `Swarm.launched` or `Swarm.read` across machines.
        rank: the zero-based index of this process's node. Default: the node that `key` belongs to, or else the
            environment variable RANK.
        key: path of this node's secret key file, from `p2popt init`. Default: the environment variable P2POPT_KEY.
        listen: the endpoint to bind, if it differs from the one in the configuration.
        file: a configuration file, whose values `settings` override.
        host: internal, set by `simulate`.
        seat: internal, set by `launched`, `gathered`, `invite` and `join`.
        settings: swarm settings with "_" for "-", such as `method="sgd", round_timeout="30s"`.

    Raises:
        InvalidArgument: a setting or an endpoint is invalid.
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
        _tensor_names: int = 0,
        **settings: Setting,
    ) -> None:
        if isinstance(nodes, str):
            raise InvalidArgument(f"nodes={nodes!r}: expected a list of endpoints. Swarm.read reads a file")
        check_arguments(Swarm.__init__, locals(), besides=("host", "seat"))
        self._arguments: dict[str, Any] = dict(nodes=nodes, rank=rank, key=key, listen=listen, file=file, **settings)
        self._arguments.update(host=host, seat=seat, _tensor_names=_tensor_names)
        self.key = None if seat else key or os.environ.get("P2POPT_KEY")
        self.listen, self.host, self._seat = listen, host, seat
        if file is None and seat:
            self.handle = new("p2p_swarm", lib.p2p_swarm_copy_settings, seat.nodes)
        elif file is None:
            self.handle = new("p2p_swarm", lib.p2p_swarm_new)
        else:
            self.handle = new("p2p_swarm", lib.p2p_swarm_read, os.fsencode(file))
        lib.p2p_swarm_set_tensor_names(self.handle, _tensor_names)
        for name, value in settings.items():
            check(lib.p2p_swarm_set(self.handle, _key(name), _value(value)))
        if names_own_compressor(f"{self['compressor']} {self['method'].partition(':')[2]}"):
            if not lib.p2p_swarm_is_given(self.handle, b"search"):  # it would call the compressor a million times
                check(lib.p2p_swarm_set(self.handle, b"search", b"no"))
        for endpoint in [ffi.NULL] * nodes if isinstance(nodes, (int, np.integer)) else map(str.encode, nodes):
            check(lib.p2p_swarm_add(self.handle, endpoint, ffi.NULL))
        if seat:
            check(lib.p2p_swarm_copy_nodes(self.handle, seat.nodes))

    @classmethod
    def read(cls, file: Path, key: Path | None = None, **arguments: Any) -> "Swarm":
        """Read a configuration written by `p2popt init`. The arguments and errors are as for `Swarm`."""
        return cls(file=file, key=key, **arguments)

    @classmethod
    def launched(cls, *, interface: str | None = None, file: Path | None = None, **settings: Setting) -> "Swarm":
        """Form an encrypted swarm from all ranks of torchrun, srun, mpirun or P2POPT_MEET; see p2popt-deploy(7).

        This call blocks until every rank has made it, for at most `connect_timeout`. It requires no process group and
        writes no files.

        Args:
            interface: the network interface to listen on, such as "ib0".
            file, settings: as for `Swarm`, except that the file must not list nodes.

        Raises:
            InvalidArgument: there is no launcher, or its environment variables are incomplete. Under torchrun, a job
                on several machines needs P2POPT_SECRET.
            Refused: the ranks have different values of P2POPT_SECRET.
            Timeout: a rank did not start in time.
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
        """Form a swarm as `launched` does, using your application's all-gather, such as mpi4py's `allgather`.

        Args:
            gather: receives this rank's peer record (its address and public keys) as bytes, and returns the records
                of all ranks in rank order. The records contain no secrets. Its exceptions are propagated.
            rank, nodes: the zero-based rank of this process, and the number of ranks.

        Raises:
            InvalidArgument: the rank is out of range, or `gather` returned the wrong number or size of records.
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
        """Print an invitation ticket for each other site, and return the swarm once all have joined.

        The key exists only in memory, so a restarted process needs a new invitation. The verification codes that the
        operators compare are printed to standard error; see p2popt-invite(1).

        Args:
            nodes: number of sites including this one, at least 2.
            approve: approve(name, pair_code) returns whether to admit a guest. True admits anyone who holds a ticket,
                even a stolen one. Default: ask on the terminal.
            send: called with each ticket, which must be kept secret. Default: print it to standard output.
            expires: time after which an unused ticket is replaced, in seconds or as a string such as "2h".
            relay: "HOST:PORT" of a transit relay, for sites that cannot accept connections.
            name, host, listen: as for `join`.
            settings: as for `Swarm`. All sites receive them, and treat them as if they came from a configuration
                file.

        Raises:
            InvalidArgument: an argument is invalid, or there is no terminal to ask for confirmation.
            OSError: the port or the relay cannot be used.
            Timeout: the swarm is still incomplete after `connect_timeout` (14 days by default).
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
        """Join with a ticket from `invite`, or from `p2popt invite` without a data file, and return the swarm.

        The key exists only in memory.

        Args:
            agree: called once all sites are known, and returns whether to take part. It receives a dict of strings
                with the non-default settings, "nodes", the swarm's verification "code" and the space-separated public
                "keys". True accepts everything. Default: ask on the terminal.
            name: this site's name. Default: the host name.
            host: "HOST[:PORT]" at which the others can reach this site, or "nat". Default: the relay, or a guess.
            listen: the endpoint to bind, if a router forwards the port of `host`.

        Raises:
            InvalidArgument: the ticket is corrupt, or there is no terminal to ask for confirmation.
            Refused: the ticket was already used or has expired, or either side declined.
            Timeout, OSError: the inviter or the relay does not answer.
        """
        rank, seat = _meeting.Meeting(name=name, host=host, listen=listen).join(ticket, agree)
        return cls(rank=rank, seat=seat, listen=listen)

    def replace(self, **arguments: Any) -> "Swarm":
        """Return a new `Swarm` with these constructor arguments replaced. A configuration file is read again."""
        kept = {name: value for name, value in self._arguments.items() if name not in arguments}
        return type(self)(**kept, **arguments)

    def with_defaults(self, **settings: Setting) -> "Swarm":
        """Return a copy that uses these values for any settings that neither an argument nor the file has set."""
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
        """This node's rank. Raises InvalidArgument if it is unknown or invalid, and Refused if no node has the
        key."""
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
        """Yield the key pair as a p2p_identity, or NULL if there is none. This copy is wiped on exit."""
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
        """Return a context manager that yields a new node's listen_fd, or 0 if the node must bind its endpoint."""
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
    """Return the value of a setting as a normalised spec, so that different spellings compare equal."""
    return text(lib.p2p_swarm_spec(swarm.handle, key.encode()).s)
