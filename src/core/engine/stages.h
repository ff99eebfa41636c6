/*
 * Runs one stage of a method (gradient, send, receive) on one part. The engine calls these functions in order:
 *
 *     begin, point (for send), send, filter, point (for receive), close;  for each further hop: next_hop, filter,
 *     close
 */
#ifndef P2PI_STAGES_H
#define P2PI_STAGES_H

#include "core/engine/part.h"

typedef p2p_view p2pi_point_fn(void *instance, p2p_method_context *m);

/** `number` counts stages across all passes of the round. */
void p2pi_stage_begin(p2pi_part *self, size_t number);
/** Returns the point at which the callback wants a gradient, or P2P_NO_VECTOR. The callback may be NULL. */
p2p_view p2pi_stage_point(p2pi_part *self, p2pi_point_fn *point);
p2p_status p2pi_stage_send(p2pi_part *self);
p2p_status p2pi_stage_next_hop(p2pi_part *self);
p2p_status p2pi_stage_filter(p2pi_part *self);
/** Process the messages of this hop. The last hop also runs `receive`, and leaves self->hop == self->hops. */
p2p_status p2pi_stage_close(p2pi_part *self);

#endif
