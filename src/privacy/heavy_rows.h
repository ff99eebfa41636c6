/*
 * Weights, trials and offsets can make a sum over all rows nearly equal to one of its terms. The effective number of
 * rows measures this: (sum of w)^2 / (sum of w^2), where w is the factor of a row in the first Hessian.
 *
 * Source: Kish, "Survey Sampling", 1965.
 */
#ifndef P2PI_HEAVY_ROWS_H
#define P2PI_HEAVY_ROWS_H

#include "data/rare_levels.h"
#include "problem/problems.h"

/**
 * Find a column that leaves fewer effective rows for training than the limit. out->s is "" if there is none.
 * This reads the file once more, if the table has such columns.
 *
 * @return P2P_OK; the errors of a pass over the file.
 */
p2p_status p2pi_heavy_rows_find(p2pi_title *out, p2pi_scan *scan, p2pi_link_function link, p2pi_level_limit limit);

#endif
