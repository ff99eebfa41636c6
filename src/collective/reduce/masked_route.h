/*
 * The all-reduce of a masked run. It has no messages of its own. The vectors of a stage form one share in
 * comm->share, and the driver replaces this share by the sum over all nodes (P2PI_TASK_SUM).
 */
#ifndef P2PI_MASKED_ROUTE_H
#define P2PI_MASKED_ROUTE_H

#include "collective/route.h"

extern const p2pi_route p2pi_route_masked;

#endif
