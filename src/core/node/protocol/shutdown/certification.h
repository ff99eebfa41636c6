/*
 * A run with the key tolerate proves how good its model is (core/node/byzantine/final_stats.h). After its bye, the node
 * stays for the posts, as it does for absent neighbours (linger.h). It reports its result when they are over.
 * This file decides what a run can prove, gets the answers of the problem or of an own loop, and fills the verdict.
 */
#ifndef P2PI_CERTIFICATION_H
#define P2PI_CERTIFICATION_H

#include "core/node/protocol/components.h"

/** The program has not overwritten its x_0 yet: keep a copy. P2P_ENOMEM. */
p2p_status p2pi_certification_keep_start(p2pi_machine *self);
/** The plan is known: make the component for the posts, if the run can prove something. P2P_ENOMEM. */
p2p_status p2pi_certification_prepare(p2pi_machine *self);
/** The rounds begin. */
void p2pi_certification_start(p2pi_machine *self);
/** self->end has the reason. Returns true if the node must stay for the posts. */
bool p2pi_certification_begin(p2pi_machine *self);

/** Returns true if p2pi_certification_step has work. */
bool p2pi_certification_is_ready(const p2pi_machine *self);
/** Compute the own post, or ask an own loop for its next gradient at self->run.point. */
void p2pi_certification_step(p2pi_machine *self);
/** Returns the place for the loss of an own loop, if the awaited gradient needs one. */
double *p2pi_certification_wanted_value(p2pi_machine *self);

/** Returns true if the posts are over, and their figure covers this site. */
bool p2pi_certification_covers(const p2pi_machine *self, size_t rank);
/** Set the members of a verdict that the posts decide. Returns false if they decide no outcome. */
bool p2pi_certification_describe(const p2pi_machine *self, p2p_verdict *verdict);

#endif
