#include "tables/study/unit_check.h"

#include "core/base/text.h"
#include "tables/statistics/triangular.h"
#include "tables/study/study_terms.h"

#include <math.h>

static const double suspicious_ratio = 5;
/* The difference of a sum and a share has rounding errors. */
static const double rounding = 1e-13;

/* A weighted sum over rows, and the sum of the weights. */
typedef struct {
    double sum, weight;
} weighted_sum;

static void
assess_ratio(p2p_study *self, size_t column, double ratio)
{
    char line[256] = "";

    if (self->has_other_size[column] || !isfinite(ratio) || !(fmax(ratio, 1 / ratio) >= suspicious_ratio))
        return;
    self->has_other_size[column] = true;
    p2pi_text_append(
        line, sizeof line,
        "column \"%.64s\" is about %.0f times %s at this site than at the other sites: compare the units, "
        "because the results are wrong if they differ",
        self->plan->columns[column].name, fmax(ratio, 1 / ratio), ratio > 1 ? "larger" : "smaller");
    if (self->setup.warn != NULL)
        self->setup.warn(self->setup.user, line);
}

static double
mean_of_others(weighted_sum own, weighted_sum all)
{
    return all.weight - own.weight > rounding * all.weight ? (all.sum - own.sum) / (all.weight - own.weight) : NAN;
}

static void
compare_squares(p2p_study *self, size_t column, weighted_sum own, weighted_sum all)
{
    if (own.sum > 0 && all.sum - own.sum > rounding * all.sum)
        assess_ratio(self, column, sqrt(own.sum / own.weight / mean_of_others(own, all)));
}

static weighted_sum
squares_of_line(const p2pi_table1 *t, const p2pi_moments *cells, size_t line)
{
    weighted_sum total = { 0 };

    for (const p2pi_moments *m = cells + line * t->group_count; m < cells + (line + 1) * t->group_count; m++) {
        total.sum += m->squares + m->rows * m->mean * m->mean;
        total.weight += m->rows;
    }
    return total;
}

void
p2pi_units_check_table1(p2p_study *self)
{
    const p2pi_table1 *t = &self->table1;

    for (size_t line = 1; line < t->line_count; line++)
        for (size_t i = 0; i < self->plan->column_count && t->lines[line].level == NULL; i++)
            if (t->lines[line].column == self->plan->columns[i].name)
                compare_squares(self, i, squares_of_line(t, t->own, line), squares_of_line(t, t->all, line));
}

/* The Hessian of a Cox model has the variances, with the weight 1 for each event. A unit shifts a logarithm. */
void
p2pi_units_check_model(p2p_study *self, size_t model, const double *sums)
{
    const p2pi_study_model *m = &self->plan->models[model];
    const p2pi_study_site site = p2pi_site_of_model(self->site, model);
    const p2pi_design *d = &site.designs[model];
    const double *own = self->shares[model] + 1 + d->terms, *all = sums + 1 + d->terms;
    double own_weight = own[0], weight = all[0];
    size_t k = 1;

    if (d->family == P2PI_COX) {
        own_weight = 0;
        weight = self->fits[model].events;
        for (size_t j = 0; j < d->rows; j++)
            own_weight += d->y[j];
    }
    if (d->family == P2PI_LINEAR && m->outcome.transform == P2PI_AS_IT_IS)
        compare_squares(self, m->outcome.column, (weighted_sum){ self->shares[model][0], own_weight },
                        (weighted_sum){ sums[0], weight });
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++) {
        const p2pi_variable v = term->of[0];
        const bool is_number = term->count == 1 && self->plan->columns[v.column].kind == P2PI_DECLARED_NUMBER;
        const size_t entry = p2pi_triangle(k) + (v.transform == P2PI_LOGARITHM ? 0 : k);

        if (is_number) {
            const weighted_sum here = { own[entry], own_weight }, everywhere = { all[entry], weight };

            if (v.transform != P2PI_LOGARITHM)
                compare_squares(self, v.column, here, everywhere);
            else
                assess_ratio(self, v.column, exp(here.sum / here.weight - mean_of_others(here, everywhere)));
        }
        k += p2pi_term_width(&site, term);
    }
}
