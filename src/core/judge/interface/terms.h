/*
 * The terms of a check (judge.h): what one site computes at the evaluation point, and the sums into which it merges
 * those of other sites. The sums are a vector, which the caller may compress, and *details*, whose bytes it only
 * carries. In the final check, scores take the place of the vector.
 */
#ifndef P2PI_TERMS_H
#define P2PI_TERMS_H

#include "core/judge/interface/judge.h"
#include "core/judge/numerics/check_scores.h"
#include "core/problem/bound.h"
#include "core/problem/gradient_guard.h"

/** These keep their addresses, and have the shape of the iterate. */
typedef struct {
    p2p_view point;        /* the evaluation point */
    p2p_view former_point; /* the previous one; empty unless the vectors are rounded for delta coding */
    p2p_view sum;          /* of the iterates, and from p2pi_terms_begin onwards of the gradients */
    p2p_view own;          /* the gradient of this site at the point */
    p2p_vec scratch;       /* free for the caller, who may also pass it to these functions. They overwrite it */
} p2pi_check_vectors;

/** Which details follow. It travels in the header, because a repair validates sums before it has their point. */
typedef struct {
    bool is_auxiliary, measures; /* as in p2pi_point_request */
    bool has_hessian, has_trend;
    p2pi_sampling_order sampling;
    uint32_t sketch_bytes, jacobian_bytes, walk_bytes;
    p2pi_evidence evidence;
} p2pi_terms_layout;

p2pi_check_vectors p2pi_terms_vectors(const p2pi_judge *self);

/* ---- the sum of the iterates */

/** Begin it with this site's copy. Returns false if the site withholds its iterate, and so does not count. */
bool p2pi_terms_copy_iterate(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_round_outcome *round);
/** Returns true if some Newton attempt has taken a step. This travels with the sum, since a new root may not know. */
bool p2pi_terms_has_stepped(const p2pi_judge *self);
/** Add another sum, which was rounded to this precision. */
void p2pi_terms_add_iterates(p2pi_judge *self, p2p_view sum, uint32_t precision, bool has_stepped);
/** Round the sum, so that its code is short. */
void p2pi_terms_round_iterates(p2pi_judge *self, const p2pi_check_facts *facts);

/* ---- the terms of this site */

/** Adopt the root's request for the next p2pi_terms_begin. */
void p2pi_terms_follow(p2pi_judge *self, const p2pi_point_request *request);
/**
 * Begin the sums at a point. has_copy: the site copied its iterate in the same round as the root. *counts becomes false
 * if it has nothing to contribute.
 */
p2p_status p2pi_terms_begin(p2pi_judge *self, const p2pi_check_facts *facts, p2p_view point, bool has_copy,
                            bool *counts);
/** Returns the next gradient that they need. */
p2pi_check_need p2pi_terms_need(const p2pi_judge *self);
/** Returns true if they call no function of the problem, but depend on the iterate. */
bool p2pi_terms_are_free(const p2pi_judge *self);
/** Compute all that they need. x is the iterate. */
p2p_status p2pi_terms_compute(p2pi_judge *self, p2p_view x);
/** The same by reverse communication: get the next point, and the place for the loss there or NULL; give the gradient. */
p2p_status p2pi_terms_next(p2pi_judge *self, p2p_view *point);
double *p2pi_terms_place_of_value(p2pi_judge *self);
p2p_status p2pi_terms_take(p2pi_judge *self, p2p_view g, p2p_view x);
/** Abandon them. */
void p2pi_terms_cancel(p2pi_judge *self);
/** Returns true if two gradients at the same point differed. The site then cannot complete any check. */
bool p2pi_terms_are_random(const p2pi_judge *self);
/** Replace the point by that of a result, without beginning any terms. */
void p2pi_terms_set_point(p2pi_judge *self, p2p_view point);
/** Compute only this site's gradient at the point. It is valid until the next call of any function here. */
p2p_status p2pi_terms_gradient(p2pi_judge *self, p2p_view *g);

/* ---- the sums of the terms */

/** Returns true if this run permits Newton attempts, and descent attempts. */
bool p2pi_terms_allow_jacobian(const p2pi_judge *self);
bool p2pi_terms_allow_trips(const p2pi_judge *self);
/** Returns false if a message from another site requests or announces something that this run does not permit. */
bool p2pi_terms_allow(const p2pi_judge *self, const p2pi_point_request *request, const p2pi_terms_layout *layout);
/** Returns the layout of the sums so far. */
p2pi_terms_layout p2pi_terms_describe(const p2pi_judge *self);
size_t p2pi_terms_detail_bytes(const p2pi_judge *self, const p2pi_terms_layout *layout);
/** The layout may omit the matrices that p2pi_terms_describe has announced. */
void p2pi_terms_write_details(const p2pi_judge *self, const p2pi_terms_layout *layout, uint8_t *out);
/**
 * Returns false if a number is out of range. The layout must be allowed, and give the length of the details. The caller
 * tests the vector. An invalid sketch or Jacobian only voids that part when it is added.
 */
bool p2pi_terms_are_valid(const p2pi_judge *self, const p2pi_terms_layout *layout, const uint8_t *details);
/** Add valid sums in any case. Returns false if their sender has measured with another preconditioner, and needs this one. */
bool p2pi_terms_add(p2pi_judge *self, const p2pi_terms_layout *layout, p2p_view sum, const uint8_t *details);

/* ---- the final check (kind_final.c) */

/** A site's contribution. Even without one, it merges sums and receives the mean. */
typedef struct {
    bool has_model; /* its model is included in the mean */
    bool has_data;  /* the result includes its site, and the scores include its rows */
} p2pi_final_share;

/** Make the final check evaluate a user-defined loss, and optionally take the steps of sgd_finish.h. */
p2p_status p2pi_final_enable_evaluations(p2pi_judge *self, bool has_app_loop, bool may_step);
/** Give x_0 to the final check. self may be NULL. */
void p2pi_final_note_start(p2pi_judge *self, p2p_view x);
/** Record a gradient of this round for gradient_trend.h. */
void p2pi_final_note_gradient(p2pi_judge *self, uint32_t round, p2p_view g);
/** Call before the check. It continues with a copy of the rounds' guard against bad minibatches, unless that is NULL. */
void p2pi_final_begin(p2pi_judge *self, p2pi_final_share share, const p2pi_gradient_guard *guard);
/** Returns that copy, or NULL. self may be NULL. */
const p2pi_gradient_guard *p2pi_final_guard(const p2pi_judge *self);
/**
 * Reverse communication with an application-driven loop: the next point and its minibatch (no data: none), the place
 * for the loss there (NULL: it is not needed), and the gradient.
 */
p2p_view p2pi_final_question(const p2pi_judge *self, uint32_t *draw);
double *p2pi_final_place_of_answer(p2pi_judge *self);
p2p_status p2pi_final_answer(p2pi_judge *self, p2p_view g);
/** Returns the scores of the sum so far, or those of the result. */
const p2pi_scores *p2pi_final_scores(const p2pi_judge *self);
/** Add the scores and the details of another sum. */
void p2pi_final_add(p2pi_judge *self, const p2pi_scores *scores, const p2pi_terms_layout *layout,
                    const uint8_t *details);
/** Adopt the scores of the root's result. */
void p2pi_final_hear(p2pi_judge *self, const p2pi_scores *scores);

#endif
