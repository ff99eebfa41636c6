"""Coupled problems, in which budgets or shared entries link per-node variables; see p2popt-coupled(7)."""

import contextlib
import dataclasses
import operator
import select
from typing import Any, Callable, Iterable, Sequence

import numpy as np
from numpy.typing import ArrayLike

from ._arguments import check_arguments
from ._library import array_of, ffi, lib, pointer, reals, sized
from ._waiting import stoppable
from .errors import InvalidArgument, RunEnded, check, new
from .node import end_name, log_callback, open_node
from .swarm import Setting, Swarm
from .verdict import Verdict, verdict_of, warn_unless_converged


@dataclasses.dataclass(frozen=True)
class CoupledResult:
    """One node's result from `solve_coupled` or `CoupledProblem.run`. The arrays belong to the caller."""

    x: np.ndarray  #: this node's variables, of shape (dim,)
    end: str  #: "tolerance", "rounds" or "stopped"
    rounds: int  #: number of completed rounds
    included: int  #: number of nodes included in the last convergence check
    bits_sent: int  #: payload bits, counted once for all receivers
    verdict: Verdict  #: whether x has converged
    prices: np.ndarray  #: shadow prices: the decrease in total cost per extra unit of each budget
    warm_start: np.ndarray = dataclasses.field(repr=False)  #: the state from which a later run can start


def _count(name: str, value: int) -> int:
    if operator.index(value) < 0:
        raise InvalidArgument(f"{name} is {value}: expected a non-negative integer")
    return operator.index(value)


class CoupledProblem:
    """One node's part of a coupled problem, with the local cost f.

    The vector x contains the node's use of each budget, then its shared entries, then its private ones. Array
    arguments are copied. The callbacks receive their own float64 arrays of shape (dim,), and must return that shape.

    Args:
        dim: number of entries in x.
        solve: solve(w, t) returns the minimiser of f(x) + sum(w * (x - t)**2) / 2 over this node's feasible set.
        gradient: an alternative to `solve`. gradient(x) returns the gradient of f.
        smoothness: the Lipschitz constant of `gradient`.
        lower, upper: bounds on x for use with `gradient`, as scalars or arrays of shape (dim,).
        share: this node's contribution to each budget. The sum of x[k] over all nodes may not exceed that of
            share[k]. An infinite share lifts the limit of an inequality.
        equalities: number of leading budgets that must be met with equality.
        shared: number of shared entries, including the copies. All neighbours can see them.
        copies: triples (entry, node, source), each requiring x[entry] to equal x[source] at the neighbour `node`.
        width: for `run`, the largest `shared` of any node. Default: `shared`.

    Raises:
        InvalidArgument: a count is negative or a bound has the wrong shape. Other values are checked when a run
            starts.
    """

    def __init__(
        self,
        dim: int,
        solve: Callable[[np.ndarray, np.ndarray], ArrayLike] | None = None,
        *,
        gradient: Callable[[np.ndarray], ArrayLike] | None = None,
        smoothness: float = 0,
        lower: ArrayLike | None = None,
        upper: ArrayLike | None = None,
        share: ArrayLike = (),
        equalities: int = 0,
        shared: int = 0,
        copies: Iterable[Sequence[int]] = (),
        width: int = 0,
    ) -> None:
        check_arguments(CoupledProblem.__init__, locals())
        self._solve, self._grad = solve, gradient
        self._dim, self._width = _count("dim", dim), _count("width", width) or _count("shared", shared)
        rows = [[_count("an index of a copy", index) for index in (entry, node, at)] for entry, node, at in copies]
        self._members = {"dim": dim, "smoothness": smoothness, "shared_count": _count("shared", shared)}
        self._members.update(budget_shares=pointer("double", np.array(share, float).ravel()), budgets=np.size(share))
        self._members.update(equalities=_count("equalities", equalities))
        self._members.update(copies=ffi.new("p2p_consensus_constraint[]", rows), copy_count=len(rows))
        for name, bound in ("lower", lower), ("upper", upper):
            if bound is not None:
                full = np.full(dim, bound) if np.ndim(bound) == 0 else self._checked(name, bound).copy()
                self._members[name] = pointer("double", full)

    def _checked(self, name: str, values: ArrayLike) -> np.ndarray:
        array = np.atleast_1d(reals(values, np.float64))
        if array.shape != (self._dim,):
            raise InvalidArgument(f"{name} has the shape {array.shape}: expected ({self._dim},)")
        return array

    def _table(self, run: "_Run", width: int, start: CoupledResult | None) -> Any:
        def array(entries: Any) -> np.ndarray:
            return np.frombuffer(ffi.buffer(entries, 8 * self._dim))

        def solve(_user: Any, w: Any, t: Any, x: Any) -> int:
            array(x)[:] = self._checked("the result of solve", self._solve(array(w).copy(), array(t).copy()))
            return lib.P2P_OK

        def gradient(_user: Any, x: Any, g: Any) -> int:
            array(g)[:] = self._checked("the result of gradient", self._grad(array(x).copy()))
            return lib.P2P_OK

        members = dict(self._members, width=width)
        if start is not None:
            state = np.array(start.warm_start, float)
            members.update(warm_start=pointer("double", state), warm_start_count=state.size)
        run.borrowed.append(members)
        table = sized("p2p_coupled_definition", **members)
        if self._solve is not None:
            table.solve = run.callback("p2p_status(void *, double *, double *, double *)", solve, lib.P2P_EUSER)
        if self._grad is not None:
            table.gradient = run.callback("p2p_status(void *, double *, double *)", gradient, lib.P2P_EUSER)
        return table

    def run(self, swarm: Swarm, start: CoupledResult | None = None) -> CoupledResult:
        """Run this process's node of the swarm to completion, and return its result.

        `start` is an earlier result of this node, for a warm start. Warnings and errors are as for `solve_coupled` and
        `Node`.
        """
        run, node, event = _Run(), ffi.new("p2p_node **"), sized("p2p_event")
        # A swarm without a method expects gossip-lbfgs, but a warm start needs the graph of solve_coupled.
        swarm = swarm.with_defaults(topology=swarm.with_defaults(method="acold")["topology"])
        problem = new("p2p_problem", lib.p2p_problem_new_coupled, self._table(run, self._width, start), ffi.NULL)
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(lib.p2p_node_destroy, node)
            open_node(swarm, cleanup, node, problem=problem, on_report=run.on_report)
            while event.kind != lib.P2P_EVENT_END and not run.stop[0]:
                check(lib.p2p_node_step(node[0], event))
                if event.kind == lib.P2P_EVENT_WAIT:
                    _wait(swarm, lib.p2p_node_fd(node[0]), event.wait)
            if event.status:
                lib.p2p_fail(event.status, b"%s", event.message)
            run.check(event.status)
        return run.results([swarm.rank])[0]


def _wait(swarm: Swarm, descriptor: int, milliseconds: int) -> None:
    """Wait for network activity. A simulated node has no descriptor, and yields to the simulator instead."""
    if descriptor < 0:
        return swarm.host.wait()
    network = select.poll()
    network.register(descriptor, select.POLLIN)
    network.poll(milliseconds)


class _Run:
    """Owns the callbacks of a run, and collects their exceptions and the last reports."""

    def __init__(self) -> None:
        self.stop = ffi.new("int *")
        self.borrowed: list[Any] = []  # objects that the library points to
        self._error: BaseException | None = None
        self._results: dict[int, CoupledResult] = {}
        self.on_report = self.callback("void(void *, p2p_report *)", self._report)

    def callback(self, signature: str, function: Callable[..., Any], error: int | None = None) -> Any:
        self.borrowed.append(ffi.callback(signature, function, error, self._fail))
        return self.borrowed[-1]

    def _fail(self, _class: type, error: BaseException, _traceback: Any) -> None:
        """Record a callback's exception. Ctrl-C also sets `stop`, because the library ignores errors in trial
        calls."""
        if not self.stop[0]:
            self._error, self.stop[0] = error, not isinstance(error, Exception)

    def _report(self, _user: Any, r: Any) -> None:
        if r.end:
            verdict = verdict_of(r.verdict, r.diagnostics)
            fields = end_name(r.end), r.round, r.included, r.statistics.bits_sent, verdict
            fields += array_of(r.prices).copy(), array_of(r.warm_start).copy()
            self._results[r.rank] = CoupledResult(array_of(r.x).copy(), *fields)

    def check(self, status: int) -> None:
        if self._error is not None and (self.stop[0] or status == lib.P2P_EUSER):
            raise self._error
        check(status)

    def results(self, ranks: Iterable[int]) -> list[CoupledResult]:
        if missing := [rank for rank in ranks if rank not in self._results]:
            raise RunEnded(f"the run of node {missing[0]} ended before its first round")
        results = [self._results[rank] for rank in ranks]
        if results and results[0].end == "rounds":
            warn_unless_converged(results[0].verdict, results[0].rounds, stacklevel=3)
        return results


def solve_coupled(
    problems: Sequence[CoupledProblem],
    *,
    start: Sequence[CoupledResult] | None = None,
    transport: str = "sim",
    **settings: Setting,
) -> list[CoupledResult]:
    """Solve a coupled problem in this process, with one node per `CoupledProblem`. Returns the results by rank.

    Args:
        problems: the part of each node, in rank order.
        start: for a warm start, the results of an earlier run with the same sizes, units and graph.
        transport: as for `fit`.
        settings: settings of p2popt-swarm(5), with "_" for "-". The default method is admm.
            A run that misses its tolerance issues a ToleranceWarning.

    Raises:
        InvalidArgument: a size, a copy or a setting is invalid.
        NotSupported: the method, the aggregator or the topology does not support this problem.
        Diverged: a budget cannot be met.
        Exception: exceptions from `solve` or `gradient` are propagated unchanged.
    """
    check_arguments(solve_coupled, locals())
    swarm, run = Swarm(len(problems), **settings), _Run()
    width = max((problem._width for problem in problems), default=0)
    if start is not None and len(start) != len(problems):
        raise InvalidArgument(
            f"start has {len(start)} results: expected one for each of the {len(problems)} problems"
        )
    tables = [problem._table(run, width, start and start[rank]) for rank, problem in enumerate(problems)]

    def problem_of(_user: Any, rank: int, out: Any) -> int:
        return lib.p2p_problem_new_coupled(out, tables[rank], ffi.NULL)

    def work() -> None:
        config = sized("p2p_node_config", swarm=swarm.handle, on_report=run.on_report, on_log=log_callback)
        make = run.callback("p2p_status(void *, size_t, p2p_problem **)", problem_of, lib.P2P_EUSER)
        run.check(lib.p2p_swarm_run(config, transport.encode(), make, run.stop))

    stoppable(work, run.stop)
    return run.results(range(len(problems)))
