"""Runs and scores the trials of a comparison, as described in p2popt-lab-compare(1)."""

import math
import re
from typing import Any

from . import _units
from ._library import ffi
from ._swarm_run import SwarmRun
from .errors import Diverged, InvalidArgument

FIELDS = {name: name for name in ("gap", "accuracy", "validation_loss", "validation_accuracy")}
FIELDS.update(SwarmRun.FIELDS, nominal_bits_per_node="nominal")
_GAP_MIN = 1e-13  # a smaller suboptimality is a rounding error
_MINIMUM_ERROR = 1e-8  # the relative error that a known minimum may have
_UNITS = {"seconds": _units.TIME, "bits": _units.BITS, "bytes": _units.SIZE}


class _QuietRun(SwarmRun):
    """A run that does not log, and that records a divergence instead of raising it."""

    FIELDS, ON_LOG = FIELDS, ffi.NULL

    def __init__(self, *arguments: Any) -> None:
        self.diverged = False
        try:
            super().__init__(*arguments)
        except Diverged:
            self.diverged = True


class Trial:
    """The reports of a run with the arguments of `SwarmRun`. It does not keep the data."""

    def __init__(self, *arguments: Any) -> None:
        run = _QuietRun(*arguments)
        for row in run.rows:
            if row["gap"] < -max(_MINIMUM_ERROR * abs(row["objective"]), _GAP_MIN):
                raise InvalidArgument(
                    f"objective {row['objective']:.9g} is below the known minimum {row['objective'] - row['gap']:.9g}: "
                    "the run has another objective, or the minimum is wrong"
                )
        self.rows, self.diverged = [{**row, "gap": max(row["gap"], _GAP_MIN)} for row in run.rows], run.diverged

    def at(self, report: int, field: str) -> float:
        """Return a field of a report. A run that has ended keeps its last value, unless it has diverged."""
        if report < len(self.rows):
            return self.rows[report][field]
        return worst(field) if self.diverged else self.rows[-1][field]


def worst(field: str) -> float:
    return 0.0 if "accuracy" in field else math.inf


def _is_cost(field: str | None) -> bool:
    return field in ("round", "seconds", "bits_per_node", "nominal_bits_per_node", "bytes_per_node")


def _limit(field: str, word: str) -> float:
    kinds = [kind for name, kind in _UNITS.items() if name in field]
    if kinds:
        return _units.parse(kinds[0], field, word)
    try:
        return float(word)
    except ValueError:
        raise InvalidArgument(f"measure has the limit {word!r}: expected a number") from None


class Measure:
    """The expression that scores a trial: "FIELD", "FIELD tail", or "FIELD when FIELD <= NUMBER"."""

    def __init__(self, text: str) -> None:
        match = re.fullmatch(r"(\w+)(?: (tail)| when (\w+) ([<>]=) ([-+.\d].*))?", text)
        if not match:
            raise InvalidArgument(f"measure={text!r}: expected FIELD, FIELD tail, or FIELD when FIELD <=|>= NUMBER")
        self.text, (self.field, self._tail, self.trigger, relation, limit) = text, match.groups()
        for field in self.field, self.trigger or self.field:
            if field not in FIELDS:
                raise InvalidArgument(f"measure={text!r}: {field} is not a field: expected {', '.join(FIELDS)}")
        self.maximise, self._sign = worst(self.field) == 0, -1 if relation == ">=" else 1
        self._limit = _limit(self.trigger, limit) if limit else None
        self._has_budget = relation == ">=" and _is_cost(self.trigger) and not _is_cost(self.field)

    @classmethod
    def default(cls, report: dict[str, float], has_batches: bool) -> "Measure":
        """Choose a measure from the reported fields. With minibatches, f - f* may never reach a fixed threshold."""
        for field in "validation_accuracy", "validation_loss":
            if not math.isnan(report[field]):
                return cls(field)
        return cls(
            "objective" if math.isnan(report["gap"]) else "gap" if has_batches else "bits_per_node when gap <= 1e-6"
        )

    def score(self, trial: Trial) -> float:
        """Return the score, which is the worst possible after a divergence or a missed limit, or NaN if
        unreported."""
        if trial.diverged:
            return worst(self.field)
        if self.trigger is None:
            rows = trial.rows[3 * len(trial.rows) // 4 if self._tail else -1 :]
            return sum(row[self.field] for row in rows) / len(rows)
        rows = [row for row in trial.rows if not math.isnan(row[self.trigger] + row[self.field])]
        if not rows:
            return math.nan
        passages = (row[self.field] for row in rows if self._meets_limit(row))
        return next(passages, rows[-1][self.field] if self._has_budget else worst(self.field))

    def _meets_limit(self, row: dict[str, float]) -> bool:
        return self._sign * row[self.trigger] <= self._sign * self._limit

    def bound(self, trial: Trial) -> float:
        """Return the best score that more rounds might give, or NaN if the score is final."""
        if self.trigger is None or trial.diverged or any(map(self._meets_limit, trial.rows)):
            return math.nan
        if self._has_budget:
            return math.inf if self.maximise else -math.inf
        return trial.rows[-1][self.field] if _is_cost(self.field) else math.nan

    def shortfall(self, trial: Trial) -> float:
        """Return the tie-breaker for equal scores."""
        if trial.diverged:
            return math.inf
        last = trial.rows[-1]
        if self.trigger is not None:
            return self._sign * last[self.trigger]
        return next((last[field] for field in ("gap", "objective") if not math.isnan(last[field])), 0)
