"""`p2popt reference FILE --label` on tables with gaps, and on tables whose coefficients do not exist or are not unique."""

import csv
import json
import math
import os
import random
import subprocess

import pytest

import p2popt


@pytest.fixture(autouse=True)
def in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(rows):
    with open("t.csv", "w", newline="") as file:
        writer = csv.DictWriter(file, rows[0])
        writer.writeheader()
        writer.writerows(rows)


def call(words):
    run = subprocess.run([os.environ["P2POPT"], *words.split()], capture_output=True, text=True, timeout=200)
    assert run.returncode == 0, run.stderr
    return run


def fit(words="t.csv"):
    """Return the coefficient table and the messages."""
    log = call(f"reference {words} --label y --output model --force").stderr
    return p2popt.load_model("model").statistics, log


def says(table, words):
    return any(words in caveat for caveat in table.caveats)


def write_loans(present):
    """Three optional columns have a value in this fraction of the rows."""
    r, rows = random.Random(3), []
    for _ in range(2000):
        score, region = r.gauss(0, 1), r.randrange(12)
        optional = {name: r.choice("uv") if r.random() < present else "" for name in ("late", "joint", "debt")}
        rows.append({"score": score, "region": f"r{region}", **optional, "y": score + region + r.gauss(0, 1)})
    write(rows)


def test_optional_columns_do_not_empty_a_table():
    write_loans(0.18)
    table, log = fit()
    assert (table.left_out, table.caveats) == (0, []) and 'most of the rows: "late", "joint", "debt"' in log
    assert json.loads(call("predict -m model -o scores.csv --json t.csv").stdout)["r2"] > 0.85


def test_the_gaps_of_several_columns_add_up():
    """Keeping all three optional columns would lose 58 % of the 2000 rows. Keeping two loses 1 - 0.75^2, or about
    875.
    """
    write_loans(0.75)
    assert 750 < fit()[0].left_out < 1000


@pytest.mark.parametrize("option", ["use=score/late", "text=late", "reference=late=u"])
def test_a_named_column_stays_and_few_rows_have_a_caveat(option):
    write_loans(0.18)
    table = fit(f"csv:{option}:t.csv")[0]
    assert "late=v" in table.terms and "debt=v" not in table.terms and says(table, "less than half")


def test_imputation_keeps_all_columns_and_has_a_caveat():
    write_loans(0.18)
    table = fit("csv:missing=mean:t.csv")[0]
    assert "debt=v" in table.terms and says(table, "can bias all terms")


def test_a_dependent_column_and_separated_levels_leave_the_other_terms_intact():
    """Region c has no events, and region d has one row. The other terms tend to the fit without these rows."""
    r, rows = random.Random(1), []
    for j in range(900):
        age, region = r.gauss(60, 10), r.choice("abc") if j else "d"
        odds = math.exp(0.03 * (age - 60)) * (region in "ab")
        rows.append({"age": age, "months": 12 * age, "region": region, "y": int(r.random() < odds / (1 + odds))})
    write([row for row in rows if row["region"] in "ab"])
    limit = fit("csv:skip=months:t.csv")[0]
    write(rows)
    table, log = fit()
    assert "the fit does not exist" in log and says(table, "(separation): region=c, region=d")
    assert math.isnan(table["months"].estimate) and says(table, "follow from earlier terms: months")
    for name, term in limit.terms.items():
        assert table[name].estimate == pytest.approx(term.estimate, rel=1e-6), name


def test_complete_separation_gets_advice():
    write([{"x": j % 17, "y": int(j % 17 > 5)} for j in range(100)])
    log = fit()[1]
    assert "the fit does not exist" in log and "lambda=" in log
    assert "not exist" not in fit("t.csv --problem logistic:lambda=0.01")[1]


def write_noise(rows, width):
    r = random.Random(1)
    write([{"y": r.random(), **{f"x{k}": r.random() for k in range(width)}} for _ in range(rows)])


def test_too_few_rows_make_no_term_collinear():
    write_noise(20, 30)
    table = fit()[0]
    assert says(table, "outnumber the rows")
    assert not any(math.isnan(term.estimate) for term in table.terms.values())


@pytest.mark.parametrize("rows, caveat", [(20, "outnumber the rows"), (600, "too many terms to detect collinear")])
@pytest.mark.slow
def test_a_table_with_many_columns_has_a_caveat(rows, caveat):
    write_noise(rows, 300)
    assert says(fit()[0], caveat)


def test_a_perfect_linear_fit_has_exact_estimates():
    write([{"x": j % 17, "y": 1 + 2 * (j % 17)} for j in range(100)])
    table = fit()[0]
    assert [term.estimate for term in table.terms.values()] == pytest.approx([1, 2]) and not table.caveats
