/*
 * The step size of a robust run follows the L that f + 1 nodes confirm, so it can be too long for an honest site. cgc
 * clips such a site if nobody attacks. But attackers can take the places of the clipped vectors. The steep gradient then
 * passes in full, they repeat it, and the common model diverges.
 *
 * So a steep site scales its own gradient down. This needs no agreement, and costs the site weight. The confirmed L is
 * in the range of the honest ones, so attackers can get at most f honest sites scaled. Test: tolerate-attacks-steep-site.
 */
#ifndef P2PI_STEEPNESS_H
#define P2PI_STEEPNESS_H

#include <math.h>

/* Largest product of the step size and the L of one site. It lies between the automatic 1 and the unstable 2. */
#define P2PI_STABLE_STEEPNESS 1.5

/** Returns the factor of the gradients of a site, at most 1. A step size that is too long for all sites stays so. */
static inline double
p2pi_steepness_factor(double own_smoothness, double confirmed_smoothness, double step)
{
    const double allowed = fmax(P2PI_STABLE_STEEPNESS / step, confirmed_smoothness);

    return own_smoothness > allowed ? allowed / own_smoothness : 1;
}

#endif
