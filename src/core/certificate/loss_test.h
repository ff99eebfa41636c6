/*
 * The figure of a run whose posts have no Hessians: the loss of x divided by that of a constant prediction, on the covered
 * sites without any f of them. Below 1, the model beats the constant on the honest sites. The figure then also bounds the
 * error, because no model has a negative loss. A program compares with x_0, and its figure is 1 + (F - F_0) / |F_0|.
 *
 * All sets use one constant, from the labels of the covered sites. The own constant of a set could be unbeatable: with
 * shards by label, a set may have only one class. An attacker could spoil that one constant by false label sums, such as
 * 1e12 rows with the label 1e9. So the model must also beat it after these sums are limited to the range of honest ones.
 */
#ifndef P2PI_LOSS_TEST_H
#define P2PI_LOSS_TEST_H

#include "core/certificate/site_stats.h"

#include <p2popt/status.h>

/**
 * Omit the sites with the worst losses until the figure meets the limit. P2P_ENOMEM.
 *
 * @param spare      most sites to omit.
 * @param is_covered has the sites with a post at first.
 */
p2p_status p2pi_loss_test(const p2pi_all_stats *all, size_t spare, double *error_bound, bool *is_covered);

#endif
