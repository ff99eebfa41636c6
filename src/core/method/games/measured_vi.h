/*
 * A game of a program seldom has a known L, and its players have different units.
 *
 * cold-vi with measured step sizes. The projection comes before the message. The fixed point then depends on no step
 * size, so each node has its own step size a_i. x' is the previous iterate.
 *
 *     L_i = |F_i(x_i) - F_i(x_i')| / |x_i - x_i'|
 *     a_i <- min(1.05 min_j a_j, 0.35 / L_i)                 over j = i and its neighbours
 *     x_i <- P(x_i - a_i (2 F_i(x_i) - F_i(x_i') + d_i + gossip s_i))
 *     e_j <- e_j + C(x_j - e_j)                              j sends the result of C, and a_j
 *     s_i = sum_j W_ij (e_i - e_j) / max(a_i, a_j)
 *     d_i <- d_i + dual s_i
 *
 * L_i counts only the part of the change that passes the projection. So an entry that a bound holds does not shorten the
 * steps, nor does a constant on a simplex.
 *
 * The checks scale the variables, restart the method, and may shorten its steps (core/preconditioner/game_cycle.h).
 *
 * Source: Malitsky, Tam, "A first-order algorithm for decentralised min-max problems", arXiv:2308.11876, has a fixed
 * step size and no compression.
 */
#ifndef P2PI_MEASURED_VI_H
#define P2PI_MEASURED_VI_H

#include "core/method/gossip/error_gains.h"
#include "core/method/gossip/measured_step.h"

typedef struct {
    p2pi_measured_step step; /* finds the first step size. Its x and g are x' and F_i(x') */
    double gossip, dual;
    p2p_collective *e;
    p2p_duals *d;
    p2p_vec s;
    p2p_vec force, next; /* of this round */
} p2pi_measured_vi;

/** The gains must be set. gains: for the collective of the references. */
p2p_status p2pi_measured_vi_start(p2pi_measured_vi *self, p2p_context *m, const p2p_method_options *options,
                                  p2pi_reference_gains gains);
/** m->g is F_i(x_i). */
p2p_status p2pi_measured_vi_send(p2pi_measured_vi *self, p2p_context *m);
p2p_status p2pi_measured_vi_receive(p2pi_measured_vi *self, p2p_context *m);

#endif
