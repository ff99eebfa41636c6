/*
 * Finds the site that is holding up the swarm by following the wait-for graph. In synchronous rounds, a node waits
 * for a neighbour that may itself be waiting, and the operator needs to know where the chain ends. A single long wait
 * is traced through heartbeats (wait_chain.h). A consistently slow site is traced through the presence table
 * (presence.h), in which each node reports the neighbour that it spends most of its time waiting for. Test:
 * a_distant_node_names_the_site_that_sets_the_pace.
 */
#ifndef P2PI_BOTTLENECK_H
#define P2PI_BOTTLENECK_H

#include "core/node/protocol/components.h"

/** Returns true if the round is waiting for neighbour i's state, vector or contribution to a blocking mean. */
bool p2pi_bottleneck_delays(const p2pi_machine *self, size_t i);
/** Returns a heartbeat that names the cause of the present wait, if there is one. */
p2pi_heartbeat p2pi_bottleneck_of_wait(const p2pi_machine *self);
/** Returns the time at which this node last learnt of an absence or a change of the graph, or NaN. */
double p2pi_bottleneck_outage_at(const p2pi_machine *self);
/** Returns the rank of the neighbour that this node spends most of its time waiting for, or its own rank if none. */
uint32_t p2pi_bottleneck_slowest(const p2pi_machine *self);
/** Flood this node's status. If `asks` is set, all other sites are asked to do the same. */
void p2pi_bottleneck_report(p2pi_machine *self, bool asks);

/** The end of a chain of reports. */
typedef struct {
    size_t rank;      /* P2PI_NOBODY: there is no chain */
    uint32_t witness; /* the site that waits for it */
    bool is_link;     /* the two wait for each other, which points to their link */
} p2pi_pace;

p2pi_pace p2pi_bottleneck_of_pace(const p2pi_machine *self);
/** Returns the rank of the site that is delaying start-up, the current round or most rounds, or P2PI_NOBODY. */
size_t p2pi_bottleneck_culprit(const p2pi_machine *self);

#endif
