/*
 * Carries the walk test (core/judge/numerics/walk_test.h) over the waves of a check that is about to succeed. The
 * tested point stays the evaluation point, and each wave asks for one order. A minimum that the curvature or a bound
 * has confirmed gets a screen, and any other point the whole fan. Sections then measure the noise, look into the edges of plateaus and
 * confirm a witness. Finally, the root follows the flattest direction (valley_walk.h).
 *
 * A run that is about to be called unbounded follows its valley too, because a very distant minimum looks like a ray.
 *
 * A witness begins a restart cycle. The run fails, and returns the witness, if its method cannot restart, if it comes
 * to rest above the witness again, or if the restarts do not end. Like an attempt, a test can be abandoned at any time:
 * it is not checkpointed, and a new root tests its own point.
 */
#ifndef P2PI_WALK_SEARCH_H
#define P2PI_WALK_SEARCH_H

#include "core/judge/stopping/criteria.h"

struct p2pi_walk_search *p2pi_walk_search_new(p2pi_arena *arena);
/**
 * Root only, with the mean gradient in self->sum. As p2pi_check_decide, unless `a` must first pass the test, for which
 * `j` then has a next point. P2P_ENOMEM.
 */
p2p_status p2pi_walk_decide(p2pi_judge *self, const p2pi_assessment *a, p2pi_judgement *j);
/** Root only. Returns true if the root should backtrack, because f is higher at the point than at a witness. */
bool p2pi_walk_rejects_point(p2pi_judge *self);
/** Returns true if the evaluation point belongs to the test. */
bool p2pi_walk_owns_point(const p2pi_judge *self);
/** Root only. Take the sums at such a point. */
void p2pi_walk_conclude(p2pi_judge *self, p2pi_judgement *j);
/** Abandon the test, if there is one. */
void p2pi_walk_abandon(p2pi_judge *self);
/** Also forget the earlier witnesses, and free the memory. */
void p2pi_walk_start_over(p2pi_judge *self);

#endif
