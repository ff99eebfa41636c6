/*
 * Keeps a robust run stable when an honest site has a much larger smoothness constant L than the others. The step
 * size is based on the L that f + 1 nodes confirm, so it can be too large for that site. Without an attack, cgc clips
 * the site's gradient. Attackers, however, can get their own vectors clipped instead. The steep gradient then passes
 * unclipped, the attackers amplify it by repeating it, and the common model diverges.
 *
 * Such a site therefore scales down its own gradient. This requires no agreement, but reduces the site's weight in
 * the objective. The confirmed L lies within the honest range, so attackers can cause at most f honest sites to be
 * scaled. Test: tolerate-attacks-steep-site.
 */
#ifndef P2PI_STEEPNESS_H
#define P2PI_STEEPNESS_H

#include <math.h>

/* Maximum of step * L at one site: between 1, which the automatic step size gives, and the stability limit of 2. */
#define P2PI_STABLE_STEEPNESS 1.5

/**
 * Returns the factor, at most 1, by which a site scales its gradients. The site's L is never scaled below the
 * confirmed L, so a step size that is too large for all sites is not corrected.
 */
static inline double
p2pi_steepness_factor(double own_smoothness, double confirmed_smoothness, double step)
{
    const double allowed = fmax(P2PI_STABLE_STEEPNESS / step, confirmed_smoothness);

    return own_smoothness > allowed ? allowed / own_smoothness : 1;
}

#endif
