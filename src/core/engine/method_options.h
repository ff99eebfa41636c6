/* The options that the engine implements for every method: step size, clipping and proximal operator. */
#ifndef P2PI_METHOD_OPTIONS_H
#define P2PI_METHOD_OPTIONS_H

#include "core/engine/part.h"

/** Read the options before `start` of the method. */
p2p_status p2pi_options_start(p2pi_part *self);
/** Set the step size for a new round. `follows` means that the part has just completed the preceding round. */
void p2pi_options_round(p2pi_part *self, uint32_t round, bool follows);
void p2pi_options_clip(p2pi_part *self);

#endif
