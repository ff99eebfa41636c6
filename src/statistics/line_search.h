/* The length of a Newton step. One sum has the values of f for several lengths. */
#ifndef P2PI_LINE_SEARCH_H
#define P2PI_LINE_SEARCH_H

#include "statistics/fitter_state.h"

/** The size of a change of f that rounding can explain. */
double p2pi_line_search_noise(const p2pi_fitter *self);
/** After a sum of derivatives: take the full step if that is safe, or set `search`. */
void p2pi_line_search_begin(p2pi_fitter *self);
p2p_status p2pi_line_search_fill(p2pi_fitter *self, double *share);
void p2pi_line_search_use(p2pi_fitter *self, const double *sums);

#endif
