/* Estimates transmission times, which on slow links can exceed both the timeouts and the cost of many gradients. */
#ifndef P2PI_ROUND_TIME_H
#define P2PI_ROUND_TIME_H

#include "start/choose/situation.h"

/** Returns the seconds in which a node computes its gradients, and sends one vector to each of its neighbours. */
double p2pi_round_seconds(const p2pi_situation *situation, size_t neighbours, const char *compressor,
                          unsigned local_steps);

#endif
