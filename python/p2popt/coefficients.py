"""The table of coefficients of a regression; see p2popt-regression(7)."""

import math
from typing import TYPE_CHECKING, Any, NamedTuple

from ._library import ffi, lib, text

if TYPE_CHECKING:
    import matplotlib.axes
    import pandas


class Term(NamedTuple):
    """A row of the table, in the units of the data. A number is NaN if the model does not have it.

    low and high are the ends of the 95 % interval. statistic is z, or t for a linear model. The three ratios are exp of
    estimate, low and high. A reference level has the estimate 0.
    """

    estimate: float
    standard_error: float
    low: float
    high: float
    statistic: float
    p_value: float
    ratio: float
    ratio_low: float
    ratio_high: float
    reference: bool


class Statistics:
    """The value of `Model.statistics`. `print` shows the table, and `table["age"].p_value` reads it.

    Attributes:
        terms: a `Term` for each name, such as "(intercept)", "age" and "smoker=yes".
        model: such as "logistic regression".
        ratio: "odds ratio", "rate ratio" or "hazard ratio". None: a linear model.
        note: why there are no standard errors, or None.
        caveats: facts that a report of the table must mention, such as imputed values or a missing site.
        rows, events, deviance, log_likelihood, aic: NaN if the model does not have the number.
        dispersion, degrees: the variance of the residuals of a linear model, and its degrees of freedom.
    """

    def __init__(self, table: Any) -> None:
        lines = ffi.new("char[]", lib.P2P_STATISTICS_LINE * (table.term_count + table.caveat_count + 4))
        lib.p2p_statistics_format(table, table.term_count, lines, len(lines))
        self._text, self._has_intercept = text(lines).rstrip("\n"), table.has_intercept
        self.model, self.ratio, self.note = text(table.model), text(table.ratio) or None, text(table.note) or None
        self.caveats = [text(caveat) for caveat in table.caveats[0 : table.caveat_count]]
        fit = table.fit
        self.rows, self.events, self.deviance, self.aic = fit.rows, fit.events, fit.deviance, fit.aic
        self.log_likelihood, self.dispersion, self.degrees = fit.log_likelihood, fit.dispersion, fit.degrees
        self.terms = {
            text(term.name): Term(*(getattr(term, key) for key in Term._fields[:-1]), bool(term.is_reference))
            for term in table.terms[0 : table.term_count]
        }

    def __getitem__(self, name: str) -> Term:
        return self.terms[name]

    def __repr__(self) -> str:
        return self._text

    def frame(self) -> "pandas.DataFrame":
        """Return one row for each term, with the columns of `Term`. `frame().to_csv(path)` writes the table."""
        import pandas

        return pandas.DataFrame(list(self.terms.values()), pandas.Index(list(self.terms), name="term"))

    def plot(self, ax: "matplotlib.axes.Axes | None" = None) -> "matplotlib.axes.Axes":
        """Draw a forest plot: the ratio or the estimate of each feature, with its interval."""
        from matplotlib import pyplot, ticker

        names = list(self.terms)[self._has_intercept :]
        ax = ax or pyplot.subplots(figsize=(6, 1 + 0.3 * len(names)), layout="constrained")[1]
        for row, term in enumerate(self.terms[name] for name in names):
            value, *ends = (term.ratio, term.ratio_low, term.ratio_high) if self.ratio else term[:1] + term[2:4]
            if not math.isnan(ends[0]):
                ax.hlines(row, *ends, color="C0")
            ax.plot(value, row, "s", color="C0", fillstyle="none" if term.reference else "full")
        ax.axvline(1 if self.ratio else 0, color="grey", linestyle="--", linewidth=0.8)
        if self.ratio:
            ax.set_xscale("log")
            ax.xaxis.set_major_formatter(ticker.FormatStrFormatter("%g"))
        ax.set_yticks(range(len(names)), [name.replace("$", r"\$") for name in names])
        ax.set_ylim(len(names) - 0.5, -0.5)
        ax.set_xlabel((self.ratio or "estimate") + ("" if self.note else " with 95 % interval"))
        return ax
