/* Kernels that fill a matrix with one value for each pair of rows. */
#ifndef P2PI_PAIRED_COLUMNS_H
#define P2PI_PAIRED_COLUMNS_H

#include "core/aggregate/columns.h"

/** pair[i * count + j] = ||v_i - v_j||^2, from differences: products would cancel. block: rows x P2PI_STRIDE. */
void p2pi_paired_distances(const p2pi_rule_input *rows, double *block, double *pair);

/**
 * pair[i * count + j] = (v_i - z)'(v_j - z), z the coordinate-wise median of the rows. A distant outlier hardly moves
 * z, so what these products say about the honest rows does not cancel. block: twice rows x P2PI_STRIDE.
 */
void p2pi_paired_products(const p2pi_rule_input *rows, double *block, double *pair);

/**
 * Whether pairs of either kind show that every row is sound: they are all as small as half the largest magnitude
 * allows. For at least two rows.
 */
bool p2pi_paired_are_sound(const p2pi_rule_input *rows, const double *pair);

#endif
