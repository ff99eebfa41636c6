/*
 * A diagonal scaling of x that is shared by all nodes and under which no diagonal entry of a Hessian exceeds 1.
 * Without it, a single feature with large values would dominate both the compressor and the trust region.
 *
 * The nodes agree on it by max-consensus: each hop takes the maximum of the neighbours' curvatures, so the number of
 * hops needed equals the diameter of the graph.
 */
#ifndef P2PI_COMMON_SCALE_H
#define P2PI_COMMON_SCALE_H

#include <p2popt/unstable/method.h>

typedef struct {
    p2p_collective *gossip;
    p2p_vec curvature; /* diagonal of the smoothness matrix; the method sends it */
    double *unit;      /* 1 / sqrt(curvature); valid within a round */
} p2pi_common_scale;

/** matrix: dim x dim of scratch. P2P_ENOTSUP: the problem has no Hessian. */
p2p_status p2pi_common_scale_start(p2pi_common_scale *self, p2p_method_context *m, double *matrix);
void p2pi_common_scale_receive(p2pi_common_scale *self, p2p_method_context *m);
/** Call at the beginning of a round. It updates the units. */
void p2pi_common_scale_update(p2pi_common_scale *self);
/** packed = the Hessian at x in the common units. matrix: dim x dim of scratch. */
p2p_status p2pi_common_scale_hessian(const p2pi_common_scale *self, p2p_method_context *m, double *matrix,
                                     p2p_vec packed);
/** v_i *= unit_i. This converts a gradient to the common units, and a direction back from them. */
void p2pi_common_scale_apply(const p2pi_common_scale *self, p2p_vec v);

#endif
