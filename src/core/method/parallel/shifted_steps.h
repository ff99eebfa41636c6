/* The source with local steps and the uplinks with shifts (see compose.h), which several files use. */
#ifndef P2PI_SHIFTED_STEPS_H
#define P2PI_SHIFTED_STEPS_H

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

#endif
