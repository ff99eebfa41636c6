/*
 * The round of acold for an application whose own optimiser (p2popt/loop.h), such as Adam, supplies the
 * momentum and the step sizes. All operations are element-wise:
 *
 *     y_i = x_i after some steps of the optimiser, each with the gradient g_i + d_i
 *     e_j <- e_j + C(y_j - e_j)                    for j = i and every neighbour j, which sends C(y_j - e_j)
 *     s_ij = w_ij (e_i - e_j)
 *     x_i = y_i - gossip sum_j s_ij
 *     d_ij += dual s_ij / max(t_i, t_j);  t_i = r_i / size_i
 *
 * t_i is the effective step size of a round. r_i is the layer's learning rate, which is sent in every round. size_i
 * is the quantised square root of the second moment, which neighbours exchange and mix (gradient_sizes.h), or 1 for
 * SGD. Both ends of an edge thus know t_i and t_j, so d_ij = -d_ji whatever their learning rates.
 *
 * The d_i therefore sum to 0. At a fixed point every optimiser sees g_i + d_i = 0, so the g_i sum to 0 as well. There
 * is no convergence proof.
 *
 * Sources of its parts: COLD, arXiv:2105.06697; mixed second moments from Chen, Karimi, Zhao, Li, arXiv:2109.03194.
 */
#ifndef P2PI_OPTIMISER_ACOLD_H
#define P2PI_OPTIMISER_ACOLD_H

#include "core/method/gossip/gossiping.h"

/** Requires a problem with an optimiser. Resolves *gossip and *dual if they are auto. */
p2p_status p2pi_optimiser_acold_new(p2pi_chosen_round *out, p2p_method_context *m, double *gossip, double *dual);

#endif
