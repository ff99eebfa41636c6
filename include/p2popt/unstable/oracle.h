/* Evaluating a problem from a method: gradients, objective values, Hessians, constants and minibatches. */
#ifndef P2POPT_ORACLE_H
#define P2POPT_ORACLE_H

#include <p2popt/problem.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Return the number of local samples, or 0 if the problem is not a sum over samples. */
P2P_API size_t p2p_problem_samples(const p2p_problem *self);
/** The flag by which p2p_problem_flags reports the kind P2P_VARIATIONAL_INEQUALITY. */
enum { P2P_PROBLEM_VI = 1 };
/** Return the problem's P2P_PROBLEM_* flags. */
P2P_API unsigned p2p_problem_flags(const p2p_problem *self);
/**
 * Return the problem's name and options in canonical form. The string belongs to the problem, and includes the values
 * that `weights` and `intercept` have taken for its data set. It is "callback" for a user-defined problem.
 */
P2P_API const char *p2p_problem_spec(const p2p_problem *self);
/** Get the layers of x, sorted by offset. The array has *count entries and belongs to the problem. */
P2P_API void p2p_problem_layers(const p2p_problem *self, size_t *count, const p2p_layer **layers);

/* ---- oracles. Vectors must have the problem's dimension and element type, and sample indices must be less than
 * p2p_problem_samples, or the call returns P2P_EINVAL. A built-in problem averages over the selected samples and adds
 * its smooth penalty once. With weights=samples, it multiplies the result by n m_i / N, where node i of n has m_i of
 * the N samples. Evaluating a gradient or a value allocates no memory.
 */

/**
 * Evaluate the gradient of the local objective f_i at x, and store it in g.
 *
 * @param idx `count` sample indices, which may repeat, or NULL for all samples.
 * @return P2P_OK; P2P_EDIVERGED if the gradient is not finite; P2P_EUSER instead if a callback returned such a
 *     gradient although ||x||^2 is finite; P2P_EINVAL; or the error of the callback.
 */
P2P_API p2p_status p2p_problem_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/**
 * Evaluate the local objective f_i at x. The value is infinite if it overflows.
 *
 * @param idx `count` sample indices, or NULL for all samples.
 * @return P2P_OK; P2P_ENOTSUP if the problem provides no objective value; P2P_EINVAL; or the error of the callback.
 */
P2P_API p2p_status p2p_problem_value(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, double *value);
/**
 * Evaluate the Hessian of f_i at x over all local samples.
 *
 * @param hessian receives dim x dim doubles in row-major order.
 * @return P2P_OK; P2P_ENOTSUP if the problem provides no Hessian or dim exceeds 4096; P2P_EINVAL; or the error of the
 *     callback.
 */
P2P_API p2p_status p2p_problem_hessian(p2p_problem *self, p2p_view x, double *hessian);
/**
 * Get the smoothness constant L_i and the strong convexity constant mu_i of f_i. An unknown constant is 0.
 *
 * A user-defined problem returns the constants that it declared. A built-in problem computes them on the first call
 * and caches them. It rounds its bound L_i upwards, by a relative error of at most 1e-9, so that a step size of 1/L_i
 * is safe, and never overestimates mu_i.
 *
 * @return P2P_OK; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_constants(p2p_problem *self, double *smoothness, double *convexity);
/**
 * Get the smoothness matrix of f_i. This matrix M has the largest eigenvalue L_i and satisfies
 * f_i(y) <= f_i(x) + g'(y - x) + (y - x)'M(y - x)/2, where g is the gradient at x.
 *
 * @param matrix receives dim x dim doubles in row-major order.
 * @return P2P_OK; P2P_ENOTSUP if the problem does not provide one.
 */
P2P_API p2p_status p2p_problem_smoothness_matrix(p2p_problem *self, double *matrix);
/**
 * Get the smoothness constant of each local sample's objective.
 *
 * @param each receives p2p_problem_samples doubles.
 * @return P2P_OK; P2P_ENOTSUP if the problem does not provide them.
 */
P2P_API p2p_status p2p_problem_sample_smoothness(p2p_problem *self, double *each);
/**
 * Store the problem's initial point in x. This is normally zero, or the result of the `start` callback, projected
 * onto the feasible set. Built-in neural networks draw the same random point at all nodes from the seed, whereas the
 * consensus problem gives each node a different one.
 *
 * @return P2P_OK; P2P_EINVAL; or the error of a callback.
 */
P2P_API p2p_status p2p_problem_start(p2p_problem *self, p2p_vec x);

/* ---- feasible sets and regularisers */

/**
 * Evaluate the shared regulariser psi at x. The swarm minimises f(x) + psi(x), and psi is not included in any f_i.
 * The result is 0 if the problem has only a feasible set, or lacks the flag P2P_PROBLEM_PROX.
 */
P2P_API p2p_status p2p_problem_regulariser(p2p_problem *self, p2p_view x, double *psi);

/* ---- minibatches */

/** The minibatch size and sampling scheme. This struct never changes. */
typedef struct {
    size_t samples; /* minibatch size; 0: the full gradient */
    int shuffle;    /* 0: sample with replacement; 1: reshuffle the samples for each epoch */
} p2p_batch;

/**
 * Draw the sample indices of a node's minibatch number t. The result is reproducible from the seed, and uses the
 * random stream P2P_STREAM_BATCH.
 *
 * With m local samples, sampling with replacement sets idx[j] = floor(u_j m), where u are the uniform numbers for
 * (seed, node, round t). With shuffling, an epoch consists of K = floor(m / batch->samples) minibatches, and
 * minibatch t is block t mod K of the permutation for (seed, node, round floor(t / K)).
 *
 * @param idx receives up to batch->samples indices.
 * @param count receives the number of indices, or 0 if all samples are to be used. That is the case if the minibatch
 *     size is 0 or m, or exceeds m when sampling with replacement.
 * @return P2P_OK; P2P_EINVAL if the problem has no samples to draw, or a shuffled minibatch is larger than m.
 */
P2P_API p2p_status p2p_problem_batch(p2p_problem *self, const p2p_batch *batch, uint64_t seed, uint32_t node,
                                     uint32_t t, size_t *idx, size_t *count);

#ifdef __cplusplus
}
#endif
#endif
