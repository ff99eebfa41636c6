/* A fitter whose sites are all on this machine. */
#ifndef P2PI_POOLED_FIT_H
#define P2PI_POOLED_FIT_H

#include "statistics/fitter.h"

/** Take one Newton step with the shares of these problems. The fitter was made for the first one. */
p2p_status p2pi_pooled_step(p2pi_fitter *fitter, p2p_problem *const *sites, size_t count);

#endif
