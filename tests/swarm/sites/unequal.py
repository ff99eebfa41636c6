#!/usr/bin/env python3
"""Prints the coefficient of glucose and the intercept for site_tables.sh, by scikit-learn."""
import numpy as np
from sklearn.linear_model import LogisticRegression

site, j = np.array([(site, j) for site, rows in enumerate([300, 200, 25]) for j in range(rows)]).T
glucose = 4 + (7 * j + 3 * site) % 31 / 10
ill = glucose + j % 5 / 2 + site / 2 > 7
features = np.c_[(glucose - glucose.mean()) / glucose.std(), j % 2, 1 - j % 2]
for penalty in 0.01, 0.001:
    model = LogisticRegression(C=1 / (penalty * len(j)), solver="newton-cholesky", tol=1e-14).fit(features, ill)
    slope = model.coef_[0, 0] / glucose.std()
    print(f"{slope:.9f} {model.intercept_[0] - slope * glucose.mean():.9f}")
