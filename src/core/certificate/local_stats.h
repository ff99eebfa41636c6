/*
 * A site computes its post (site_stats.h). It asks its problem a list of *questions*: the loss at x_0, the loss and the
 * gradient at x, and two gradients near x for each entry. Their differences give the matrix. The last
 * question repeats the gradient at x, because differences of random gradients would show a huge curvature. A built-in
 * model needs fewer questions. The caller may answer them one by one, as an own loop must.
 */
#ifndef P2PI_LOCAL_STATS_H
#define P2PI_LOCAL_STATS_H

#include "core/certificate/site_stats.h"
#include "core/problem/problems.h"

typedef struct p2pi_local_stats p2pi_local_stats;

/** Returns the best kind of post for a problem. has_matrix: false if the swarm or the gradients allow none. */
p2pi_site_stats_shape p2pi_site_stats_shape_of(const p2p_problem *problem, bool has_matrix);

/** The arguments are borrowed. weight: of the site, for its mean loss. NULL: P2P_ENOMEM. */
p2pi_local_stats *p2pi_local_stats_new(p2p_problem *problem, const p2pi_site_stats_shape *shape, double weight,
                                       p2pi_arena *arena);

/** Begin a post at x. Both vectors are borrowed, and have the type of the problem. */
void p2pi_local_stats_begin(p2pi_local_stats *self, p2p_view x, p2p_view start);
/** Returns the point of the next question. No data: there is none. */
p2p_view p2pi_local_stats_question(p2pi_local_stats *self);
/** Returns true if that question also asks for the loss. */
bool p2pi_local_stats_wants_loss(const p2pi_local_stats *self);
/** Returns true if it is the repetition. It needs another minibatch than the other questions, if there are any. */
bool p2pi_local_stats_repeats(const p2pi_local_stats *self);
/** Answer it. loss: without the regulariser; NaN: it is unknown. Errors of the regulariser. */
p2p_status p2pi_local_stats_answer(p2pi_local_stats *self, double loss, p2p_view g);
/** Let the problem answer all questions. Errors of the problem. */
p2p_status p2pi_local_stats_run(p2pi_local_stats *self);
/** Complete the post after the last answer. Errors of the Hessian; P2P_EINVAL: the gradients are random. */
p2p_status p2pi_local_stats_finish(p2pi_local_stats *self);

/** Returns the numbers of the complete post. */
const double *p2pi_local_stats_numbers(const p2pi_local_stats *self);
/** Returns x as doubles, or NULL if the post has no matrix. */
const double *p2pi_local_stats_point(const p2pi_local_stats *self);
/** As p2pi_row_terms_confirm. It also amends the numbers. */
bool p2pi_local_stats_confirm(p2pi_local_stats *self, const double *steps, size_t count, bool *is_amended);

#endif
