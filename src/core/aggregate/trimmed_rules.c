/*
 * Coordinate-wise aggregators that sort the values and average the middle ones: the trimmed mean, the median, and
 * their BRIDGE variants, which never trim the node's own value. The median is the trimmed mean with maximal trimming.
 *
 * Cost: one pass over the vectors, with a sorting network of O(m log^2 m) comparisons per coordinate.
 */
#include "core/aggregate/shares.h"
#include "core/aggregate/sorted_columns.h"

const p2p_option p2pi_rule_attackers_options[] = { P2PI_OPTION_F("1", p2pi_rule_attackers), { .key = NULL } };

/* The rows before `first`, which is 0 or 1, are always kept. */
static void
trim(const p2pi_rule_input *rows, size_t first, size_t cut, p2pi_scratch *scratch, p2p_vec z)
{
    p2pi_shares_trimmed(rows, first, cut, scratch);
    p2pi_sorted_trimmed(rows, first, cut, first > 0, scratch->block, z);
}

static void
trimmed_mean_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    trim(rows, 0, rows->attackers, scratch, z);
}

static void
median_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    trim(rows, 0, (rows->count - 1) / 2, scratch, z);
}

static void
bridge_t_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    trim(rows, 1, rows->attackers, scratch, z);
}

static void
meamed_apply(const p2pi_rule_input *rows, p2pi_scratch *scratch, p2p_vec z)
{
    p2pi_shares_near_median(rows, rows->attackers, scratch);
    p2pi_sorted_near_median(rows, rows->attackers, scratch->block, z);
}

const p2pi_aggregator_vt p2pi_aggregator_trimmed_mean = {
    .entry = { .name = "trimmed-mean",
               .help = "coordinate-wise mean without the f smallest and the f largest values",
               .source = "Yin, Chen, Ramchandran, Bartlett, ICML 2018, arXiv:1803.01498",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_BLOCKS,
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2",
    .apply = trimmed_mean_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_median = {
    .entry = { .name = "median",
               .help = "coordinate-wise median",
               .source = "Yin, Chen, Ramchandran, Bartlett, ICML 2018, arXiv:1803.01498" },
    .traits = P2PI_RULE_BLOCKS,
    .least = 1,
    .breakdown = "1/2",
    .apply = median_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_meamed = {
    .entry = { .name = "meamed",
               .help = "coordinate-wise mean of all but the f values farthest from the median",
               .source = "Xie, Koyejo, Gupta 2018, arXiv:1802.10116",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_BLOCKS,
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2",
    .apply = meamed_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_bridge_t = {
    .entry = { .name = "bridge-t",
               .help = "trimmed mean that always keeps the local value",
               .source = "Fang, Yang, Bajwa, IEEE TSIPN 2022, arXiv:1908.08098",
               .options = p2pi_rule_attackers_options,
               .param_size = sizeof(p2pi_rule_attackers) },
    .traits = P2PI_RULE_BLOCKS | P2PI_RULE_OWN | P2PI_RULE_ANCHORED | P2PI_RULE_NEIGHBOURS,
    .vectors_per_attacker = 2,
    .least = 1,
    .breakdown = "1/2 of the neighbours",
    .apply = bridge_t_apply,
};

const p2pi_aggregator_vt p2pi_aggregator_bridge_m = {
    .entry = { .name = "bridge-m",
               .help = "coordinate-wise median of the node and its neighbours",
               .source = "Fang, Yang, Bajwa, IEEE TSIPN 2022, arXiv:1908.08098" },
    .traits = P2PI_RULE_BLOCKS | P2PI_RULE_OWN,
    .least = 1,
    .breakdown = "1/2",
    .apply = median_apply,
};
