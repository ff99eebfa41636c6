"""The table of coefficients of a regression; see p2popt-regression(7)."""

from typing import TYPE_CHECKING, Any, NamedTuple

from ._library import ffi, lib, text

if TYPE_CHECKING:
    import pandas


class Term(NamedTuple):
    """One row of the coefficient table, in the units of the data. Unavailable values are NaN.

    `ratio` is the exponential of `estimate`, except in linear regression. `reference` marks the reference level of a
    categorical column, whose estimate is 0. A collinear or separated term has no estimate, which is NaN.
    """

    estimate: float
    ratio: float
    reference: bool


class CoefficientTable:
    """The coefficient table returned by `Model.statistics`. Print it, or index it as in `table["age"].estimate`.

    Attributes:
        terms: maps names such as "(intercept)", "age" and "smoker=yes" to their `Term`.
        model: the kind of model, such as "logistic regression".
        ratio: "odds ratio" or "rate ratio", or None for linear regression.
        event: the class whose odds are modelled, such as "churned=yes", or None if there are no classes.
        left_out: number of rows excluded because of missing values.
        caveats: facts to mention when reporting the results, such as imputed values or a missing site.
    """

    def __init__(self, table: Any) -> None:
        lines = ffi.new("char[]", lib.P2P_COEFFICIENT_LINE_MAX * (table.term_count + table.caveat_count + 6))
        lib.p2p_coefficient_table_format(table, table.term_count, lines, len(lines))
        self._text = text(lines).rstrip("\n")
        self.model, self.ratio = text(table.model), text(table.ratio) or None
        self.caveats = [text(caveat) for caveat in table.caveats[0 : table.caveat_count]]
        self.event, self.left_out = text(table.event) or None, table.left_out
        self.terms = {
            text(term.name): Term(term.estimate, term.ratio, bool(term.is_reference))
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
