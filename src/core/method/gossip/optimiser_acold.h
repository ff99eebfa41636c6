/*
 * The round of acold for a program with its own optimiser (p2popt/own_optimiser.h), which brings the momentum and the step
 * sizes. Vectors act by entries:
 *
 *     y_i = x_i after some steps of the optimiser, each with the gradient g_i + d_i
 *     e_j <- e_j + C(y_j - e_j)                    for j = i and every neighbour j, which sends C(y_j - e_j)
 *     s_ij = w_ij (e_i - e_j)
 *     x_i = y_i - gossip sum_j s_ij
 *     d_ij += dual s_ij / max(t_i, t_j);  t_i = r_i / size_i
 *
 * t_i is the step size of a round. r_i is the rate of the layer, which the node sends in each round. The size is the
 * rounded root of the second moment, which neighbours exchange and mix (gradient_sizes.h). It is 1 for SGD. Both ends of
 * an edge thus know t_i and t_j, so d_ij = -d_ji, whatever their learning rates are.
 *
 * The d_i sum to 0. So if each optimiser rests, which needs g_i + d_i = 0, then the g_i sum to 0 too.
 *
 * The method has no proof of convergence. Sources of its parts: COLD, arXiv:2105.06697; mixed second moments from
 * Chen, Karimi, Zhao, Li, arXiv:2109.03194.
 */
#ifndef P2PI_OPTIMISER_ACOLD_H
#define P2PI_OPTIMISER_ACOLD_H

#include "core/method/gossip/gossiping.h"

/** The problem of m has an optimiser. *gossip and *dual get their values if they are auto. */
p2p_status p2pi_optimiser_acold_new(p2pi_chosen_round *out, p2p_context *m, double *gossip, double *dual);

#endif
