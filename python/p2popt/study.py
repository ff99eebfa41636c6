"""Reads the results of a study, which is a federated regression analysis; see p2popt-study(5)."""

import dataclasses
import json
import os
from pathlib import Path
from typing import Any

from .errors import InvalidArgument
from .model import Model, load_model


@dataclasses.dataclass
class Study:
    """The results returned by `load_study`.

    Attributes:
        models: maps the name of each fitted model to its `Model`, whose `statistics` is the coefficient table.
        failures: maps the name of each model that could not be fitted to the reason.
        table1, tests: one dict per line of table1.csv and tests.csv, with None for an empty field. Both lists can be
            passed to `pandas.DataFrame`.
        sites: maps each site's name to its number of complete rows.
        outside: number of rows outside the cohort.
        left_out: number of further rows excluded because of missing values.
    """

    models: dict[str, Model]
    failures: dict[str, str]
    table1: list[dict[str, Any]]
    tests: list[dict[str, Any]]
    sites: dict[str, int]
    outside: int
    left_out: int


def load_study(folder: "str | os.PathLike[str]") -> Study:
    """Load the results from a study's output folder.

    Raises:
        OSError: a file cannot be read.
        InvalidArgument: study.json or a model file is invalid.
    """
    path = Path(folder, "study.json")
    content = path.read_bytes()
    try:
        found = json.loads(content)
        files = {model["name"]: model["file"] for model in found["models"] if model["file"]}
        failures = {model["name"]: model["failure"] for model in found["models"] if model["failure"]}
        sites = {site["name"]: site["rows"] for site in found["sites"]}
        parts = found["table1"], found["tests"], sites, found["outside"], found["left_out"]
    except (ValueError, KeyError, TypeError) as error:
        raise InvalidArgument(f"{path}: expected the results of a study; see p2popt-study(5)") from error
    return Study({name: load_model(Path(folder, file)) for name, file in files.items()}, failures, *parts)
