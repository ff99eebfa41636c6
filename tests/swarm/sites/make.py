#!/usr/bin/env python3
"""Writes the tables of three sites for own_data.sh, and the coefficients of scikit-learn for the pooled table."""
import csv

import numpy as np
import pandas as pd
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.preprocessing import StandardScaler

ROWS, LAMBDA = 60, 0.01
random = np.random.default_rng(1)
table = pd.DataFrame(
    {
        "age": random.integers(30, 80, ROWS),
        "chol": random.normal(240, 50, ROWS).round(1),
        "pain": random.choice(["dull", "sharp, left", "weak"], ROWS),
    }
)
risk = (table.age - 50) / 10 + (table.pain == "dull") + random.normal(0, 1.5, ROWS)
table["ill"] = np.where(risk > 0, "yes", "no")
table.loc[[52, 57], "pain"] = "burning"
table.loc[[3, 11, 35, 55], "chol"] = table.loc[[7, 40], "pain"] = np.nan

table[:30].to_csv("0.csv")
table[30:50][["ill", "pain", "chol", "age"]].to_csv("1.csv", sep=";", decimal=",", na_rep="NA", index=False)
table[50:][["chol", "ill", "age", "pain"]].to_csv("2.csv", quoting=csv.QUOTE_ALL, na_rep="?", index=False)

numbers = StandardScaler().fit_transform(SimpleImputer().fit_transform(table[["age", "chol"]]))
features = np.hstack([numbers, pd.get_dummies(table.pain)])
model = LogisticRegression(C=1 / (ROWS * LAMBDA), solver="newton-cholesky", tol=1e-14).fit(features, table.ill)
np.savetxt("coefficients", np.append(model.coef_, model.intercept_), "%.12f")
