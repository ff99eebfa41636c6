/*
 * The COLD family does not support every graph, channel and compressor. Requirements are the properties of a
 * configuration that call for a different method. They are used only to choose the default method (run_plan.h) and
 * the tuning candidates.
 */
#ifndef P2PI_REQUIREMENTS_H
#define P2PI_REQUIREMENTS_H

#include "core/swarm/configuration.h"

enum {
    /* These bits describe the graph. */
    P2PI_ON_COMPLETE = 1 << 0,
    P2PI_ON_ROOT = 1 << 1,     /* it is complete or a star */
    P2PI_ON_CHANGING = 1 << 2, /* the edges change with the round, or are directed */
    P2PI_ON_PUSH = 1 << 3,     /* only the columns of W sum to 1 */
    P2PI_ON_CHANNEL = 1 << 4,  /* the edges add noise */

    /* These bits describe a compressor that the user has given. */
    P2PI_ON_LOSSY = 1 << 5,
    P2PI_ON_UNBIASED = 1 << 6,
    P2PI_ON_RANGE = 1 << 7,      /* it needs a range from the method */
    P2PI_ON_NO_MOMENTUM = 1 << 8 /* it does not suit acold. The plan knows further reasons */
};

/** graph: NULL if it is not yet built. Only the name of the topology then counts. */
unsigned p2pi_requirements_of(const p2p_swarm *swarm, const p2p_topology *graph);

#endif
