/*
 * How the judge builds and keeps the preconditioner. Each section calls only those above it.
 *
 * Large problems. Above 128 parameters, POINT may request a Hessian sketch. GRADIENTS then ends with the sum of the
 * sketches, and PRECOND with their mean (sketch_sums.h). The scales are followed by the curvature along the recent
 * moves, from which, for a user-defined problem, the root finds directions of low curvature for the next
 * preconditioner (flat_directions.h). Such a PRECOND may let the nodes keep their iterates. It may also request
 * longer finite-difference probes; scales that these have shortened are not used to declare convergence.
 *
 * Interim checks. If a user-defined problem without a matrix seems to converge fast but still to miss its goal,
 * POINT has the flag P2PI_IS_INTERIM (1024). The nodes then probe only the directional derivatives, and return the
 * scales of the current PRECOND. Such a check can only let the cycle continue, which it does if the residual has
 * fallen by a digit per 15 hops, or by two digits in all. Otherwise the root sends the same point again without the
 * flag, and may then request a sketch.
 *
 * A false mu. If the sums of a check refute the strong convexity that the application has declared
 * (convexity_test.c), the root discards the check and sets a flag in this and every later result. Nodes that have
 * seen the flag leave mu out of their evidence.
 *
 * Unbounded minimisations. The root tracks the slope of f along the displacement from x_0 (descent_ray.h). While it
 * persists, no point is stationary, and a run that has no matrix uses the same probes to advance faster. The flag
 * P2PI_HAS_RAY in START or END reports a likely ray, and each node identifies the growing entries from its last
 * POINT. A new root collects this evidence afresh.
 *
 * Lack of memory. A node that cannot allocate the matrices for a PRECOND publishes the next version itself, with the
 * same origin and scales but no request for a Hessian. The root adopts it like any newer version, and asks again
 * once the run is four times as long. The same happens if a node has no memory to send a Hessian or its factor, or
 * to decode the factor. GRADIENTS then travels without the curvature, so that the check can finish. A Jacobian that
 * cannot be sent ends the Newton attempt.
 */
#ifndef P2PI_CHECK_PRECOND_H
#define P2PI_CHECK_PRECOND_H

#include "core/judge/state/judge_state.h"

/* ---- fallback_point.c */

struct p2pi_fallback_point *p2pi_fallback_point_new(p2pi_arena *arena);
void p2pi_fallback_begin_check(p2pi_judge *self);
/** Call for each new evaluation point. The first leg of a descent attempt begins the record of the best origin. */
void p2pi_best_note_point(p2pi_judge *self);
/** Call before the preconditioner is replaced. Keeps its origin unless that is worse than the best one. */
void p2pi_best_compare_origin(p2pi_judge *self);
/** Call after each round. */
void p2pi_best_note_round(p2pi_judge *self);
/**
 * Root only, with the mean gradient in self->sum. If the result gives up at a point that is worse than the best
 * origin, remove its measure, which tells the nodes to return that origin.
 */
void p2pi_best_review_result(const p2pi_judge *self, p2pi_check_result *result);
/** If the run returns the best origin, make v describe that point. */
void p2pi_best_describe(const p2pi_judge *self, bool is_ending, p2pi_checked_point *v);
/** Record the iterate x of a round for p2pi_judge_choose_fallback. */
void p2pi_check_record_gain(p2pi_judge *self, p2p_view x);

/* ---- precond_staleness.c */

/** How well the current preconditioner matches the curvature at the evaluation point. */
typedef struct {
    bool is_stale;      /* the curvature has changed, or the cycle overshot */
    bool has_collapsed; /* the step size shows that some entry is far steeper than its scale */
    bool is_flat;       /* the method has moved along a flat direction */
} p2pi_fit;

/**
 * Returns true for a user-defined problem with restart cycles and no matrix, because it is large or `second-order` is
 * no. The next two functions do nothing for other problems.
 */
bool p2pi_check_tracks_staleness(const p2pi_judge *self);
/** Root only. Compare the current preconditioner with `next`, which holds the newly measured scales. */
p2pi_fit p2pi_check_fit(const p2pi_judge *self, const p2pi_precond *next, const p2pi_newton_result *e);
/** Set the maximum delay before the next check from that comparison. `is_renewed`: the check publishes `next`. */
void p2pi_check_plan_fit(p2pi_judge *self, p2pi_fit fit, double residual, bool is_renewed);
/** Root only. Returns the digits per hop that the cycle is expected to have gained since the last check. */
double p2pi_check_expected_rate(const p2pi_judge *self);
/** Root only. Returns true if the cycle may prove fast, so that the check should not order a sketch in advance. */
bool p2pi_check_seems_fast(const p2pi_judge *self);
/** Root only. Returns true if the residual has fallen so fast that a better preconditioner could not repay its cost. */
bool p2pi_check_is_fast(const p2pi_judge *self, double residual);

/* ---- precond_sketch.c */

/** Root only. Returns the sketch to request with a point at which the curvature is measured; rank 0 means none. */
p2pi_sketch_order p2pi_check_order_sketch(const p2pi_judge *self);
/**
 * Add the probes for the requested sketch and for flat directions, or drop those that an interim check omits. Call
 * after p2pi_check_sums_begin. P2P_ENOMEM.
 */
p2p_status p2pi_check_begin_sketch(p2pi_judge *self);
/** Returns the maximum rank that the root may request, or 0 if this run uses no sketches. */
size_t p2pi_check_sketch_rank_max(const p2pi_judge *self);
/**
 * Root only. Append the new (or else the previous) sketch and the flat directions to `next`, which must have space.
 */
void p2pi_check_attach_sketch(p2pi_judge *self, const p2pi_precond *next, bool is_stale);

/* ---- precond_store.c */

struct p2pi_precond_store *p2pi_precond_store_new(const p2pi_judge *self);
/**
 * Root only. Give `next` a new version, and install it for all sites if it is valid. If `next` is self->precond itself,
 * an invalid one is not forwarded, but stays installed.
 */
void p2pi_check_publish_precond(p2pi_judge *self, const p2pi_precond *next);
/** As p2pi_judge_drop_matrix. */
void p2pi_check_drop_matrix(p2pi_judge *self);
/** Request no matrix until the run is several times as long, and clear the history of the checks. */
void p2pi_check_postpone_matrix(p2pi_judge *self);
/** Returns true if a matrix has recently been useless or too large for a node, so that none should be requested. */
bool p2pi_check_matrix_is_postponed(const p2pi_judge *self);
/** Root only. Save the current matrix for p2pi_judge_hessian, before a check that may end the run replaces it. */
void p2pi_check_save_matrix(p2pi_judge *self);

/* ---- precond_update.c (root only) */

/** Returns true if the curvature should be measured at the next point. */
bool p2pi_check_wants_curvature(const p2pi_judge *self);
/** Returns true if the check is expected neither to end the run nor to start a cycle, and so needs few probes. */
bool p2pi_check_may_be_interim(const p2pi_judge *self);
/** Returns the maximum delay before the first check, in hops. */
double p2pi_check_first_delay_max(const p2pi_judge *self);
/** After a missed goal, end P2PI_CHECKS_DELAY_CYCLES if progress is slow. Returns true if it did. */
bool p2pi_check_enable_cycles_if_slow(p2pi_judge *self, const p2pi_findings *found);
/** Returns true if every node measured the curvature with the root's preconditioner. */
bool p2pi_check_has_curvature(const p2pi_judge *self);
/**
 * Estimate the error from the mean gradient in self->sum, and publish a new preconditioner if needed. An interim check
 * that needs the other probes after all yields no estimate. P2P_ENOMEM.
 */
p2p_status p2pi_check_estimate_and_renew(p2pi_judge *self, p2pi_demand demand, p2pi_newton_result *out);
/** Returns the hops until the next check when checks measure the curvature. `usual` is the delay otherwise. */
double p2pi_check_delay_with_matrix(const p2pi_judge *self, const p2pi_newton_result *e, double usual);
/** Returns true if the point fails the descent test (core/preconditioner/optimality/backtracking.h). */
bool p2pi_check_rises(p2pi_judge *self);
/** Handle a point at which f rose or a gradient is not finite. Returns true if the caller should backtrack. */
bool p2pi_check_reject_point(p2pi_judge *self);
/** Set self->sum to a point closer to the preconditioner's origin or, in the last step, to the origin itself. */
void p2pi_check_backtrack(p2pi_judge *self);

#endif
