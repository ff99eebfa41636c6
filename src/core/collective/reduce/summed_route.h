/*
 * P2P_ROUTE_ALL_REDUCE with P2P_COLLECTIVE_SUMMED: one all-reduce (all_reduce.h) for each layer. All layers use the
 * same hops.
 */
#ifndef P2PI_SUMMED_ROUTE_H
#define P2PI_SUMMED_ROUTE_H

#include "core/collective/route.h"

extern const p2pi_route p2pi_route_summed;

#endif
