"""Runs a Python function on each node of a swarm, with a simulated network and a virtual clock.

Each function has a thread, but only one thread runs at a time. A thread that waits processes the events of the network,
until one of them lets a thread continue. The order of all work is therefore the same in every run.
"""

import concurrent.futures
import math
import threading
from typing import TYPE_CHECKING, Any, Callable, TypeVar

from . import _units, results
from ._arguments import check_arguments
from ._library import ffi, lib
from ._waiting import wait_for
from .errors import InvalidArgument, check, new
from .swarm import Host, Swarm

if TYPE_CHECKING:
    import pandas

T = TypeVar("T")


class _Cancelled(BaseException):
    """Ends the functions of the other nodes after a failure."""


class _Scheduler(Host):
    """Hosts the nodes of one run, and lets their threads take turns."""

    def __init__(self, nodes: int, bandwidth: float, latency: float, compute: float) -> None:
        self._handle = new("p2p_simulator", lib.p2p_simulator_new, nodes, latency, bandwidth)
        self._compute = compute
        self._turns = [threading.Semaphore(0) for _ in range(nodes)]
        self._earliest = dict.fromkeys(range(nodes), 0.0)  # wake-up time of each unfinished function
        self._nodes: list[list[Any]] = [[] for _ in range(nodes)]
        self._error: BaseException | None = None
        self.rank = 0  # of the thread that runs

    @property
    def now(self) -> float:
        return lib.p2p_simulator_now(self._handle)

    def admit(self, owner: Any, rank: int) -> Any:
        if rank != self.rank or self.rank not in self._earliest:
            raise InvalidArgument(f"rank {rank}: only the running function of this rank can open the node")
        self._nodes[rank].append(owner)
        return self._handle

    def wait(self) -> None:
        rank = self.rank
        self._pass_turn()
        self._await_turn(rank)

    def compute(self) -> None:
        self.sleep(self._compute)

    def sleep(self, seconds: float) -> None:
        check(lib.p2p_simulator_wake(self._handle, self.rank, self.now + seconds))
        self._earliest[self.rank] = self.now + seconds
        self.wait()

    def _next_rank(self) -> int:
        rank = ffi.new("size_t *")
        while self._error is None:
            try:
                check(lib.p2p_simulator_step(self._handle, rank))
            except Exception as error:
                self._error = error
            if self._earliest.get(rank[0], math.inf) <= self.now:
                return rank[0]
        return min(self._earliest)

    def _pass_turn(self) -> None:
        if self._earliest:
            self.rank = self._next_rank()
            self._turns[self.rank].release()

    def _await_turn(self, rank: int) -> None:
        self._turns[rank].acquire()
        if self._error is not None:
            raise _Cancelled

    def _call(self, function: Callable[[Swarm, int], Any], swarm: Swarm, rank: int) -> Any:
        try:
            self._await_turn(rank)
            return function(swarm.replace(rank=rank, host=self), rank)
        except BaseException as error:
            error.add_note(f"in the function of node {rank}")
            self._error = self._error or error
        finally:
            while self._nodes[rank]:
                self._nodes[rank].pop().close()
            del self._earliest[rank]
            self._pass_turn()

    def run(self, function: Callable[[Swarm, int], T], swarm: Swarm) -> list[T]:
        calls = []
        with concurrent.futures.ThreadPoolExecutor(len(swarm)) as threads:
            try:
                for rank in range(len(swarm)):
                    check(lib.p2p_simulator_wake(self._handle, rank, 0))
                    calls.append(threads.submit(self._call, function, swarm, rank))
            except BaseException as error:
                self._error = error
            self._pass_turn()
            try:
                wait_for(calls)
            except BaseException as interruption:
                self._error = interruption
        if self._error is not None:
            raise self._error
        return [call.result() for call in calls]


class Simulation:
    """A swarm on a simulated network. Create it with `simulate`, which documents the arguments."""

    def __init__(self, swarm: Swarm, bandwidth: float, latency: float, compute: float) -> None:
        self.swarm, self._links = swarm, dict(bandwidth=bandwidth, latency=latency, compute=compute)
        self._scheduler = _Scheduler(len(self.swarm), **self._links)
        self._rows: list[dict[str, Any]] = []

    def run(self, function: Callable[[Swarm, int], T]) -> list[T]:
        """Call function(swarm, rank) for each node on its own thread, and return the results in rank order.

        The function passes its swarm to a `Node`, an `Averager` or a class of `p2popt.torch`, which is closed when
        the function returns. Only one function runs at a time, so they must not wait for each other on locks or
        queues. They share global state, such as PyTorch's random number generator. An exception in one function
        cancels the others and is raised here. Each call resets the clock and the recorded rows.
        """
        self._scheduler, self._rows = _Scheduler(len(self.swarm), **self._links), []
        return self._scheduler.run(function, self.swarm)

    @property
    def seconds(self) -> float:
        """The virtual time in seconds since the latest run started."""
        return self._scheduler.now

    def sleep(self, seconds: float | str) -> None:
        """Suspend the calling function for this virtual time, as for a straggler. Its node stays connected."""
        self._scheduler.sleep(_units.parse(_units.TIME, "seconds", seconds))

    def record(self, **values: Any) -> None:
        """Add a row to `frame`, with the rank of the calling function and the virtual time."""
        self._rows.append({"rank": self._scheduler.rank, "seconds": self.seconds, **values})

    def frame(self) -> "pandas.DataFrame":
        """Return the rows that the latest run passed to `record`, as a new DataFrame."""
        return results.frame_of(self._rows, f"{self.swarm['method']}, {self.swarm['compressor']}")

    def __enter__(self) -> "Simulation":
        return self

    def __exit__(self, *_exception: Any) -> None:
        """Do nothing, because each run closes its nodes."""


def simulate(
    nodes: int, *, bandwidth: float | str = 0, latency: float | str = 0, compute: float | str = 0, **settings: Any
) -> Simulation:
    """Create a `Simulation`, whose nodes run the real protocol on a virtual clock, without sockets.

        with simulate(8, method="choco", compressor="topk:k=1%", bandwidth="10mbit") as sim:
            losses = sim.run(lambda swarm, rank: train(swarm, shard(rank)))

    Args:
        nodes: number of nodes.
        bandwidth: bytes per second for each link and direction, or a string such as "10Mbps". 0 means unlimited.
        latency: one-way delay in seconds, or a string such as "20ms". p2popt(1) lists the units.
        compute: virtual seconds per gradient, or for all local steps of a round. If `round_duration` is set, it is
            the time per local step. The actual computation takes no virtual time.
        settings: settings of p2popt-swarm(5), as for `Swarm`.

    Raises:
        InvalidArgument: a quantity or a setting is invalid.
    """
    check_arguments(simulate, locals())
    times = _units.parse(_units.TIME, "latency", latency), _units.parse(_units.TIME, "compute", compute)
    return Simulation(Swarm(nodes, **settings), _units.parse(_units.RATE, "bandwidth", bandwidth), *times)
