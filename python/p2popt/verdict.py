"""The termination status of a run; see p2popt-verdict(7)."""

import dataclasses
import math
import warnings
from collections.abc import Iterable
from typing import Any

from ._library import ffi, lib, sized, text

WRONG_GRADIENT = "the gradient does not agree with the objective"  # as in the library's messages


class ToleranceWarning(RuntimeWarning):
    """The run ended before it met its tolerance, or without the check that it required."""


@dataclasses.dataclass(frozen=True)
class Diagnostics:
    """The evidence behind a `Verdict`, as in p2p_diagnostics(3). Unknown numbers are NaN."""

    participation: tuple[str, ...]  #: by rank: "included", "missing", "excluded", "omitted" or "vacant"
    influence: tuple[float, ...]  #: by rank, if `max_byzantine` measured it: how far the node pulls the fit; 1 if IID
    round_limit: int  #: including one that was chosen automatically
    initial_objective: float  #: for a user-defined problem with minibatches
    duality_gap: float  #: for a variational inequality on a bounded set
    worst_layer: int | None  #: index of the layer with the largest residual
    influential_node: int | None  #: the rank whose influence is unusually large; check its data
    suspect_entries: tuple[int, ...]  #: up to 8 entries of x that are unbounded or badly scaled, worst first
    no_better_than: str  #: "none", or the baseline that the result failed to improve on, such as "initial-point"
    trend: str  #: how x behaved at the end of an unchecked run: "none", "moving", "drifting", "loss-falling" ...
    drift: float  #: with the trend "drifting": distance moved in 25 rounds, in local gradient steps
    certificate: str  #: "none" without `max_byzantine`, "valid", or why it is not, such as "above-tolerance"
    baseline: str  #: the one in the definition of the certificate's measure
    skipped_gradients: int  #: minibatch gradients of this process's nodes that were not finite; see p2popt-sgd(7)
    clipped_gradients: int  #: those that were clipped because they were far larger than the recent ones
    newton_restart: bool  #: one node computed a restart point from the summed Jacobian or Hessian
    lbfgs_restart: bool  #: one node computed a restart point by L-BFGS steps on the summed gradients
    timing_dependent: bool  #: a slow link was bypassed, so another run may give different bits
    wrong_gradient: bool  #: the gradient of one of this process's nodes clearly disagrees with its objective
    standard_error: float  #: of `optimality`, with the measure "sampled-residual"

    def ranks(self, *states: str) -> tuple[int, ...]:
        """Return the ranks whose `participation` is one of these states, as in ranks("missing")."""
        return tuple(rank for rank, state in enumerate(self.participation) if state in states)


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The termination status of a run, as in p2p_verdict(3); see p2popt-verdict(7).

    Most applications read only `success` and `message`, which `str` also returns. Unknown numbers are NaN.
    """

    success: bool  #: the result passed a check, or a training run or one with `tolerance=0` showed no failure
    outcome: str  #: "converged", "stationary", "approximate", "unchecked", "partial", "not converged" or "none"
    reason: str  #: why the run has failed, such as "round-limit", or "none"
    measure: str  #: what `optimality` measures, such as "suboptimality-bound" or "residual", or "none"
    optimality: float  #: its value at the latest convergence check
    tolerance: float  #: the threshold for `optimality`
    objective: float  #: the global objective at the result, if the nodes have evaluated it there
    nodes: int  #: number of members of the swarm
    missing: int  #: how many of them have failed, left or become unreachable
    excluded: int  #: how many others the certificate or the refit of a robust run leaves out, which may be honest
    rounds: int  #: completed rounds of the reporting node
    gradients: int  #: its evaluations of the gradient or operator, including those for convergence checks
    bytes_sent: int  #: by that node to all its neighbours, including framing and encryption
    seconds: float  #: since its first round (virtual in a simulation), or real time if `minimize` runs all nodes
    message: str  #: one line for the user, which is empty until the run has ended
    diagnostics: Diagnostics = dataclasses.field(repr=False)  #: the evidence

    def __str__(self) -> str:
        return self.message


def _members(cls: type, struct: Any, **converted: Any) -> Any:
    """Return a dataclass whose other members are copied from the C struct."""
    plain = {field.name for field in dataclasses.fields(cls)} - converted.keys()
    return cls(**{name: getattr(struct, name) for name in plain}, **converted)


def _index(value: int) -> int | None:
    return None if value == int(ffi.cast("size_t", -1)) else value


def verdict_of(v: Any, d: Any) -> Verdict:
    """Copy a p2p_verdict and its p2p_diagnostics."""
    influence = tuple(d.influence[rank] for rank in range(d.capacity))
    flags = "newton_restart", "lbfgs_restart", "timing_dependent", "wrong_gradient"
    diagnostics = _members(
        Diagnostics,
        d,
        participation=tuple(text(lib.p2p_participation_name(d.participation[rank])) for rank in range(d.capacity)),
        influence=() if all(map(math.isnan, influence)) else influence,
        worst_layer=_index(d.worst_layer),
        influential_node=_index(d.influential_node),
        suspect_entries=tuple(d.suspect_entries[0 : d.suspect_count]),
        no_better_than=text(lib.p2p_baseline_name(d.no_better_than)),
        trend=text(lib.p2p_trend_name(d.trend)),
        certificate=text(lib.p2p_certificate_name(d.certificate)),
        baseline=text(lib.p2p_baseline_name(d.baseline)),
        **{name: bool(getattr(d, name)) for name in flags},
    )
    return _members(
        Verdict,
        v,
        success=bool(v.success),
        outcome=text(lib.p2p_outcome_name(v.outcome)),
        reason=text(lib.p2p_reason_name(v.reason)),
        measure=text(lib.p2p_measure_name(v.measure)),
        message=text(v.message),
        diagnostics=diagnostics,
    )


class VerdictBuffers:
    """A p2p_verdict and a p2p_diagnostics for the library to fill in, with arrays for this number of ranks."""

    def __init__(self, ranks: int) -> None:
        self._arrays = dict(participation=ffi.new("p2p_participation[]", ranks), influence=ffi.new("double[]", ranks))
        self.verdict, self.diagnostics = sized("p2p_verdict"), sized(
            "p2p_diagnostics", capacity=ranks, **self._arrays
        )

    def copy(self) -> Verdict:
        return verdict_of(self.verdict, self.diagnostics)


def with_text(verdict: Verdict, line: str, **changes: Any) -> Verdict:
    """Return a changed verdict with this message, which still begins with any warning about the gradient."""
    changed = dataclasses.replace(verdict, **changes)
    message = f"{WRONG_GRADIENT}; {line}" if changed.diagnostics.wrong_gradient else line
    return dataclasses.replace(changed, message=message)


def warn_unless_converged(verdict: Verdict, rounds: int, stacklevel: int) -> None:
    """Issue a ToleranceWarning if the outcome is "not converged"."""
    if verdict.outcome == "not converged":
        warnings.warn(f"after {rounds} rounds, {verdict}", ToleranceWarning, stacklevel=stacklevel + 1)


def warn_of_exclusions(verdict: Verdict, stacklevel: int, expected: Iterable[int] = ()) -> None:
    """Issue a RuntimeWarning if a successful robust run leaves out other sites than the `expected` ones."""
    ranks = sorted({*verdict.diagnostics.ranks("missing", "excluded", "omitted")} - {*expected})
    if ranks and verdict.diagnostics.certificate != "none" and verdict.outcome not in ("not converged", "none"):
        sites = f"site{'s' * (len(ranks) > 1)} {', '.join(map(str, ranks))}"
        message = f"the result excludes {sites}, whose data may be faulty or merely differ from the others"
        warnings.warn(message, RuntimeWarning, stacklevel=stacklevel + 1)
