/*
 * Detects divergence from the step lengths m_k = ||x_{k+1} - x_k|| of one node.
 *
 * A run has diverged if m_k exceeds both 1e6 times the smallest step so far and 1e3 times the problem's scale, which
 * is the maximum of ||x_0|| and step ||g_0|| over the nodes. The second condition is needed because a node's first
 * steps can be arbitrarily small, as can the last steps of a converged run.
 *
 * Long vectors are measured only in every sixteenth round, because two passes over them cost as much as the gossip
 * itself. To avoid storing another vector, m_k is estimated from a sample of the entries. The change in ||x||, a
 * lower bound on m_k, catches divergence outside the sample.
 */
#ifndef P2PI_DIVERGENCE_H
#define P2PI_DIVERGENCE_H

#include <p2popt/vector.h>
#include <stdint.h>

typedef struct {
    p2p_vec before;  /* the sample of x_k in the round that is measured */
    double norm;     /* ||x_k||, if the sample is not all of x_k */
    bool measuring;  /* this round is measured */
    double smallest; /* smallest positive m_k so far */
    double scale;    /* agreed by the nodes; 0 (unknown, or cleared by engine_round.c): only test for finiteness */
    size_t learning; /* remaining measurements that may raise the scale; set by engine_start.c */
} p2pi_divergence;

/** Returns the number of entries of the sample. */
size_t p2pi_divergence_sample(size_t dim, size_t nodes);
/** `before` is caller-owned storage for the sample. */
void p2pi_divergence_start(p2pi_divergence *self, p2p_vec before, double scale);
/** Call this at the beginning of a round. */
void p2pi_divergence_begin(p2pi_divergence *self, uint32_t round, p2p_view x);
/** Call this at the end of the round. Fails with P2P_EDIVERGED. */
p2p_status p2pi_divergence_end(p2pi_divergence *self, p2p_view x);

#endif
