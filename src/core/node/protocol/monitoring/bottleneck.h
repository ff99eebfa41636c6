/*
 * In lockstep, each node waits for a neighbour, and that one for its own. An operator needs the end of this chain. A long
 * wait finds it by the heartbeats (wait_chain.h). Many short ones find it by the table of the sites (presence.h), in
 * which a node reports the neighbour for which it waits most of the time.
 * Test: a_distant_node_names_the_site_that_sets_the_pace.
 */
#ifndef P2PI_BOTTLENECK_H
#define P2PI_BOTTLENECK_H

#include "core/node/protocol/components.h"

/** Returns true if the round lacks the state or a vector of neighbour i, or its contribution to a blocking mean. */
bool p2pi_bottleneck_delays(const p2pi_machine *self, size_t i);
/** Returns a heartbeat that names the cause of the present wait, if there is one. */
p2pi_heartbeat p2pi_bottleneck_of_wait(const p2pi_machine *self);
/** Returns the rank of the neighbour for which the node has waited most of its time, or else its own. */
uint32_t p2pi_bottleneck_slowest(const p2pi_machine *self);
/** Flood the state of this node. asks: all sites should do the same. */
void p2pi_bottleneck_report(p2pi_machine *self, bool asks);

/** The end of a chain of reports. */
typedef struct {
    size_t rank;      /* P2PI_NOBODY: there is no chain */
    uint32_t witness; /* the site that waits for it */
    bool is_link;     /* both wait for each other */
} p2pi_pace;

p2pi_pace p2pi_bottleneck_of_pace(const p2pi_machine *self);
/** Returns the rank of the site that holds up the start, or the rounds now or most of the time. P2PI_NOBODY: none does. */
size_t p2pi_bottleneck_culprit(const p2pi_machine *self);

#endif
