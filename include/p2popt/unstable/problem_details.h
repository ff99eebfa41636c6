/* The oracles of a problem that only the library and the tool use. */
#ifndef P2POPT_PROBLEM_DETAILS_H
#define P2POPT_PROBLEM_DETAILS_H

#include <p2popt/oracle.h>
#include <p2popt/own_optimiser.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Returns the element type of the vectors that the oracles take and give. */
P2P_API p2p_dtype p2p_problem_type(const p2p_problem *self);

/** Attach the optimiser of an own loop. The struct has the size of this release, and is copied. */
P2P_API void p2p_problem_set_optimiser(p2p_problem *self, const p2p_optimiser *optimiser);
/** Returns the optimiser of an own loop, with the entries and the layers of this problem. NULL: there is none. */
P2P_API const p2p_optimiser *p2p_problem_optimiser(const p2p_problem *self);

/** h = Hessian times v. P2P_ENOTSUP where not offered. */
P2P_API p2p_status p2p_problem_hvp(p2p_problem *self, p2p_view x, p2p_view v, p2p_vec h);

/** Share of local samples classified correctly at x, in [0, 1]. P2P_ENOTSUP where there are no classes. */
P2P_API p2p_status p2p_problem_accuracy(p2p_problem *self, p2p_view x, double *accuracy);

/**
 * x = argmin_z r(z) + ||z - x||^2 / (2 step), r the common regulariser: for a set the nearest point, whatever the
 * step. x stays as it is where there is neither.
 */
P2P_API p2p_status p2p_problem_prox(p2p_problem *self, double step, p2p_vec x);

/**
 * How far z is from the solution of a game on a bounded set: the largest F'(z - w) over w in Z. It is 0 at a solution
 * and above elsewhere; for a bilinear f it is the duality gap, max_v f(u, v) - min_u f(u, v).
 *
 * @param z a point of the set.
 * @param f F at z, the mean over all nodes.
 * @return P2P_OK; P2P_ENOTSUP: no bounded set; P2P_EINVAL.
 */
P2P_API p2p_status p2p_problem_duality_gap(p2p_problem *self, p2p_view z, p2p_view f, double *gap);

/**
 * Worst error of the gradient against central differences of step h on 20 random coordinates, relative to the largest
 * entry of the gradient or 1. About 1e-8 is right for doubles and h = 1e-6. Needs a value.
 */
P2P_API p2p_status p2p_problem_check(p2p_problem *self, p2p_view x, double h, double *worst);

#ifdef __cplusplus
}
#endif
#endif
