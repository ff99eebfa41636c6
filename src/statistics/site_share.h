/* The share of one site in a sum of derivatives. */
#ifndef P2PI_SITE_SHARE_H
#define P2PI_SITE_SHARE_H

#include "statistics/fitter_state.h"

/** Compute own_squares. */
void p2pi_site_share_start(p2pi_fitter *self);
p2p_status p2pi_site_share_fill(p2pi_fitter *self, double *share);
/** f_i at a point, minus its value in the saturated model. */
p2p_status p2pi_site_excess(p2pi_fitter *self, const double *point, double *excess);

#endif
