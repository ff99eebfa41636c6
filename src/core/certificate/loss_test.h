/*
 * The fallback certificate for statistics without Hessians. It is the ratio of the loss of x to that of a constant
 * prediction, maximised over all ways of removing up to f of the covered sites. A ratio below 1 shows that the model
 * beats the constant on the honest sites, and then also bounds the error of set_error.h, because losses are
 * non-negative. A user-defined problem is compared with x_0 instead, and its ratio is 1 + (F - F_0) / |F_0|.
 *
 * All subsets are compared with the same constant, derived from the labels of all covered sites. A subset's own best
 * constant could be unbeatable, because with data sharded by label it may contain only one class. An attacker could
 * make the shared constant trivially bad by forging label statistics, such as 1e12 rows with the label 1e9, so the
 * model must also beat the constants obtained by clamping these statistics to the honest range.
 */
#ifndef P2PI_LOSS_TEST_H
#define P2PI_LOSS_TEST_H

#include "core/certificate/site_stats.h"

#include <p2popt/status.h>

/**
 * Compute the ratio, greedily omitting the sites with the worst losses until it meets the tolerance. Fails with
 * P2P_ENOMEM.
 *
 * @param spare maximum number of sites to omit.
 * @param is_covered on entry, the sites that have statistics; on return, those that the result covers.
 */
p2p_status p2pi_loss_test(const p2pi_all_stats *all, size_t spare, double *error_bound, bool *is_covered);

#endif
