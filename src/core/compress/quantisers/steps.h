/* Exposes the quantisation steps of the `steps` compressor to code that needs their error bounds. */
#ifndef P2PI_STEPS_H
#define P2PI_STEPS_H

#include "core/compress/compressor_table.h"

typedef struct {
    double beta;
    int64_t blocks, vt;
} p2pi_steps_param;

/** With the weights L: E||C(v) - v||^2 in the norm of L is at most weighted ||v||^2, and without it omega ||v||^2. */
typedef struct {
    double weighted, omega;
} p2pi_steps_error;

/** Where block b of d entries begins. */
static inline size_t
p2pi_steps_block(const p2pi_steps_param *o, size_t d, size_t b)
{
    return b * d / (size_t)o->blocks;
}

/**
 * h = the best steps for d weights above 0 (NULL: all 1), relative to the norm of an entry's block. h may be NULL.
 */
p2pi_steps_error p2pi_steps_of(const p2pi_steps_param *o, size_t d, const double *weights, double *h);

#endif
