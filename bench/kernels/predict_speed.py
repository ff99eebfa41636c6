"""Usage: [ROWS=50000] python3 predict_speed.py

Prints the CPU time in ms of Model.predict for rows of 20 numbers, and that of the model's pipeline of scikit-learn.
"""

import logging
import os
import subprocess
import tempfile
import time
import timeit
import warnings
from typing import Any

import numpy as np
import pandas

import p2popt

ROWS, TRAINING_ROWS = int(os.environ.get("ROWS", 50_000)), 500


def report(title: str, model: p2popt.Model, rows: Any) -> None:
    def milliseconds(predictor: Any) -> float:
        return 1e3 * min(timeit.repeat(lambda: predictor.predict(rows), timer=time.process_time, repeat=9, number=1))

    print(f"| {title} | {milliseconds(model):.1f} | {milliseconds(model.to_sklearn()):.1f} |")


def main() -> None:
    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    random = np.random.default_rng(0)
    array = random.normal(size=(ROWS, 20))
    frame = pandas.DataFrame(array).add_prefix("x")
    y = array[:TRAINING_ROWS].sum(1) + 3 * random.normal(size=TRAINING_ROWS)
    for problem, labels in ("ridge", y), ("softmax", np.digitize(y, np.linspace(-6, 6, 9))), ("mlp", y > 0):
        for form, rows in ("array", array), ("DataFrame", frame):
            fit = p2popt.fit(rows[:TRAINING_ROWS], labels, problem, nodes=2, rounds=5, tolerance=0)
            report(f"`{problem}`, {form}", fit.model, rows)
    mixed = frame.assign(town=random.choice(["Ulm", "Hof", "Kiel"], ROWS), x0=frame.x0.where(frame.x1 > -1.3))
    with tempfile.TemporaryDirectory() as folder:
        mixed[:TRAINING_ROWS].assign(y=y).to_csv(f"{folder}/rows.csv", index=False)
        subprocess.run(
            [os.environ.get("P2POPT", "p2popt"), "reference", "rows.csv", "--label=y", "-oout"],
            cwd=folder,
            capture_output=True,
            check=True,
        )
        report("`least-squares`, with a category and missing values", p2popt.load_model(f"{folder}/out"), mixed)


if __name__ == "__main__":
    main()
