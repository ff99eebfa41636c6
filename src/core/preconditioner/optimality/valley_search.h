/*
 * Looks for an error along a direction that is too flat to show in the gradient. Its slope can be smaller than the
 * rest of the residual or than the noise of all entries together, so that no step from the gradient finds it.
 *
 * 1. valley_floor.h finds a direction u along the floor of a valley, if there is one.
 * 2. The slope along u is averaged over several points near x. It has only the noise of that one direction.
 * 3. Growing strides follow the slope until its sign changes. If that is far from x, the point has failed.
 *    Floats can hide the slope. If the run has come along the valley, the slope at its *entrance*, beside the initial
 *    point, then tells a level floor from one whose minimum is merely blurred.
 *
 * With a ball or a user-defined prox, flat_subspace.h takes over at the change of sign, or at the edge of the set.
 * Each product with the Hessian takes one summed gradient, so the search needs no matrix and no objective.
 * Tests: seeds 570527 and 570771, and those from 6000000, of tests/campaigns/transformed_problems.py.
 */
#ifndef P2PI_VALLEY_SEARCH_H
#define P2PI_VALLEY_SEARCH_H

#include "core/preconditioner/optimality/valley_floor.h"

typedef struct p2pi_valley_search p2pi_valley_search;

/** Borrows the space. Sets *out to NULL if nothing can move, and otherwise the caller frees it. P2P_ENOMEM. */
p2p_status p2pi_valley_search_new(const p2pi_step_space *space, p2pi_valley_demand demand, p2pi_valley_search **out);
/** Get the point at which the search needs the next gradient. */
void p2pi_valley_search_probe(p2pi_valley_search *self, p2p_vec out);
/** Take the mean gradient and the mean f there, which need not be finite. `hurries`: use the best u so far. */
p2pi_step_state p2pi_valley_search_take(p2pi_valley_search *self, p2p_view g, double value, bool hurries);
/** Returns true if it has met a direction that is flat enough to hide an error. */
bool p2pi_valley_search_is_suspect(const p2pi_valley_search *self);
/** Returns the number of floors that it has tested or is looking for. */
unsigned p2pi_valley_search_floors(const p2pi_valley_search *self);

/** After P2PI_STEP_IS_SHORT, only is_blurred has a meaning. */
p2pi_valley_finding p2pi_valley_search_finding(const p2pi_valley_search *self);

#endif
