#!/usr/bin/env python3
"""Unequal tables, and their pooled logistic regression by Newton's method.

Usage: pooled_fit.py write, which makes 0/mine.csv and so on; or pooled_fit.py check COEFFICIENTS.CSV.
The variable SITES is their number, up to 5. Default: 3.
"""
import csv
import math
import os
import random
import sys

SITES = int(os.environ.get("SITES", 3))
TERMS = ["(intercept)", "age", "dose", "ward=west"]


def patients(site):
    draw = random.Random(site).random
    for _ in range([250, 90, 40, 120, 70][site]):
        age, dose, west = (
            round(30 + 10 * site + 40 * draw()),
            round(3 * draw() + site, 2),
            draw() < 0.3 + site % 3 / 5,
        )
        yield [1, age, dose, int(west)], int(draw() < 1 / (1 + math.exp(2 - 0.05 * age + 0.6 * dose - west)))


def write(site):
    columns = ["age", "dose", "ward", "outcome"]
    os.makedirs(str(site), exist_ok=True)
    with open(f"{site}/mine.csv", "w", newline="") as file:
        table = csv.DictWriter(file, columns[site:] + columns[:site], delimiter=",;\t"[site % 3])
        table.writeheader()
        for (_, age, dose, west), ill in patients(site):
            table.writerow(dict(zip(columns, [age, dose, ["east", "west"][west], ["no", "yes"][ill]])))


def solve(rows):
    for i in range(len(rows)):
        pivot = [value / rows[i][i] for value in rows[i]]
        rows = [pivot if k == i else [a - row[i] * b for a, b in zip(row, pivot)] for k, row in enumerate(rows)]
    return [row[-1] for row in rows]


def fit(samples):
    w = [0.0] * len(TERMS)
    for _ in range(10):
        system = [[0.0] * (len(w) + 1) for _ in w]
        for x, y in samples:
            p = 1 / (1 + math.exp(-sum(a * b for a, b in zip(w, x))))
            terms = [p * (1 - p) * value for value in x] + [y - p]
            system = [[a + value * b for a, b in zip(row, terms)] for row, value in zip(system, x)]
        w = [a + b for a, b in zip(w, solve(system))]
    return w


if sys.argv[1] == "write":
    for site in range(SITES):
        write(site)
else:
    found = {row["term"]: row for row in csv.DictReader(open(sys.argv[2]))}
    for term, expected in zip(TERMS, fit([sample for site in range(SITES) for sample in patients(site)])):
        assert math.isclose(float(found[term]["estimate"]), expected, rel_tol=1e-7), (found[term], expected)
