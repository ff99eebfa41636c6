"""The verdict of a run; see p2popt-verdict(7)."""

import dataclasses
import warnings
from collections.abc import Iterable
from typing import Any

from ._library import ffi, lib, text


class ToleranceWarning(RuntimeWarning):
    """A run has not converged: it has ended before it met its tolerance."""


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The outcome of a run, and the figures of its last check. A number is NaN if it is unknown. `str` gives one line."""

    outcome: str  #: "converged", "stationary", "not converged", "partial", "approximate" or "unchecked"
    measure: str | None  #: "bound" on f - f*, relative "error", "residual", "gradient", or one of `max_byzantine`
    figure: float  #: in this measure
    tolerance: float  #: that applies to the figure
    duality_gap: float  #: of a game on a bounded set
    layer: str | None  #: with the largest residual
    no_better: bool  #: the result is no better than the start, or than a constant prediction
    included: int  #: number of sites that the result includes
    missing: tuple[int, ...]  #: ranks of the other sites
    members: tuple[int, ...]  #: with seats, the ranks that the result includes
    growing: tuple[int, ...]  #: if a game seems to have no solution: up to 8 entries that grow, the fastest first
    still_moves: bool  #: an inexact run has done all its rounds, and x is still on its way
    is_steep: bool  #: a warning: the loss of a program with minibatches still falls steeply at x
    value: float  #: the global objective at the result, if the nodes have evaluated it there
    start_value: float  #: the same at the initial point, for a user-defined problem with minibatches
    proof: str | None  #: with `max_byzantine`: "given", or the reason why there is none, such as "above-limit"
    covered: tuple[int, ...]  #: with `max_byzantine`: the ranks that the figure covers
    rounds: int  #: completed rounds of the reporting node
    gradients: int  #: its evaluations of the gradient or operator, including those for convergence checks
    bytes_sent: int  #: by that node to all its neighbours, including framing and encryption
    seconds: float  #: since its first round. A simulation has a virtual clock
    _text: str = dataclasses.field(repr=False)

    def __str__(self) -> str:
        return self._text


def verdict_of(v: Any, missing: Iterable[int]) -> Verdict:
    """Copy a p2p_verdict from its pointer. It has only the first of the missing ranks."""
    line = lib.p2p_verdict_text(v)
    words = text(lib.p2p_outcome_name(v.outcome)), text(lib.p2p_measure_name(v.measure)) if v.measure else None
    layer = ffi.string(v.layer).decode(errors="ignore") or None
    sites = v.sites - v.missing_count, tuple(missing) if v.missing_count else ()
    members = tuple(seat for seat in range(lib.P2P_SEATS_MAX) if lib.p2p_verdict_has_member(v, seat))
    shows_drift = v.motion == lib.P2P_MOTION_DRIFT and not lib.p2p_verdict_has_posts(v)
    figures = v.movement if shows_drift else v.figure, v.tolerance, v.duality_gap
    growing = tuple(v.growing[0 : v.growing_count])
    return Verdict(
        *words,
        *figures,
        layer,
        bool(v.no_better),
        *sites,
        members,
        growing,
        v.motion == lib.P2P_MOTION_STEADY,
        v.motion == lib.P2P_MOTION_DOWNHILL,
        v.value,
        v.start_value,
        text(lib.p2p_proof_name(v.proof)) if v.proof else None,
        tuple(rank for rank in range(v.sites) if lib.p2p_verdict_covers(v, rank)),
        v.rounds,
        v.gradients,
        v.bytes_sent,
        v.seconds,
        text(line.s),
    )


def warn_unless_converged(verdict: Verdict, rounds: int, stacklevel: int) -> None:
    """Runs without a tolerance cause no warning."""
    if verdict.outcome == "not converged":
        warnings.warn(f"after {rounds} rounds, {verdict}", ToleranceWarning, stacklevel=stacklevel + 1)
