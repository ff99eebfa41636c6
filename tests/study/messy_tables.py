"""Tables with gaps, with terms that have no estimate, and with small levels. Prints TAP."""

import csv
import json
import math
import os
import random
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

from compare import TOOL, run_study


def write(rows: list[dict]) -> None:
    with open("t.csv", "w", newline="") as file:
        writer = csv.DictWriter(file, rows[0])
        writer.writeheader()
        writer.writerows(rows)


def call(words: str, status: int = 0) -> subprocess.CompletedProcess:
    run = subprocess.run([TOOL, *words.split()], capture_output=True, text=True, timeout=200)
    assert run.returncode == status, run.stderr
    return run


def fit(words: str) -> tuple[dict, str]:
    """Return the table and the log of a short form."""
    log = call(f"solve {words} --label y --output model --force").stderr
    return json.loads(Path("model/model.json").read_text())["statistics"], log


def rehearse(rows: list[dict], study: str) -> dict:
    """Return study.json, with a site for each value of the column node."""
    sites = sorted({row["node"] for row in rows})
    for site in sites:
        write([row for row in rows if row["node"] == site])
        os.replace("t.csv", f"{site}.csv")
    Path("study.yaml").write_text(study)
    return json.loads(call("run --study study.yaml --json " + " ".join(f"{site}.csv" for site in sites)).stdout)


def terms_of(table: dict) -> dict:
    return {term["term"]: term for term in table["terms"] if not term["reference"]}


def says(table: dict, *words: str) -> bool:
    return any(all(word in caveat for word in words) for caveat in table["caveats"])


def agree(table: dict, limit: dict, lost: dict, estimates: float = 1e-6, errors: float = 1e-6) -> None:
    """`lost` has a word of the reason for each term without an estimate. The others must be those of `limit`."""
    assert lost.keys() <= terms_of(table).keys(), table
    for name, term in terms_of(table).items():
        if name in lost:
            assert term["estimate"] is None and term["p_value"] is None and says(table, lost[name], f'"{name}"'), term
            continue
        right = terms_of(limit)[name]
        assert term["estimate"] is not None, term
        assert abs(term["estimate"] - right["estimate"]) < estimates * right["standard_error"], (term, right)
        assert abs(term["standard_error"] / right["standard_error"] - 1) < errors, (term, right)


def poisson(r: random.Random, mean: float) -> int:
    count, time = 0, r.expovariate(1)
    while time < mean:
        count, time = count + 1, time + r.expovariate(1)
    return count


# ---- gaps


def write_loans(present: float) -> None:
    r, rows = random.Random(3), []
    for _ in range(2000):
        score, region = r.gauss(0, 1), r.randrange(12)
        optional = {name: r.choice("uv") if r.random() < present else "" for name in ("late", "joint", "debt")}
        rows.append({"score": score, "region": f"r{region}", **optional, "y": score + region + r.gauss(0, 1)})
    write(rows)


def test_optional_columns_do_not_empty_a_table():
    write_loans(0.18)
    table, log = fit("t.csv")
    assert table["rows"] == 2000 and not table["caveats"] and 'most of the rows: "late", "joint", "debt"' in log, log
    assert json.loads(call("predict -m model -o scores.csv -f --json t.csv").stdout)["r2"] > 0.85


def test_the_gaps_of_several_columns_add_up():
    write_loans(0.75)
    table, log = fit("t.csv")
    assert 1000 < table["rows"] < 1250, log


def test_a_named_column_stays_and_few_rows_have_a_caveat():
    write_loans(0.18)
    for option in "use=score/late", "text=late", "reference=late=u":
        table, log = fit(f"csv:{option}:t.csv")
        assert "late=v" in terms_of(table) and "debt=v" not in terms_of(table) and says(table, "less than half"), log
    assert "debt=v" in terms_of(fit("csv:missing=mean:t.csv")[0])


# ---- terms without an estimate


def patients(seed: int = 1) -> list[dict]:
    """Ward c has no events, ward d has one row, and ward b has no row with the drug."""
    r, rows = random.Random(seed), []
    for j in range(900):
        age, ward = r.gauss(60, 10), r.choice("abc") if j else "d"
        risk = math.exp(0.03 * (age - 60)) * (ward in "ab")
        row = {"node": j % 3, "beds": 100 + j % 3, "age": age, "months": 12 * age, "ward": ward, "unit": ward}
        row.update(drug=r.choice("ny") if ward == "a" else "n", days=r.randrange(1, 500))
        rows.append({**row, "y": int(r.random() < risk / (1 + risk)), "visits": poisson(r, 3 * risk)})
    return rows


def test_the_short_form_keeps_the_other_terms():
    rows = [{name: row[name] for name in ("age", "months", "ward", "y")} for row in patients()]
    write([row for row in rows if row["ward"] in "ab"])
    limit = fit("csv:skip=months:t.csv")[0]
    write(rows)
    table = fit("t.csv")[0]
    agree(table, limit, {"months": "follow from", "ward=c": "separate", "ward=d": "separate"})
    assert math.isclose(table["aic"], limit["aic"] + 4), "as in R, only infinite terms count as coefficients"
    chances = [float(line.split(",")[-1]) for line in call("predict -m model t.csv").stdout.splitlines()[1:]]
    deviance = -2 * sum(math.log(p if row["y"] else 1 - p) for p, row in zip(chances, rows))
    assert math.isclose(deviance, limit["deviance"], rel_tol=1e-5), deviance


COLUMNS = """columns: {age: {}, months: {}, beds: {}, days: {}, visits: {}, y: {codes: [0, 1]}, drug: {codes: [n, y]},
  ward: {codes: [a, b, c, d]}, unit: {codes: [c, a, b, d]}}
"""
SEPARATED = {"ward=c": "separate", "ward=d": "separate"}
EMPTY_CELLS = {f"ward={ward}:drug=y": "no rows" for ward in "bcd"}
REFERENCE = dict.fromkeys(["(intercept)", "unit=a", "unit=b", "unit=d"], "separate")
# The left side, the terms, the terms of the limit, its wards, and the terms without an estimate.
MODELS = [
    ("linear(days)", "age + months + drug", "age + drug", "a, b, c, d", {"months": "follow from"}),
    ("logistic(y)", "ward*drug + age", "ward + drug + age", "a, b", SEPARATED | EMPTY_CELLS),
    ("logistic(y)", "unit + age", "unit + age", "a, b", REFERENCE),
    ("poisson(visits)", "ward + age", "ward + age", "a, b", SEPARATED),
    ("cox(days, y)", "beds + ward + age", "ward + age", "a, b", SEPARATED | {"beds": "constant"}),
]


def compare_with_limits(rows: list[dict], run, *tolerances: float) -> None:
    study = limits = COLUMNS + "models:\n"
    for k, (left, terms, kept, wards, _) in enumerate(MODELS):
        errors = "robust" if "poisson" in left else "model"
        study += f"  m{k}: {{formula: '{left} ~ {terms}', errors: {errors}}}\n"
        limits += f"  m{k}: {{formula: '{left} ~ {kept}', errors: {errors}, where: {{ward: [{wards}]}}}}\n"
    for found, limit, model in zip(run(rows, study)["models"], rehearse(rows, limits)["models"], MODELS):
        agree(found["statistics"], limit["statistics"], model[-1], *tolerances)


def test_the_other_terms_get_their_limits():
    compare_with_limits(patients(), rehearse)


def test_and_on_three_nodes_with_masks_and_noise():
    compare_with_limits(patients(), lambda rows, study: run_study(rows, study, "noisy"), 0.1, 0.03)


def test_a_small_level_with_an_early_event_converges_with_noise():
    rows = [{**row, "y": row["y"] * (j % 10 == 0)} for j, row in enumerate(patients())]
    rows[0].update(y=1, days=min(row["days"] for row in rows[3::3] if row["y"]) + 1)
    study = COLUMNS + "models: {m: 'cox(days, y) ~ ward + age'}\n"
    noisy, exact = (
        run["models"][0]["statistics"] for run in (run_study(rows, study, "noisy"), rehearse(rows, study))
    )
    agree(noisy, exact, {"ward=c": "separate"}, 0.1, 0.03)


def test_a_dependent_term_is_no_degree_of_freedom():
    study = COLUMNS + "models: {a: linear(days) ~ 1, b: linear(days) ~ age, c: linear(days) ~ age + months}\n"
    plain, dependent = rehearse(patients(), study)["tests"]
    assert dependent["degrees"] == 1 and math.isclose(plain["p_value"], dependent["p_value"]), dependent


def test_complete_separation_has_no_result_but_advice():
    write([{"x": j % 17, "y": int(j % 17 > 5)} for j in range(100)])
    log = call("solve t.csv --label y --output none", 1).stderr
    assert "completely" in log and "--problem logistic:lambda=0.01" in log and not os.path.exists("none"), log
    fit("t.csv --problem logistic:lambda=0.01")


def test_a_table_with_more_columns_than_rows_has_no_result():
    r = random.Random(1)
    for width in 30, 300:
        write([{"y": r.random(), **{f"x{k}": r.random() for k in range(width)}} for _ in range(20)])
        log = call("solve t.csv --label y", 1).stderr
        assert "has 20 rows" in log and "--problem ridge:lambda=0.01" in log, log


def test_a_perfect_linear_fit_has_estimates_but_no_errors():
    write([{"x": j % 17, "y": 1 + 2 * (j % 17)} for j in range(100)])
    table = fit("t.csv")[0]
    slope = terms_of(table)["x"]
    assert math.isclose(slope["estimate"], 2) and slope["p_value"] is None and "exactly" in table["note"], table


# ---- small levels


def tables_without_effect(shape: float, options: str) -> list[dict]:
    """The counts have the mean 20, and the variance 20 + 400 / shape."""
    r, names = random.Random(1), [f"y{k}" for k in range(200)]
    rows = [
        {"node": 0, "nation": nation, **{y: poisson(r, r.gammavariate(shape, 20 / shape)) for y in names}}
        for nation in ["large"] * 100 + ["three"] * 3 + ["one"]
    ]
    study = "columns:\n  nation: {codes: any}\n" + "".join(f"  {y}: {{}}\n" for y in names) + "models:\n"
    study += "".join(f"  {y}: {{formula: poisson({y}) ~ nation{options}}}\n" for y in names)
    return [model["statistics"] for model in rehearse(rows, study)["models"]]


def false_share(tables: list[dict], term: str) -> float:
    return sum(terms_of(table)[term]["p_value"] < 0.05 for table in tables) / len(tables)


def test_small_levels_get_no_false_p_values():
    for shape in 1e6, 5:
        tables = tables_without_effect(shape, "")
        for term in "nation=one", "nation=three":
            assert 0.005 < false_share(tables, term) < 0.1, (shape, term, false_share(tables, term))
        assert all(says(table, "use the quasi-Poisson standard error", '"nation=one"') for table in tables)


def test_given_robust_errors_stay_and_name_a_small_level():
    tables = tables_without_effect(1e6, ", errors: robust")
    assert false_share(tables, "nation=one") > 0.5
    assert all(says(table, "may be too small", '"nation=one"') for table in tables)


def main() -> int:
    tests, failures = [test for name, test in globals().items() if name.startswith("test_")], 0
    for number, test in enumerate(tests, 1):
        title = test.__name__.removeprefix("test_").replace("_", " ")
        with tempfile.TemporaryDirectory() as work:
            os.chdir(work)
            try:
                test()
                print(f"ok {number} - {title}", flush=True)
            except AssertionError as error:
                print(f"not ok {number} - {title}\n{textwrap.indent(str(error), '# ')}", flush=True)
                failures += 1
    print(f"1..{len(tests)}")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
