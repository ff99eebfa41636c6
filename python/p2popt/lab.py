"""Compares methods with equal tuning budgets and statistical tests; see p2popt-lab-compare(1)."""

import dataclasses
import io
import logging
import math
import numbers
import os
from pathlib import Path
from typing import TYPE_CHECKING, Any, Iterable, Mapping

import numpy as np
from numpy.typing import ArrayLike

from ._arguments import check_arguments
from ._library import ffi, lib, text
from ._measure import FIELDS, Measure, Trial
from ._saving import save_files
from ._study import CONTROL, PROBLEM_SETTINGS, Contestant, Study, settings_of_seed, step_grid
from .errors import InvalidArgument, check
from .solving import for_table, node_count

if TYPE_CHECKING:
    import matplotlib.axes

Entry = str | type | Mapping[str, Any]

_TABLE_FILES = {"table.tex": "latex", "table.md": "markdown"}
_FORMATS = {
    "text": lib.P2P_COMPARISON_TEXT,
    "markdown": lib.P2P_COMPARISON_MARKDOWN,
    "latex": lib.P2P_COMPARISON_LATEX,
}
_VERDICTS = {lib.P2P_WORSE: "loses", lib.P2P_UNDECIDED: "undecided", lib.P2P_BETTER: "wins"}
_POINTS_MAX = 200
_LINES = "-", "--", "-.", (0, (5, 1)), (0, (3, 1, 1, 1, 1, 1)), (0, (7, 3))
# The title of each axis, and its scale.
_COSTS = {
    "round": ("Rounds", "linear"),
    "seconds": ("Time (s)", "linear"),
    "bits_per_node": ("Payload per node (bits)", "linear"),
    "nominal_bits_per_node": ("Nominal payload per node (bits)", "linear"),
    "bytes_per_node": ("Traffic per node (bytes)", "linear"),
}
_QUALITIES = {
    "gap": ("Suboptimality", "log"),
    "optimality": ("Bound on the suboptimality", "log"),
    "consensus_distance": ("Consensus distance", "log"),
    "objective": ("Loss", "linear"),
    "accuracy": ("Accuracy", "linear"),
    "validation_loss": ("Validation loss", "linear"),
    "validation_accuracy": ("Validation accuracy", "linear"),
}
_logger = logging.getLogger("p2popt")


@dataclasses.dataclass(frozen=True)
class ComparisonRow:
    """The result of one method in a `Comparison`."""

    label: str
    settings: dict[str, Any]  #: tuned arguments of `fit` that reproduce the first evaluation run
    candidates: dict[str, float]  #: mean score of each candidate tried in tuning, or NaN if it was refused
    at_edge: bool  #: the tuning budget ran out with the best value at the edge of its grid
    scores: tuple[float, ...]  #: one per evaluation seed
    median: float
    low: float  #: with `high`, the 95 % confidence interval of the median
    high: float
    verdict: str | None  #: "wins", "loses" or "undecided" against the first method; None for that method
    too_short: bool  #: a verdict is undecided because the runs of this method end too early


def _standing(found: Any, contestant: Contestant, is_first: bool) -> ComparisonRow:
    candidates = (found.candidates[k] for k in range(found.candidate_count))
    return ComparisonRow(
        contestant.label,
        settings_of_seed(contestant.filled(text(found.text)), found.first_seed),
        {text(candidate.values): candidate.score for candidate in candidates},
        bool(found.at_edge),
        tuple(found.scores[0 : found.seeds]),
        *(getattr(found.score, key) for key in ("median", "low", "high")),
        None if is_first else _VERDICTS[found.verdict],
        bool(found.too_short),
    )


def _curve(trials: list[Trial], field: str) -> np.ndarray:
    """Return the median over the seeds and its interval, with shape (3, m) for m evenly spaced reports."""
    reports = max(len(trial.rows) for trial in trials)
    chosen = np.linspace(0, reports - 1, min(reports, _POINTS_MAX)).astype(int)
    found = [lib.p2p_median_of([trial.at(report, field) for trial in trials], len(trials)) for report in chosen]
    return np.array([(one.median, one.low, one.high) for one in found]).reshape(-1, 3).T


def _table(handle: Any, measure: Measure, format: str) -> str:
    table, first = ffi.new("char **"), lib.p2p_comparison_standing(handle, 0)
    check(lib.p2p_comparison_table(handle, _FORMATS[format], measure.text.encode(), table))
    seeds = f"{first.first_seed} to {first.first_seed + first.seeds - 1}"
    better = "Higher" if measure.maximise else "Lower"
    caption = f"Medians over seeds {seeds}, which were not used for tuning. {better} is better.\n"
    return text(table[0]) + ("% " if format == "latex" else "\n") + caption


class Comparison:
    """The result of `compare`, which prints as a table and can be pickled and copied.

    Attributes:
        measure: the expression by which the runs were scored.
        standings: maps each label to its `ComparisonRow`. The last is the baseline "no communication", if the problem
            allows it.
    """

    def __init__(
        self, contestants: list[Contestant], measure: Measure, handle: Any, trials: list[list[Trial]]
    ) -> None:
        self.measure, self._measure, self._trials = measure.text, measure, trials
        self._tables = {format: _table(handle, measure, format) for format in _FORMATS}
        self.standings = {
            c.label: _standing(lib.p2p_comparison_standing(handle, i), c, i == 0) for i, c in enumerate(contestants)
        }

    def table(self, format: str = "text") -> str:
        """Return the table and its caption as "text", "markdown" or "latex". Other formats raise InvalidArgument."""
        if format not in _FORMATS:
            raise InvalidArgument(f"format={format!r}: expected {', '.join(_FORMATS)}")
        return self._tables[format]

    def __repr__(self) -> str:
        return self.table()

    def _field_among(self, fields: Iterable[str], otherwise: str) -> str:
        named = self._measure.field, self._measure.trigger
        return next((field for field in named if field in fields and field != "round"), otherwise)

    def plot(
        self, x: str | None = None, y: str | None = None, ax: "matplotlib.axes.Axes | None" = None
    ) -> "matplotlib.axes.Axes":
        """Draw each method's median curve with its confidence band, and return the axes. Requires matplotlib.

        Args:
            x, y: report fields; see p2popt-results(5). Default: the cost and the quality that the measure names, or
                else "bits_per_node" and "objective".
            ax: the axes to draw on. Default: a new figure.

        Raises:
            InvalidArgument: a field is unknown.
        """
        from matplotlib import pyplot

        x, y = x or self._field_among(_COSTS, "bits_per_node"), y or self._field_among(_QUALITIES, "objective")
        if not {x, y} <= FIELDS.keys():
            raise InvalidArgument(f"x={x!r}, y={y!r}: expected fields among {', '.join(FIELDS)}")
        ax = ax or pyplot.subplots(figsize=(6.4, 3.6), layout="constrained")[1]
        lines = {}
        for i, (label, trials) in enumerate(zip(self.standings, self._trials)):
            cost, (median, low, high) = _curve(trials, x)[0], _curve(trials, y)
            if label != CONTROL:
                style = {"linestyle": _LINES[i % len(_LINES)], "linewidth": 1.4 if i > 0 else 2.2}
                (lines[label],) = ax.plot(cost, median, label=label, **style)
                ax.fill_between(cost, low, high, color=lines[label].get_color(), alpha=0.2, linewidth=0)
            elif np.isfinite(median).any():
                lines[label] = ax.axhline(median[-1], label=label, color="grey", linestyle=":")
        for field, set_title, set_scale in (x, ax.set_xlabel, ax.set_xscale), (y, ax.set_ylabel, ax.set_yscale):
            title, scale = {**_COSTS, **_QUALITIES}.get(field, (field, "linear"))
            set_title(title)
            if scale == "log":
                set_scale(scale, nonpositive="mask")
        ax.grid(alpha=0.3)
        # Labels are plain text, as in the tables. Matplotlib would omit "_a", and would take "$a$" for a formula.
        place = {"loc": "center left", "bbox_to_anchor": (1, 0.5)}
        legend = ax.legend(list(lines.values()), [" "] * len(lines), frameon=False, fontsize="small", **place)
        for entry, label in zip(legend.get_texts(), lines):
            entry.set_text(label.replace("$", r"\$"))
        return ax

    def save(self, folder: str | os.PathLike) -> None:
        """Write table.tex, table.md and the plots `cost` and `rounds` (PDF and SVG), replacing existing files.

        The folder is created if necessary. The plots require matplotlib.
        """
        Path(folder).mkdir(parents=True, exist_ok=True)
        tables = {Path(folder, name): self.table(kind).encode() for name, kind in _TABLE_FILES.items()}
        try:
            pictures = {Path(folder, name): content for name, content in self._pictures().items()}
        except ImportError:
            save_files(tables)
            raise
        save_files(tables | pictures)

    def _pictures(self) -> dict[str, bytes]:
        from matplotlib import pyplot

        pictures = {}
        with pyplot.rc_context({"pdf.fonttype": 42}):  # publishers reject the default Type 3 fonts
            for name, x in ("cost", None), ("rounds", "round"):
                figure = self.plot(x).figure
                for kind in "pdf", "svg":
                    figure.savefig(picture := io.BytesIO(), format=kind)
                    pictures[f"{name}.{kind}"] = picture.getvalue()
                pyplot.close(figure)
        return pictures


def _log_notices(standings: dict[str, ComparisonRow]) -> None:
    """Warn about results that are less conclusive than they look."""
    methods = [standing for label, standing in standings.items() if label != CONTROL]
    notices = [
        f"{s.label}: the best value is at the edge of its grid: increase candidates" for s in methods if s.at_edge
    ]
    notices += [f"{s.label}: its runs end too early for a verdict: increase rounds" for s in methods if s.too_short]
    if not any(math.isfinite(s.median) for s in methods):
        notices.append("no method has a finite median: increase rounds or choose another measure")
    else:
        if not any(s.high - s.low > 0 for s in methods):
            notices.append(
                "the results do not depend on the seed, so the verdicts hold only for this instance: try shard='shuffled'"
            )
        if math.isfinite(methods[0].median) and CONTROL in standings and standings[CONTROL].verdict != "loses":
            notices.append("the first method does not beat nodes without communication: try more heterogeneous data")
    for notice in notices:
        _logger.warning("compare: %s", notice)


def _contestant(label: str | None, entry: Entry, common: dict[str, Any]) -> Contestant:
    own = dict(entry) if isinstance(entry, Mapping) else {"method": entry}
    if "method" not in own or not own.keys().isdisjoint({"nodes", "rounds", "seed", "attack", *PROBLEM_SETTINGS}):
        raise InvalidArgument(
            f"methods has {entry!r}: expected a 'method' entry and no settings that define the problem"
        )
    settings = {key: value.spec if isinstance(value, type) else value for key, value in {**common, **own}.items()}
    specs = [settings[key] for key in ("method", "compressor", "aggregator") if key in settings]
    if not all(isinstance(spec, str) for spec in specs):
        raise InvalidArgument(f"methods has {entry!r} with {specs}: expected specs, or classes of p2popt.custom")
    return Contestant(label or " + ".join(specs), {**settings, "method": step_grid(settings["method"])})


def _contestants(methods: Mapping[str, Entry] | Iterable[Entry], common: dict[str, Any]) -> list[Contestant]:
    if isinstance(methods, str) or not isinstance(methods, Iterable):
        raise InvalidArgument(f"methods={methods!r}: expected a list or a dict")
    pairs = methods.items() if isinstance(methods, Mapping) else ((None, entry) for entry in methods)
    contestants = [_contestant(label, entry, common) for label, entry in pairs]
    labels = [contestant.label for contestant in contestants]
    if not labels or len({*labels, CONTROL}) <= len(labels):
        raise InvalidArgument(f"methods has the labels {labels}: expected at least one, all distinct")
    return contestants


def _measure_of(given: str | None, pilot: Trial, first: Contestant) -> Measure:
    if pilot.diverged:
        raise InvalidArgument(f"{first.label} diverges in its first round: expected a smaller initial step size")
    measure = Measure(given) if given else Measure.default(pilot.rows[-1], int(first.settings.get("batch", 0)) > 0)
    if math.isnan(measure.score(pilot)):
        known = ", ".join(field for field, value in pilot.rows[-1].items() if not math.isnan(value))
        raise InvalidArgument(f"measure={given!r}: these runs do not report this value: expected {known}")
    return measure


def compare(
    X: ArrayLike,
    y: ArrayLike,
    problem: str = "logistic",
    nodes: int | None = None,
    *,
    methods: Mapping[str, Entry] | Iterable[Entry],
    measure: str | None = None,
    rounds: int = 1000,
    candidates: int | None = None,
    tuning_seeds: int = 2,
    seeds: int = 10,
    seed: int = 1,
    **settings: Any,
) -> Comparison:
    """Tune several methods with equal budgets, then test the first against the others on fresh seeds.

        print(compare(X, y, "logistic:lambda=1e-2", 8, methods=["cold", "lead", "nids"], shard="dirichlet"))

    The procedure is that of p2popt-lab-compare(1). The last row of the returned `Comparison` is a baseline in which
    the nodes train alone and average once.

    Args:
        X, y, problem, nodes: as for `fit`, with X of shape (n, d) and y of shape (n,).
        methods: a list of entries, or a dict from labels to entries. An entry is a method spec, a class derived from
            `custom.Method`, or a dict such as dict(method="cold", compressor="topk:k=5%", topology="ring"). Strings may
            contain tuning grids, as in "cold:step={0.1|0.3},gossip={0.5}". If the method spec has no grid, its step
            size is tuned.
        measure: the score, as "FIELD", "FIELD tail" or "FIELD when FIELD <= NUMBER". The default is the validation
            accuracy or loss if rows are held out, "objective" if f* is unknown, "gap" with minibatches, and otherwise
            "bits_per_node when gap <= 1e-6".
        rounds: length of each run. Convergence checks are off unless you set `tolerance`.
        candidates: number of parameter combinations that each method tries, where 1 disables tuning. Default: 8 times
            the largest number of numeric grids in any method.
        tuning_seeds, seeds: number of seeds for tuning and for evaluation (at least 2).
        seed: selects the set of seeds.
        settings: `transport`, `attack`, `start` and swarm settings for all methods, as for `fit`.

    Raises:
        InvalidArgument, NotSupported: as for `fit`, or a grid or the measure is invalid. A run that diverges
            receives the worst score instead of raising Diverged.
        Exception: exceptions from custom methods, compressors and aggregators are propagated.
    """
    check_arguments(compare, locals(), besides=("methods", "nodes", "rounds"))
    budget = {"tuning_seeds": tuning_seeds, "seeds": seeds}
    if candidates is not None:
        budget["candidates"] = candidates
    for key, value in {**budget, "rounds": rounds, "seed": seed}.items():
        least = {"seed": 0, "seeds": 2}.get(key, 1)
        if not isinstance(value, numbers.Integral) or value < least:
            raise InvalidArgument(f"{key}={value!r}: expected an integer from {least}")
    common = {"problem": for_table(problem), "nodes": node_count(nodes, settings.get("topology")), "rounds": rounds}
    common["tolerance"] = 0  # every method runs all rounds
    contestants, study = _contestants(methods, {**common, **settings}), Study(X, y, {**budget, "seed": seed})
    pilots = [study.pilot(contestant) for contestant in contestants]
    goal = _measure_of(measure, pilots[0], contestants[0])
    for contestant in contestants:
        contestant.settings.setdefault("report_every", max(1, rounds // (1000 if goal.trigger else 100)))
    contestants += study.control(contestants[0].settings)
    result = Comparison(contestants, goal, *study.run(contestants, goal))
    _log_notices(result.standings)
    return result
