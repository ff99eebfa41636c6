/*
 * Decides whether a point that meets the tolerance only by its gradient may be reported as stationary, by carrying the
 * test of core/preconditioner/optimality/stationarity_test.h over the waves of its check. precond_update.c prepares
 * the test. PROTOCOL.md: "Preconditioner updates". A user-defined minimisation with a ball or its own prox has no
 * preconditioner, and prepares the test here, for the field of prox_field.h.
 *
 * The probes travel as the points of a Newton attempt that ask for no Jacobian. Like an attempt, a test does not touch
 * the iterates, so it can be abandoned at any time: it is not checkpointed, and any new check, such as that of a new
 * root, discards it together with the verdict that was waiting for it.
 *
 * If a minimisation would end as stationary, the root may first send further POINTs, called probes, from which it
 * computes the Newton step by conjugate gradients. They and their GRADIENTS have the flag P2PI_IS_NEWTON and a
 * `budget` or `jacobian_bytes` of 0. A node accepts this form whenever its checks can measure the curvature, at any
 * size and whatever `second-order` is. After the eighth probe, the test ends if it has taken half as many hops as
 * the run before it, or if the round limit is near. After a failed Newton attempt, the root sends at least one
 * probe. So does a new root that has received P2PI_HAS_STEPPED.
 *
 * A short step is followed by the probes of valley_search.h, in the same form. If they find nothing, the root sends the tested point once more in the same form, because nodes
 * return the point that they evaluated last. It then reports the result, unless the summed gradient has grown, which
 * means that the data have changed. After any other step, the better point is checked in the ordinary way and begins
 * a restart cycle. Tree repair collects the gradients at a probe like any others. A test is not checkpointed and a
 * new check abandons it, so a new root tests its own point.
 */
#ifndef P2PI_STATIONARY_POINTS_H
#define P2PI_STATIONARY_POINTS_H

#include "core/judge/stopping/criteria.h"

typedef struct p2pi_stationary_points p2pi_stationary_points;

p2pi_stationary_points *p2pi_stationary_points_new(p2pi_arena *arena);
/** Root only. If `a` must wait for a test, its first probe becomes the next point. P2P_ENOMEM. */
p2p_status p2pi_stationarity_begin(p2pi_judge *self, p2pi_assessment *a, p2pi_judgement *j);
/** Root only. Take the sums at a point of the test. */
p2p_status p2pi_stationarity_conclude(p2pi_judge *self, p2pi_judgement *j);
/** Abandon the test, if there is one. */
void p2pi_stationarity_release(p2pi_judge *self);
/** Forget what earlier tests have found. */
void p2pi_stationarity_start_over(p2pi_judge *self);
/** Root only. Begin later searches for a valley along this direction, unless it is 0. */
void p2pi_stationarity_note_flat(p2pi_judge *self, const double *direction);

#endif
