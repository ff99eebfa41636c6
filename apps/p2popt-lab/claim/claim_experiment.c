#include "claim/claim_experiment.h"

#include <math.h>

static p2p_status
missing(const claim *c, unsigned line, size_t of_case, size_t measure)
{
    return p2p_fail(P2P_EINVAL, "%s:%u: the output of case %s has no number for measure %s", c->path, line,
                    c->cases[of_case].label, c->measures[measure].label);
}

/* The lowest score wins. */
static double
score(const claim *c, const claim_trial *trial)
{
    return trial->diverged ? INFINITY : c->best_sign * trial->values[c->best];
}

/* Replace the first trial of a case if another value of its grid is better. */
static p2p_status
try_variant(claim_experiment *self, size_t of_case, size_t variant, unsigned seed)
{
    const claim *c = self->claim;
    claim_trial other, *best = &self->trials[of_case][0];
    p2p_status st = claim_trial_run(&other, c, of_case, variant, seed);

    if (st == P2P_OK && isnan(score(c, best)))
        st = missing(c, c->cases[of_case].line, of_case, c->best);
    if (st == P2P_OK && score(c, &other) < score(c, best)) {
        claim_trial_clear(best);
        *best = other;
        self->variant[of_case] = variant;
    } else
        claim_trial_clear(&other);
    return st;
}

static p2p_status
run_case(claim_experiment *self, size_t of_case, size_t variants, unsigned first_seed)
{
    p2p_status st = claim_trial_run(&self->trials[of_case][0], self->claim, of_case, 0, first_seed);

    for (size_t v = 1; v < variants && st == P2P_OK; v++)
        st = try_variant(self, of_case, v, first_seed);
    for (unsigned s = 1; s < self->seeds && st == P2P_OK; s++)
        st = claim_trial_run(&self->trials[of_case][s], self->claim, of_case, self->variant[of_case], first_seed + s);
    return st;
}

static void
add_seed(claim_experiment *self, size_t seed)
{
    const claim *c = self->claim;
    claim_values values = { 0 };

    for (size_t i = 0; i < c->case_count; i++)
        for (size_t m = 0; m < c->measure_count; m++) {
            const double v = self->trials[i][seed].values[m];

            values.of[i][m] = v;
            self->mean.of[i][m] += v / (double)self->seeds;
            self->low.of[i][m] = seed == 0 ? v : fmin(v, self->low.of[i][m]);
            self->high.of[i][m] = seed == 0 ? v : fmax(v, self->high.of[i][m]);
        }
    for (size_t f = 0; f < c->formula_count; f++)
        self->by_seed[f][seed] = claim_formula_check(&c->formulas[f], &values);
}

static p2p_status
check_formula(claim_experiment *self, size_t f)
{
    const claim_formula *formula = &self->claim->formulas[f];

    for (const claim_term *t = formula->terms; t < formula->terms + formula->count; t++)
        if (isnan(t->number) && isnan(self->mean.of[t->of_case][t->measure]))
            return missing(self->claim, formula->line, t->of_case, t->measure);
    self->checks[f] = claim_formula_check(formula, &self->mean);
    self->reproduced &= self->checks[f].holds;
    return P2P_OK;
}

p2p_status
claim_experiment_run(claim_experiment *out, const claim *c, unsigned first_seed, int short_form)
{
    p2p_status st = P2P_OK;

    *out = (claim_experiment){ .claim = c, .seeds = short_form ? 1 : CLAIM_SEEDS, .reproduced = 1 };
    for (size_t i = 0; i < c->case_count && st == P2P_OK; i++)
        st = run_case(out, i, short_form ? 1 : c->cases[i].variants, first_seed);
    for (size_t s = 0; s < out->seeds && st == P2P_OK; s++)
        add_seed(out, s);
    for (size_t f = 0; f < c->formula_count && st == P2P_OK; f++)
        st = check_formula(out, f);
    return st;
}

void
claim_experiment_clear(claim_experiment *self)
{
    for (size_t i = 0; i < CLAIM_ITEMS; i++)
        for (size_t s = 0; s < CLAIM_SEEDS; s++)
            claim_trial_clear(&self->trials[i][s]);
}
