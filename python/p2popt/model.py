"""Trained models, and their file model.json; see p2popt-results(5)."""

import itertools
import logging
import math
import os
import re
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np

from ._arguments import check_arguments
from ._data import column_names, data_set
from ._frame import encode
from ._library import ffi, lib, pointer, text
from ._waiting import stoppable
from ._saving import save_files
from .coefficients import CoefficientTable, Term
from .errors import InvalidArgument, NotSupported, check, new

__all__ = ["CoefficientTable", "Model", "Term", "load_model"]

_KINDS = {getattr(lib, f"P2P_MODEL_{kind.upper()}"): kind for kind in "none linear relu tanh rvfl factors".split()}
_logger = logging.getLogger("p2popt")


def _copy(entries: Any, *shape: int, dtype: Any = np.float64) -> np.ndarray:
    size = math.prod(shape) * np.dtype(dtype).itemsize
    return np.frombuffer(ffi.buffer(entries, size), dtype).reshape(shape).copy()


def _texts(pointers: Any, count: int) -> list[str]:
    return [text(pointers[i]) for i in range(count)]


def _classes(schema: Any) -> np.ndarray | None:
    if schema.label.level_count > 0:
        return np.array(_texts(schema.label.levels, schema.label.level_count))
    labels = [schema.classes[i] for i in range(schema.class_count)]
    return np.array([int(label) if label.is_integer() else label for label in labels]) if labels else None


class Model:
    """A trained model from `load_model` or `FitResult.model`, which makes the same predictions as `p2popt predict`.

    The prediction methods return new arrays. They accept `rows` in the units of the training data, as one of:

        a path          a data file as for p2popt-predict(1), such as "new.csv".
        a DataFrame     columns are matched by name, and extra ones are ignored. If `columns` is None, as for a
                        model that was fitted to an array, the frame is treated as an array.
        an array (n, d) the d training columns in their original order, without the label. It may contain strings.
        a sparse matrix the encoded features, with one column per level of a categorical column.

    They raise InvalidArgument for a missing column or an invalid value, and OSError for an unreadable file. Notices
    about a file or frame, such as an unknown level, go to the logger "p2popt". A model can be pickled and copied.

    Attributes:
        kind: "linear", "relu", "tanh", "rvfl", "factors", or "none" if the problem makes no predictions.
        columns: names of the input columns, or None if the training data had no names.
        label: name of the label column, or None.
        classes: a classifier's labels as an array of numbers or strings, or None for a regression.
        warnings: messages about columns that differed between the sites' data sets.
    """

    _document: bytes | None = None  # model.json of a copied model of kind "none", which the library cannot read

    def __init__(self, handle: Any) -> None:
        self._handle, self._info = handle, lib.p2p_model_describe(handle)
        schema = self._info.schema
        self._features = schema.features
        named = schema.column_count > 0 and schema.columns[0].name
        self.kind, self.classes = _KINDS[self._info.kind], _classes(schema)
        self.warnings = _texts(self._info.warnings, self._info.warning_count)
        self.label = text(schema.label.name) or None
        self.columns = [text(schema.columns[i].name) for i in range(schema.column_count)] if named else None
        self._usage = ffi.new("p2p_model_usage *")
        lib.p2p_model_get_usage(handle, self._usage)
        self._levels = [_texts(c.levels, c.level_count) for c in self._inputs()]
        has_units = bool(schema.units) and any(schema.units[i] for i in range(schema.column_count))
        has_options = any(set(self._words(option)) - {"auto"} for option in ("na", "offset", "exposure"))
        self._is_plain = not (any(self._levels) or has_units or has_options)  # finite numbers are the features

    def __repr__(self) -> str:
        task = "regression" if self.classes is None else f"{len(self.classes)} classes"
        return f"<Model: {self.kind}, {self._features} features, {task}>"

    def __getstate__(self) -> tuple[dict[str, Any], dict[str, bytes]]:
        """Return the attributes, and the files of `save`."""
        with tempfile.TemporaryDirectory() as folder:
            self.save(Path(folder, "model.json"))
            files = {file.name: file.read_bytes() for file in Path(folder).iterdir()}
        return {key: value for key, value in vars(self).items() if not isinstance(value, ffi.CData)}, files

    def __setstate__(self, state: tuple[dict[str, Any], dict[str, bytes]]) -> None:
        attributes, files = state
        if attributes["kind"] == "none":
            self._document = files["model.json"]
            model = Model(new("p2p_model", lib.p2p_model_new, ffi.NULL, ffi.NULL))
        else:
            with tempfile.TemporaryDirectory() as folder:
                for name, content in files.items():
                    Path(folder, name).write_bytes(content)
                model = load_model(folder)
        vars(self).update(vars(model), **attributes)

    @property
    def arrays(self) -> list[np.ndarray]:
        """Copies of W1, b1, W2, ... as in p2popt-results(5). A linear model with k scores has shapes (k, d) and
        (k,)."""
        arrays = (self._info.arrays[i] for i in range(self._info.array_count))
        return [_copy(array.data, *(array.rows, array.cols)[: array.axes]) for array in arrays]

    @property
    def coefficients(self) -> dict[str, Any]:
        """Maps each feature, such as "age" or "smoker=yes", to its coefficient.

        A coefficient is a float, or an array of shape (k,) if there are k > 1 scores. Raises NotSupported unless the
        model is linear.
        """
        W, names = self._linear()[0], self._info.feature_names
        names = _texts(names, W.shape[1]) if names else [f"x{i + 1}" for i in range(W.shape[1])]
        return dict(zip(names, W[0].tolist() if len(W) == 1 else W.T))

    @property
    def intercept(self) -> float | np.ndarray:
        """The constant term, with the shape of a coefficient. Raises NotSupported unless the model is linear."""
        b = self._linear()[1]
        return b.item() if len(b) == 1 else b

    @property
    def statistics(self) -> CoefficientTable | None:
        """The coefficient table of a linear, logistic or Poisson regression, or None for other models."""
        table = lib.p2p_model_statistics(self._handle)
        return CoefficientTable(table) if table else None

    def predict(self, rows: Any) -> np.ndarray:
        """Return the class of each row, or the value of a regression, with shape (n,)."""
        result = self._apply(rows)
        if self.classes is None:
            return _copy(result.scores, result.rows)
        return self.classes[_copy(result.classes, result.rows, dtype=np.uintp)]

    def predict_proba(self, rows: Any) -> np.ndarray:
        """Return probabilities of shape (n, k), ordered like `classes`. Raises NotSupported if the model has none."""
        result = self._apply(rows, wants_probabilities=True)
        if self.classes is None or not result.probabilities:
            raise NotSupported("the model has no probabilities: expected a classifier whose scores are logits")
        return _copy(result.probabilities, result.rows, len(self.classes))

    def scores(self, rows: Any) -> np.ndarray:
        """Return the last layer's outputs, of shape (n, k). k is 1 for a regression and for some binary
        classifiers."""
        result = self._apply(rows)
        return _copy(result.scores, result.rows, result.score_count)

    def save(self, path: str | os.PathLike) -> None:
        """Write the model to `path` (NAME.json), and a neural network's weights to NAME.npz.

        After an OSError or a kill, `load_model` finds the earlier model or the new one, never a mixture.
        """
        if self._document is None:
            check(lib.p2p_model_write(self._handle, os.fsencode(path)))
        else:
            save_files({path: self._document})

    def to_sklearn(self) -> Any:
        """Return a fitted sklearn.pipeline.Pipeline that makes the same predictions, and does not need p2popt.

        Its steps are "columns", which imputes and encodes a DataFrame, and the estimator "model", whose weights
        include the scaling. If the training data had no column names, it takes an array.
        Its classes are sorted, and a model for trials predicts
        probabilities. Unlike p2popt, it needs plain numbers, and each level in its exact spelling.

        Raises:
            NotSupported: scikit-learn has no such estimator, as for the kinds "rvfl" and "factors".
            ImportError: scikit-learn is not installed, or pandas for a model with column names.
        """
        response, offset, exposure = text(self._usage.response), self._words("offset"), self._words("exposure")
        if self.kind not in ("linear", "relu", "tanh"):
            raise NotSupported(f"scikit-learn has no model of the kind {self.kind}: expected linear, relu or tanh")
        if (offset or exposure) and (self.kind != "linear" or self.columns is None):
            raise NotSupported("the model has an offset column: expected a linear model with column names")
        from ._pipeline import Column, Inputs, Network, pipeline_of

        keys = self.columns or range(len(self._levels))
        columns = [Column(k, levels, c.mean) for k, levels, c in zip(keys, self._levels, self._inputs())]
        imputes = self._info.schema.missing != lib.P2P_MISSING_ERROR
        inputs = Inputs(columns, imputes, self._words("na"), "".join(offset), "".join(exposure))
        return pipeline_of(
            inputs, Network(self.kind, self.arrays, self.classes, bool(self._usage.has_logits), response)
        )

    def _inputs(self) -> list[Any]:
        return [self._info.schema.columns[i] for i in range(self._info.schema.column_count)]

    def _linear(self) -> list[np.ndarray]:
        if self.kind != "linear":
            raise NotSupported(f"a model of the kind {self.kind} has no coefficients: use its arrays")
        return self.arrays

    def _apply(self, rows: Any, wants_probabilities: bool = False) -> Any:
        data = self._data(rows)
        if not isinstance(data, np.ndarray):
            return new("p2p_prediction", lambda out: lib.p2p_model_predict(self._handle, data, out))
        arguments = self._handle, *data.shape, pointer("double", data), wants_probabilities
        return new("p2p_prediction", lambda out: lib.p2p_model_predict_dense(*arguments, out))

    def _data(self, rows: Any) -> Any:
        """Return a p2p_data, or an array whose numbers are already the features."""
        if isinstance(rows, (str, os.PathLike)):
            return _log_notices(_until_interrupted(lambda: self._read(rows)))
        if hasattr(rows, "tocsr"):
            return data_set(rows)
        if self.columns is not None and hasattr(rows, "to_csv"):
            return self._data_of_frame(rows, self.columns)
        table = np.asarray(rows)
        if not self._levels:
            return table if _are_finite(table) else data_set(rows)
        if table.ndim != 2 or table.shape[1] != len(self._levels):
            raise InvalidArgument(f"rows of shape {table.shape}: expected (n, {len(self._levels)})")
        if self._is_plain and _are_finite(table):
            return table
        names = self.columns or [None] * len(self._levels)
        data = encode(self._handle, list(zip(names, table.T, map(bool, self._levels))), len(table))
        return _log_notices(data) if self.columns else data

    def _data_of_frame(self, frame: Any, needed: list[str]) -> Any:
        """Other columns are left out, unless the library may need them to find a name in another spelling."""
        names = column_names(frame)
        places = {name: place for place, name in enumerate(names)}
        needed = [*needed, *self._words("offset"), *self._words("exposure")]
        if len(places) == len(names) and places.keys() >= set(needed):
            frame, names = frame if names == needed else frame.iloc[:, [places[name] for name in needed]], needed
            are_numbers = all(isinstance(dtype, np.dtype) and dtype.kind in "biuf" for dtype in frame.dtypes)
            if self._is_plain and are_numbers and _are_finite(table := frame.to_numpy(np.float64)):
                return table
        levels = dict(zip(needed, self._levels))
        columns = [(name, series, bool(levels.get(name))) for name, (_, series) in zip(names, frame.items())]
        return _log_notices(encode(self._handle, columns, len(frame)))

    def _words(self, option: str) -> list[str]:
        """Return the items of an option of the training data, in which parentheses quote."""
        return [a or b for a, b in re.findall(r"\((.*?)\)(?=/|$)|([^/]+)", text(getattr(self._usage, option).s))]

    def _read(self, path: str | os.PathLike) -> Any:
        return new("p2p_data", lambda out: lib.p2p_model_read_rows(self._handle, os.fsencode(path), out))


def _are_finite(table: np.ndarray) -> bool:
    """Only the library's reader can judge other values, such as NaN."""
    return table.ndim == 2 and table.size > 0 and table.dtype.kind in "biuf" and bool(np.isfinite(table).all())


def _until_interrupted(read: Callable[[], Any]) -> Any:
    """Read a file on another thread, so that Ctrl-C can stop it."""
    stop = [0]
    is_stopped = ffi.callback("p2p_interrupted_fn", lambda: stop[0])

    def work() -> Any:
        lib.p2p_reading_interrupt_by(is_stopped)
        return read()

    return stoppable(work, stop)


def _log_notices(data: Any) -> Any:
    for notice in itertools.takewhile(bool, (lib.p2p_data_guess(data, i) for i in itertools.count())):
        _logger.warning("%s", text(notice))
    return data


def load_model(path: str | os.PathLike) -> Model:
    """Load a model from a model.json file, or from the `--output` folder that contains it.

        classes = load_model("out/model.json").predict("new.csv")

    Raises:
        OSError: a file cannot be read.
        InvalidArgument: a file is invalid.
        NotSupported: the model belongs to a problem that makes no predictions, or needs the federated regression
            of release 0.9.0.
    """
    check_arguments(load_model, locals())
    file = os.path.join(path, "model.json") if os.path.isdir(path) else path
    return Model(new("p2p_model", lib.p2p_model_read, os.fsencode(file)))
