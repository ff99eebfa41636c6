/*
 * Decides how long the dual vector of a failed edge is retained. Resetting it immediately would move the method's
 * fixed point at every short fault, so both ends keep it (core/collective/held_duals.h). Keeping it indefinitely
 * would prevent the remaining nodes from reaching the optimum of their own data, so it is eventually released, that
 * is, set to 0. This module also decides how long a node without neighbours waits. PROTOCOL.md: "Failure and rejoin".
 */
#ifndef P2PI_DUAL_RETENTION_H
#define P2PI_DUAL_RETENTION_H

#include "core/node/protocol/components.h"

/** Tell the engine that the node is joining in the current round with an iterate but no dual vectors. */
void p2pi_dual_retention_join(p2pi_machine *self);
/**
 * Before each round, release the dual vectors of edges that have been down too long or cannot return. With stochastic
 * gradients, their effect decays in the meantime.
 */
void p2pi_dual_retention_round(p2pi_machine *self);
/** Release the dual vectors of a failed edge now, because the neighbour will not return with its state. */
void p2pi_dual_retention_end(p2pi_machine *self, size_t i);
/** Returns how many seconds a node without neighbours waits, based on how long the others would wait for it. */
double p2pi_dual_retention_seconds(const p2pi_machine *self);

#endif
