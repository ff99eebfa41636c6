/* Compressors for a vector that has layers. */
#ifndef P2PI_LAYERED_SPEC_H
#define P2PI_LAYERED_SPEC_H

#include "core/base/arena.h"

#include <p2popt/compressor.h>
#include <p2popt/problem.h>

/** Maximum number of layers. */
enum { P2PI_LAYERS_MAX = 4095 };

/** Consecutive layers that cover a vector. count 0: the layers are unknown. */
typedef struct {
    const p2p_layer *at;
    size_t count;
} p2pi_layers;

/** As p2p_compressor_new. The compressor `layers` uses these layers unless it has `sizes`. They are copied. */
p2p_status p2pi_compressor_layered(p2p_compressor **out, const char *spec, const p2p_vector_shape *shape,
                                   p2pi_layers layers);

/** Returns the layers of a compressor, which owns them. It has none if its spec does not use them. */
p2pi_layers p2pi_layers_of(const p2p_compressor *self);

/**
 * As p2pi_arena_share, for a compressor that only encodes and decodes. Its layers then share their scratch arrays.
 */
bool p2pi_compressor_share(p2p_compressor *self, p2pi_slots *scratch);

#endif
