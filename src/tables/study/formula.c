/*
 * Parser for model formulas, with this grammar:
 *
 *     formula   = family "(" variable ["," variable] ")" "~" summand {"+" summand}
 *     summand   = "1" | "offset(" variable ")" | product {"*" product}
 *     product   = variable {":" variable}
 *     variable  = name | "log(" name ")" | "spline(" name ")"
 */
#include "tables/study/formula.h"

#include <p2popt/unstable/suggestion.h>
#include <string.h>

typedef struct {
    p2pi_study *study;
    p2pi_study_model *model;
    const char *at;
    p2pi_formula_term terms[P2PI_TERMS_MAX];
} formula_reader;

p2p_status
p2pi_study_find(p2pi_study *study, p2pi_span name, size_t *column)
{
    p2p_suggestion best = { 0 };

    for (*column = 0; *column < study->column_count; ++*column) {
        if (p2pi_span_is(name, study->columns[*column].name))
            return P2P_OK;
        p2p_suggest(&best, name.at, name.len, study->columns[*column].name);
    }
    if (!p2pi_span_is(name, "site"))
        return p2p_fail(P2P_EPARSE, "\"%.*s\": expected a name under columns%s", (int)name.len, name.at, best.text);
    study->columns[study->column_count++] = (p2pi_study_column){ .name = "site", .kind = P2PI_DECLARED_SITE };
    return P2P_OK;
}

/* ---- words */

static bool
accept(formula_reader *r, char sign)
{
    r->at += strspn(r->at, " ");
    if (*r->at != sign)
        return false;
    r->at += sign != '\0';
    return true;
}

static p2p_status
refuse(const formula_reader *r, const char *expected)
{
    if (*r->at == '\0')
        return p2p_fail(P2P_EPARSE, "the formula ends too early: expected %s", expected);
    return p2p_fail(P2P_EPARSE, "\"%.40s\": expected %s", r->at, expected);
}

static p2p_status
expect(formula_reader *r, char sign)
{
    return accept(r, sign) ? P2P_OK : refuse(r, (const char[]){ '"', sign, '"', '\0' });
}

static bool
accept_call(formula_reader *r, const char *function)
{
    const char *before = r->at += strspn(r->at, " ");

    if (strncmp(r->at, function, strlen(function)) != 0)
        return false;
    r->at += strlen(function);
    if (accept(r, '('))
        return true;
    r->at = before;
    return false;
}

static p2p_status
read_column(formula_reader *r, size_t *column)
{
    const bool is_quoted = accept(r, '`');
    const p2pi_span name = { r->at, strcspn(r->at, is_quoted ? "`" : P2PI_FORMULA_SIGNS) };

    if (name.len == 0 || (!is_quoted && name.at[name.len] == '('))
        return refuse(r, "a column, log(COLUMN) or spline(COLUMN)");
    r->at += name.len;
    return is_quoted && expect(r, '`') != P2P_OK ? P2P_EPARSE : p2pi_study_find(r->study, name, column);
}

static p2p_status
read_variable(formula_reader *r, p2pi_variable *out)
{
    const p2pi_study_column *c;

    *out = (p2pi_variable){ .transform = P2PI_AS_IT_IS };
    if (accept_call(r, "log"))
        out->transform = P2PI_LOGARITHM;
    else if (accept_call(r, "spline"))
        out->transform = P2PI_SPLINE;
    if (read_column(r, &out->column) != P2P_OK)
        return P2P_EPARSE;
    if (out->transform == P2PI_AS_IT_IS)
        return P2P_OK;
    if ((c = &r->study->columns[out->column])->kind != P2PI_DECLARED_NUMBER)
        return p2p_fail(P2P_EPARSE, "%s has levels: expected a numeric column in log() and spline()", c->name);
    if (out->transform == P2PI_SPLINE && c->point_count == 0)
        return p2p_fail(P2P_EPARSE, "spline(%s): expected knots for this column, as in knots: [40, 55, 70]", c->name);
    return expect(r, ')');
}

static p2p_status
read_number(formula_reader *r, p2pi_variable *out, const char *role)
{
    if (read_variable(r, out) != P2P_OK)
        return P2P_EPARSE;
    if (r->study->columns[out->column].kind == P2PI_DECLARED_NUMBER && out->transform != P2PI_SPLINE)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: expected a numeric column as %s", r->study->columns[out->column].name, role);
}

/* ---- terms */

static bool
is_same(p2pi_variable a, p2pi_variable b)
{
    return a.column == b.column && a.transform == b.transform;
}

/* A spline contains the straight line. */
static bool
term_is_within(const p2pi_formula_term *small, const p2pi_formula_term *large, bool exactly)
{
    size_t found = 0;

    for (const p2pi_variable *a = small->of; a < small->of + small->count; a++)
        for (const p2pi_variable *b = large->of; b < large->of + large->count; b++) {
            const bool is_linear_part =
                a->column == b->column && a->transform == P2PI_AS_IT_IS && b->transform == P2PI_SPLINE;

            found += is_same(*a, *b) || (!exactly && is_linear_part);
        }
    return found == small->count && found == large->count;
}

static bool
has_term(const p2pi_study_model *model, const p2pi_formula_term *term, bool exactly)
{
    for (size_t t = 0; t < model->term_count; t++)
        if (term_is_within(term, &model->terms[t], exactly))
            return true;
    return false;
}

/* Interactions follow the terms of lower order, as in R. */
static p2p_status
add_term(formula_reader *r, const p2pi_formula_term *term)
{
    size_t at = r->model->term_count;

    if (has_term(r->model, term, true))
        return P2P_OK;
    if (at == P2PI_TERMS_MAX)
        return p2p_fail(P2P_EPARSE, "the formula is too long: expected at most %d terms", P2PI_TERMS_MAX);
    for (; at > 0 && r->terms[at - 1].count > term->count; at--)
        r->terms[at] = r->terms[at - 1];
    r->terms[at] = *term;
    r->model->term_count++;
    return P2P_OK;
}

static p2p_status
read_factor(formula_reader *r, p2pi_formula_term *all)
{
    p2pi_variable *v = &all->of[all->count];
    const p2pi_study_column *c;

    if (all->count == P2PI_TERM_FACTORS)
        return refuse(r, "at most 3 columns in an interaction");
    if (read_variable(r, v) != P2P_OK)
        return P2P_EPARSE;
    c = &r->study->columns[v->column];
    if (v->column == r->model->outcome.column || v->column == r->model->time.column)
        return p2p_fail(P2P_EPARSE, "%s is the outcome: expected other columns after ~", c->name);
    if (c->kind == P2PI_DECLARED_SITE && r->model->family == P2PI_COX)
        return p2p_fail(P2P_EPARSE, "each site is a stratum of a Cox model: expected no term site");
    for (size_t i = 0; i < all->count; i++)
        if (all->of[i].column == v->column)
            return p2p_fail(P2P_EPARSE, "%s appears twice in an interaction: expected different columns", c->name);
    all->count++;
    return P2P_OK;
}

/* Each model has its intercept, so "1" adds no term. */
static bool
accept_intercept(formula_reader *r)
{
    r->at += strspn(r->at, " ");
    return strcspn(r->at, P2PI_FORMULA_SIGNS) == 1 && accept(r, '1');
}

/* Each set of the products between the stars gives a term. */
static p2p_status
read_summand(formula_reader *r)
{
    p2pi_formula_term all = { 0 };
    unsigned product_of[P2PI_TERM_FACTORS], products = 0;

    if (accept_intercept(r))
        return P2P_OK;
    if (r->model->offset.column == P2PI_NO_INDEX && accept_call(r, "offset"))
        return read_number(r, &r->model->offset, "the offset") == P2P_OK ? expect(r, ')') : P2P_EPARSE;
    do {
        do {
            if (read_factor(r, &all) != P2P_OK)
                return P2P_EPARSE;
            product_of[all.count - 1] = products;
        } while (accept(r, ':'));
        products++;
    } while (accept(r, '*'));
    for (unsigned set = 1; set < 1u << products; set++) {
        p2pi_formula_term term = { 0 };

        for (size_t i = 0; i < all.count; i++)
            if (set >> product_of[i] & 1)
                term.of[term.count++] = all.of[i];
        P2P_TRY(add_term(r, &term));
    }
    return P2P_OK;
}

/* Without its parts, an interaction would depend on the reference levels. */
static p2p_status
check_parts(const formula_reader *r, const p2pi_formula_term *term)
{
    for (size_t i = 0; i < term->count && term->count > 1; i++) {
        p2pi_formula_term part = *term;

        part.of[i] = part.of[--part.count];
        if (!has_term(r->model, &part, false))
            return p2p_fail(P2P_EPARSE, "an interaction with %s lacks one of its parts: expected * instead of :",
                            r->study->columns[part.of[0].column].name);
    }
    return P2P_OK;
}

/* ---- the formula */

static p2p_status
read_event(formula_reader *r)
{
    p2pi_study_column *c;

    if (read_column(r, &r->model->outcome.column) != P2P_OK)
        return P2P_EPARSE;
    c = &r->study->columns[r->model->outcome.column];
    if (c->event == NULL && c->level_count == 2 && strcmp(c->levels[0], "0") == 0 && strcmp(c->levels[1], "1") == 0)
        c->event = "1";
    if (c->event != NULL)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s has no event: expected a declaration such as {codes: [alive, dead], event: dead}",
                    c->name);
}

static p2p_status
read_outcome(formula_reader *r)
{
    static const char *const names[] = {
        [P2PI_LINEAR] = "linear", [P2PI_LOGISTIC] = "logistic", [P2PI_POISSON] = "poisson", [P2PI_COX] = "cox"
    };
    p2pi_study_model *m = r->model;

    for (m->family = P2PI_LINEAR; !accept_call(r, names[m->family]); m->family++)
        if (m->family == P2PI_COX)
            return refuse(r, "linear(Y), logistic(Y), poisson(Y) or cox(TIME, STATUS)");
    if (m->family == P2PI_COX && (read_number(r, &m->time, "the time") != P2P_OK || expect(r, ',') != P2P_OK))
        return P2P_EPARSE;
    if (m->family == P2PI_COX || m->family == P2PI_LOGISTIC)
        return read_event(r);
    return read_number(r, &m->outcome, "the outcome");
}

static p2p_status
read_formula(formula_reader *r)
{
    if (read_outcome(r) != P2P_OK || expect(r, ')') != P2P_OK || expect(r, '~') != P2P_OK)
        return P2P_EPARSE;
    do
        P2P_TRY(read_summand(r));
    while (accept(r, '+'));
    if (!accept(r, '\0'))
        return refuse(r, "+ and a term");
    for (size_t t = 0; t < r->model->term_count; t++)
        P2P_TRY(check_parts(r, &r->terms[t]));
    return P2P_OK;
}

p2p_status
p2pi_formula_parse(p2pi_study *study, p2pi_study_model *model)
{
    formula_reader r = { .study = study, .model = model, .at = model->formula };
    p2p_status st;

    model->outcome = model->time = model->offset = (p2pi_variable){ P2PI_NO_INDEX, P2PI_AS_IT_IS };
    model->terms = r.terms;
    st = read_formula(&r);
    if ((model->terms = p2pi_arena_array(study->arena, model->term_count, sizeof *model->terms)) == NULL)
        return P2P_ENOMEM;
    memcpy(model->terms, r.terms, model->term_count * sizeof *model->terms);
    return st;
}

bool
p2pi_formula_is_within(const p2pi_study_model *small, const p2pi_study_model *large)
{
    if (small->family != large->family || !is_same(small->outcome, large->outcome) ||
        !is_same(small->time, large->time))
        return false;
    if (!is_same(small->offset, large->offset) || strcmp(small->subgroup, large->subgroup) != 0)
        return false;
    for (size_t t = 0; t < small->term_count; t++)
        if (!has_term(large, &small->terms[t], false))
            return false;
    return true;
}
