/*
 * The orthonormal discrete cosine transform (DCT-II), applied to each layer in chunks. A matrix is divided into
 * rectangular chunks, which are transformed along both axes. Each chunk dimension is the largest divisor of the
 * corresponding layer dimension that does not exceed `side`.
 *
 * The coefficients of a chunk are stored contiguously, and the chunks of a layer are in row-major order.
 */
#ifndef P2PI_CHUNKED_DCT_H
#define P2PI_CHUNKED_DCT_H

#include "core/method/method_steps.h"

/** The matrix of the transform of n entries, with one cosine in each row, and its transpose. */
typedef struct {
    size_t n;
    double *rows, *columns;
} p2pi_cosines;

typedef struct {
    size_t side;
    const p2p_layer *layer;
    size_t layers;
    p2pi_cosines *cosines; /* by n, for the sides that occur */
    size_t largest;        /* entries of the largest chunk */
    double *chunk, *half;  /* scratch */
} p2pi_dct;

/** Prepare the transform for the layers of m->problem. P2P_ENOMEM. */
p2p_status p2pi_dct_start(p2pi_dct *self, p2p_method_context *m, size_t side);
/** Returns the entries of each chunk of a layer. */
size_t p2pi_dct_chunk_size(const p2pi_dct *self, const p2p_layer *layer);
/** The vectors must not overlap. */
void p2pi_dct_forward(const p2pi_dct *self, p2p_vec x, p2p_vec coefficients);
void p2pi_dct_inverse(const p2pi_dct *self, p2p_vec coefficients, p2p_vec x);

#endif
