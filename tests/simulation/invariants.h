/* Conditions on the state of the honest sites. */
#ifndef INVARIANTS_H
#define INVARIANTS_H

#include "world.h"

/**
 * Check the site of the last event, which is the only site that has changed:
 *
 * - It has not ended without a request, unless its run ends by itself.
 * - If both ends of an edge count it as live in the same hop, they hold bitwise identical references.
 * - The duals of such an edge are opposite, and a site holds the sum over its edges. The sum of the duals over the
 *   swarm is therefore 0 whenever all edges are live.
 */
p2p_status invariants_check(world *w, size_t site);

/** Returns 1 if all edges between honest sites are live, and no site counts an honest one as missing. */
int invariants_connected(const world *w);

/**
 * After the end: if the method has one common model, two sites that report success have the same one, or say why not.
 * A report says why if it names one of the two as missing, or any site that has failed or returned in the last rounds.
 */
p2p_status invariants_one_model(const world *w);

/** Let each site log the state of its edges. */
void invariants_describe(const world *w);

#endif
