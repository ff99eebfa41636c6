/*
 * The relative residual, which convergence checks use when bound.h offers no bound, as for a variational inequality
 * or a problem without mu. Unlike a plain gradient norm, it is independent of the units of x and f. It requires no
 * problem constants, but does not bound the error.
 *
 * Let F be the mean gradient or operator and P the problem's prox. With |.| denoting the root mean square over a
 * block,
 *
 *     X = |x|
 *     G = |F_i(P(x + 0.001 X s)) - F_i(x)| / 0.001     over all nodes, with s_k = (-1)^k (1 + sin(k^2) / 2)
 *     r = largest |x - P(x - (X / G) F(x))| / X        of the blocks
 *
 * G estimates the change in F when x changes by its own magnitude. The irregular direction s is unlikely to lie in a
 * problem's null space. The blocks are the layers, unless the prox couples them. residual.c handles the cases in
 * which X or G vanishes.
 *
 * Large entries in a block, or an x that grows without bound, can mask an entry with different units. A second
 * finite-difference probe therefore moves each entry by its own magnitude, which yields a residual for each entry k
 * that is independent of all units:
 *
 *     S_k = largest |F_ik(x)| + |F_ik(P(x + 0.001 x s)) - F_ik(x)| / 0.001   of the nodes, rounded up to a power of 2
 *     r_k = min(1, |x - P(x - (X / G) F(x))|_k (G / X) / S_k) / (30 d)
 *
 * A ball or a user's prox couples the entries. Only a VI then gets the r_k, in which |F_k| limits the numerator.
 * On a simplex, one large unused payoff can mask the others, so the entry with the smallest F_k is assigned
 *
 *     r_k = min(1, sum_j x_j (F_j - F_k) / sum_j x_j S_j)^2                   the duality gap over the payoffs in use
 *
 * With bounds, k is the entry that the best response fills last. x_j is then the distance from the lower bound, or
 * from the upper bound if F_j < F_k, and |F_j - F_k| replaces the difference.
 *
 * An inactive constraint row can make G arbitrarily large. If the problem has bounds, r is therefore recomputed with
 * G capped at the largest S_k among the entries without an active bound. The result counts as r_k of the entry that
 * moves most.
 *
 * Sources: the natural residual is from Facchinei, Pang, Finite-Dimensional Variational Inequalities, 2003, 1.5.
 * 30 d r_k estimates the componentwise backward error of Oettli, Prager, Numer. Math. 6, 1964.
 */
#ifndef P2PI_RESIDUAL_H
#define P2PI_RESIDUAL_H

#include "core/problem/problems.h"

/** Squared norms in a block, which the nodes add up: of F_i(x), and of its change at the probe. */
typedef struct {
    double gradient, change;
} p2pi_block_sums;

/** The binary logarithm of S_k. The nodes take its maximum. */
typedef int16_t p2pi_entry_scale;
enum { P2PI_NO_SCALE = INT16_MIN };

typedef struct {
    double value;
    size_t block, entry; /* the place of the value */
} p2pi_largest_residual;

typedef struct {
    p2pi_largest_residual of_blocks, of_entries;
    double of_free_entries; /* r with the limit on G, which the verdict shows if it is larger; 0 without scales */
} p2pi_residual;

/** Returns the length of the arrays `largest` and `sums` below: 1, or the number of layers. */
size_t p2pi_residual_blocks(const p2p_problem *problem);
/** Returns the length of the array `scales` below: the dimension, or 0 if no r_k can exceed the tolerance auto. */
size_t p2pi_residual_scales(const p2p_problem *problem);
/** Returns the residual that the tolerance auto stands for. */
double p2pi_residual_goal(const p2p_problem *problem);

/**
 * Relative to its own size, a block that tends to 0 never converges. Set the blocks of x to 0 that have shrunk a lot,
 * so that a convergence check can test this point. largest: the size of each block since it was last tried; it begins
 * zeroed. Returns true if x has changed.
 */
bool p2pi_residual_try_zero(const p2p_problem *problem, p2p_vec x, double *largest);
/** Set each entry to 0 that is below `share` times the size of its block. Returns true if x has changed. */
bool p2pi_residual_drop_small(const p2p_problem *problem, p2p_vec x, double share);
/** Set y to the point of the probe for the blocks, or for the entries. Errors of the prox. */
p2p_status p2pi_residual_probe(p2p_problem *problem, p2p_view x, bool for_entries, p2p_vec y);
/** Add the gradients of one node, at x and at the probe. A block that is not finite at the probe adds no change. */
void p2pi_residual_add(const p2p_problem *problem, p2p_view at_x, p2p_view at_probe, p2pi_block_sums *sums);
/** Raise the scales to those of one node, from its gradients at x and at the probe for the entries. */
void p2pi_residual_raise(p2p_view at_x, p2p_view at_probe, p2pi_entry_scale *scales);
/** Returns the r of a block that one rounding error of each F_i causes. */
double p2pi_residual_rounding(const p2p_problem *problem, size_t block, const p2pi_block_sums *sums, double weight);
/** Get the step X / G of each entry. A block that is 0 or has no slope takes the least step of the others. */
void p2pi_residual_steps(const p2p_problem *problem, p2p_view x, const p2pi_block_sums *sums, double weight,
                         double *steps);
/**
 * Compute the residuals from the mean gradient g. weight: of the nodes in the sums. scales NULL: r_k is 0.
 * Errors of the prox.
 */
p2p_status p2pi_residual_at(p2p_problem *problem, p2p_view x, p2p_view g, const p2pi_block_sums *sums,
                            const p2pi_entry_scale *scales, double weight, p2p_vec work, p2pi_residual *out);

#endif
