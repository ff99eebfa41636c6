/*
 * Aggregators that search all subsets of m - f vectors and return the mean of the one with the smallest diameter
 * (MDA) or the smallest total variance (MVA). They are optimal in theory, but the number of subsets limits them to
 * small m.
 *
 * The search is branch and bound: subsets are built vector by vector in lexicographic order, and a partial subset is
 * pruned as soon as it is no better than the best so far, so ties go to the first. The variance of a subset is the
 * sum of its pairwise squared distances divided by its size, so both aggregators need only the distance matrix.
 *
 * Cost: O(m^2 d) for the distances, then at most binomial(m, f) subsets at O(m^2) each.
 */
#include "core/aggregate/paired_columns.h"
#include "core/aggregate/shares.h"

#include <math.h>
#include <string.h>

enum { CHOICES_MAX = 400000 };

/* Returns the measure of a subset after adding one row to those already taken. */
typedef double grow(const double *to_row, size_t taken, const size_t *choice, double measure);

static double
grow_diameter(const double *to_row, size_t taken, const size_t *choice, double measure)
{
    for (size_t k = 0; k < taken; k++)
        measure = fmax(measure, to_row[choice[k]]);
    return measure;
}

static double
grow_variance(const double *to_row, size_t taken, const size_t *choice, double measure)
{
    for (size_t k = 0; k < taken; k++)
        measure += to_row[choice[k]];
    return measure;
}

typedef struct {
    grow *grow;
    const double *pair;
    size_t rows, size;
    size_t *choice;
    double *best; /* 1 for the rows of the best subset so far */
    double least;
} subset_search;

static void
record_best_subset(subset_search *s, double measure)
{
    s->least = measure;
    memset(s->best, 0, s->rows * sizeof *s->best);
    for (size_t k = 0; k < s->size; k++)
        s->best[s->choice[k]] = 1;
}

/*
 * Tries every completion of the `taken` vectors chosen so far with vectors from `next` onwards. `measure` is the
 * objective of the partial subset.
 */
static void
extend_subset(subset_search *s, size_t taken, size_t next, double measure)
{
    if (taken == s->size) {
        record_best_subset(s, measure);
        return;
    }
    for (size_t i = next; i + s->size - taken <= s->rows; i++) {
        double grown = s->grow(s->pair + i * s->rows, taken, s->choice, measure);

        if (grown < s->least) {
            s->choice[taken] = i;
            extend_subset(s, taken + 1, i + 1, grown);
        }
    }
}

/* Averages the subset that minimises the objective `grow`, or the first m - f vectors if no objective is finite. */
static void
mean_of_tightest(grow *grow, const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    subset_search s = { .grow = grow,
                        .pair = scratch->pair,
                        .rows = rows->count,
                        .size = rows->count - rows->attackers,
                        .choice = scratch->index,
                        .best = scratch->coefficient };

    for (size_t k = 0; k < s.size; k++)
        s.choice[k] = k;
    record_best_subset(&s, INFINITY);
    extend_subset(&s, 0, 0, 0);
    for (size_t i = 0; i < rows->count; i++)
        s.best[i] /= (double)s.size;
    p2pi_shares_blend(rows, s.best, scratch, z);
}

static void
mda_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    mean_of_tightest(grow_diameter, rows, scratch, z);
}

static void
mva_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    mean_of_tightest(grow_variance, rows, scratch, z);
}

/* Whether the number of subsets, binomial(rows, attackers), is within the limit. If not, sets the error message. */
static bool
few_choices(size_t rows, size_t attackers)
{
    double choices = 1;

    for (size_t k = 1; k <= attackers; k++)
        choices = choices * (double)(rows - attackers + k) / (double)k;
    if (choices <= CHOICES_MAX)
        return true;
    p2p_fail(P2P_EINVAL, "f=%zu of %zu vectors requires searching %.3g subsets: expected at most %d", attackers, rows,
             choices, CHOICES_MAX);
    return false;
}

const p2pi_aggregator_vt p2pi_aggregator_mda = {
    .entry = { .name = "mda",
               .help = "mean of the m - f vectors with the smallest diameter",
               .source = "Allouah et al., AISTATS 2023, arXiv:2302.01772",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2",
    .check = few_choices,
    .pairs = p2pi_paired_distances,
    .apply = mda_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_mva = {
    .entry = { .name = "mva",
               .help = "mean of the m - f vectors with the smallest total variance",
               .source = "Allouah et al., AISTATS 2023, arXiv:2302.01772",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2",
    .check = few_choices,
    .pairs = p2pi_paired_distances,
    .apply = mva_apply,
};
