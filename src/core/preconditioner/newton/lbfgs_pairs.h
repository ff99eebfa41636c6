/*
 * The memory of L-BFGS: pairs of a step s and the resulting change y of the gradient, which define an approximation H
 * of the inverse Hessian. The method gossip-lbfgs and the descent attempts of the convergence checks share it.
 *
 * Source: Liu, Nocedal, "On the limited memory BFGS method for large scale optimization", Math. Program. 45, 1989.
 */
#ifndef P2PI_LBFGS_PAIRS_H
#define P2PI_LBFGS_PAIRS_H

#include <p2popt/vector.h>
#include <stdint.h>

enum { P2PI_PAIRS_MAX = 100 };

typedef struct {
    uint64_t count;                   /* pairs so far, including those that have been replaced */
    double curvature[P2PI_PAIRS_MAX]; /* s'y */
} p2pi_pairs_head;

/** The owner provides the memory. */
typedef struct {
    p2pi_pairs_head *head;
    p2p_vec steps, changes; /* each is the first of `capacity` consecutive vectors of doubles */
    size_t capacity;        /* a new pair replaces the oldest */
} p2pi_lbfgs_pairs;

/** Sets v = H_0 v for the initial matrix H_0. */
typedef void p2pi_initial_matrix(const void *context, p2p_vec v);

/** Add a pair, and return true, if its curvature s'y is positive. */
bool p2pi_pairs_add(p2pi_lbfgs_pairs *self, p2p_vec s, p2p_vec y);
/** Returns s'y for the newest pair, which must exist, and sets *y. */
double p2pi_pairs_newest(const p2pi_lbfgs_pairs *self, p2p_vec *y);
/**
 * Set v = H v by the two-loop recursion.
 *
 * @param is_free NULL, or 1 for each entry of the subspace to which H is restricted, and 0 for the others. Those
 *     must be 0 in v, and `initial` must leave them so.
 */
void p2pi_pairs_apply(const p2pi_lbfgs_pairs *self, const double *is_free, p2pi_initial_matrix *initial,
                      const void *context, p2p_vec v);

#endif
