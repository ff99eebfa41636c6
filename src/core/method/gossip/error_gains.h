/*
 * The gains of acold and cold-vi as functions of one number, the relative squared error w of the compressor.
 *
 * With innovation compression, the error of a message perturbs the iterates, the duals and the references, and so
 * returns in later messages. The iteration is stable in the mean square only if less than all of its variance
 * returns. The rule assumes an unbiased error, so a biased compressor is applied after a random rotation, as
 * rotated(C).
 *
 * Up to w = 0.1, which includes the default compressor, the gains are almost those of uncompressed gossip. The excess
 * u = max(0, w - 0.1) slows all three updates down:
 *
 *     g = min(most, 1.1 / (1 + w - u)^4)
 *     gossip = g / ((1 + g u) beta);    dual = gossip / (1 + 3 u);    rate = 1 / (1 + w + 5 u)
 *
 * In a linear model of acold without curvature, in which all eigenvalues of the Laplacian equal beta, at most 83 % of
 * the variance then returns for any w (bench/methods/loop_gain.py). This is a design criterion, not a proof of
 * convergence.
 */
#ifndef P2PI_ERROR_GAINS_H
#define P2PI_ERROR_GAINS_H

#include "core/base/rotation_flags.h"

#include <p2popt/unstable/method.h>

/** The members of p2p_collective_config that the rule chooses. */
typedef struct {
    double rate;
    unsigned flags;
} p2pi_reference_gains;

/**
 * Returns true if the rule uses rotated(spec) instead of spec.
 *
 * @param traits of the constants of spec.
 * @param error  its relative squared error without a rotation.
 */
bool p2pi_rotation_pays(const char *spec, unsigned traits, double error);

/** Returns the excess u of the relative squared error w. */
double p2pi_excess_error(double error);

/**
 * Set *gossip and *dual if they are auto, and always *references. If both are given, the compressor is not rotated.
 *
 * @param most the product of gossip and beta without compression.
 * @return P2P_OK, or an error of p2p_method_compressor_constants or p2pi_check_gains.
 */
p2p_status p2pi_error_gains(p2p_method_context *m, double most, double *gossip, double *dual,
                            p2pi_reference_gains *references);

#endif
