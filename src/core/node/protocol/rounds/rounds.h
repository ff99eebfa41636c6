/*
 * The engine knows no network. It only returns tasks, and the machine must do them without blocking. PROTOCOL.md: "A
 * round".
 *
 * Does the tasks of the engine. A step closes the hop whose messages are complete, and works until it must wait.
 *
 *     begin_round    duties before a round, the end, returning edges, the rounds that patience leaves out
 *     compute        send_vector, then listen_to_all, which starts the patience
 *     close_hop      the engine mixes, the check advances, duties after a hop; then compute again
 *     close_round    reports, votes on the end, the pace, checkpoints
 */
#ifndef P2PI_ROUNDS_H
#define P2PI_ROUNDS_H

#include "core/node/protocol/components.h"

/** Give the engine the buffers for the vectors of its next hop. */
void p2pi_rounds_provide_buffers(p2pi_machine *self);

#endif
