/* Decides whether a hop's messages can be split at layer boundaries. */
#ifndef P2PI_LAYERED_HOP_H
#define P2PI_LAYERED_HOP_H

#include "core/collective/hop.h"

/** Returns true if the hop has compressors, and all of them treat each layer independently. */
bool p2pi_hop_is_layered(const p2pi_hop *self);

#endif
