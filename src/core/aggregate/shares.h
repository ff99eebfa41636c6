/*
 * An aggregator calls one of these functions to report how much each row contributed to its result (the row's share).
 * They write to scratch->share, which is zeroed before the aggregator runs. The shares need not sum to 1.
 */
#ifndef P2PI_SHARES_H
#define P2PI_SHARES_H

#include "core/aggregate/rule.h"

/** z = sum_j c_j v_j, as p2pi_columns_blend. A row with a weight and the coefficient 0 is rejected. */
void p2pi_shares_blend(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch, p2p_vec z);

/** z = v_0 + sum_{j >= 1} c_j (v_j - v_0), as p2pi_columns_pull. */
void p2pi_shares_pull(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch, p2p_vec z);

/** Only report these c_j. Row 0 gets the rest. */
void p2pi_shares_of_pull(const p2pi_rule_input *rows, const double *c, p2pi_scratch *scratch);

/** Report that row j was shortened by this factor, from 0 to 1. Returns the factor. */
double p2pi_shares_clip(p2pi_scratch *scratch, size_t j, double factor);

/*
 * For p2pi_sorted_trimmed and p2pi_sorted_near_median, and before them, because z may be a row. Both functions
 * examine a sample of the coordinates, and overwrite scratch->number and scratch->index.
 */
void p2pi_shares_trimmed(const p2pi_rule_input *rows, size_t first, size_t cut, p2pi_scratch *scratch);
void p2pi_shares_near_median(const p2pi_rule_input *rows, size_t cut, p2pi_scratch *scratch);

/**
 * Pass the shares of the outputs of a pre-aggregator back to its inputs.
 *
 * @param matrix outputs x inputs, as filled by its mix.
 * @param in     as its mix has left them: only `clipped` may be set.
 */
void p2pi_shares_unmix(const double *matrix, size_t outputs, const p2p_share *out, size_t inputs, p2p_share *in);

/**
 * Get the shares of the last apply that returned P2P_OK: count + 1 entries in the order of its weights, owned by
 * self. Coordinate-wise aggregators sample up to 16 coordinates, which change with p2p_aggregator_round.
 */
const p2p_share *p2pi_aggregator_shares(const p2p_aggregator *self);

/** The same for a pre-aggregator that only shortens. A shortened row keeps its share, because it still pulls. */
void p2pi_shares_keep(size_t count, const p2p_share *out, p2p_share *in);

#endif
