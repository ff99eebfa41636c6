#!/usr/bin/env python3
"""Prints the numbers of validation.sh, by scikit-learn on the pooled tables of examples/hospitals.

Usage, in the top folder: validation.py build/gcc/.libs/libp2popt.so >tests/swarm/sites/validation.txt
The library only tells which rows a site holds out.
"""
import ctypes as c
import sys

import numpy as np
import pandas as pd
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.metrics import log_loss, roc_auc_score

NUMBERS = ["age", "pressure", "glucose"]
library = c.CDLL(sys.argv[1])
library.p2p_data_labels.restype = c.POINTER(c.c_double)


def held_out(rows):
    whole, part, numbers = c.c_void_p(), c.c_void_p(), (c.c_double * rows)(*range(rows))
    library.p2p_data_from_dense(c.byref(whole), c.c_size_t(rows), c.c_size_t(1), numbers, numbers)
    library.p2p_data_validation(whole, b"contiguous:validation=25%", c.c_size_t(1), c.byref(part))
    return np.isin(range(rows), library.p2p_data_labels(part)[: library.p2p_data_rows(part)])


def read(site, **form):
    table = pd.read_csv(f"examples/hospitals/{site}/patients.csv", na_values="?", **form)
    kept = table[~held_out(len(table))]
    return table.assign(fold=kept.groupby("outcome").cumcount() % 5)


table = pd.concat([read("ulm"), read("bonn", sep=";", decimal=","), read("hof")], ignore_index=True)
age = table.age.copy()
y, fold = table.pop("outcome") == "ill", table.pop("fold")
table[NUMBERS] = table[NUMBERS].fillna(table[NUMBERS].mean())
table[NUMBERS] = (table[NUMBERS] - table[NUMBERS].mean()) / table[NUMBERS].std(ddof=0)
x = pd.get_dummies(table, dtype=float)


def predict(penalty, training, test):
    model = LogisticRegression(C=1 / (penalty * training.sum()), solver="newton-cholesky", tol=1e-14)
    return model.fit(x[training], y[training]).predict_proba(x[test])[:, 1]


def cross_validated(penalty):
    fits = [(y[fold == k], predict(penalty, fold.notna() & (fold != k), fold == k)) for k in range(5)]
    return sum(log_loss(*fit, normalize=False) for fit in fits) / fold.count()


losses = {penalty: cross_validated(penalty) for penalty in [float(f"{10 ** (2 - k / 2):.3g}") for k in range(15)]}
best = min(losses, key=losses.get)
p, truth = predict(best, fold.notna(), fold.isna()), y[fold.isna()]
bins = pd.DataFrame({"p": p, "y": truth}).groupby((10 * p).astype(int))
print("lambda", best)
print("trials", *losses.values())
print("loss", log_loss(truth, p))
print("auc", roc_auc_score(truth, p))
print("rows", *bins.size().reindex(range(10), fill_value=0))
print("events", *bins.y.sum().reindex(range(10), fill_value=0))
print("predicted", *bins.p.mean())

x = x.drop(columns="age").assign(ill=y, healthy=~y).astype(float)
fold = np.concatenate([np.arange(rows) % 3 for rows in (300, 220, 140)])


def squared_errors(penalty, test):
    model = Ridge(alpha=penalty * (~test).sum()).fit(x[~test], age[~test])
    return ((model.predict(x[test]) - age[test]) ** 2).sum()


print("ridge", *[sum(squared_errors(penalty, fold == k) for k in range(3)) / 2 / len(x) for penalty in losses])
