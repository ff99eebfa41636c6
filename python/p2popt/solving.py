"""Solves a built-in problem on arrays, with a swarm in this process."""

import functools
import logging
import math
import warnings
from typing import TYPE_CHECKING, Any, Iterable

import numpy as np
from numpy.typing import ArrayLike

from . import _units, results
from ._library import ffi, lib, sized, text
from ._objective import Objective
from ._swarm_run import SwarmRun
from .errors import InvalidArgument, check
from .swarm import Swarm
from .topology import Topology

if TYPE_CHECKING:
    import matplotlib.axes
    import pandas

_AUTOMATIC = ("method", "compressor", "mixing")  # keys for which "auto" means not given
_logger = logging.getLogger("p2popt")


class ToleranceWarning(RuntimeWarning):
    """A run has ended without a proof that it has met its tolerance."""


def _choose(swarm: Swarm, objective: Objective, given: Iterable[str], transport: str) -> None:
    """Set the method, and other keys that are not given, by the rules of the library."""
    keys = [ffi.new("char[]", key.encode()) for key in ("rounds", *given)]
    borrowed = {"given": ffi.new("char *[]", [*keys, ffi.NULL]), "transport": ffi.new("char[]", transport.encode())}
    choice = sized("p2p_choice", nodes=len(swarm), problem=objective.problems[0], **borrowed)
    check(lib.p2p_swarm_choose(swarm.handle, choice))
    _logger.info("auto chooses %s", text(choice.reason))


class Result:
    """The result of `solve`.

    Attributes:
        x: the mean of the iterates of the honest nodes, float64 of shape (dim,).
        value: f(x).
        residual: the last proven bound on f - f*. NaN: there is none.
        rounds: number of complete rounds.
        bits: payload bits that a node has sent, counted once for all receivers. Mean over the nodes.
        seconds: duration of the rounds. The transport sim has a virtual clock.
        end: "tolerance" or "rounds".
        method: the method with the parameters that it has chosen.
    """

    def __init__(self, run: SwarmRun, objective: Objective, swarm: Swarm) -> None:
        last = run.rows[-1]
        self.x, self.end, self.method = run.x, run.end, run.parameters
        self.value, self.residual, self.seconds = last["value"], last["residual"], last["seconds"]
        self.rounds, self.bits = last["round"], last["bits_per_node"]
        self._rows, self._objective = run.rows, objective
        self._label = f"{swarm['method']}, {swarm['compressor']}"

    def __repr__(self) -> str:
        sent = _units.format(_units.BITS, self.bits)
        return f"<Result of {self._label}: f = {self.value:.10g} after {self.rounds} rounds, {sent}>"

    @functools.cached_property
    def optimum(self) -> float:
        """f*. The first use runs an exact method. NaN: that run proves no error below 1e-13 max(1, f)."""
        objective, tolerance = self._objective, 1e-13 * max(1, min(abs(row["value"]) for row in self._rows))
        if objective.flags & (lib.P2P_PROBLEM_NETWORK | lib.P2P_PROBLEM_GAME):
            return math.nan
        exact: dict[str, Any] = {"topology": "complete", "compressor": "identity"}
        swarm = Swarm(len(objective.honest), rounds=20000, tolerance=tolerance, report_every=0, **exact)
        _choose(swarm, objective, exact, "sim")
        run = SwarmRun(swarm, objective, objective.honest, "sim", None)
        return run.rows[-1]["value"] if run.end == "tolerance" else math.nan

    @property
    def gap(self) -> float:
        """The suboptimality f(x) - f*; see `optimum`."""
        return self.value - self.optimum

    @property
    def arrays(self) -> list[np.ndarray]:
        """The model W1, b1, W2, ... as in p2popt-model(5). A linear model has the shapes (k, d) and (k,)."""
        return self._objective.arrays(self.x)

    def scores(self, X: ArrayLike) -> np.ndarray:
        """Return the outputs (n, k) of the model for rows (n, d). Raises InvalidArgument for another d."""
        return self._objective.scores(self.x, X)

    def frame(self) -> "pandas.DataFrame":
        """Return one row for each report. The columns are fields of run.jsonl; see p2popt-run-files(5)."""
        return results.frame_of([{**row, "gap": row["value"] - self.optimum} for row in self._rows], self._label)

    def plot(self, **arguments: Any) -> "matplotlib.axes.Axes":
        """Draw the run. Arguments are those of `p2popt.plot`."""
        return results.plot(self, **arguments)


def solve(
    X: ArrayLike,
    y: ArrayLike,
    problem: str = "logistic",
    nodes: int | None = None,
    *,
    rounds: int | None = None,
    tolerance: float | None = None,
    transport: str = "sim",
    byzantine: str | None = None,
    **settings: Any,
) -> Result:
    """Divide the rows among the nodes, and minimise the mean f of their objectives.

        fit = solve(X, y, "logistic:lambda=1e-2", nodes=8, method="cold", compressor="qinf:bits=2")

    Args:
        X: shape (n, d), dense or a sparse matrix of scipy. It is copied.
        y: shape (n,), numbers.
        problem: a spec of p2popt-problems(7). With its option weights=samples, f does not depend on `nodes`.
        nodes: number of nodes. Default: the size of a `Topology`, else 1.
        rounds: maximum number of rounds. Default: 1000.
        tolerance: the run ends when a proven bound on f - f* is at most this. 0: never. Default: 1e-10, or 0 if
            `rounds` is given. A ToleranceWarning reports a miss.
        transport: "sim", "sim:latency=0.05,bandwidth=1e6" (seconds, bytes per second), or "inproc" for threads.
        byzantine: attack of some nodes, such as "sign-flip@3,5"; see p2popt-aggregators(7).
        settings: keys of p2popt-swarm(5), with "_" for "-". The default method is "auto", as in p2popt-run(1).
            It also chooses topology, compressor and batch, unless they are given, and logs its reason.

    Raises:
        InvalidArgument: a shape, a spec or a setting is invalid, or a number is not finite.
        NotSupported: the method does not fit the problem or the other settings.
        Diverged: the iterates have diverged.
    """
    if nodes is None:
        nodes = len(settings["topology"]) if isinstance(settings.get("topology"), Topology) else 1
    if not isinstance(nodes, (int, np.integer)) or nodes < 1:
        raise InvalidArgument(f"nodes={nodes!r}: expected an integer from 1")
    if tolerance is None:
        tolerance = 1e-10 if rounds is None else 0
    swarm = Swarm(int(nodes), problem=problem, rounds=1000 if rounds is None else rounds, tolerance=tolerance)
    settings = {key: value for key, value in settings.items() if value != "auto" or key not in _AUTOMATIC}
    swarm = swarm.replace(**settings)
    objective = Objective(X, y, swarm, byzantine)
    if "method" not in settings:
        _choose(swarm, objective, settings, transport)
    result = Result(SwarmRun(swarm, objective, range(nodes), transport, byzantine), objective, swarm)
    if tolerance > 0 and result.end != "tolerance":
        bound = "unknown" if math.isnan(result.residual) else f"at most {result.residual:.3g}"
        message = f"f - f* is {bound} after {result.rounds} rounds: the tolerance is {tolerance:g}"
        warnings.warn(message, ToleranceWarning, stacklevel=2)
    return result
