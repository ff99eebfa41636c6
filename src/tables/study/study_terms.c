/*
 * Source of the splines: Hastie, Tibshirani, Friedman, The Elements of Statistical Learning, 2009, (5.4) and (5.5).
 */
#include "tables/study/study_terms.h"

#include "core/base/fail.h"
#include "core/base/text.h"

#include <math.h>
#include <stdlib.h>

enum { NAME_BYTES = 512 };

bool
p2pi_conditions_hold(const p2pi_condition *list, const double *row)
{
    for (const p2pi_condition *c = list; c != NULL; c = c->next) {
        const double value = row[c->column];

        if (!isnan(value) &&
            (c->has_level != NULL ? !c->has_level[(size_t)value] : value < c->low || value > c->high))
            return false;
    }
    return true;
}

/* ---- variables */

size_t
p2pi_variable_width(const p2pi_study_site *site, p2pi_variable v)
{
    if (v.transform == P2PI_SPLINE)
        return site->study->columns[v.column].point_count - 1;
    if (site->study->columns[v.column].kind == P2PI_DECLARED_NUMBER)
        return 1;
    return site->levels[v.column].count > 0 ? site->levels[v.column].count - 1 : 0;
}

static double
cubic_after(double knot, double last, double x)
{
    return (pow(fmax(x - knot, 0), 3) - pow(fmax(x - last, 0), 3)) / (last - knot);
}

double
p2pi_spline_value(const double *knots, size_t count, size_t k, double x)
{
    const double last = knots[count - 1];

    if (k == 0)
        return x;
    return (cubic_after(knots[k - 1], last, x) - cubic_after(knots[count - 2], last, x)) / (last - knots[0]);
}

/* The value of column k of a variable. */
static double
value_of(const p2pi_study_site *site, p2pi_variable v, size_t k, const double *row)
{
    const p2pi_study_column *c = &site->study->columns[v.column];
    const size_t *numbers = site->levels[v.column].numbers;
    const double x = row[v.column];

    if (c->kind != P2PI_DECLARED_NUMBER)
        return x == (double)(numbers != NULL ? numbers[k + 1] : k + 1);
    if (v.transform == P2PI_SPLINE)
        return p2pi_spline_value(c->points, c->point_count, k, x);
    return v.transform == P2PI_LOGARITHM ? log(x) : x;
}

static void
append_name(const p2pi_study_site *site, p2pi_variable v, size_t k, char name[NAME_BYTES])
{
    const p2pi_study_column *c = &site->study->columns[v.column];

    if (c->kind != P2PI_DECLARED_NUMBER)
        p2pi_text_append(name, NAME_BYTES, "%s=%s", c->name, site->levels[v.column].names[k + 1]);
    else if (v.transform == P2PI_SPLINE)
        p2pi_text_append(name, NAME_BYTES, "spline(%s)%zu", c->name, k + 1);
    else
        p2pi_text_append(name, NAME_BYTES, v.transform == P2PI_LOGARITHM ? "log(%s)" : "%s", c->name);
}

/* ---- terms. In an interaction, the first variable changes fastest */

size_t
p2pi_term_width(const p2pi_study_site *site, const p2pi_formula_term *term)
{
    size_t width = 1;

    for (size_t i = 0; i < term->count; i++)
        width *= p2pi_variable_width(site, term->of[i]);
    return width;
}

static double
term_value(const p2pi_study_site *site, const p2pi_formula_term *term, size_t k, const double *row)
{
    double product = 1;

    for (size_t i = 0; i < term->count; k /= p2pi_variable_width(site, term->of[i++]))
        product *= value_of(site, term->of[i], k % p2pi_variable_width(site, term->of[i]), row);
    return product;
}

static bool
has_only_levels(const p2pi_study_site *site, const p2pi_formula_term *term)
{
    for (size_t i = 0; i < term->count; i++)
        if (site->study->columns[term->of[i].column].kind == P2PI_DECLARED_NUMBER)
            return false;
    return true;
}

static const char *
term_name(const p2pi_study_site *site, const p2pi_formula_term *term, size_t k)
{
    char name[NAME_BYTES] = "";

    for (size_t i = 0; i < term->count; k /= p2pi_variable_width(site, term->of[i++])) {
        p2pi_text_append(name, sizeof name, "%s", i > 0 ? ":" : "");
        append_name(site, term->of[i], k % p2pi_variable_width(site, term->of[i]), name);
    }
    return p2pi_arena_text(site->design_arena, name);
}

/* ---- designs */

typedef struct {
    const double *values;
    size_t place;
    double time;
} chosen_row;

static int
by_descending_time(const void *left, const void *right)
{
    const chosen_row *a = left, *b = right;

    return a->time != b->time ? (a->time < b->time) - (a->time > b->time)
                              : (a->place > b->place) - (a->place < b->place);
}

static size_t
choose_rows(const p2pi_study_site *site, const p2pi_study_model *m, chosen_row *rows)
{
    const size_t last = site->study->column_count - 1;
    const bool *is_infinite = site->levels[last].is_infinite;
    size_t count = 0;

    if (p2pi_model_has_site(site->study, m) && is_infinite != NULL && is_infinite[(size_t)site->values[last]])
        return 0;
    for (size_t j = 0; j < site->rows; j++) {
        const double *row = site->values + j * site->study->column_count;

        if (p2pi_conditions_hold(m->where, row))
            rows[count++] = (chosen_row){ row, site->places[j], m->family == P2PI_COX ? row[m->time.column] : 0 };
    }
    qsort(rows, count, sizeof *rows, by_descending_time);
    return count;
}

static p2p_status
check_variable(const p2pi_study_site *site, p2pi_variable v, const chosen_row *row)
{
    if (v.transform != P2PI_LOGARITHM || row->values[v.column] > 0)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "row %zu: %s is %g: expected a number above 0 in log()", row->place + 1,
                    site->study->columns[v.column].name, row->values[v.column]);
}

static p2p_status
check_row(const p2pi_study_site *site, const p2pi_study_model *m, const chosen_row *row)
{
    if (check_variable(site, m->outcome, row) != P2P_OK || check_variable(site, m->offset, row) != P2P_OK)
        return P2P_EINVAL;
    for (size_t t = 0; t < m->term_count; t++)
        if (check_variable(site, m->terms[t].of[0], row) != P2P_OK)
            return P2P_EINVAL;
    if (row->time < 0)
        return p2p_fail(P2P_EINVAL, "row %zu: %s is %g: expected a time of at least 0", row->place + 1,
                        site->study->columns[m->time.column].name, row->time);
    if (m->family == P2PI_POISSON) {
        const double count = value_of(site, m->outcome, 0, row->values);

        if (count < 0 || count != floor(count))
            return p2p_fail(P2P_EINVAL, "row %zu: %s is %g: expected a count", row->place + 1,
                            site->study->columns[m->outcome.column].name, count);
    }
    return P2P_OK;
}

static double
outcome_of(const p2pi_study_site *site, const p2pi_study_model *m, const double *row)
{
    const size_t column = m->outcome.column;
    const char *event = site->study->columns[column].event;

    if (event == NULL)
        return value_of(site, m->outcome, 0, row);
    return strcmp(site->levels[column].names[(size_t)row[column]], event) == 0;
}

static p2p_status
fill_design(const p2pi_study_site *site, const p2pi_study_model *m, const chosen_row *rows, p2pi_design *d)
{
    p2pi_arena *arena = site->design_arena;
    double *z = p2pi_arena_array(arena, d->rows, d->terms * sizeof *z);
    double *y = p2pi_arena_array(arena, d->rows, 3 * sizeof *y), *offsets, *times;
    size_t *places = p2pi_arena_array(arena, d->rows, sizeof *places);

    if (z == NULL || y == NULL || places == NULL)
        return P2P_ENOMEM;
    d->z = z;
    d->y = y;
    d->offsets = offsets = y + d->rows;
    times = offsets + d->rows;
    d->times = m->family == P2PI_COX ? times : NULL;
    d->places = places;
    for (size_t j = 0; j < d->rows; j++) {
        if (check_row(site, m, &rows[j]) != P2P_OK)
            return P2P_EINVAL;
        *z++ = 1;
        for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++)
            for (size_t k = 0; k < p2pi_term_width(site, term); k++)
                *z++ = term_value(site, term, k, rows[j].values);
        y[j] = outcome_of(site, m, rows[j].values);
        offsets[j] = m->offset.column != P2PI_NO_INDEX ? value_of(site, m->offset, 0, rows[j].values) : 0;
        times[j] = rows[j].time;
        places[j] = rows[j].place;
    }
    return P2P_OK;
}

static p2p_status
make_design(const p2pi_study_site *site, const p2pi_study_model *m, chosen_row *rows, p2pi_design *d)
{
    const p2pi_formula_term *end = m->terms + m->term_count;
    const char **names;
    bool *is_indicator;

    *d = (p2pi_design){ .name = m->name, .family = m->family, .rows = choose_rows(site, m, rows), .terms = 1 };
    for (const p2pi_formula_term *term = m->terms; term < end && d->terms <= P2PI_TERMS_MAX; term++)
        d->terms += p2pi_term_width(site, term);
    if (d->terms > P2PI_TERMS_MAX)
        return p2p_fail(P2P_EINVAL, "too many coefficients: expected at most %d", P2PI_TERMS_MAX);
    d->names = names = p2pi_arena_array(site->design_arena, d->terms, sizeof *names);
    d->is_indicator = is_indicator = p2pi_arena_array(site->design_arena, d->terms, sizeof *is_indicator);
    P2P_TRY(p2pi_arena_status(site->design_arena));
    *names++ = "(intercept)";
    *is_indicator++ = false;
    for (const p2pi_formula_term *term = m->terms; term < end; term++)
        for (size_t k = 0; k < p2pi_term_width(site, term); k++) {
            *names++ = term_name(site, term, k);
            *is_indicator++ = has_only_levels(site, term);
        }
    return fill_design(site, m, rows, d);
}

p2p_status
p2pi_study_terms_make(p2pi_study_site *site)
{
    const p2pi_study *study = site->study;
    chosen_row *rows;
    p2p_status st;

    p2pi_arena_destroy(&site->design_arena);
    P2P_TRY(p2pi_arena_new(&site->design_arena));
    if ((rows = p2pi_arena_array(site->design_arena, site->rows, sizeof *rows)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < study->model_count; i++) {
        const p2pi_study_site view = p2pi_site_of_model(site, i);

        st = make_design(&view, &study->models[i], rows, &site->designs[i]);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "model %s", study->models[i].name);
    }
    return p2pi_arena_status(site->design_arena);
}
