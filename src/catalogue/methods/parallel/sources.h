/*
 * Sources, uplinks and downlinks (see compose.h) that are shared between files. The `compose` method selects among
 * them through its options.
 */
#ifndef P2PI_SOURCES_H
#define P2PI_SOURCES_H

#include "core/method/parallel/compose.h"

/* ---- common_shift.c */

/** State of p2pi_up_shift and p2pi_up_tracking, at `link` of p2pi_compose. */
typedef struct {
    double rate;   /* h += rate q */
    double weight; /* of the shifts in the direction */
    p2p_vec h, h_all, e, q;
    p2p_collective *balance; /* NULL: the root stores the shifts */
    double balance_every;    /* rounds */
} p2pi_shifts;

extern const p2pi_compose_link p2pi_up_shift, p2pi_up_tracking;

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
double p2pi_choose_momentum(void *instance, const p2p_setting *at, const p2p_compressor_constants *c);

/* ---- local_steps.c */

/** Instance for the sources with local steps. */
typedef struct {
    p2pi_compose base;
    int64_t tau;
    p2p_vec y;
    p2pi_shifts shifts;
} p2pi_local;

/** With p2pi_up_tracking, this is the source gate. */
extern const p2pi_source p2pi_source_delta;

/* ---- majority.c; the two links work only together */

extern const p2pi_compose_link p2pi_up_votes, p2pi_down_majority;

#endif
