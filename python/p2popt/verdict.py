"""The termination status of a run; see p2popt-verdict(7)."""

import dataclasses
import warnings
from collections.abc import Iterable
from typing import Any

from ._library import ffi, lib, text

WRONG_GRADIENT = "the gradient does not agree with the objective"  # as in the library's messages


class ToleranceWarning(RuntimeWarning):
    """The run ended before it met its tolerance, or without the check that it required."""


@dataclasses.dataclass(frozen=True)
class Verdict:
    """A run's termination status and the results of its last convergence check; see p2popt-verdict(7).

    Unknown numbers are NaN, and `str` returns a one-line summary.
    """

    outcome: str  #: "converged", "stationary", "not converged", "partial", "approximate" or "unchecked"
    measure: str | None  #: "bound", "suboptimality", "error", "residual", "gradient", a robust measure or None
    figure: float  #: value of the optimality measure that `measure` names
    tolerance: float  #: the threshold with which `figure` is compared
    duality_gap: float  #: available for a variational inequality on a bounded set
    layer: str | None  #: name of the layer with the largest residual
    no_better: bool  #: the result is no better than the initial point or a constant prediction
    included: int  #: number of sites that the result includes
    missing: tuple[int, ...]  #: ranks of the other sites
    members: tuple[int, ...]  #: with dynamic membership, the ranks that the result includes
    growing: tuple[int, ...]  #: up to 8 entries that grow without bound, or that SGD missed due to their scale
    still_moves: bool  #: an inexact run used up its rounds while x was still moving steadily
    is_steep: bool  #: the loss of a user-defined minibatch problem is still falling steeply at x
    value: float  #: the global objective at the result, if the nodes have evaluated it there
    start_value: float  #: the same at the initial point, for a user-defined problem with minibatches
    proof: str | None  #: with `max_byzantine`, "given" if the error limit is met, or why not ("above-limit" ...)
    covered: tuple[int, ...]  #: with `max_byzantine`, the ranks whose data `figure` covers
    excluded: tuple[int, ...]  #: the ranks that the certificate or the refit leaves out, which may be honest
    influence: tuple[float, ...]  #: with `max_byzantine`, how far each site pulls the pooled fit; about 1 if IID
    influential_site: int | None  #: the rank with the largest influence if that exceeds 5; check its data
    rounds: int  #: completed rounds of the reporting node
    gradients: int  #: its evaluations of the gradient or operator, including those for convergence checks
    bytes_sent: int  #: by that node to all its neighbours, including framing and encryption
    seconds: float  #: since its first round (virtual in a simulation), or real time if `minimize` runs all nodes
    has_newton_restart: bool  #: one node computed a restart point from the summed Jacobian or Hessian
    has_lbfgs_restart: bool  #: the rounds were slow, so one node took L-BFGS steps on the summed gradients
    had_standby: bool  #: a slow link was put on standby, so the result depends on timing
    skipped_gradients: int  #: minibatch gradients of this process's nodes that were not finite; see p2popt-sgd(7)
    clipped_gradients: int  #: those that were clipped because they were far larger than the recent ones
    has_wrong_gradient: bool  #: the gradient of one of this process's nodes clearly disagrees with its objective
    success: bool  #: the result passed a check, or a training run or one with `tolerance=0` showed no failure
    _text: str = dataclasses.field(repr=False)

    def __str__(self) -> str:
        return self._text


def verdict_of(v: Any, missing: Iterable[int], tolerated: int = 0) -> Verdict:
    """Copy a p2p_verdict. The caller supplies `missing`, because the struct may not list all missing ranks.

    tolerated: the number of sites that a successful result may lack.
    """
    line = lib.p2p_verdict_text_sized(v, v.size)
    words = text(lib.p2p_outcome_name(v.outcome)), text(lib.p2p_measure_name(v.measure)) if v.measure else None
    layer = ffi.string(v.layer).decode(errors="ignore") or None
    sites = v.sites - v.missing_count, tuple(missing) if v.missing_count else ()
    members = tuple(seat for seat in range(lib.P2P_SEATS_MAX) if lib.p2p_verdict_has_member(v, seat))
    shows_drift = v.motion == lib.P2P_TREND_DRIFTING and not lib.p2p_verdict_has_statistics(v)
    figures = v.movement if shows_drift else v.figure, v.tolerance, v.duality_gap
    growing = tuple(v.growing[0 : v.growing_count])
    influential = lib.p2p_verdict_influential_site(v)
    return Verdict(
        *words,
        *figures,
        layer,
        bool(v.no_better),
        *sites,
        members,
        growing,
        v.motion == lib.P2P_TREND_MOVING,
        v.motion == lib.P2P_TREND_LOSS_FALLING,
        v.value,
        v.start_value,
        text(lib.p2p_certificate_name(v.proof)) if v.proof else None,
        tuple(rank for rank in range(v.sites) if lib.p2p_verdict_covers(v, rank)),
        tuple(rank for rank in range(v.sites) if lib.p2p_verdict_excludes(v, rank)),
        tuple(v.influence[0 : v.influence_count]),
        influential if influential >= 0 else None,
        v.rounds,
        v.gradients,
        v.bytes_sent,
        v.seconds,
        bool(v.has_newton_restart),
        bool(v.has_lbfgs_restart),
        bool(v.had_standby),
        v.skipped_gradients,
        v.clipped_gradients,
        bool(v.has_wrong_gradient),
        bool(lib.p2p_verdict_is_success(v, tolerated)),
        text(line.s),
    )


def with_text(verdict: Verdict, line: str, **changes: Any) -> Verdict:
    """Return a changed verdict with this text, which still begins with any warning about the gradient."""
    changed = dataclasses.replace(verdict, **changes)
    return dataclasses.replace(changed, _text=f"{WRONG_GRADIENT}; {line}" if changed.has_wrong_gradient else line)


def warn_unless_converged(verdict: Verdict, rounds: int, stacklevel: int) -> None:
    """Issue a ToleranceWarning if the outcome is "not converged"."""
    if verdict.outcome == "not converged":
        warnings.warn(f"after {rounds} rounds, {verdict}", ToleranceWarning, stacklevel=stacklevel + 1)


def warn_of_exclusions(verdict: Verdict, stacklevel: int, expected: Iterable[int] = ()) -> None:
    """Issue a RuntimeWarning if a successful robust run leaves out other sites than the `expected` ones."""
    ranks = sorted({*verdict.excluded, *verdict.missing} - {*expected})
    if ranks and verdict.proof and verdict.outcome != "not converged":
        sites = f"site{'s' * (len(ranks) > 1)} {', '.join(map(str, ranks))}"
        message = f"the result excludes {sites}, whose data may be faulty or merely differ from the others"
        warnings.warn(message, RuntimeWarning, stacklevel=stacklevel + 1)
