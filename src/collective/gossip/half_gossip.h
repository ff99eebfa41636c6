/*
 * Gossip whose references and dual vectors are stored as float16 or bfloat16. Both ends of an edge round the same
 * numbers, so their references stay equal, and their dual vectors stay opposite. The rounding error of a reference is
 * part of the next difference.
 */
#ifndef P2PI_HALF_GOSSIP_H
#define P2PI_HALF_GOSSIP_H

#include "collective/route.h"

extern const p2pi_route p2pi_route_half_gossip;

#endif
