"""Runs the nodes of `minimize` and `solve_vi`: one member of a swarm, or all nodes through p2p_solve_in_process."""

from typing import Any, Callable, NamedTuple

import numpy as np

from ._library import ffi, lib, pointer, sized
from ._objective import Objective, probed
from .errors import Diverged, check, kept
from .node import Node, _bounds, _layer_table, end_name, log_line
from .simulation import Simulation
from .swarm import Swarm
from .verdict import Verdict, VerdictBuffers


class Ending(NamedTuple):
    """How the run of one node has ended."""

    x: np.ndarray
    verdict: Verdict
    reason: str  # as for Node.end


class Observer:
    """Passes the iterate of each round to the user's callback, until that raises StopIteration."""

    def __init__(self, callback: Callable[[np.ndarray], Any] | None) -> None:
        self._callback, self._round, self.is_active = callback, 0, callback is not None

    def show(self, round: int, x: np.ndarray) -> None:
        if self.is_active and round > self._round:
            self._round = round
            try:
                self._callback(x)
            except StopIteration:
                self.is_active = False


def run_member(swarm: Swarm, objective: Objective, observer: Observer, x0: np.ndarray, **problem: Any) -> Ending:
    """Run one node. It needs a tolerance, because a Node with only `rounds` would skip the convergence checks."""
    x, g = x0.copy(), np.zeros_like(x0)
    errors, radii = np.zeros((2, x.size))
    is_game = problem.pop("game")
    problem["kind"] = "variational inequality" if is_game else "minimisation"
    problem["strong_convexity"] = problem.pop("convexity", 0)
    with Node(swarm.with_defaults(tolerance="auto"), x, g, **problem) as node:
        node._offer_losses()
        node._await_sites()
        node._watch_slope_errors(errors, radii)
        while node._advance():
            if observer.is_active and node._read(iterate := np.empty_like(x)):
                observer.show(node.round, iterate)
                if not observer.is_active:
                    node.stop()
            call = probed if node.is_probe else lambda function, y: function(y)
            g[:] = call(objective.gradient, x)
            objective.write_slope_errors(errors, radii, needs_curvature=not is_game)
            if objective.has_value and node._wants_loss:
                node._give_loss(call(objective.value_for_check, x))
    observer.show(node.round, x.copy())
    return Ending(x, node.verdict, node.end)


class InProcessCall:
    """One call of p2p_solve_in_process, which invokes all callbacks on the calling thread.

    Ctrl-C therefore raises KeyboardInterrupt in the current or the next callback. Like any other exception, it cancels
    the call and is raised again afterwards.
    """

    def __init__(self, objectives: list[Objective], observer: Observer, x0: np.ndarray) -> None:
        self._objectives, self._observer, self._x = objectives, observer, x0.copy()
        self._cancel, self._error = ffi.new("int *"), None
        self._is_on_walk = ffi.new("int *")
        self._arrays: dict[Any, np.ndarray] = {}  # by their address
        self.rank = 0
        self.ends: dict[int, str] = {}  # why each node with a result has ended

    def run(
        self,
        simulation: Simulation,
        game: bool,
        set: str | None = None,
        layers: Any = None,
        convexity: float = 0,
        **bounds: Any,
    ) -> Ending:
        """Return the ending that stands for the whole swarm, and store the rank of its node."""
        x, rows, filled = self._x, _layer_table(layers or {}, {}), VerdictBuffers(len(self._objectives))
        links, on_end = sized("p2p_sim_links", **simulation._links), self._wrap("p2p_report_fn", self._on_end)
        details = ffi.new("p2p_solve_details *", dict(defaults=simulation.swarm.handle, links=links, on_end=on_end))
        details.is_on_walk = self._is_on_walk
        borrowed = {name: _bounds(name, values, x) for name, values in bounds.items()}
        borrowed["layers"] = ffi.new("p2p_layer[]", rows)
        borrowed["gradient"] = self._wrap("p2p_gradient_fn", self._gradient, lib.P2P_EUSER)
        borrowed["on_log"] = self._wrap("p2p_log_fn", log_line)
        if set is not None:
            borrowed["set"] = ffi.new("char[]", set.encode())
        if self._objectives[0].has_value:
            borrowed["objective"] = self._wrap("p2p_objective_fn", self._value, lib.P2P_EUSER)
        if self._observer.is_active:
            borrowed["on_progress"] = self._wrap("p2p_progress_fn", self._on_progress, True)
        config = sized("p2p_solve_config", dim=x.size, kind=game, layer_count=len(rows), **borrowed)
        config.cancel, config.strong_convexity, config.diagnostics = self._cancel, convexity, filled.diagnostics
        nodes = len(self._objectives)
        status = lib.p2p_solve_in_process_detailed(config, details, nodes, pointer("double", x), filled.verdict)
        if self._error is not None:
            raise self._error
        # A callback that is blamed without having raised an exception has returned numbers that are not finite.
        check(lib.P2P_EDIVERGED if status == lib.P2P_EUSER else status)
        self._observer.show(filled.verdict.rounds, x.copy())
        self.rank = details.rank
        return Ending(x, filled.copy(), self.ends[self.rank])

    def _wrap(self, signature: str, function: Callable[..., Any], failure: int | None = None) -> Any:
        return ffi.callback(signature, function, error=failure, onerror=self._fail)

    def _fail(self, _class: type, error: BaseException, traceback: Any) -> None:
        self._error, self._cancel[0] = self._error or error.with_traceback(traceback), 1

    def _array(self, doubles: Any) -> np.ndarray:
        """The nodes reuse a few vectors, and wrapping one takes as long as a small function."""
        if (array := self._arrays.get(doubles)) is None:
            array = self._arrays[doubles] = np.frombuffer(ffi.buffer(doubles, self._x.nbytes))
        return array

    def _evaluate(self, function: Callable[[np.ndarray], Any], rank: int, x: Any) -> Any:
        try:
            point = self._array(x).copy()  # a traceback may outlive the node's memory
            return probed(function, point) if self._is_on_walk[0] else function(point)
        except Exception as error:
            error.add_note(f"in the function of node {rank}")
            raise

    def _gradient(self, _user: Any, rank: int, x: Any, g: Any) -> int:
        self._array(g)[:] = self._evaluate(self._objectives[rank].gradient, rank, x)
        return lib.P2P_OK

    def _value(self, _user: Any, rank: int, x: Any, value: Any) -> int:
        value[0] = self._evaluate(self._objectives[rank].value_for_check, rank, x)
        return lib.P2P_OK

    def _on_progress(self, _user: Any, x: Any, progress: Any) -> bool:
        self._observer.show(progress.rounds, self._array(x).copy())
        return not self._observer.is_active

    def _on_end(self, _user: Any, report: Any) -> None:
        if report.end != lib.P2P_END_FAILED:
            self.ends[report.rank] = end_name(report.end)
        elif (error := kept()) and not isinstance(error, Diverged):
            raise error  # from a custom method, compressor or aggregator; a robust swarm would continue
