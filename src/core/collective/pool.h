/*
 * Compressors and scratch memory that the engines of one thread share. A process that simulates thousands of nodes
 * has one pool. The pool owns all compressors that it returns. Its scratch memory is one set of slots
 * (core/base/arena.h).
 */
#ifndef P2PI_POOL_H
#define P2PI_POOL_H

#include "core/compress/layered_spec.h"

typedef struct p2pi_pool p2pi_pool;

p2p_status p2pi_pool_new(p2pi_pool **out);
void p2pi_pool_destroy(p2pi_pool **self);

/** Get the shared compressor of a spec. */
p2p_status p2pi_pool_compressor(p2pi_pool *self, const char *spec, p2pi_layers layers, const p2p_vector_shape *shape,
                                p2p_compressor **out);
/** Returns number i of the compressors that encode messages, which are the claimed and the private ones, or NULL. */
const p2p_compressor *p2pi_pool_at(const p2pi_pool *self, size_t i);
/** Before encoding with a shared compressor: if it keeps state, replace it by one that only the caller uses. */
p2p_status p2pi_pool_claim(p2pi_pool *self, p2p_compressor **compressor);
/** Open a new compressor that only the caller uses. */
p2p_status p2pi_pool_private(p2pi_pool *self, const char *spec, const p2p_vector_shape *shape, p2p_compressor **out);
/** As p2pi_pool_private, with the spec, shape and layers of another compressor. */
p2p_status p2pi_pool_second(p2pi_pool *self, p2p_compressor *first, p2p_compressor **out);
/** Measure E||C(v) - v||^2 / E||v||^2 of a compressor of the pool, for normally distributed v. */
p2p_status p2pi_pool_compressor_error(p2pi_pool *self, const p2p_compressor *compressor, double *error);

/** The slot of the caller has at least the reserved bytes. A reservation may move it. */
p2p_status p2pi_pool_reserve(p2pi_pool *self, size_t bytes);
void *p2pi_pool_scratch(p2pi_pool *self);

#endif
