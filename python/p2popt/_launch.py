"""Forms a swarm without files: each process creates a key and a port, and the ranks all-gather their peer records."""

import contextlib
import dataclasses
import datetime
import ipaddress
import logging
import os
import socket
import time
import urllib.parse
import weakref
from typing import Any, Callable, Iterator, Sequence

from ._library import ffi, lib, sized, text
from ._waiting import interruptible
from .errors import InvalidArgument, Refused, Timeout, check

Gather = Callable[[bytes], Sequence[bytes]]

_NEEDS_SECRET = (
    "and torchrun's store has no authentication: set P2POPT_SECRET to the same random text at all ranks, "
    "as from openssl rand -hex 16"
)

_stores: list[Any] = []  # The store may run in this process, and must outlive the reads of the other ranks.


@dataclasses.dataclass(frozen=True)
class Seat:
    """The members, key and listening socket that result from a launch or invitation. Copies of a `Swarm` share it."""

    nodes: Any  #: a p2p_swarm with the nodes
    identity: Any  #: the p2p_identity of this process
    listener: socket.socket | None  #: keeps the port reserved between successive nodes
    users: weakref.WeakSet = dataclasses.field(default_factory=weakref.WeakSet)  #: the nodes that are connected

    def __del__(self) -> None:
        lib.p2p_identity_clear(self.identity)
        if self.listener:
            self.listener.close()

    @contextlib.contextmanager
    def descriptor(self) -> Iterator[int]:
        """Provide a listen_fd for a new node. If the node fails before it has taken the descriptor, close it."""
        if any(not node.end for node in self.users):  # Two nodes would accept each other's connections.
            raise InvalidArgument(
                "another node or model uses this swarm: make it leave first, or create a separate swarm for each"
            )
        if not self.listener:
            yield 0
            return
        copy = os.dup(self.listener.fileno())
        try:
            yield copy
        except Exception:
            with contextlib.suppress(OSError):
                if os.path.sameopenfile(copy, self.listener.fileno()):
                    os.close(copy)
            raise


@ffi.callback("p2p_log_fn")
def _log(_user: Any, _level: int, rank: int, line: Any) -> None:
    logging.getLogger("p2popt").warning("node %d: %s", rank, text(line))


def _find() -> Any:
    found = sized("p2p_launcher")
    check(lib.p2p_launcher_find(found))
    return found


def launcher() -> str | None:
    """Return the launcher that `Swarm.launched` would use: "torchrun", "PMIx", "P2POPT_MEET" or None.

    Raises:
        InvalidArgument: the launcher's environment variables are incomplete.
    """
    return text(_find().name) or None


def _start(handle: Any, call: Callable[[Any], None], **names: str | None) -> tuple[int, Seat]:
    strings = {member: ffi.new("char[]", name.encode()) for member, name in names.items() if name is not None}
    launch = sized("p2p_launch", on_log=_log, **strings)
    call(launch)
    identity = ffi.new("p2p_identity *", launch.identity)
    lib.p2p_identity_clear(ffi.addressof(launch, "identity"))
    return launch.rank, Seat(handle, identity, socket.socket(fileno=launch.listen_fd))


def gathered(handle: Any, gather: Gather, rank: int, nodes: int, **names: str | None) -> tuple[int, Seat]:
    """Append the nodes to a p2p_swarm. An exception of `gather` passes through."""
    errors: list[BaseException] = []

    @ffi.callback("p2p_gather_fn", error=lib.P2P_EUSER, onerror=lambda _class, error, _trace: errors.append(error))
    def callback(_user: Any, own: Any, length: int, out: Any) -> int:
        records = [bytes(record) for record in gather(ffi.buffer(own, length)[:])]
        if len(records) != nodes or any(len(record) != length for record in records):
            raise InvalidArgument(
                f"gather returned {len(records)} peer records: expected {nodes}, each of {length} bytes"
            )
        ffi.memmove(out, b"".join(records), nodes * length)
        return lib.P2P_OK

    def call(launch: Any) -> None:
        status = lib.p2p_swarm_bootstrap_allgather(handle, rank, nodes, callback, launch)
        if errors:
            raise errors[0]
        check(status)

    if not 0 <= rank < nodes:
        raise InvalidArgument(f"rank {rank}: expected 0 to {nodes - 1}")
    return _start(handle, call, **names)


def launched(handle: Any, interface: str | None) -> tuple[int, Seat]:
    """Append one node for each rank of the launcher to a p2p_swarm."""
    found = _find()
    if text(found.name) != "torchrun":

        def call(launch: Any) -> None:
            check(lib.p2p_swarm_bootstrap(handle, launch))

        return interruptible(lambda: _start(handle, call, interface=interface))
    host = os.environ["MASTER_ADDR"]
    stays_local = found.nodes > 1 and not os.environ.get("P2POPT_SECRET")
    if stays_local and not _is_one_machine(host, found.nodes):
        raise InvalidArgument(f"MASTER_ADDR={host} is not a loopback address, {_NEEDS_SECRET}")
    if stays_local and interface is None:
        interface = next((name for _, name in socket.if_nameindex() if name in ("lo", "lo0")), None)
    seconds = float(text(lib.p2p_swarm_get(handle, b"connect-timeout")))
    gather = StoreGather(_open_store(seconds), found.rank, found.nodes, seconds)
    place = gathered(handle, gather, found.rank, found.nodes, interface=interface, coordinator=host)
    if stays_local:
        _require_loopback(handle, found.nodes)
    return place


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _is_one_machine(host: str, nodes: int) -> bool:
    """torchrun --standalone gives the name of the machine instead of a loopback address."""
    if _is_loopback(host):
        return True
    name = socket.gethostname()
    return os.environ.get("LOCAL_WORLD_SIZE") == str(nodes) and host in (name, socket.getfqdn(name))


def _require_loopback(handle: Any, nodes: int) -> None:
    """The store listens on all interfaces, whatever MASTER_ADDR is, so another machine could have added a record."""
    for rank in range(nodes):
        endpoint = text(lib.p2p_swarm_endpoint(handle, rank))
        if not _is_loopback(urllib.parse.urlsplit(endpoint).hostname or ""):
            raise InvalidArgument(f"rank {rank} listens at {endpoint}, beyond loopback, {_NEEDS_SECRET}")


def _open_store(seconds: float) -> Any:
    import torch.distributed as distributed

    if not _stores:
        store, _rank, _nodes = next(distributed.rendezvous("env://", timeout=datetime.timedelta(seconds=seconds)))
        _stores.append(distributed.PrefixStore("p2popt", store))
    return _stores[0]


@dataclasses.dataclass
class StoreGather:
    """An all-gather through a torch.distributed store, which may still hold entries from before a restart.

    Rank 0 opens each all-gather under a new number, and closes it once all peer records have arrived. The other ranks
    join the newest one while it is open, replacing any record from an earlier process with the same rank.
    """

    store: Any
    rank: int
    nodes: int
    seconds: float

    def __call__(self, record: bytes) -> list[bytes]:
        deadline = time.monotonic() + self.seconds
        joined = claim = 0
        newest = self.store.add("opened", int(self.rank == 0))
        while (records := self._result(joined, len(record))) is None or records[self.rank] != record:
            if joined and self.store.add(f"{joined}/claims/{self.rank}", 0) > claim:
                raise Refused(f"another process has the same rank {self.rank}: give each process its own rank")
            if newest not in (0, joined) and not self.store.add(f"{newest}/closed", 0):
                joined, claim = newest, self._join(newest, record)
            elif time.monotonic() > deadline:
                late = f"not all of the {self.nodes} ranks have started within {self.seconds:g} s"
                raise Timeout(f"{late}: increase connect_timeout")
            else:
                time.sleep(0.02)
            newest = self.store.add("opened", 0)
        return records

    def _join(self, number: int, record: bytes) -> int:
        """Return how many processes of this rank have joined."""
        claim = self.store.add(f"{number}/claims/{self.rank}", 1)
        self.store.set(f"{number}/record/{self.rank}", record)
        if self.store.add(f"{number}/counted/{self.rank}", 1) == 1:
            self.store.add(f"{number}/records", 1)
        return claim

    def _result(self, number: int, length: int) -> list[bytes] | None:
        """Return the peer records, or None if incomplete. They can change at any time, so all use rank 0's
        snapshot."""
        if self.rank == 0 and self.store.add(f"{number}/records", 0) == self.nodes:
            self.store.set(
                f"{number}/all", b"".join(self.store.get(f"{number}/record/{i}") for i in range(self.nodes))
            )
            self.store.add(f"{number}/closed", 1)
        if not self.store.add(f"{number}/closed", 0):
            return None
        records = self.store.get(f"{number}/all")
        return [records[i * length : (i + 1) * length] for i in range(self.nodes)]
