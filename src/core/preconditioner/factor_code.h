/*
 * Quantisation and entropy coding of the preconditioner's Cholesky factor R (core/preconditioner/precond.h).
 *
 * The root of a check rounds R once, before it publishes the preconditioner. Encoding is lossless from then on, so
 * all nodes hold the same bits, by whichever route the preconditioner reaches them.
 *
 * In all functions, `factor` is the upper triangle of R, row by row, and dim is between 1 and P2PI_MATRIX_DIM_MAX.
 *
 * The matrix in PRECOND is the upper triangular factor R of the preconditioner R'R. The root evaluates the stopping
 * criterion with the unrounded factor. It then rounds column k to multiples of 2^(e - 10), where e = floor(log2
 * R_kk), and publishes the result, so all nodes, including the root, work with the same rounded factor. The message
 * ends with the columns of R, each from the first row to the diagonal, in the range code of p2p_grid_encode. If this
 * code would be inexact or would save nothing, the message ends with the rows of R as doubles instead. The receiver
 * tells the two forms apart by their length, after undoing any delta coding. It rejects a factor with missing or
 * surplus bytes, a non-finite entry, or a diagonal entry that is not positive. The Hessians in GRADIENTS are sent as
 * floats.
 */
#ifndef P2PI_FACTOR_CODE_H
#define P2PI_FACTOR_CODE_H

#include <stddef.h>
#include <stdint.h>

/** A column is rounded to about 2^-P2PI_FACTOR_BITS of its diagonal entry. Chosen empirically. */
enum { P2PI_FACTOR_BITS = 10 };

/** Round R so that it can be encoded. A singular or non-finite factor becomes non-finite. Cost: O(dim^3). */
void p2pi_factor_round(size_t dim, double *factor);
/**
 * Returns the length of the code, or 0 if it would exceed `capacity` bytes or would not reproduce R exactly, or if
 * memory runs out.
 */
size_t p2pi_factor_encode(size_t dim, const double *factor, uint8_t *code, size_t capacity);
/**
 * Returns false unless the code takes exactly len bytes and describes a finite factor with a positive diagonal.
 * `factor` may have any alignment. `column` is scratch of dim entries.
 */
bool p2pi_factor_decode(size_t dim, const uint8_t *code, size_t len, void *factor, double *column);

#endif
