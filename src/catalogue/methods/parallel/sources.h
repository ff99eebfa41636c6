/*
 * Sources, uplinks and downlinks (see compose.h) that are shared between files. The `compose` method selects among
 * them through its options.
 */
#ifndef P2PI_SOURCES_H
#define P2PI_SOURCES_H

#include "core/method/parallel/shifted_steps.h"

/* ---- momentum.c */

/** Instance for the sources with momentum. */
typedef struct {
    p2pi_compose base;
    double beta, lambda;
    p2p_vec m, before;
    p2p_vec point; /* x - lambda e */
} p2pi_momentum;

extern const p2pi_source p2pi_source_momentum, p2pi_source_global_momentum, p2pi_source_local_momentum;

/** `choose` for global and local momentum. */
double p2pi_choose_momentum(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c);

/* ---- majority.c; the two links work only together */

extern const p2pi_compose_link p2pi_up_votes, p2pi_down_majority;

#endif
