"""Fits the pooled data with statsmodels. `python3 reference.py >reference.txt` records the result for the tests.

The data are synthetic. Each row describes one machine, and `outcome` says whether it broke down.
"""
import pandas as pd
from sklearn.metrics import roc_auc_score
from statsmodels.api import Logit

NUMBERS = ["age", "pressure", "vibration"]

table = pd.concat(
    [
        pd.read_csv("ulm/machines.csv"),
        pd.read_csv("bonn/machines.csv", sep=";", decimal=","),
        pd.read_csv("hof/machines.csv", na_values="?"),
    ],
    ignore_index=True,
)
table = table.dropna()
failed = table.pop("outcome") == "yes"
means = table[NUMBERS].mean()
features = pd.get_dummies(table, prefix_sep="=", drop_first=True, dtype=float).assign(intercept=1)
fit = Logit(failed, features).fit(disp=False, tol=1e-13)

for name in features.columns.drop("intercept"):
    print("coefficient", name, fit.params[name])
print("model intercept", fit.params["intercept"])

new = pd.read_csv("new.csv")
rows = pd.get_dummies(new[table.columns].fillna(means), prefix_sep="=", dtype=float).assign(intercept=1)
probabilities = fit.predict(rows[features.columns])
print("measure accuracy", ((probabilities >= 0.5) == (new.outcome == "yes")).mean())
print("measure auc", roc_auc_score(new.outcome, probabilities))
for row, probability in enumerate(probabilities, 1):
    print("probability", row, probability)
