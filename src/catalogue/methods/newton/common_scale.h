/*
 * Units of the entries of x that are equal at all nodes. In these units, no diagonal entry of a Hessian exceeds 1.
 * Without them, one feature with large values would hide all others from a compressor and from a trust region.
 *
 * Each hop takes the maximum of the curvatures of the neighbours. After one diameter of hops, all nodes agree.
 */
#ifndef P2PI_COMMON_SCALE_H
#define P2PI_COMMON_SCALE_H

#include <p2popt/method.h>

typedef struct {
    p2p_collective *gossip;
    p2p_vec curvature; /* diagonal of the smoothness matrix; the method sends it */
    double *unit;      /* 1 / sqrt(curvature); valid within a round */
} p2pi_common_scale;

/** matrix: dim x dim of scratch. P2P_ENOTSUP: the problem has no Hessian. */
p2p_status p2pi_common_scale_start(p2pi_common_scale *self, p2p_context *m, double *matrix);
void p2pi_common_scale_receive(p2pi_common_scale *self, p2p_context *m);
/** Call at the beginning of a round. It updates the units. */
void p2pi_common_scale_update(p2pi_common_scale *self);
/** packed = the Hessian at x in the common units. matrix: dim x dim of scratch. */
p2p_status p2pi_common_scale_hessian(const p2pi_common_scale *self, p2p_context *m, double *matrix, p2p_vec packed);
/** v_i *= unit_i. This converts a gradient to the common units, and a direction back from them. */
void p2pi_common_scale_apply(const p2pi_common_scale *self, p2p_vec v);

#endif
