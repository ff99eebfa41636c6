/*
 * Chooses the gains of acold and cold-vi from the relative squared error w of the compressor. A message's error
 * returns in later messages, so a larger w needs slower updates to remain stable. The rule assumes an unbiased error,
 * and this file also measures w and decides whether to apply a random rotation first. error_gains.h has the formulas.
 */
#include "core/method/gossip/error_gains.h"

#include "core/base/spec.h"
#include "core/method/gossip/gossiping.h"

#include <math.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdio.h>
#include <string.h>

/*
 * The constants of the formulas in error_gains.h. bench/methods/loop_gain.py computes the margin of stability that they
 * leave.
 */
static const double FINE_ERROR = 0.1;
static const double FINE_GOSSIP = 1.1, FINE_GOSSIP_POWER = 4;
static const double DUAL_PER_EXCESS = 3, RATE_PER_EXCESS = 5;
/*
 * Below this relative squared error, a bias does no harm and is not worth the time of a rotation. 16-bit floats are
 * below it. 8-bit floats are above it, and need the normalisation because of their short range of exponents.
 */
static const double NEGLIGIBLE_ERROR = 1e-4;

static bool
is_rotated(const char *spec)
{
    p2p_spec parsed;

    return p2p_spec_parse("compressor", spec, &parsed) == P2P_OK && strcmp(parsed.row->name, "rotated") == 0;
}

/*
 * A fixed-range compressor always needs the rotation's normalisation, however small its error on Gaussian input. One
 * with built-in error feedback will be rejected later, and is left unwrapped so that the error message quotes what
 * the user wrote.
 */
bool
p2pi_rotation_pays(const char *spec, unsigned traits, double error)
{
    if ((traits & (P2P_COMPRESSOR_LOSSLESS | P2P_COMPRESSOR_UNBIASED)) || p2p_has_error_feedback(traits) ||
        is_rotated(spec))
        return false;
    return (traits & P2P_COMPRESSOR_ABSOLUTE) || error > NEGLIGIBLE_ERROR;
}

double
p2pi_excess_error(double error)
{
    return fmax(0, error - FINE_ERROR);
}

/* *error is that of the rotated compressor if *flags asks for one. */
static p2p_status
measure_error(p2p_method_context *m, unsigned *flags, double *error)
{
    const p2p_compressor_constants *c;
    char rotated[P2PI_SPEC_MAX + sizeof "rotated()"];

    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, error));
    *flags = p2pi_rotation_pays(m->setting->compressor, c->traits, *error) ? P2PI_ROTATED : 0;
    if (*flags == 0)
        return P2P_OK;
    snprintf(rotated, sizeof rotated, "rotated(%s)", m->setting->compressor);
    return p2p_method_compressor_constants(m, rotated, 0, &c, error);
}

p2p_status
p2pi_error_gains(p2p_method_context *m, double most, double *gossip, double *dual, p2pi_reference_gains *references)
{
    const double beta = m->setting->nodes > 1 ? m->setting->beta : 1;
    double error = 0, excess, fine;

    P2P_TRY(measure_error(m, &references->flags, &error));
    if (references->flags != 0 && !p2p_is_auto(*gossip) && !p2p_is_auto(*dual)) {
        *references = (p2pi_reference_gains){ .rate = 1 }; /* the user has tuned the gains for this compressor */
        return p2pi_check_gains(m, *gossip, *dual);
    }
    excess = p2pi_excess_error(error);
    fine = fmin(most, FINE_GOSSIP * pow(1 / (1 + fmin(error, FINE_ERROR)), FINE_GOSSIP_POWER));
    references->rate = 1 / (1 + error + RATE_PER_EXCESS * excess);
    p2pi_if_auto(gossip, fine / (1 + fine * excess) / beta);
    p2pi_if_auto(dual, *gossip / (1 + DUAL_PER_EXCESS * excess));
    return p2pi_check_gains(m, *gossip, *dual);
}
