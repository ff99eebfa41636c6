"""Runs as pandas frames and as plots. pandas and matplotlib are imported when they are needed."""

import json
import os
from typing import TYPE_CHECKING, Any, Sequence

from ._arguments import check_arguments
from .errors import InvalidArgument

if TYPE_CHECKING:
    import matplotlib.axes
    import pandas

_LOGARITHMIC = {"gap": "f - f*", "optimality": "bound on f - f*", "consensus_distance": "consensus distance"}
# The fields in the histories of 0.6.0 to 0.10.0, where they differ from today's. Only a node counts `payload_bits`.
_EARLY_FIELDS = {"value": "objective", "validation_value": "validation_loss", "residual": "optimality"}
_EARLY_NODE_FIELDS = _EARLY_FIELDS | {
    "value": "local_objective",
    "payload_bits": "bits_sent",
    "bytes_out": "bytes_sent",
    "bytes_in": "bytes_received",
}


def _row_of(line: bytes) -> dict[str, Any]:
    fields = json.loads(line)
    names = _EARLY_NODE_FIELDS if "payload_bits" in fields.keys() else _EARLY_FIELDS
    return {names.get(key, key): float("nan") if value is None else value for key, value in fields.items()}


def frame_of(rows: list[dict[str, Any]], label: str) -> "pandas.DataFrame":
    """Return the rows as a DataFrame, with the plot label in its `attrs`."""
    import pandas

    frame = pandas.DataFrame(rows)
    frame.attrs["label"] = label
    return frame


def read_run(path: str | os.PathLike) -> "pandas.DataFrame":
    """Read run.jsonl, or the `p2popt run --output` folder that contains it, into a DataFrame.

    There is one row per progress report, with NaN for unknown values. p2popt-results(5) explains the columns.

    Raises:
        OSError: the file cannot be read.
        InvalidArgument: a line is invalid. An incomplete last line, as written by a running swarm, is ignored.
    """
    check_arguments(read_run, locals())
    rows = []
    with open(os.path.join(path, "run.jsonl") if os.path.isdir(path) else path, "rb") as file:
        for number, line in enumerate(file, 1):
            try:
                rows.append(_row_of(line))
            except (ValueError, AttributeError):
                if line.endswith(b"\n"):
                    raise InvalidArgument(f"{file.name}:{number}: expected a JSON object") from None
    return frame_of(rows, os.fspath(path))


def _as_frame(run: Any) -> "pandas.DataFrame":
    if isinstance(run, (str, os.PathLike)):
        return read_run(run)
    return run if hasattr(run, "columns") else run.frame()


def _column(frame: "pandas.DataFrame", name: str) -> Any:
    if name not in frame:
        raise InvalidArgument(f"column {name!r}: expected one of {', '.join(frame)}")
    return frame[name].to_numpy()


def plot(
    *runs: Any,
    x: str = "round",
    y: str | None = None,
    labels: Sequence[str] | None = None,
    ax: "matplotlib.axes.Axes | None" = None,
) -> "matplotlib.axes.Axes":
    """Draw one convergence curve per run, and return the axes. Requires matplotlib and pandas.

    Args:
        runs: results of `fit`, DataFrames, or paths for `read_run`.
        x: the column for the horizontal axis, such as "round", "bits_per_node" or "seconds".
        y: the column for the vertical axis. Default: "gap" (f - f*) if all runs report it, otherwise "objective".
        labels: one legend entry per run. Default: the method and the compressor, or the path.
        ax: the axes to draw on. Default: a new figure.

    Raises:
        InvalidArgument: there is no run, a column is missing, or the numbers of runs and labels differ.
    """
    check_arguments(plot, locals())
    from matplotlib import pyplot

    frames = [_as_frame(run) for run in runs]
    labels = labels or [frame.attrs.get("label", f"run {i}") for i, frame in enumerate(frames, 1)]
    if not runs or len(labels) != len(runs):
        raise InvalidArgument(
            f"{len(runs)} runs and {len(labels)} labels: expected one label per run and at least one run"
        )
    y = y or ("gap" if all("gap" in frame and (frame["gap"] > 0).any() for frame in frames) else "objective")
    ax = ax or pyplot.subplots()[1]
    for frame, label in zip(frames, labels):
        ax.plot(_column(frame, x), _column(frame, y), label=label, marker="o" if len(frame) < 20 else "")
    if y in _LOGARITHMIC:
        ax.set_yscale("log", nonpositive="mask")
    ax.set(xlabel=x.replace("_", " "), ylabel=_LOGARITHMIC.get(y, y.replace("_", " ")))
    ax.legend()
    return ax
