/*
 * A synthetic quadratic problem that has a known optimum and matches the constants agreed by the swarm. Node i has
 * the gradient
 *
 *     g_i(x) = Q_i D_i Q_i (x - x*) + b_i,    sum_i b_i = 0.
 *
 * D_i is diagonal, and Q_i has one Householder reflection for each block of entries. A block has one eigenvalue L.
 * Its other eigenvalues begin at mu and are spread evenly on a logarithmic scale. The size of the blocks gives the
 * Hessian the agreed diagonal, which determines how much a compression error increases f. Even blocks are equal at
 * all nodes, and odd blocks differ. All common eigenvectors have about the same share of f(x_0) - f*.
 *
 * For a variational inequality, D_i has 2 x 2 blocks with the eigenvalues a + i w and a - i w. Most of them are
 * rotations with the weakest damping a = mu, and some turn in opposite directions at different nodes. The error is
 * the squared distance from x*.
 *
 * For a consensus method, f is 0 and node i starts at x* + b_i.
 */
#ifndef P2PI_SURROGATE_H
#define P2PI_SURROGATE_H

#include <p2popt/problem.h>

typedef struct p2pi_surrogate p2pi_surrogate;

typedef struct {
    size_t nodes, dim, layer_count;
    const p2p_layer *layers;
    p2p_dtype type;
    bool consensus, vi;
    bool one_block;                         /* all entries are coupled, and all nodes are almost equal */
    double smoothness, convexity, diagonal; /* L, mu and the largest diagonal entry of a Hessian, all above 0 */
    double spread; /* distance between the optima of the nodes, relative to that between x_0 and x* */
    uint64_t seed;
} p2pi_surrogate_config;

/** P2P_ENOMEM. */
p2p_status p2pi_surrogate_new(p2pi_surrogate **out, const p2pi_surrogate_config *config);
void p2pi_surrogate_destroy(p2pi_surrogate **self);

/** Returns f_i, which the surrogate owns. */
p2p_problem *p2pi_surrogate_problem(const p2pi_surrogate *self, size_t node);
/** Returns the number of gradients that all nodes have computed since the last call. */
size_t p2pi_surrogate_gradients(p2pi_surrogate *self);

/** Returns the squared distance from x to x*, in the norm of the Hessian of a node. Its mean is 1 at x = 0. */
double p2pi_surrogate_error(p2pi_surrogate *self, size_t node, p2p_view x);
/**
 * Returns the time, in units of 1/L, in which the gradient flow reaches an error > 0. Unlike the logarithm of the
 * error, it grows in proportion to the rounds of gradient descent. It is negative for an error above 1.
 */
double p2pi_surrogate_time(const p2pi_surrogate *self, double error);

#endif
