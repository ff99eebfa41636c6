/* Measures a compressor's running time and message size on this machine, as input for the step model. */
#ifndef PLAN_COSTS_H
#define PLAN_COSTS_H

#include "plan/step_model.h"

#include <p2popt/internal/all.h>

/** A vector of normal numbers, on which all compressors are measured. */
typedef struct {
    p2p_vec x;
    void *decoded;
    size_t nodes;
    bool parts, timed;
} costs_bench;

/**
 * Draw the vector. Call costs_close afterwards, also after P2P_ENOMEM.
 *
 * @param parts fit the costs by least squares to six sizes up to that of the shape, instead of measuring only that
 *         size.
 * @param timed if false, only bytes are counted, and all times are 0.
 */
p2p_status costs_open(costs_bench *out, const p2p_vector_shape *shape, bool parts, bool timed);
void costs_close(costs_bench *self);

/**
 * Time encoding and decoding, and count bytes.
 *
 * @param out    gets the name, which is borrowed from spec, and the costs. The pattern is not set.
 * @param traits gets the traits of the compressor.
 * @param worst  gets the size whose time is farthest from the line if R^2 < 0.98, and otherwise 0.
 */
p2p_status costs_measure(step_compressor *out, unsigned *traits, const costs_bench *bench, const char *spec,
                         size_t *worst);

#endif
