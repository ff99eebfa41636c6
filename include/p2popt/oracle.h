/* The questions that a method may ask its problem. */
#ifndef P2POPT_ORACLE_H
#define P2POPT_ORACLE_H

#include <p2popt/problem.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Returns the number of entries of x, over all layers. */
P2P_API size_t p2p_problem_dim(const p2p_problem *self);
/** Returns the number of local samples. 0: the problem has no notion of a sample. */
P2P_API size_t p2p_problem_samples(const p2p_problem *self);
/** Returns the P2P_PROBLEM_* flags of the problem. */
P2P_API unsigned p2p_problem_flags(const p2p_problem *self);
/** The canonical spec. It includes the values that the options `weights` and `intercept` have taken for a table. */
P2P_API const char *p2p_problem_spec(const p2p_problem *self);
/** Get the layers of x, in the order of their offsets. The array belongs to self. */
P2P_API void p2p_problem_layers(const p2p_problem *self, size_t *count, const p2p_layer **layers);

/* ---- oracles. Vectors have the problem's dimension and type, sample indices lie below its samples, else P2P_EINVAL.
 * Means over samples; the regulariser counts once. With weights=samples everything is multiplied by n m_i / N.
 * No allocation in grad and value. */

/**
 * g = gradient of f_i over the samples idx[0 .. count) (NULL: all); a sample may occur more than once.
 *
 * @return P2P_OK; P2P_EDIVERGED (not finite: the message names layer and index); P2P_EUSER instead, if a callback
 *         has given such a gradient although |x|^2 is finite; P2P_EINVAL; a callback's status.
 */
P2P_API p2p_status p2p_problem_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** f_i(x) over the samples idx (NULL: all); infinite where it overflows. P2P_ENOTSUP if the problem has no value. */
P2P_API p2p_status p2p_problem_value(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, double *value);
/** Hessian of f_i at x over all samples, dim x dim row-major doubles; dim <= 4096. P2P_ENOTSUP where not offered. */
P2P_API p2p_status p2p_problem_hessian(p2p_problem *self, p2p_view x, double *hessian);
/**
 * L_i, the smoothness constant of f_i, and mu_i, that of strong convexity; 0 where unknown.
 *
 * L_i is not below the true bound and at most 1e-9 above it (relative), so that a step of 1/L_i is safe; mu_i is not
 * above. Computed at the first call, then kept. P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_constants(p2p_problem *self, double *smoothness, double *convexity);
/**
 * Get the smoothness matrix M, dim x dim, row-major: f_i(y) <= f_i(x) + g'(y - x) + (y - x)'M(y - x)/2. Its largest
 * eigenvalue is L_i. P2P_ENOTSUP: the problem has none.
 */
P2P_API p2p_status p2p_problem_smoothness_matrix(p2p_problem *self, double *matrix);
/** each[j] = smoothness constant of f_i over local sample j, for all samples. P2P_ENOTSUP: the problem has none. */
P2P_API p2p_status p2p_problem_sample_smoothness(p2p_problem *self, double *each);
/**
 * x_0: the nearest point of the set to zero, or to what a user's start gives. Networks draw theirs by the seed, the same
 * at all nodes; the nodes of consensus start apart. P2P_EINVAL; a callback's status.
 */
P2P_API p2p_status p2p_problem_start(p2p_problem *self, p2p_vec x);

/* ---- sets and regularisers, flag P2P_PROBLEM_PROX */

/** psi(x), the value of the common regulariser, which is in no f_i: f(x) + psi(x) is minimised. 0 for a set, or none.
 */
P2P_API p2p_status p2p_problem_regulariser(p2p_problem *self, p2p_view x, double *psi);

/* ---- minibatches */

/** Minibatch rule: "replace" draws with replacement, "shuffle" walks permutations (spec: problems). This struct never changes. */
typedef struct {
    size_t samples; /* 0: full gradient */
    int shuffle;
} p2p_batch;

/**
 * Indices of step t of a node, from stream P2P_STREAM_BATCH.
 *
 * With m local samples and u = uniform(seed, node, round t): replace takes idx[j] = floor(u_j m). shuffle has
 * K = floor(m / samples) batches an epoch; batch t is part t mod K of permutation(seed, node, round floor(t / K)).
 *
 * @param idx   space for batch->samples entries.
 * @param count set to the number of indices; 0 means the full sum (samples 0, or by replacement at least m).
 * @return P2P_OK; P2P_EINVAL: by shuffle more than m, or a problem without samples.
 */
P2P_API p2p_status p2p_problem_batch(p2p_problem *self, const p2p_batch *batch, uint64_t seed, uint32_t node,
                                     uint32_t t, size_t *idx, size_t *count);

#ifdef __cplusplus
}
#endif
#endif
