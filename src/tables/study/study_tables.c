#include "tables/study/study_tables.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "tables/statistics/distributions.h"
#include "tables/statistics/families.h"
#include "tables/statistics/term_numbers.h"
#include "tables/study/formula.h"
#include "tables/study/study_terms.h"

#include <math.h>

/* ---- coefficients */

/* The likelihood of counts has a sum of log(y!), which no site sends. */
static p2p_fit
figures_of(const p2pi_study_fit *fit)
{
    const p2pi_regression_family family = fit->design->family;
    const double coefficients = (double)fit->design->terms - (family == P2PI_COX), two_pi = 8 * atan(1);
    p2p_fit f = { fit->rows, NAN, 2 * fit->loss, NAN, NAN, NAN, NAN };

    if (family == P2PI_LINEAR) {
        f.log_likelihood = -f.rows / 2 * (log(two_pi * f.deviance / f.rows) + 1);
        f.dispersion = p2pi_study_fit_dispersion(fit);
        f.degrees = f.rows - coefficients;
    } else if (family != P2PI_POISSON) {
        f.events = fit->events;
        f.log_likelihood = -fit->loss;
    }
    f.aic = 2 * (coefficients + (family == P2PI_LINEAR) - f.log_likelihood);
    return f;
}

int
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

static p2p_term
coefficient_of(const p2pi_study_fit *fit, const p2p_statistics *table, size_t k)
{
    return p2pi_term_make(fit->design->names[k], fit->x[k], sqrt(fit->variances[k]), table->fit.degrees,
                          table->ratio != NULL);
}

static size_t
list_terms(const p2p_study *study, size_t model, const p2p_statistics *table, p2p_term *out)
{
    const p2pi_study_model *m = &study->plan->models[model];
    size_t count = 0, k = 1;

    if (table->has_intercept)
        out[count++] = coefficient_of(&study->fits[model], table, 0);
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++) {
        const size_t column = term->of[0].column;

        if (p2pi_term_has_reference(study->site, term)) {
            out[count] = p2pi_term_make(level_name(study, column, study->site->levels[column].names[0]), 0, NAN, NAN,
                                        table->ratio != NULL);
            out[count++].is_reference = 1;
        }
        for (size_t width = p2pi_term_width(study->site, term); width > 0; width--)
            out[count++] = coefficient_of(&study->fits[model], table, k++);
    }
    return count;
}

static int
has_column(const p2pi_study_model *m, size_t column)
{
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++)
        for (size_t k = 0; k < term->count; k++)
            if (term->of[k].column == column)
                return 1;
    return m->outcome.column == column;
}

static void
add_caveats(const p2p_study *study, const p2pi_study_model *m, p2p_statistics *table)
{
    const char **caveats = p2pi_arena_array(study->arena, 1 + study->plan->column_count, sizeof *caveats);

    if ((table->caveats = caveats) == NULL)
        return;
    if (m->is_robust)
        caveats[table->caveat_count++] = "the standard errors are robust (HC0)";
    else if (m->family == P2PI_POISSON)
        caveats[table->caveat_count++] = "the standard errors are too small if the counts are overdispersed";
    else if (m->family == P2PI_COX && study->setup.sites > 1)
        caveats[table->caveat_count++] = "each site is a stratum with its own baseline hazard";
    for (size_t i = 0; i < study->plan->column_count; i++) {
        char text[256] = "";

        if (!study->differs[i] || !has_column(m, i))
            continue;
        p2pi_text_append(
            text, sizeof text,
            "column \"%.64s\": the sites have different levels or codes: check their spelling and meaning",
            study->plan->columns[i].name);
        caveats[table->caveat_count++] = p2pi_arena_text(study->arena, text);
    }
}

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
                               .fit = figures_of(&study->fits[model]),
                               .event = event != NULL ? level_name(study, m->outcome.column, event) : NULL,
                               .left_out = study->incomplete };
    add_caveats(study, m, table);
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
    return self->lacks_table1 ? p2p_fail(P2P_EDIVERGED, "a site refuses Table 1, and has logged the reason") : P2P_OK;
}

/* ---- tests */

/* The F test is the exact form of the likelihood-ratio test of linear models. */
static p2pi_nested_test
test_of(const p2pi_study_fit *small, const p2pi_study_fit *large)
{
    const double gain = fmax(2 * (small->loss - large->loss), 0);
    const int is_linear = large->design->family == P2PI_LINEAR;
    p2pi_nested_test t = {
        small->design->name, large->design->name, NULL, large->design->terms - small->design->terms, NAN, NAN
    };

    if (small->is_robust || large->is_robust)
        return t;
    t.kind = is_linear ? "F" : "chi-square";
    t.statistic = is_linear ? gain / (double)t.degrees / p2pi_study_fit_dispersion(large) : gain;
    t.p_value = p2pi_squares_p(gain / p2pi_study_fit_dispersion(large), t.degrees,
                               is_linear ? large->rows - (double)large->design->terms : NAN);
    return t;
}

int
p2pi_study_next_test(const p2p_study *study, size_t *cursor, p2pi_nested_test *out)
{
    const size_t count = study->plan->model_count;

    while (*cursor < count * count) {
        const size_t pair = (*cursor)++, i = pair / count, k = pair % count;
        const p2pi_study_fit *small = &study->fits[i], *large = &study->fits[k];

        if (small->stage == P2PI_FIT_DONE && large->stage == P2PI_FIT_DONE &&
            small->design->terms < large->design->terms &&
            p2pi_formula_is_within(&study->plan->models[i], &study->plan->models[k])) {
            *out = test_of(small, large);
            return 1;
        }
    }
    return 0;
}
