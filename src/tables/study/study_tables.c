#include "tables/study/study_tables.h"

#include "core/base/host.h"
#include "core/base/text.h"
#include "tables/statistics/distributions.h"
#include "tables/statistics/families.h"
#include "tables/statistics/term_numbers.h"
#include "tables/study/formula.h"
#include "tables/study/study_terms.h"

#include <math.h>

/* ---- coefficients */

/* A site with an infinite estimate counts as a coefficient, as in R. */
static size_t
count_coefficients(const p2p_study *study, size_t model)
{
    const size_t last = study->plan->column_count - 1;
    const bool *is_infinite = p2pi_site_of_model(study->site, model).levels[last].is_infinite;
    size_t count = study->fits[model].rank;

    for (size_t k = 0; is_infinite != NULL && k < study->site->levels[last].count; k++)
        count += is_infinite[k];
    return count;
}

/* The likelihood of counts has a sum of log(y!), which no site sends. */
static p2p_fit
fit_statistics(const p2p_study *study, size_t model)
{
    const p2pi_study_fit *fit = &study->fits[model];
    const p2pi_regression_family family = fit->design->family;
    const double coefficients = (double)count_coefficients(study, model) - (family == P2PI_COX), two_pi = 8 * atan(1);
    p2p_fit f = { .rows = fit->rows,
                  .events = NAN,
                  .deviance = 2 * fit->loss,
                  .log_likelihood = NAN,
                  .aic = NAN,
                  .dispersion = NAN,
                  .degrees = NAN };

    if (family == P2PI_LINEAR) {
        f.log_likelihood = fit->is_perfect ? NAN : -f.rows / 2 * (log(two_pi * f.deviance / f.rows) + 1);
        f.dispersion = p2pi_study_fit_dispersion(fit);
        f.degrees = f.rows - coefficients;
    } else if (family != P2PI_POISSON) {
        f.events = fit->events;
        f.log_likelihood = -fit->loss;
    }
    f.aic = 2 * (coefficients + (family == P2PI_LINEAR) - f.log_likelihood);
    return f;
}

bool
p2pi_term_has_reference(const p2pi_study_site *site, const p2pi_formula_term *term)
{
    return term->count == 1 && site->levels[term->of[0].column].count > 0;
}

static const char *
level_name(const p2p_study *study, size_t column, const char *level)
{
    char name[512] = "";

    p2pi_text_append(name, sizeof name, "%s=%s", study->plan->columns[column].name, level);
    return p2pi_arena_text(study->arena, name);
}

/*
 * The factor by which counts vary more than the model says. It comes from all rows, so it also serves a small level.
 */
static double
overdispersion(const p2pi_study_fit *fit)
{
    return fit->design->family == P2PI_POISSON ? fmax(2 * fit->loss / (fit->rows - (double)fit->rank), 1) : 1;
}

/* The fit follows the rows of a small level closely, so their residuals and the robust variance are too small. */
static double
variance_of(const p2pi_study_model *m, const p2pi_study_fit *fit, size_t k)
{
    if (m->takes_larger_error)
        return fmax(fit->robust_variances[k], overdispersion(fit) * fit->variances[k]);
    return m->is_robust ? fit->robust_variances[k] : fit->variances[k];
}

static p2p_term
coefficient_of(const p2pi_study_model *m, const p2pi_study_fit *fit, const p2p_statistics *table, size_t k)
{
    if (fit->states[k] != P2PI_TERM_ESTIMATED)
        return p2pi_term_make(fit->design->names[k], NAN, NAN, NAN, false);
    return p2pi_term_make(fit->design->names[k], fit->x[k], sqrt(variance_of(m, fit, k)), table->fit.degrees,
                          table->ratio != NULL);
}

static size_t
list_terms(const p2p_study *study, size_t model, const p2p_statistics *table, p2p_term *out)
{
    const p2pi_study_model *m = &study->plan->models[model];
    const p2pi_study_site site = p2pi_site_of_model(study->site, model);
    size_t count = 0, k = 1;

    if (table->has_intercept)
        out[count++] = coefficient_of(m, &study->fits[model], table, 0);
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++) {
        const size_t column = term->of[0].column;

        if (p2pi_term_has_reference(&site, term)) {
            out[count] = p2pi_term_make(level_name(study, column, site.levels[column].names[0]), 0, NAN, NAN,
                                        table->ratio != NULL);
            out[count++].is_reference = 1;
        }
        for (size_t width = p2pi_term_width(&site, term); width > 0; width--)
            out[count++] = coefficient_of(m, &study->fits[model], table, k++);
    }
    return count;
}

/* ---- caveats */

enum { CAVEAT_BYTES = 200 /* that a table prints */, CAVEAT_NAME_BYTES = 80 };
typedef enum { DEPENDENT, INFINITE, QUASI_POISSON, COLLAPSED, NO_REMARK } term_remark;

static const char *const remarks[NO_REMARK] = {
    [DEPENDENT] = P2PI_DEPENDENT_CAVEAT,
    [INFINITE] = "these terms have no finite estimate, because they separate the outcomes of some rows",
    [QUASI_POISSON] = "these terms use the quasi-Poisson standard error",
    [COLLAPSED] =
        "these p-values may be too small, because the robust variance is less than half of that of the model",
};

static term_remark
remark_on(const p2pi_study_model *m, const p2pi_study_fit *fit, size_t k)
{
    if (fit->states[k] != P2PI_TERM_ESTIMATED)
        return fit->states[k] == P2PI_TERM_DEPENDENT ? DEPENDENT : INFINITE;
    if (m->takes_larger_error)
        return variance_of(m, fit, k) > fit->robust_variances[k] ? QUASI_POISSON : NO_REMARK;
    if (m->is_robust && 2 * fit->robust_variances[k] < overdispersion(fit) * fit->variances[k])
        return COLLAPSED;
    return NO_REMARK;
}

/* Name all terms with this remark. Returns the number of caveats that they need. */
static size_t
list_remark(const p2p_study *study, size_t model, term_remark remark, const char **caveats)
{
    const p2pi_study_fit *fit = &study->fits[model];
    char text[CAVEAT_BYTES] = "";
    size_t count = 0;

    for (size_t k = 0; k < fit->design->terms; k++) {
        const char *name = fit->design->names[k];

        if (remark_on(&study->plan->models[model], fit, k) != remark)
            continue;
        if (count > 0 && strlen(text) + strlen(name) + sizeof ", \"\"" <= sizeof text)
            p2pi_text_append(text, sizeof text, ", \"%s\"", name);
        else {
            text[0] = '\0';
            p2pi_text_append(text, sizeof text, "%s: \"%.*s\"", remarks[remark], CAVEAT_NAME_BYTES, name);
            count++;
        }
        caveats[count - 1] = p2pi_arena_text(study->arena, text);
    }
    return count;
}

static const char *
caveat_of_level(const p2p_study *study, size_t column, size_t level, bool is_infinite)
{
    const char *name = level_name(study, column, study->site->levels[column].names[level]);
    char text[256] = "";

    if (name == NULL)
        return NULL;
    if (is_infinite)
        p2pi_text_append(text, sizeof text,
                         "the estimate of \"%.70s\" is infinite, because all its rows have one outcome: the other "
                         "terms come from the other sites",
                         name);
    else
        p2pi_text_append(text, sizeof text, "the level \"%.100s\" has no rows in the fit, and is dropped", name);
    return p2pi_arena_text(study->arena, text);
}

/* Returns the number of caveats. */
static size_t
list_dropped_levels(const p2p_study *study, size_t model, const char **caveats)
{
    const p2pi_level_names *kept = p2pi_site_of_model(study->site, model).levels;
    size_t count = 0;

    for (size_t i = 0; i < study->plan->column_count; i++)
        for (size_t k = 0, next = 0; kept[i].numbers != NULL && k < study->site->levels[i].count; k++)
            if (next < kept[i].count && kept[i].numbers[next] == k)
                next++;
            else
                caveats[count++] = caveat_of_level(study, i, k, kept[i].is_infinite[k]);
    return count;
}

/* A model has at most P2PI_TERMS_MAX coefficients before it drops levels. */
static void
add_caveats(const p2p_study *study, size_t model, p2p_statistics *table)
{
    const p2pi_study_model *m = &study->plan->models[model];
    const char **caveats =
        p2pi_arena_array(study->arena, 3 + 2 * study->plan->column_count + P2PI_TERMS_MAX, sizeof *caveats);

    if ((table->caveats = caveats) == NULL)
        return;
    if (study->incomplete > study->rows)
        caveats[table->caveat_count++] = P2PI_FEW_ROWS_CAVEAT;
    if (m->takes_larger_error)
        caveats[table->caveat_count++] =
            "the standard errors are robust (HC0), unless the quasi-Poisson error is larger";
    else if (m->is_robust)
        caveats[table->caveat_count++] = "the standard errors are robust (HC0)";
    else if (m->family == P2PI_POISSON)
        caveats[table->caveat_count++] = "the standard errors are too small if the counts are overdispersed";
    else if (m->family == P2PI_COX && study->setup.sites > 1)
        caveats[table->caveat_count++] = "each site is a stratum with its own baseline hazard";
    if (m->family != P2PI_COX && study->setup.sites > 1 && !p2pi_model_has_site(study->plan, m))
        caveats[table->caveat_count++] = "the model does not adjust for the site; add the term site to do so";
    for (term_remark remark = 0; remark < NO_REMARK; remark++)
        table->caveat_count += list_remark(study, model, remark, caveats + table->caveat_count);
    table->caveat_count += list_dropped_levels(study, model, caveats + table->caveat_count);
    for (size_t i = 0; i < study->plan->column_count; i++) {
        char text[256] = "";

        if (!study->differs[i] || !p2pi_model_has_column(m, i))
            continue;
        p2pi_text_append(
            text, sizeof text,
            "column \"%.64s\": the sites have different levels or codes: check their spelling and meaning",
            study->plan->columns[i].name);
        caveats[table->caveat_count++] = p2pi_arena_text(study->arena, text);
    }
}

/* ---- tables */

static void
make_table(p2p_study *study, size_t model)
{
    const p2pi_study_model *m = &study->plan->models[model];
    const p2pi_model_family *family = p2pi_model_family_at(m->family);
    const char *event = study->plan->columns[m->outcome.column].event;
    p2p_term *terms = p2pi_arena_array(study->arena, study->fits[model].design->terms + m->term_count, sizeof *terms);
    p2p_statistics *table = &study->tables[model];

    *table = (p2p_statistics){ .size = sizeof *table,
                               .model = family->name,
                               .ratio = family->ratio,
                               .terms = terms,
                               .has_intercept = m->family != P2PI_COX,
                               .fit = fit_statistics(study, model),
                               .event = event != NULL ? level_name(study, m->outcome.column, event) : NULL,
                               .left_out = study->incomplete };
    if (study->fits[model].is_perfect)
        table->note = "the terms predict the outcome exactly: leave out those that reveal it";
    add_caveats(study, model, table);
    if (terms != NULL)
        table->term_count = list_terms(study, model, table, terms);
}

p2p_status
p2pi_study_tables_make(p2p_study *study)
{
    for (size_t i = 0; i < study->plan->model_count; i++)
        if (study->fits[i].stage == P2PI_FIT_DONE)
            make_table(study, i);
    return p2pi_arena_status(study->arena);
}

p2p_status
p2p_study_check(const p2p_study *self)
{
    if (self == NULL)
        return p2pi_fail_null(__func__);
    for (size_t i = 0; i < self->plan->model_count; i++)
        if (self->fits[i].stage != P2PI_FIT_DONE)
            return p2p_fail(P2P_EDIVERGED, "model %s has no result: %s", self->plan->models[i].name,
                            self->fits[i].failure);
    return self->lacks_table1 ? p2p_fail(P2P_EDIVERGED, "a site refused to release Table 1 and logged the reason")
                              : P2P_OK;
}

const char *
p2pi_table1_caveat(const p2pi_table1 *table)
{
    for (size_t i = 0; i < p2pi_table1_cells(table); i++)
        if (table->all[i].rows >= 1 && table->all[i].rows <= 4)
            return "a cell of Table 1 has 1 to 4 rows, which can identify people: merge or hide such cells before "
                   "you publish";
    return NULL;
}

/* ---- tests */

/* The F test is the exact form of the likelihood-ratio test of linear models. */
static p2pi_nested_test
test_of(const p2pi_study_fit *small, const p2pi_study_fit *large, size_t degrees)
{
    const double gain = fmax(2 * (small->loss - large->loss), 0);
    const bool is_linear = large->design->family == P2PI_LINEAR;
    p2pi_nested_test t = { .small = small->design->name,
                           .large = large->design->name,
                           .kind = NULL,
                           .degrees = degrees,
                           .statistic = NAN,
                           .p_value = NAN };

    if (small->is_robust || large->is_robust)
        return t;
    t.kind = is_linear ? "F" : "chi-square";
    t.statistic = is_linear ? gain / (double)t.degrees / p2pi_study_fit_dispersion(large) : gain;
    t.p_value = p2pi_squares_p(gain / p2pi_study_fit_dispersion(large), t.degrees,
                               is_linear ? large->rows - (double)large->rank : NAN);
    return t;
}

bool
p2pi_study_next_test(const p2p_study *study, size_t *cursor, p2pi_nested_test *out)
{
    const size_t count = study->plan->model_count;

    while (*cursor < count * count) {
        const size_t pair = (*cursor)++, i = pair / count, k = pair % count;
        const p2pi_study_fit *small = &study->fits[i], *large = &study->fits[k];

        if (large->is_perfect)
            continue;
        if (small->stage == P2PI_FIT_DONE && large->stage == P2PI_FIT_DONE &&
            count_coefficients(study, i) < count_coefficients(study, k) &&
            p2pi_formula_is_within(&study->plan->models[i], &study->plan->models[k])) {
            *out = test_of(small, large, count_coefficients(study, k) - count_coefficients(study, i));
            return true;
        }
    }
    return false;
}
