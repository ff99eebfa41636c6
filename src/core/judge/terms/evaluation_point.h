/* How the iterates of the sites become an evaluation point. Each section calls only those above it. */
#ifndef P2PI_EVALUATION_POINT_H
#define P2PI_EVALUATION_POINT_H

#include "core/judge/preconditioning/check_precond.h"

/* ---- check_rounding.c */

/** Call after each round. Saves x in self->sum during the countdown, so that the last step can be measured. */
void p2pi_check_remember_iterate(p2pi_judge *self, p2p_view x);
/** Choose the precision of this check. Call before x overwrites self->sum. */
void p2pi_check_choose_bits(p2pi_judge *self, p2p_view x);
/** Round self->sum, which is the sum of `terms` iterates. */
void p2pi_check_round_sum(p2pi_judge *self, uint64_t terms);

/* ---- evaluation_point.c */

/** Default implementations of `note_round` and `choose_point` in p2pi_check_kind. */
void p2pi_check_watch_iterate(p2pi_judge *self, const p2pi_round_outcome *round);
p2p_status p2pi_check_project_mean(p2pi_judge *self);
/**
 * Turn self->sum into the mean. Returns false if it substitutes x_0 or a resumed solution, which must stay unchanged.
 */
bool p2pi_check_take_mean(p2pi_judge *self);
/** Returns true if the next point should be 0. */
bool p2pi_check_may_tend_to_zero(const p2pi_judge *self, const p2pi_findings *found);
/** Turn the mean in self->sum into a feasible point, speculatively zeroing entries that appear to converge to 0. */
p2p_status p2pi_check_try_zeros(p2pi_judge *self);

/* ---- hidden_slopes.c */

/** Returns true if this site's latest gradient is too uncertain to confirm the evaluation point. */
bool p2pi_check_has_hidden_slope(const p2pi_judge *self);

/* ---- walk_terms.c */

/** Returns true for a user-defined minimisation. The objective of a built-in one is convex, and fits its gradient. */
bool p2pi_check_allows_walks(const p2pi_judge *self);
/** Call at every point of a minimisation, after p2pi_check_sums_begin. P2P_ENOMEM. */
p2p_status p2pi_check_begin_walk(p2pi_judge *self);
/** v = (R'R)^-1 v, for a preconditioner with a matrix. */
void p2pi_check_apply_inverse_matrix(const p2pi_judge *self, double *v);
void p2pi_check_release_walker(p2pi_judge *self);

/* ---- merged_sums.c */

/** Add the trend and the samples in the details of another sum of the final check. */
void p2pi_check_add_samples(p2pi_judge *self, const p2pi_terms_layout *layout, const uint8_t *details);

/* ---- local_gradients.c */

/** Default implementation of `compute` in p2pi_check_kind. */
p2p_status p2pi_check_compute_gradients(p2pi_judge *self, p2p_view x);

#endif
