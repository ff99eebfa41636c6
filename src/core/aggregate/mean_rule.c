/*
 * The weighted mean x + sum_j w_j (v_j - x) of plain gossip, which a single Byzantine node can move arbitrarily far.
 * A parameter server without a vector of its own takes the weighted mean of the vectors it received.
 *
 * Cost: one pass over the vectors.
 */
#include "core/aggregate/shares.h"

static void
mean_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    double total = 0;

    if (rows->own) {
        p2pi_shares_pull(rows, rows->weight, scratch, z);
        return;
    }
    for (size_t j = 0; j < rows->count; j++)
        total += rows->weight[j];
    for (size_t j = 0; j < rows->count; j++)
        scratch->coefficient[j] = rows->weight[j] / total;
    p2pi_shares_blend(rows, scratch->coefficient, scratch, z);
}

const p2pi_aggregator_vt p2pi_aggregator_mean = {
    .entry = { .name = "mean",
               .help = "weighted mean, which tolerates no Byzantine node",
               .source = "Xiao, Boyd, Systems & Control Letters 53, 2004" },
    .traits = P2PI_RULE_WEIGHTED | P2PI_RULE_TRUSTS,
    .least = 1,
    .breakdown = "0",
    .apply = mean_apply,
};
