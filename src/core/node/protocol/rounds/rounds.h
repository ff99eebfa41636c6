/*
 * The main loop of a node. The engine knows nothing about the network and only returns tasks (compute a gradient,
 * send, listen), which this module carries out without blocking. A round consists of hops, each one exchange of
 * messages with the neighbours. p2pi_machine_step closes a completed hop and works until it has to wait again.
 * PROTOCOL.md: "Rounds".
 *
 *   begin_round   tests for the end of the run, restores edges, and lets a straggler skip rounds
 *   compute       runs the engine: send_vector, then listen_to_all
 *   close_hop     mixes the received vectors and advances the convergence check; compute follows again
 *   close_round   reports, votes on termination, sets the pace and writes a checkpoint
 */
#ifndef P2PI_ROUNDS_H
#define P2PI_ROUNDS_H

#include "core/node/protocol/components.h"

/** Give the engine the buffers for the vectors of its next hop. */
void p2pi_rounds_provide_buffers(p2pi_machine *self);

#endif
