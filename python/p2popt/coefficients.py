"""The table of coefficients of a regression; see p2popt-regression(7)."""

import math
from typing import TYPE_CHECKING, Any, NamedTuple

from ._library import ffi, lib, text

if TYPE_CHECKING:
    import matplotlib.axes
    import pandas


class Term(NamedTuple):
    """One row of the coefficient table, in the units of the data. Unavailable values are NaN.

    `low` and `high` delimit the 95 % confidence interval, and `statistic` is z, or t for linear regression. The three
    ratios are the exponentials of `estimate`, `low` and `high`. `reference` marks the reference level of a
    categorical column, whose estimate is 0.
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


def _figures(value: float, low: float, high: float) -> str:
    """Return a number and its interval, with enough digits to tell the ends apart."""
    if math.isnan(value):
        return "no estimate"
    if not high > low:
        return f"{value:.3g}"
    digits = max(3, 2 + math.floor(math.log10(max(high, -low) / (high - low))))
    return f"{value:#.{digits}g} ({low:#.{digits}g} to {high:#.{digits}g})"


class Statistics:
    """The coefficient table returned by `Model.statistics`. Print it, or index it as in `table["age"].p_value`.

    Attributes:
        terms: maps names such as "(intercept)", "age" and "smoker=yes" to their `Term`.
        model: the kind of model, such as "logistic regression".
        ratio: "odds ratio", "rate ratio" or "hazard ratio", or None for linear regression.
        event: the class whose odds or hazard is modelled, such as "status=dead", or None if there are no classes.
        left_out: number of rows excluded because of missing values.
        note: the reason why there are no standard errors, or None.
        caveats: facts to mention when reporting the results, such as imputed values or a missing site.
        rows, events, deviance, log_likelihood, aic: statistics of the fit, or NaN where unavailable.
        dispersion, degrees: the residual variance of a linear regression and its degrees of freedom.
    """

    def __init__(self, table: Any) -> None:
        lines = ffi.new("char[]", lib.P2P_STATISTICS_LINE * (table.term_count + table.caveat_count + 6))
        lib.p2p_statistics_format(table, table.term_count, lines, len(lines))
        self._text, self._has_intercept = text(lines).rstrip("\n"), table.has_intercept
        self.model, self.ratio, self.note = text(table.model), text(table.ratio) or None, text(table.note) or None
        self.caveats = [text(caveat) for caveat in table.caveats[0 : table.caveat_count]]
        self.event, self.left_out, fit = text(table.event) or None, table.left_out, table.fit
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
        """Return a new DataFrame with one row per term and the fields of `Term` as columns. Requires pandas."""
        import pandas

        return pandas.DataFrame(list(self.terms.values()), pandas.Index(list(self.terms), name="term"))

    def plot(self, ax: "matplotlib.axes.Axes | None" = None) -> "matplotlib.axes.Axes":
        """Draw a forest plot of each feature's ratio or estimate with its confidence interval, and return the axes.

        Without `ax`, a new figure is created. Requires matplotlib.
        """
        from matplotlib import pyplot, ticker

        names = list(self.terms)[self._has_intercept :]
        ax = ax or pyplot.subplots(figsize=(7.5, 1 + 0.3 * len(names)), layout="constrained")[1]
        figures = []
        for row, term in enumerate(self.terms[name] for name in names):
            value, *ends = (term.ratio, term.ratio_low, term.ratio_high) if self.ratio else term[:1] + term[2:4]
            if not math.isnan(ends[0]):
                ax.hlines(row, *ends, color="C0")
            ax.plot(value, row, "s", color="C0", fillstyle="none" if term.reference else "full")
            figures.append("reference" if term.reference else _figures(value, *ends))
        ax.axvline(1 if self.ratio else 0, color="grey", linestyle="--", linewidth=0.8)
        if self.ratio:
            ax.set_xscale("log")
            low, high = ax.get_xlim()
            if high < 5 * low:
                ax.xaxis.set_major_locator(ticker.MaxNLocator(6, steps=[1, 2, 5], min_n_ticks=3))
            elif high < 200 * low:
                ax.xaxis.set_major_locator(ticker.LogLocator(subs=(1, 2, 5) if high > 15 * low else (1, 2, 3, 5)))
            ax.xaxis.set_major_formatter(ticker.FormatStrFormatter("%.9g"))
            ax.xaxis.set_minor_locator(ticker.NullLocator())
        ax.secondary_yaxis("right").set_yticks(range(len(names)), figures)
        ax.set_yticks(range(len(names)), [name.replace("$", r"\$") for name in names])
        ax.set_ylim(len(names) - 0.5, -0.5)
        ax.set_xlabel((self.ratio or "estimate") + ("" if self.note else " with 95 % interval"))
        return ax
