/*
 * Aggregators that discard the most distant vectors. GTS removes a total weight b from the neighbours farthest from
 * the local vector, and NNA removes the f farthest neighbours. IOS runs f iterations, each of which removes the
 * neighbour farthest from the mean of the remaining vectors.
 *
 * Cost: O(m d), twice; IOS O(f m d).
 */
#include "core/aggregate/attacker_weight.h"
#include "core/aggregate/columns.h"
#include "core/aggregate/shares.h"
#include "core/base/numeric/ordering.h"

#include <math.h>

static const p2p_option gts_options[] = { P2PI_OPTIONS_ATTACKER_WEIGHT(0), { .key = NULL } };

/*
 * The neighbour at the cut-off keeps part of its weight. A remainder of at most 1e-12 counts as a rounding error and
 * is dropped, because it could multiply an attacker's huge vector.
 */
static void
gts_apply(const p2pi_rule_input *rows, p2pi_scratch *s, p2p_vec z)
{
    double total = 0, before = 0, b = p2pi_attacker_weight_of(rows->param, rows);

    p2pi_columns_from_first(rows, s->coefficient, s->number);
    for (size_t j = 0; j < rows->count; j++)
        s->number[j] = sqrt(s->number[j]);
    s->number[0] = -1; /* the local vector sorts first */
    p2pi_order(rows->count, s->number, s->index);
    for (size_t k = 1; k < rows->count; k++)
        total += rows->weight[s->index[k]];
    for (size_t k = 1; k < rows->count; k++) {
        const size_t j = s->index[k];
        const double left = total - b - before;

        s->coefficient[j] = left > 1e-12 ? fmin(left, rows->weight[j]) : 0;
        before += rows->weight[j];
    }
    p2pi_shares_pull(rows, s->coefficient, s, z);
}

static void
nna_apply(const p2pi_rule_input *rows, p2pi_scratch *s, p2p_vec z)
{
    size_t kept = rows->count - rows->attackers;

    p2pi_columns_from_first(rows, s->coefficient, s->number);
    s->number[0] = -1; /* the local vector sorts first and is always kept */
    p2pi_order(rows->count, s->number, s->index);
    for (size_t k = 1; k < rows->count; k++)
        s->coefficient[s->index[k]] = k < kept ? 1 / (double)kept : 0;
    p2pi_shares_pull(rows, s->coefficient, s, z);
}

/* Set `coefficient` to the normalised weights of the rows marked in `left`. If all are 0, use the local vector. */
static void
weigh_rest(const p2pi_rule_input *rows, const size_t *left, double *coefficient)
{
    double total = 0;

    for (size_t j = 0; j < rows->count; j++)
        total += left[j] ? rows->weight[j] : 0;
    for (size_t j = 0; j < rows->count; j++)
        coefficient[j] = left[j] && total > 0 ? rows->weight[j] / total : 0;
    if (total == 0)
        coefficient[0] = 1;
}

static void
ios_apply(const p2pi_rule_input *rows, p2pi_scratch *s, p2p_vec z)
{
    size_t *left = s->index;

    for (size_t j = 0; j < rows->count; j++)
        left[j] = 1;
    weigh_rest(rows, left, s->coefficient);
    for (size_t gone = 0; gone < rows->attackers; gone++) {
        size_t farthest = 0;

        p2pi_columns_spread(rows, s->coefficient, s->number);
        s->number[0] = -1; /* never remove the local vector */
        for (size_t j = 1; j < rows->count; j++)
            if (left[j] && s->number[j] > s->number[farthest])
                farthest = j;
        left[farthest] = 0;
        weigh_rest(rows, left, s->coefficient);
    }
    p2pi_shares_blend(rows, s->coefficient, s, z);
}

const p2pi_aggregator_vt p2pi_aggregator_gts = {
    .entry = { .name = "gts",
               .help = "weighted mean after removing the farthest neighbours, up to a total weight of b",
               .source = "Gaucher, Dieuleveut, Hendrikx, ICML 2025, arXiv:2410.10418",
               .options = gts_options,
               .param_size = sizeof(p2pi_attacker_weight) },
    .traits = P2PI_RULE_OWN | P2PI_RULE_ANCHORED | P2PI_RULE_WEIGHTED,
    .least = 1,
    .breakdown = "1/2 of the neighbours' weight",
    .apply = gts_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_nna = {
    .entry = { .name = "nna",
               .help = "mean of the node and its neighbours, without the f farthest",
               .source = "Farhadkhani et al. (MoNNA), ICML 2023, arXiv:2209.10931",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_OWN | P2PI_RULE_ANCHORED | P2PI_RULE_NEIGHBOURS,
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2 of the neighbours",
    .apply = nna_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_ios = {
    .entry = { .name = "ios",
               .help = "weighted mean after removing the neighbour farthest from the mean, repeated f times",
               .source = "Wu, Chen, Ling (iterative outlier scissor), IEEE TSP 2023",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_OWN | P2PI_RULE_ANCHORED | P2PI_RULE_NEIGHBOURS | P2PI_RULE_WEIGHTED,
    .vectors_per_attacker = 1,
    .least = 1,
    .breakdown = "1/2 of the neighbours",
    .apply = ios_apply,
};
