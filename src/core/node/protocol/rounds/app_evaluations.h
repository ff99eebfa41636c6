/*
 * A node in an application-driven loop cannot evaluate its own objective. When a check needs a gradient, the node
 * therefore requests it between two rounds, like those of the method, and passes the result to the check instead.
 */
#ifndef P2PI_APP_EVALUATIONS_H
#define P2PI_APP_EVALUATIONS_H

#include "core/node/protocol/components.h"

/**
 * Pass the last gradient to its check, and request the next one, if any, at self->run.point. Disables the checks if
 * the gradients prove random. Returns the errors of the problem.
 */
p2p_status p2pi_app_evaluations_advance(p2pi_machine *self);
/** Returns true if the gradient being computed is for a check or a certificate, and must not reach the method. */
bool p2pi_app_evaluations_are_pending(const p2pi_machine *self);
/** Count one layer of that gradient as complete, or all of them for P2P_ALL_LAYERS. */
void p2pi_app_evaluations_count_layer(p2pi_machine *self, size_t layer);

#endif
