/*
 * Problem oracles used only by the library and its tools. Every vector argument must have the problem's dimension and
 * element type, or the call fails with P2P_EINVAL.
 */
#ifndef P2POPT_PROBLEM_DETAILS_H
#define P2POPT_PROBLEM_DETAILS_H

#include <p2popt/loop.h>
#include <p2popt/option.h>
#include <p2popt/unstable/oracle.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Return the element type of the oracles' input and output vectors. */
P2P_API p2p_dtype p2p_problem_type(const p2p_problem *self);

/**
 * Attach the optimiser of an application-driven loop. The struct must have the full size of this release. It is
 * copied shallowly, so the arrays that it points to remain borrowed. Methods read it with p2p_problem_optimiser.
 */
P2P_API void p2p_problem_set_optimiser(p2p_problem *self, const p2p_optimiser_buffers *optimiser);

/**
 * Compute the Hessian-vector product h = H(x) v. Fails with P2P_ENOTSUP if the problem does not provide it, and also
 * fails if the result is not finite.
 */
P2P_API p2p_status p2p_problem_hvp(p2p_problem *self, p2p_view x, p2p_view v, p2p_vec h);

/**
 * Compute the fraction of local samples that x classifies correctly. Fails with P2P_ENOTSUP except for classifiers.
 */
P2P_API p2p_status p2p_problem_accuracy(p2p_problem *self, p2p_view x, double *accuracy);

/**
 * Apply the proximal operator of the common regulariser r in place: x = argmin_z r(z) + ||z - x||^2 / (2 step). For a
 * constraint set, this is the projection and does not depend on `step`. Without a regulariser or a set, x is
 * unchanged. An error from a user-defined operator is passed on.
 */
P2P_API p2p_status p2p_problem_prox(p2p_problem *self, double step, p2p_vec x);

/**
 * Evaluate the gap function of a variational inequality on a bounded set Z, the maximum of F(z)'(z - w) over w in Z.
 * It is 0 at a solution and positive elsewhere. For a bilinear saddle function, it equals the duality gap max_v f(u,
 * v) - min_u f(u, v).
 *
 * @param z a point in Z.
 * @param f the operator value F(z), averaged over all nodes.
 * @return P2P_OK; P2P_ENOTSUP if the feasible set is unbounded; P2P_EINVAL.
 */
P2P_API p2p_status p2p_problem_duality_gap(p2p_problem *self, p2p_view z, p2p_view f, double *gap);

/**
 * Check the gradient at x against central differences along 20 pseudo-random coordinates.
 *
 * @param h the finite-difference step, positive and finite.
 * @param worst receives the largest error, divided by the larger of 1 and the gradient's maximum norm. A correct
 *     gradient gives about 1e-8 in double precision with h = 1e-6.
 * @return P2P_OK; P2P_EINVAL; P2P_ENOTSUP if the problem has no function value; P2P_ENOMEM; an error of an oracle.
 */
P2P_API p2p_status p2p_problem_check(p2p_problem *self, p2p_view x, double h, double *worst);

/**
 * Compare the full gradient with the objective at feasible points near x, in any units. This costs one gradient and
 * three values if they agree, and at most three times as much otherwise.
 *
 * @param start the initial point, which helps to give each entry a magnitude.
 * @return a warning if they clearly disagree. The text is empty otherwise, and if an oracle fails.
 */
P2P_API p2p_text p2p_problem_gradient_warning(p2p_problem *self, p2p_view start, p2p_view x);

#ifdef __cplusplus
}
#endif
#endif
