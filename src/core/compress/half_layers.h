/*
 * Support for layers that the application stores in a 16-bit format. identity and the sparsifiers send their entries
 * in that format unless the spec sets the vt option. Quantiser scales and low-rank factors keep their usual format,
 * because they need its range.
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
