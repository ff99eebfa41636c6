/*
 * Detects divergence from the movement m_k = ||x_{k+1} - x_k|| of one node.
 *
 * A run diverges if m_k is 1e6 times the smallest movement so far, and also 1e3 times the scale of the swarm: the
 * largest of ||x_0|| and step ||g_0|| over the nodes. The second condition is needed because the first movements of a
 * node can be arbitrarily small, and so can the last ones of a run that has converged.
 *
 * Long vectors are measured in every sixteenth round, because two passes over them cost as much as gossip itself.
 * Only the distance of a sample of their entries is measured, which saves the memory of a vector. The change of ||x|| is
 * another lower bound on m_k, and shows the divergence of other entries.
 */
#ifndef P2PI_DIVERGENCE_H
#define P2PI_DIVERGENCE_H

#include <p2popt/vector.h>
#include <stdint.h>

typedef struct {
    p2p_vec before;  /* the sample of x_k in the round that is measured */
    double norm;     /* ||x_k||, if the sample is not all of x_k */
    int measuring;   /* this round is measured */
    double smallest; /* positive movement */
    double scale;    /* agreed by the nodes; 0: unknown */
    size_t learning; /* measurements in which the scale still grows with x and its movement */
} p2pi_divergence;

/** Returns the number of entries of the sample. */
size_t p2pi_divergence_sample(size_t dim, size_t nodes);
/** before: space for the sample, owned by the caller. */
void p2pi_divergence_start(p2pi_divergence *self, p2p_vec before, double scale);
/** Call this at the beginning of a round. */
void p2pi_divergence_begin(p2pi_divergence *self, uint32_t round, p2p_view x);
/** Call this at its end. P2P_EDIVERGED. */
p2p_status p2pi_divergence_end(p2pi_divergence *self, p2p_view x);

#endif
