/*
 * cold-vi with measured step sizes. The projection comes before the message. The fixed point then depends on no step
 * size, so each node has its own step size a_i and its own weights w_i (block_weights.h). x' is the previous iterate.
 *
 *     L_i = |F_i(x_i) - F_i(x_i')| / |x_i - x_i'|
 *     a_i <- min(1.05 min_j a_j, 0.35 / L_i, 1)              over j = i and its neighbours
 *     x_i <- P(x_i - a_i w_i (2 F_i(x_i) - F_i(x_i') + d_i + gossip s_i))
 *     e_j <- e_j + sqrt(w_j) C((x_j - e_j) / sqrt(w_j))      j sends the result of C, and a_j
 *     s_i = sum_j W_ij (e_i - e_j) / max(a_i w_i, a_j w_j)
 *     d_i <- d_i + dual s_i
 *
 * The change of F_i leaves out the entries that the set holds.
 *
 * In rounds that all nodes know, a calibration floods some maxima. They give the new weights, and decide whether x and
 * d restart from their means, whether d restarts from 0, and whether all step sizes are halved. The nodes stand still
 * during the first calibration, which also finds the first step size. After a failure, nodes may see different maxima.
 * This costs only speed, because each edge uses the numbers that both of its ends have published (notes.h).
 *
 * Sources: Malitsky, Tam, "A first-order algorithm for decentralised min-max problems", arXiv:2308.11876, has a fixed
 * step size and no compression. The restarts follow Applegate et al., NeurIPS 2021, arXiv:2106.04756.
 */
#ifndef P2PI_MEASURED_VI_H
#define P2PI_MEASURED_VI_H

#include <p2popt/method.h>
#include <stdbool.h>

typedef struct p2pi_measured_vi p2pi_measured_vi;

typedef struct {
    double length; /* factor of all step sizes */
    double gossip, dual;
    int restarts;
    unsigned flags; /* for the collective of the references */
    bool has_set;   /* or a regulariser, which can also hold an entry */
} p2pi_measured_options;

/** The node owns *out. */
p2p_status p2pi_measured_vi_start(p2pi_measured_vi **out, p2p_context *m, p2pi_measured_options options);
/** The stage of the method. Its instance is a p2pi_measured_vi. */
extern const p2p_stage p2pi_measured_vi_stage;

#endif
