/*
 * Aggregators that score each vector by the distances to its nearest neighbours. Krum returns the best vector and
 * Multi-Krum the mean of the q best. Bulyan selects vectors by applying Krum repeatedly, and trims them around their
 * median. The BRIDGE variants apply the same aggregators to the vectors of a node and its neighbours.
 *
 * Cost: O(m^2 d) for the distances; Bulyan another O(m^3 log m).
 */
#include "core/aggregate/paired_columns.h"
#include "core/aggregate/shares.h"
#include "core/aggregate/sorted_columns.h"
#include "core/base/numeric/ordering.h"

/*
 * Krum's score of row i among the rows listed in `left`: the sum of its squared distances to the nearest
 * max(1, count - f - 2) other rows. `near` is scratch space for one number per row.
 */
static double
score(const p2pi_rule_input *rows, const double *pair, size_t count, const size_t *left, size_t i, double *near)
{
    size_t others = 0, take = count > rows->attackers + 3 ? count - rows->attackers - 2 : 1;
    double sum = 0;

    for (size_t j = 0; j < count; j++)
        if (left[j] != i)
            near[others++] = pair[i * rows->count + left[j]];
    p2pi_sort(others, near);
    for (size_t j = 0; j < take && j < others; j++)
        sum += near[j];
    return sum;
}

static void
list_all(size_t count, size_t *index)
{
    for (size_t i = 0; i < count; i++)
        index[i] = i;
}

/* The mean of the take vectors of least score, summed in the order of the rows. */
static void
mean_of_best(const p2pi_rule_input *rows, size_t take, p2pi_scratch *s, p2p_vec z)
{
    double *near = s->coefficient; /* free until the scores are known */

    list_all(rows->count, s->index);
    for (size_t i = 0; i < rows->count; i++)
        s->number[i] = score(rows, s->pair, rows->count, s->index, i, near);
    p2pi_order(rows->count, s->number, s->index);
    for (size_t i = 0; i < rows->count; i++)
        s->coefficient[s->index[i]] = i < take ? 1.0 / (double)take : 0;
    p2pi_shares_blend(rows, s->coefficient, s, z);
}

static void
krum_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    mean_of_best(rows, 1, scratch, z);
}

typedef struct {
    int64_t f, q;
} multi_krum_param;

static const p2p_option multi_krum_options[] = { P2PI_OPTION_F("1", multi_krum_param),
                                                 { "q", P2P_OPT_INT, "auto", "1", "1000000",
                                                   "number of vectors to average; auto: all but f",
                                                   offsetof(multi_krum_param, q) },
                                                 { .key = NULL } };

static void
multi_krum_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    const multi_krum_param *p = rows->param;
    size_t take = p->q == P2P_AUTO_INT ? rows->count - rows->attackers : (size_t)p->q;

    mean_of_best(rows, take < rows->count ? take : rows->count, scratch, z);
}

/* Take the row of least score out of the first *count of left, keeping the order of the rest. */
static size_t
take_best(const p2pi_rule_input *rows, const double *pair, size_t *count, size_t *left, double *near)
{
    size_t best = 0, row;
    double least = 0;

    for (size_t k = 0; k < *count; k++) {
        double value = score(rows, pair, *count, left, left[k], near);

        if (k == 0 || value < least) {
            least = value;
            best = k;
        }
    }
    row = left[best];
    for (--*count; best < *count; best++)
        left[best] = left[best + 1];
    return row;
}

/*
 * Select n - 2 f vectors by repeated Krum, and average the n - 4 f values nearest to their median in each coordinate.
 */
static void
bulyan_apply(const p2pi_rule_input *rows, p2pi_scratch *s, p2p_vec z)
{
    size_t count = rows->count, picked = rows->count - 2 * rows->attackers;
    p2pi_rule_input chosen = *rows;

    list_all(rows->count, s->index);
    for (size_t i = 0; i < rows->count; i++)
        s->coefficient[i] = 0;
    for (size_t i = 0; i < picked; i++)
        s->coefficient[take_best(rows, s->pair, &count, s->index, s->number)] = 1;
    chosen.row = s->row;
    chosen.count = 0;
    for (size_t i = 0; i < rows->count; i++)
        if (s->coefficient[i] == 1)
            chosen.row[chosen.count++] = rows->row[i];
    p2pi_shares_near_median(&chosen, 2 * rows->attackers, s);
    for (size_t i = rows->count, k = chosen.count; i-- > 0;)
        s->share[i] = s->coefficient[i] == 1 ? s->share[--k] : (p2p_share){ .rejected = 1 };
    p2pi_sorted_near_median(&chosen, 2 * rows->attackers, s->block, z);
}

/* All variants of an aggregator have the same requirements. */
#define KRUM_NEEDS .vectors_per_attacker = 2, .least = 3, .breakdown = "(m-3)/2m", .pairs = p2pi_paired_distances
#define BULYAN_NEEDS .vectors_per_attacker = 4, .least = 3, .breakdown = "1/4", .pairs = p2pi_paired_distances

#define KRUM_SOURCE "Blanchard, El Mhamdi, Guerraoui, Stainer, NeurIPS 2017, arXiv:1703.02757"
#define BULYAN_SOURCE "El Mhamdi, Guerraoui, Rouault, ICML 2018, arXiv:1802.07927"
#define BRIDGE_SOURCE "Fang, Yang, Bajwa, IEEE TSIPN 2022, arXiv:1908.08098"

const p2pi_aggregator_vt p2pi_aggregator_krum = {
    .entry = { .name = "krum",
               .help = "the vector that is closest to its nearest neighbours",
               .source = KRUM_SOURCE,
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    KRUM_NEEDS,
    .apply = krum_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_multi_krum = {
    .entry = { .name = "multi-krum",
               .help = "mean of the q vectors with the best Krum scores",
               .source = KRUM_SOURCE,
               .options = multi_krum_options,
               .param_size = sizeof(multi_krum_param) },
    KRUM_NEEDS,
    .apply = multi_krum_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_bulyan = {
    .entry = { .name = "bulyan",
               .help = "selects m - 2f vectors with Krum, then averages each coordinate around its median",
               .source = BULYAN_SOURCE,
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    BULYAN_NEEDS,
    .apply = bulyan_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_bridge_k = {
    .entry = { .name = "bridge-k",
               .help = "Krum over the node and its neighbours",
               .source = BRIDGE_SOURCE,
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_OWN,
    KRUM_NEEDS,
    .apply = krum_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_bridge_b = {
    .entry = { .name = "bridge-b",
               .help = "Bulyan over the node and its neighbours",
               .source = BRIDGE_SOURCE,
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_OWN,
    BULYAN_NEEDS,
    .apply = bulyan_apply,
};
