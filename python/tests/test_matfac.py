"""A matrix factorisation predicts the entries that it has not seen."""

import os
import re
import subprocess

import numpy as np
import pytest

import p2popt

RANDOM = np.random.default_rng(0)
MATRIX = RANDOM.normal(size=(20, 2)) @ RANDOM.normal(size=(2, 20))
KNOWN, UNSEEN = np.split(RANDOM.permutation(np.argwhere(np.ones((20, 20)))), [320])
PROBLEM = "matfac:rows=20,cols=20"


def test_the_commands_complete_a_matrix_of_rank_2(tmp_path):
    def command(words):
        return subprocess.check_output([os.environ["P2POPT"], *words.split()], cwd=tmp_path, text=True)

    for name, cells in ("known", KNOWN), ("unseen", UNSEEN):
        np.savetxt(tmp_path / f"{name}.csv", np.c_[MATRIX[*cells.T], cells], delimiter=",")
    summary = command(f"run --transport sim --nodes 4 --problem {PROBLEM} --data csv:label=first:known.csv -o m")
    assert float(re.search(r"Fit:? +RMSE ([^ ,]+)", summary)[1]) < 0.01
    predicted = np.array(command("predict --model m csv:label=first:unseen.csv").split()[-80:], float)
    assert predicted == pytest.approx(MATRIX[*UNSEEN.T], abs=0.05)


@pytest.mark.filterwarnings("ignore::p2popt.ToleranceWarning")
def test_the_model_checks_its_cells_and_gives_a_warm_start():
    fit = p2popt.fit(KNOWN, MATRIX[*KNOWN.T], PROBLEM, 2)
    assert fit.model.kind == "factors"
    with pytest.raises(p2popt.InvalidArgument, match="column 20: expected 0 to 19"):
        fit.model.predict([[0, 20]])
    assert p2popt.fit(KNOWN, MATRIX[*KNOWN.T], PROBLEM, 2, start=fit.model, rounds=1).objective < 2 * fit.objective
    with pytest.raises(p2popt.InvalidArgument, match="factor U is 20 by 2: expected 20 by 3"):
        p2popt.fit(KNOWN, MATRIX[*KNOWN.T], PROBLEM + ",rank=3", 2, start=fit.model)
