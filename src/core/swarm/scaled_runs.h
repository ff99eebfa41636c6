/* Decides whether the method of a run works with the scales of its problem (core/problem/scales.h). */
#ifndef P2PI_SCALED_RUNS_H
#define P2PI_SCALED_RUNS_H

#include "core/problem/problems.h"
#include "core/swarm/description.h"

/** The result is equal at all nodes, because the handshake compares the keys on which it depends. */
bool p2pi_run_allows_scales(const p2pi_description *v);

/** Returns the scales of this run, or NULL. problem may be NULL. */
const double *p2pi_run_scales(const p2pi_description *v, const p2p_problem *problem);

#endif
