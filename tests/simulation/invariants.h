/* Conditions on the state of the honest sites. */
#ifndef INVARIANTS_H
#define INVARIANTS_H

#include "world.h"

/**
 * Check the site of the last event, which is the only site that has changed:
 *
 * - It has not ended without a request.
 * - If both ends of an edge count it as live in the same hop, they hold bitwise identical references.
 * - The duals of such an edge are opposite, and a site holds the sum over its edges. The sum of the duals over the
 *   swarm is therefore 0 whenever all edges are live.
 */
p2p_status invariants_check(const world *w, size_t site);

/** Returns 1 if all edges between honest sites are live, and no site counts an honest one as missing. */
int invariants_connected(const world *w);

/** Let each site log the state of its edges. */
void invariants_describe(const world *w);

#endif
