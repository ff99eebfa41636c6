#include "statistics/diagnosis.h"

#include "base/text.h"
#include "statistics/triangular.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* A column is collinear if earlier ones explain all but 1e-7 of its norm, as in lm of R. This is the inverse square. */
static const double inflation_max = 1e14;
/* Growth of a variance since the start. The first value ends the fit. The second one marks the columns that take part. */
static const double growth_max = 1e12, growth_suspect = 1e6;
/* A change of the deviance. */
static const double negligible = 1e-3;

enum { IDLE_MAX = 10, NAMED_MAX = 4 };

/* ---- names */

typedef struct {
    char column[48]; /* for the option skip */
    char term[104];  /* "age" or "smoker=yes" */
    int is_level;
} name;

static name
name_of(const p2pi_fitter *self, size_t term)
{
    const p2p_schema *schema = &self->problem->data->schema;
    size_t feature = self->entries[term] % schema->features, c = 0;
    name out = { .is_level = 0 };

    for (size_t width; c < schema->column_count; c++, feature -= width)
        if (feature < (width = schema->columns[c].level_count > 0 ? schema->columns[c].level_count : 1))
            break;
    if (schema->column_count > 0 && schema->columns[c].name != NULL)
        snprintf(out.column, sizeof out.column, "%.47s", schema->columns[c].name);
    else
        snprintf(out.column, sizeof out.column, "x%zu", 1 + (schema->column_count > 0 ? c : feature));
    out.is_level = schema->column_count > 0 && schema->columns[c].level_count > 0;
    snprintf(out.term, sizeof out.term, "%s%s%.47s", out.column, out.is_level ? "=" : "",
             out.is_level ? schema->columns[c].levels[feature] : "");
    return out;
}

typedef struct {
    char text[NAMED_MAX * 56];
    size_t count;
} column_list;

static void
add_column(column_list *list, const name *n)
{
    char quoted[sizeof n->column + 2];

    snprintf(quoted, sizeof quoted, "\"%s\"", n->column);
    if (strstr(list->text, quoted) != NULL || list->count > NAMED_MAX)
        return;
    if (list->count++ == NAMED_MAX)
        p2pi_text_append(list->text, sizeof list->text, " and more");
    else
        p2pi_text_append(list->text, sizeof list->text, "%s%s", list->count > 1 ? ", " : "", quoted);
}

/* Only a table with a header has the option skip=NAME. */
static p2p_text
remedy_for(const p2pi_fitter *self, const name *n)
{
    const p2p_schema *schema = &self->problem->data->schema;
    p2p_text out = { "leave the column out" };

    if (schema->column_count > 0 && schema->columns->name != NULL)
        p2pi_text_append(out.s, sizeof out.s, " with csv:skip=%s:FILE", n->column);
    p2pi_text_append(out.s, sizeof out.s, "%s, or add a penalty, such as the problem %s:lambda=0.001",
                     n->is_level ? ", merge its levels" : "", self->family->penalised);
    return out;
}

/* ---- rows */

static p2p_status
refuse_constant(const p2pi_fitter *self, size_t term)
{
    const name n = name_of(self, term);

    return p2p_fail(P2P_EDIVERGED, "column \"%s\" is constant%s, so its coefficient is not determined: %s", n.term,
                    self->problem->regression.family == P2PI_COX ? " within each site" : "", remedy_for(self, &n).s);
}

static p2p_status
diagnose_label(const p2pi_fitter *self)
{
    const p2pi_totals *t = &self->totals;
    const char *label = self->problem->data->schema.label.name;
    char title[64] = "the label";

    if (!self->family->has_events || (t->events > 0 && fabs(t->trials - t->events) > 1e-12 * t->events))
        return P2P_OK;
    if (label != NULL)
        p2pi_text_append(title, sizeof title, " \"%.47s\"", label);
    if (t->trials > 0)
        return p2p_fail(P2P_EDIVERGED,
                        "%s has only one class in all %.0f rows, so no fit exists: choose another label, or add rows "
                        "of the other class",
                        title, t->rows);
    return p2p_fail(
        P2P_EDIVERGED,
        "%s has no event in all %.0f rows, so no fit exists: choose another label, or add rows with events", title,
        t->rows);
}

p2p_status
p2pi_diagnose_rows(const p2pi_fitter *self)
{
    const int is_plain = p2pi_problem_is_plain(self->problem);
    const p2p_status st = is_plain || self->intercepts > 0 ? diagnose_label(self) : P2P_OK;

    if (st != P2P_OK || !is_plain)
        return st;
    if (self->totals.rows + 0.5 < (double)self->terms)
        return p2p_fail(
            P2P_EDIVERGED,
            "%.0f rows cannot determine %zu coefficients: leave columns out, or add a penalty, such as the "
            "problem %s:lambda=0.001",
            self->totals.rows, self->terms, self->family->penalised);
    for (size_t k = 0; k < self->terms; k++)
        if (self->squares[k] == 0)
            return refuse_constant(self, k);
    return P2P_OK;
}

/* ---- columns */

/* The mean square of a term, divided by that of its part that the earlier terms do not explain. */
static double
inflation_of(const p2pi_fitter *self, size_t k)
{
    const double entry = p2pi_triangle_diagonal(self->root, k);

    return entry * entry * self->progress->curvature * self->squares[k] / self->totals.samples;
}

/* Column k of U has the coefficients of a combination of the terms that is nearly 0. */
static p2p_status
refuse_collinear(const p2pi_fitter *self, size_t k, const char *degree)
{
    const double *column = self->root + p2pi_triangle(k), own = fabs(column[k]) * sqrt(self->squares[k]);
    const name n = name_of(self, k);
    column_list others = { "", 0 };

    for (size_t j = self->intercepts; j < k; j++) {
        const name other = name_of(self, j);

        if (fabs(column[j]) * sqrt(self->squares[j]) > 1e-5 * own && strcmp(other.column, n.column) != 0)
            add_column(&others, &other);
    }
    if (others.count == 0)
        return refuse_constant(self, k);
    return p2p_fail(P2P_EDIVERGED, "column \"%s\" is %scollinear with %s, so its coefficient is not determined: %s",
                    n.term, degree, others.text, remedy_for(self, &n).s);
}

p2p_status
p2pi_diagnose_columns(const p2pi_fitter *self)
{
    for (size_t k = self->intercepts; k < self->terms && p2pi_problem_is_plain(self->problem); k++)
        if (inflation_of(self, k) > inflation_max)
            return refuse_collinear(self, k, "");
    return P2P_OK;
}

/* ---- steps */

/* At the solution, the curvature of an ordinary row is about the mean number of events. */
static double
growth_of(const p2pi_fitter *self, size_t k)
{
    return self->variances[k] * self->totals.events / self->totals.samples / self->first_variances[k];
}

static int
is_flat(const p2pi_fitter *self)
{
    return self->decrement * self->totals.samples < negligible;
}

/* If f should fall, but no step is short enough, the scores have run so far that f overflows. */
static int
is_at_overflow(const p2pi_fitter *self)
{
    return self->progress->idle >= IDLE_MAX && !is_flat(self);
}

/* The size of a coefficient that runs away, in its standard errors at the start. */
static double
escape_of(const p2pi_fitter *self, size_t k)
{
    const double size = fabs(self->x[self->entries[k]]) / sqrt(self->first_variances[k]);

    return growth_of(self, k) > growth_suspect || is_at_overflow(self) ? size : 0;
}

static size_t
largest_term(const p2pi_fitter *self, double (*measure)(const p2pi_fitter *, size_t))
{
    size_t worst = self->intercepts;

    for (size_t k = worst; k < self->terms; k++)
        if (measure(self, k) > measure(self, worst))
            worst = k;
    return worst;
}

/* If several levels of a column run away, the rows of its reference level may be the cause. */
static p2p_status
refuse_separation(const p2pi_fitter *self)
{
    const size_t worst = largest_term(self, escape_of);
    const name n = name_of(self, worst);
    column_list columns = { "", 0 };
    size_t count = 0;

    add_column(&columns, &n);
    for (size_t k = self->intercepts; k < self->terms; k++) {
        const name other = name_of(self, k);

        if (escape_of(self, k) >= escape_of(self, worst) / 4) {
            add_column(&columns, &other);
            count++;
        }
    }
    if (count == 1)
        snprintf(columns.text, sizeof columns.text, "\"%s\"", n.term);
    return p2p_fail(P2P_EDIVERGED,
                    "separation: column%s %s predict%s the label of some rows perfectly, so the likelihood has no "
                    "maximum: %s",
                    columns.count > 1 ? "s" : "", columns.text, columns.count > 1 ? "" : "s", remedy_for(self, &n).s);
}

/*
 * With separation, f approaches its infimum while the curvature along some direction vanishes. After a step that was too
 * long, the curvature is also small, but the decrement is large.
 */
p2p_status
p2pi_diagnose_steps(const p2pi_fitter *self)
{
    const int is_stuck = self->progress->idle >= IDLE_MAX;
    const int has_features = self->terms > self->intercepts, is_plain = p2pi_problem_is_plain(self->problem);
    const double growth = has_features && is_plain ? growth_of(self, largest_term(self, growth_of)) : 0;

    if ((growth > (is_stuck ? growth_suspect : growth_max) && is_flat(self)) || (growth > 1 && is_at_overflow(self)))
        return refuse_separation(self);
    if (!is_stuck)
        return P2P_OK;
    if (has_features && is_plain && inflation_of(self, largest_term(self, inflation_of)) > growth_suspect)
        return refuse_collinear(self, largest_term(self, inflation_of), "nearly ");
    return p2p_fail(P2P_EDIVERGED, "Newton's method finds no minimum of the %s: scale the columns, or raise lambda",
                    self->family->name);
}
