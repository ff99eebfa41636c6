/*
 * Pre-aggregators that average the inputs before robust aggregation. Nearest-neighbour mixing replaces each vector by
 * the mean of its m - f nearest vectors, which makes the robustness of the following aggregator order-optimal.
 * Bucketing averages random groups, identical at every node, to reduce the spread of the honest vectors.
 *
 * Cost: nearest-neighbour mixing O(m^2 d), bucketing O(m d).
 */
#include "core/aggregate/paired_columns.h"
#include "core/base/numeric/ordering.h"

#include <p2popt/random.h>
#include <string.h>

static const p2p_option nnm_options[] = { P2PI_OPTION_F("auto", p2pi_rule_attackers), { .key = NULL } };

/* Row i of the mixing matrix averages the m - f vectors nearest to vector i. */
static void
nnm_mix(const p2pi_rule_input *rows, p2pi_scratch *s, double *matrix, double *weight)
{
    size_t n = rows->count, kept = n - rows->attackers;

    memset(matrix, 0, n * n * sizeof *matrix);
    memcpy(weight, rows->weight, n * sizeof *weight);
    for (size_t i = 0; i < n; i++) {
        p2pi_order(n, s->pair + i * n, s->index);
        for (size_t k = 0; k < kept; k++)
            matrix[i * n + s->index[k]] = 1 / (double)kept;
    }
}

typedef struct {
    int64_t size;
} bucketing_param;

static const p2p_option bucketing_options[] = { { "size", P2P_OPT_INT, "2", "1", "1000000",
                                                  "number of vectors per group", offsetof(bucketing_param, size) },
                                                { .key = NULL } };

static size_t
bucketing_outputs(const void *param, size_t rows)
{
    size_t size = (size_t)((const bucketing_param *)param)->size;

    return rows / size + (rows % size != 0);
}

/*
 * Row i of the mixing matrix averages bucket i of a shared random permutation, whose weight is that of its members.
 */
static void
bucketing_mix(const p2pi_rule_input *rows, p2pi_scratch *s, double *matrix, double *weight)
{
    size_t n = rows->count, size = (size_t)((const bucketing_param *)rows->param)->size,
           buckets = bucketing_outputs(rows->param, n);
    p2p_random random = p2p_random_open(rows->seed, 0, rows->round, P2P_STREAM_SHARED);

    p2p_random_permutation(&random, n, s->index);
    memset(matrix, 0, buckets * n * sizeof *matrix);
    for (size_t i = 0; i < buckets; i++) {
        size_t first = i * size, in_bucket = n - first < size ? n - first : size;

        weight[i] = 0;
        for (size_t k = first; k < first + in_bucket; k++) {
            matrix[i * n + s->index[k]] = 1 / (double)in_bucket;
            weight[i] += rows->weight[s->index[k]];
        }
    }
}

const p2pi_aggregator_vt p2pi_aggregator_nnm = {
    .entry = { .name = "nnm",
               .help = "pre-aggregator: each vector becomes the mean of its m - f nearest vectors",
               .source = "Allouah et al., AISTATS 2023, arXiv:2302.01772",
               .options = nnm_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2",
    .pairs = p2pi_paired_distances,
    .mix = nnm_mix,
};

const p2pi_aggregator_vt p2pi_aggregator_bucketing = {
    .entry = { .name = "bucketing",
               .help = "pre-aggregator: means of random groups of vectors",
               .source = "Karimireddy, He, Jaggi, ICLR 2022, arXiv:2006.09365",
               .options = bucketing_options,
               .param_size = sizeof(bucketing_param) },
    .traits = P2PI_RULE_MIXES_OWN,
    .least = 1,
    .breakdown = "0",
    .mix = bucketing_mix,
    .outputs = bucketing_outputs,
};
