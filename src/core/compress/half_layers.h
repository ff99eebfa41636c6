/*
 * Layers that a program stores in 16 bits. identity and the sparsifiers send their entries in the same format, unless
 * the spec has option vt. Scales of quantisers and low-rank factors keep their format, because they need its range.
 */
#ifndef P2PI_HALF_LAYERS_H
#define P2PI_HALF_LAYERS_H

#include "core/compress/layered_spec.h"

/**
 * Add option vt to a spec, if all layers have the same 16-bit format. If the formats differ, identity becomes
 * layers(identity), and other specs stay. Errors are those of an invalid spec.
 */
p2p_status p2pi_narrow_spec(p2pi_layers layers, char *spec, size_t cap);

#endif
