/*
 * The round of cold-vi for a stochastic operator and an automatic step size. With the step sizes t of
 * noisy_vi_steps.h and q = 1 / sqrt(k + 10) in round k, all element-wise:
 *
 *     y_i = P(x_i - t_i (F_i(x_i) + d_i) - q (x_i - a_i))
 *     e_j <- e_j + C(y_j - e_j)
 *     s_ij = w_ij (e_i - e_j) / max(t_i, t_j);  d_ij += dual s_ij
 *     x_i <- P(y_i - gossip t_i sum_j s_ij)
 *     a_i <- a_i + q (x_i - a_i)
 *
 * The optimistic operator of the exact round would have five times the variance, and needs a step size below 1 / (2 L).
 * Here the pull towards the *anchor* a, a running mean of the iterates, damps their rotation instead, as in
 * Lookahead-Minmax (Chavdarova et al., arXiv:2006.14567).
 */
#ifndef P2PI_NOISY_VI_H
#define P2PI_NOISY_VI_H

#include "core/method/games/noisy_vi_steps.h"

typedef struct {
    p2pi_noisy_vi_steps steps;
    double factor; /* F of step=auto*F */
    double gossip, dual;
    p2p_collective *e;
    p2p_duals *d;
    p2p_vec anchor, y;
} p2pi_noisy_vi;

/** `gossip` and `dual` point to the options, which this call resolves if they are auto. */
p2p_status p2pi_noisy_vi_start(p2pi_noisy_vi *self, p2p_method_context *m, double *gossip, double *dual);
/** The two halves of a round. On entry to the first, m->g is a sample of F_i(x_i). */
p2p_status p2pi_noisy_vi_send(p2pi_noisy_vi *self, p2p_method_context *m);
p2p_status p2pi_noisy_vi_receive(p2pi_noisy_vi *self, p2p_method_context *m);

#endif
