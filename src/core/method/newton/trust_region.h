/*
 * Newton directions in a trust region, for a Hessian H that may be inexact, singular or indefinite.
 *
 * The direction is (H + shift I)^-1 g. The shift is raised until the matrix is positive definite and the direction is
 * at most twice as long as the radius. It is then truncated to the radius. The radius is adapted from the slopes of f
 * at both ends of the previous direction, because nodes know the mean gradient much more accurately than differences
 * of f.
 */
#ifndef P2PI_TRUST_REGION_H
#define P2PI_TRUST_REGION_H

#include <p2popt/unstable/method.h>

typedef struct {
    p2p_vec last;            /* the previous direction */
    double slope;            /* its product with the previous gradient */
    double shift;            /* of the previous round; 0: there was none */
    double *matrix, *factor; /* dim x dim each; scratch for the method, too */
    double *direction;
} p2pi_trust_region;

p2p_status p2pi_trust_region_start(p2pi_trust_region *self, p2p_method_context *m);
/**
 * Replace the gradient g by the direction. H is packed by p2p_symmetric_pack, in units in which its diagonal is at
 * most about 1. P2P_EDIVERGED: H or g is not finite.
 */
p2p_status p2pi_trust_region_solve(p2pi_trust_region *self, uint32_t round, p2p_view H, p2p_vec g);

#endif
