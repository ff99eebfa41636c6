/*
 * Grows a subspace (subspace.h) in which the excess loss of a large model x shows, like a block Krylov method. The
 * basis begins with x. In each "level", every site proposes its preconditioned gradient at a common trial point, and
 * then reports its statistics in the enlarged basis. The first trial point is x, and each later one is the optimum of
 * the set of sites with the largest error.
 *
 * A subspace can underestimate an excess loss, so the result is only an estimate. A forged direction merely enlarges
 * the subspace. Forged statistics can misdirect or cut short the later levels, but not the first.
 *
 * The caller evaluates the gradients and exchanges the directions, which have the problem's element type.
 */
#ifndef P2PI_SUBSPACE_SEARCH_H
#define P2PI_SUBSPACE_SEARCH_H

#include "core/aggregate/column_precond.h"
#include "core/base/arena.h"
#include "core/certificate/site_stats.h"
#include "core/problem/scales.h"

/* The levels of one certificate. Chosen empirically. */
enum { P2PI_SUBSPACE_LEVELS_MAX = 8 };
/* The gradients for a site's own Newton step. Conjugate gradients need this many at a condition number of 1e5. */
enum { P2PI_SUBSPACE_NEWTON_STEPS_MAX = 4096 };

typedef struct p2pi_subspace_search p2pi_subspace_search;

/** The run's preconditioner. Any member may be NULL. */
typedef struct {
    const double *factor; /* of the agreed Hessian (hessian_factor.h) */
    const p2pi_column_precond *columns;
    const p2pi_scales *scales; /* of the columns of a built-in model. They only stand in for the others */
} p2pi_direction_precond;

/** Borrows all arguments, and grows all->subspace. The entries of x may change. Returns NULL if out of memory. */
p2pi_subspace_search *p2pi_subspace_search_new(const p2pi_all_stats *all, p2p_view x, p2pi_direction_precond precond,
                                               p2pi_arena *arena);
/** Empty the subspace for a new certificate. */
void p2pi_subspace_search_reset(p2pi_subspace_search *self);

/** Begin a level whose trial point is x. `start` is x_0, whose distance indicates the scale of x. */
void p2pi_subspace_search_begin(p2pi_subspace_search *self, p2p_view start);
/** Review the statistics of a level, and begin another one unless the estimate has settled. P2P_ENOMEM. */
p2p_status p2pi_subspace_search_deepen(p2pi_subspace_search *self, const bool *is_covered, bool *has_begun);

/** Returns the point at which this site's proposal needs a gradient. */
p2p_view p2pi_subspace_search_point(const p2pi_subspace_search *self);
/** Use that gradient. Returns the proposal, whose data pointer is NULL if it needs another gradient. */
p2p_view p2pi_subspace_search_propose(p2pi_subspace_search *self, p2p_view g);
/** Returns what this site's own loss gains by leaving a saddle point that the subspace misses (saddle_search.h). */
double p2pi_subspace_search_saddle_gain(const p2pi_subspace_search *self);
/** Add a site's proposal, which may be unaligned or NULL. The basis is then not empty. P2P_ENOMEM. */
p2p_status p2pi_subspace_search_accept(p2pi_subspace_search *self, const void *direction);

#endif
