/*
 * The portable parts of a checkpoint, from which another release continues the run: the model, the round, the
 * application's data, a coupled problem's own variables, the step length of SGD, and the totals. No release reads
 * the other state of another's method. As in a hand-over, the method starts anew from the model instead, which it gets as the initial point that the
 * root of the tree sends to all nodes. doc/FORMATS.md describes the parts.
 */
#ifndef P2PI_PORTABLE_STATE_H
#define P2PI_PORTABLE_STATE_H

#include "core/node/protocol/components.h"

#define P2PI_KEPT_PART "kept data"
#define P2PI_MISSED_PART "missed rounds"

/** Register the parts that only other releases read. A load skips them. */
void p2pi_portable_state_list(p2pi_machine *self, p2pi_checkpoints *list, bool is_load);

/** Get the model in this node's checkpoint of a round. P2P_EREFUSED says why the run cannot continue from it. */
p2p_status p2pi_portable_state_model(const p2pi_machine *self, uint32_t round, p2p_vec x);

/** Returns the number with which the node offers a checkpoint of another release in phase 0, or 0 without one. */
double p2pi_portable_state_offer(const p2pi_machine *self);
/** Returns the newest round that any node has offered, or 0. */
uint32_t p2pi_portable_state_agreed_round(const p2pi_machine *self);
/** Returns the lowest rank that has offered this round, or P2PI_CUT_OFF. */
uint32_t p2pi_portable_state_agreed_rank(const p2pi_machine *self);
/** Returns true if a swarm that resumes from this round starts its method anew. */
bool p2pi_portable_state_applies(const p2pi_machine *self, uint32_t round);

/** Give a coupled problem its own variables from the newest checkpoint of another release, if there is one. */
p2p_status p2pi_portable_state_load_own(p2pi_machine *self);
/** Continue in this round with an engine that has just been built at the model. */
p2p_status p2pi_portable_state_load(p2pi_machine *self, uint32_t round);

#endif
