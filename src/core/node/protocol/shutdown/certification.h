/*
 * Connects the node to the certification of a run with `max-byzantine` (core/node/byzantine/final_stats.h). After its
 * bye, the node stays online to exchange final statistics (P2PI_CERTIFYING), and only then reports its result. This
 * module decides whether the run can be certified, evaluates the local statistics, and fills in the verdict.
 */
#ifndef P2PI_CERTIFICATION_H
#define P2PI_CERTIFICATION_H

#include "core/node/protocol/components.h"

/**
 * Returns true if the sites of a robust run can fit the problem from their final statistics, as the refit after SGD
 * requires. It needs no plan, so that a provider can ask as soon as it has the problem.
 */
bool p2pi_certification_can_fit(const p2pi_node_state *node, const p2p_problem *problem);
/** Copy x_0 before an application-driven loop overwrites it. P2P_ENOMEM. */
p2p_status p2pi_certification_keep_start(p2pi_machine *self);
/** Once the plan is known, create self->final_stats if the run can be certified. P2P_ENOMEM, P2P_ENOTSUP. */
p2p_status p2pi_certification_prepare(p2pi_machine *self);
/** Call when the rounds begin, to record the swarm's initial point. */
void p2pi_certification_start(p2pi_machine *self);
/** Start the exchange, after self->end.reason is set. Returns true if the node must stay for it. */
bool p2pi_certification_begin(p2pi_machine *self);

/** Returns true if p2pi_certification_step has work. */
bool p2pi_certification_is_ready(const p2pi_machine *self);
/** Compute the local statistics, or request the next gradient at self->run.point from an application-driven loop. */
void p2pi_certification_step(p2pi_machine *self);
/**
 * Returns where the application should store its loss for the current request, or NULL if none is needed. If it
 * stores nothing, a certificate that relies on losses is abandoned.
 */
double *p2pi_certification_wanted_value(p2pi_machine *self);

/** Returns true if the exchange has finished and its error bound covers this site. */
bool p2pi_certification_covers(const p2pi_machine *self, size_t rank);
/** Fill in the certificate's part of the verdict. Returns false if it does not determine the outcome. */
bool p2pi_certification_describe(const p2pi_machine *self, p2p_verdict_record *verdict);

#endif
