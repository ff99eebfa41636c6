"""One call solves the problem of a program, in the manner of scipy.optimize.minimize."""

import dataclasses
from typing import Any, Callable, Mapping, Sequence

import numpy as np
from numpy.typing import ArrayLike

from ._library import reals
from .errors import InvalidArgument
from .node import Node
from .simulation import simulate
from .swarm import Swarm
from .verdict import Verdict

Gradient = Callable[..., ArrayLike]


@dataclasses.dataclass(frozen=True)
class Solution:
    """The result of `minimize` and `solve_vi`."""

    x: np.ndarray  #: the result, also without success
    success: bool  #: the outcome is "converged" or "stationary"
    message: str  #: the verdict in one line. For "stationary" it says what is unknown
    nit: int  #: complete rounds
    njev: int  #: gradients of this node, or of node 0 in one process
    verdict: Verdict  #: the outcome, and the figures of the last check


def _limits(bounds: Any, dim: int) -> dict[str, Any]:
    """Return the arguments lower and upper of a Node."""
    if bounds is None:
        return {}
    if hasattr(bounds, "lb"):  # scipy stores a number as an array of one entry
        return {"lower": np.squeeze(bounds.lb), "upper": np.squeeze(bounds.ub)}
    pairs = np.array(bounds, object)
    if pairs.shape not in ((dim, 2), (1, 2)):
        raise InvalidArgument(
            f"bounds has the shape {pairs.shape}: expected a pair (min, max) for each of {dim} entries"
        )
    pairs = np.where(np.equal(pairs, None), [-np.inf, np.inf], pairs).astype(float)
    return {"lower": pairs[:, 0].squeeze(), "upper": pairs[:, 1].squeeze()}


def _wants_to_stop(callback: Callable[[np.ndarray], Any], x: np.ndarray) -> bool:
    try:
        callback(x)
    except StopIteration:
        return True
    return False


def _run_node(swarm: Swarm, grad: Gradient, x0: np.ndarray, args: tuple, callback: Any, **problem: Any) -> Solution:
    """A limit of the rounds does not switch off the checks, because the caller asks for a verdict."""
    x, g, calls, reported = x0.copy(), np.zeros_like(x0), 0, 0
    with Node(swarm.with_defaults(tolerance="auto"), x, g, **problem) as node:
        while node.next():
            if callback is not None and node._read(iterate := np.empty_like(x)) and node.round > reported:
                reported = node.round
                if _wants_to_stop(callback, iterate):
                    callback = None
                    node.stop()
            value = np.atleast_1d(reals(grad(x.copy(), *args)))
            if value.shape != x.shape:
                raise InvalidArgument(f"the gradient has the shape {value.shape}: expected {x.shape}, as x0 has")
            g[:] = value
            calls += 1
    if callback is not None and node.round > reported:
        _wants_to_stop(callback, x.copy())
    success = node.verdict.outcome in ("converged", "stationary")
    return Solution(x, success, str(node.verdict), node.round, calls, node.verdict)


def _solve(
    grad: Gradient | Sequence[Gradient],
    x0: ArrayLike,
    args: Any,
    game: bool,
    *,
    swarm: Swarm | None = None,
    bounds: Any = None,
    set: str | None = None,
    layers: Mapping[str, Sequence[int]] | None = None,
    tol: float | None = None,
    callback: Callable[[np.ndarray], Any] | None = None,
    options: Mapping[str, Any] | None = None,
    **settings: Any,
) -> Solution:
    start, args = np.atleast_1d(reals(x0, np.float64)), args if isinstance(args, tuple) else (args,)
    if start.ndim != 1 or start.size == 0:
        raise InvalidArgument(f"x0 has the shape {start.shape}: expected a vector with at least one entry")
    if bad := np.flatnonzero(~np.isfinite(start)).tolist():
        raise InvalidArgument(f"entry {bad[0]} of x0 is {start[bad[0]]}: expected a finite number")
    for name, value in (options or {}).items():
        if name != "maxiter":
            raise InvalidArgument(f"options has the key {name!r}: expected only 'maxiter'")
        settings["rounds"] = value
    if tol is not None:
        settings["tolerance"] = tol
    problem = dict(_limits(bounds, start.size), game=game, set=set, layers=layers)
    if swarm is not None and callable(grad):
        return _run_node(swarm.replace(**settings), grad, start, args, callback, **problem)
    if swarm is not None or not isinstance(grad, Sequence) or not grad or not all(map(callable, grad)):
        raise InvalidArgument(
            "expected one function and a swarm, or a list with the function of each node and no swarm"
        )

    def run(swarm: Swarm, rank: int) -> Solution:
        return _run_node(swarm, grad[rank], start, args, callback if rank == 0 else None, **problem)

    return simulate(len(grad), **settings).run(run)[0]


def minimize(grad: Gradient | Sequence[Gradient], x0: ArrayLike, args: Any = (), **keywords: Any) -> Solution:
    """Minimise the mean of the functions of all nodes. Each node gives only the gradient of its own function.

        minimize([grad_0, grad_1, grad_2], x0)                               # all nodes in this process
        minimize(grad, x0, swarm=Swarm.read("swarm.yaml", "node-0.cert_secret"))
        minimize(grad, x0, swarm=Swarm.launched())                           # under mpirun, srun or torchrun

    Args:
        grad: grad(x, *args) returns the gradient, which must have no noise. Without a swarm: one for each node.
        x0: the start, a vector. All nodes begin at the start of node 0, or at the nearest point of the set.
        args: further arguments of grad.

    Keyword Args:
        swarm: the description, with the key or the rank of this node.
        bounds: a pair (min, max) for each entry, with None for no bound, or a scipy.optimize.Bounds.
        set: a set of p2popt-problems(7), such as "simplex". A simplex and "l1" may also have bounds.
        layers: as for `Node`. Each layer may have its own set.
        tol: the tolerance of p2popt-verdict(7).
        callback: callback(x) gets the iterate of this node after each round, or that of node 0 in one process.
            StopIteration ends all nodes a few rounds later.
        options: {"maxiter": N} limits the rounds.
        others: keys of p2popt-swarm(5), such as `method` and `topology`. They replace those of the swarm.

    Raises:
        InvalidArgument: a size, a bound or a setting is invalid.
        Refused: a neighbour has another dimension, other bounds or other settings.
        Diverged, Timeout: as in `Node.next`. An exception of grad or callback is raised unchanged.
    """
    return _solve(grad, x0, args, False, **keywords)


def solve_vi(operator: Gradient | Sequence[Gradient], x0: ArrayLike, args: Any = (), **keywords: Any) -> Solution:
    """Solve a variational inequality, such as a Nash game or a saddle problem; see p2popt-own-game(7).

    operator(x, *args) returns F_i(x). The mean of these operators must be monotone. All else is as in `minimize`.
    """
    return _solve(operator, x0, args, True, **keywords)
