"""Builds a pipeline of plain scikit-learn objects that predicts as a model does; see `Model.to_sklearn`.

Each object is fitted to a placeholder, which sets the private attributes of the installed release, and then gets the
model's values in its documented attributes.
"""

import dataclasses
import warnings
from typing import Any

import numpy as np
from scipy import sparse, stats
from sklearn.compose import ColumnTransformer, TransformedTargetRegressor
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression, PoissonRegressor, SGDClassifier
from sklearn.neural_network import MLPClassifier, MLPRegressor
from sklearn.pipeline import Pipeline, make_pipeline
from sklearn.preprocessing import FunctionTransformer, OneHotEncoder


@dataclasses.dataclass(frozen=True)
class Column:
    """A p2p_column, whose key is its name or its position."""

    key: str | int
    levels: list[str]
    mean: float


@dataclasses.dataclass(frozen=True)
class Inputs:
    columns: list[Column]
    imputes: bool
    missing_words: list[str]  # of the option na
    offset: str  # the name of a column, or ""
    exposure: str


@dataclasses.dataclass(frozen=True)
class Network:
    """A linear model has one layer."""

    kind: str
    arrays: list[np.ndarray]  # W1, b1, W2, ...
    classes: np.ndarray | None
    has_logits: bool
    response: str  # "score", "count" or "probability"


@dataclasses.dataclass(frozen=True)
class _Part:
    """A transformer of some columns, a row to which it is fitted, and the weights of its outputs in the first layer."""

    name: str
    transformer: Any
    row: dict[str | int, Any]
    weights: np.ndarray


def _number(word: str) -> float:
    """Return the number as which pandas reads a word, or NaN."""
    if word in ("True", "TRUE", "true", "False", "FALSE", "false"):
        return float(word[0] in "Tt")
    try:
        return float(word) if "_" not in word else np.nan
    except ValueError:
        return np.nan


def _numeric_part(inputs: Inputs, columns: list[Column], weights: np.ndarray) -> _Part:
    """An imputer that is fitted to one row has that row as its means."""
    imputes = inputs.imputes and not any(np.isnan(column.mean) for column in columns)
    codes = [code for code in map(_number, inputs.missing_words) if np.isfinite(code)]
    if not imputes:
        return _Part("numbers", "passthrough", {column.key: 0.0 for column in columns}, weights)
    imputers = make_pipeline(*(SimpleImputer(missing_values=code) for code in (np.nan, *codes)))
    return _Part("numbers", imputers, {column.key: column.mean for column in columns}, weights)


def _categorical_part(name: str, column: Column, weights: np.ndarray) -> _Part:
    """Levels such as postcodes or booleans arrive as numbers or as text. The imputer converts both to numbers, and
    replaces a missing value by one that is no level."""
    numbers = np.array([_number(level) for level in column.levels])
    is_numeric = np.isfinite(numbers).all() and len(set(numbers)) == len(numbers)
    levels = numbers if is_numeric else np.array(column.levels, object)
    order = np.argsort(levels)
    encoder = OneHotEncoder(categories=[levels[order].tolist()], handle_unknown="ignore")
    if not is_numeric:
        return _Part(name, encoder, {column.key: levels[0]}, weights[:, order])
    return _Part(name, make_pipeline(SimpleImputer(), encoder), {column.key: numbers.min() - 1}, weights[:, order])


def _parts(inputs: Inputs, W: np.ndarray) -> list[_Part]:
    ends = np.cumsum([len(column.levels) or 1 for column in inputs.columns])
    blocks = list(zip(inputs.columns, np.split(W, ends[:-1], axis=1)))
    numeric = [(column, block) for column, block in blocks if not column.levels]
    parts = [
        _categorical_part(f"levels{i}", column, block) for i, (column, block) in enumerate(blocks) if column.levels
    ]
    if numeric:
        parts.insert(0, _numeric_part(inputs, [c for c, _ in numeric], np.hstack([block for _, block in numeric])))
    if inputs.offset:
        parts.append(_Part("offset", "passthrough", {inputs.offset: 1.0}, np.ones((1, 1))))
    if inputs.exposure:
        logarithm = FunctionTransformer(np.log, feature_names_out="one-to-one")
        parts.append(_Part("exposure", logarithm, {inputs.exposure: 1.0}, np.ones((1, 1))))
    return parts


def _placeholder(row: dict[str | int, Any]) -> Any:
    if all(isinstance(key, int) for key in row):
        return np.array([list(row.values())], object)
    import pandas

    return pandas.DataFrame({key: [value] for key, value in row.items()})


def _encoder(inputs: Inputs, W: np.ndarray) -> tuple[ColumnTransformer, np.ndarray]:
    """Return the transformer, and the weights of the first layer in the order of its outputs."""
    parts = _parts(inputs, W)
    row = {column.key: None for column in inputs.columns} | {k: v for part in parts for k, v in part.row.items()}
    encoder = ColumnTransformer([(part.name, part.transformer, list(part.row)) for part in parts])
    return encoder.fit(_placeholder(row)), np.hstack([part.weights for part in parts])


def _by_sorted_class(classes: np.ndarray, W: np.ndarray, b: np.ndarray) -> list[np.ndarray]:
    """Return the last layer for sorted classes. scikit-learn gives two classes one score, that of the second."""
    if len(b) == 1:
        W, b = np.vstack([0 * W, W]), np.append(0, b)
    W, b = W[np.argsort(classes)], b[np.argsort(classes)]
    return [W, b] if len(classes) > 2 else [W[1:] - W[:1], b[1:] - b[:1]]


def _fitted(estimator: Any, features: int, classes: np.ndarray | None) -> Any:
    y = np.array([0.25, 0.5]) if classes is None else classes
    return estimator.fit(sparse.eye(len(y), features, format="csr"), y)


def _linear(network: Network, W: np.ndarray, b: np.ndarray) -> Any:
    if network.classes is not None:
        estimator = _fitted(
            LogisticRegression() if network.has_logits else SGDClassifier(), W.shape[1], network.classes
        )
        estimator.coef_, estimator.intercept_ = W, b
        return estimator
    estimator = PoissonRegressor() if network.response == "count" else LinearRegression()
    if network.response == "probability":
        # To pickle SciPy's logit, Python searches all loaded modules, and a lazy one such as transformers can raise.
        estimator = TransformedTargetRegressor(estimator, func=stats.logistic.ppf, inverse_func=stats.logistic.cdf)
    inner = getattr(_fitted(estimator, W.shape[1], None), "regressor_", estimator)
    inner.coef_, inner.intercept_ = W[0], b[0]
    return estimator


def _perceptron(network: Network, arrays: list[np.ndarray]) -> Any:
    kind = MLPRegressor if network.classes is None else MLPClassifier
    sizes = tuple(map(len, arrays[1:-1:2]))
    estimator = kind(hidden_layer_sizes=sizes, activation=network.kind, solver="lbfgs", max_iter=1, random_state=0)
    _fitted(estimator, arrays[0].shape[1], network.classes).set_params(max_iter=kind().max_iter)
    estimator.coefs_, estimator.intercepts_ = [W.T.copy() for W in arrays[::2]], arrays[1::2]
    return estimator


def pipeline_of(inputs: Inputs, network: Network) -> Pipeline:
    arrays, steps = list(network.arrays), []
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about the placeholders
        if inputs.columns:
            encoder, arrays[0] = _encoder(inputs, arrays[0])
            steps.append(("columns", encoder))
        if network.classes is not None:
            arrays[-2:] = _by_sorted_class(network.classes, arrays[-2], arrays[-1])
        estimator = _linear(network, arrays[0], arrays[1]) if len(arrays) == 2 else _perceptron(network, arrays)
    return Pipeline([*steps, ("model", estimator)])
