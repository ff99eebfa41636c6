/*
 * Decides whether a point that meets the tolerance only by its gradient may be reported as stationary, by carrying the
 * test of core/preconditioner/optimality/stationarity_test.h over the waves of its check. precond_update.c prepares
 * the test. PROTOCOL.md: "Preconditioner updates".
 * A wave is one broadcast or convergecast over the spanning tree (checker.h).
 *
 * The probes travel as the points of a Newton attempt that ask for no Jacobian. Like an attempt, a test does not touch
 * the iterates, so it can be abandoned at any time: it is not checkpointed, and any new check, such as that of a new
 * root, discards it together with the verdict that was waiting for it.
 */
#ifndef P2PI_STATIONARY_POINTS_H
#define P2PI_STATIONARY_POINTS_H

#include "core/node/checks/stopping/criteria.h"

p2pi_stationary_points *p2pi_stationary_points_new(p2pi_arena *arena);
/** Root only. Returns true if `a` must wait for a test, whose first probe is then the next point. */
bool p2pi_stationarity_begin(p2pi_checker *self, const p2pi_assessment *a, p2pi_judgement *j);
/** Root only. Take the sums at a point of the test. */
void p2pi_stationarity_conclude(p2pi_checker *self, uint64_t bits, p2pi_judgement *j);
/** Abandon the test, if there is one. */
void p2pi_stationarity_release(p2pi_checker *self);

#endif
