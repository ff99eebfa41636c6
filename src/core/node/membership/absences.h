/*
 * A result may lack the data of a node that was unreachable, so the reports must name it. This record has one entry
 * for each node that was out of reach at some time of the run, with the rounds of its absence. link_state.h keeps it
 * up to date.
 */
#ifndef P2PI_ABSENCES_H
#define P2PI_ABSENCES_H

#include "core/node/common/node_state.h"

/** Set all members to 0 at the start, and free `list` at the end. */
typedef struct {
    p2p_absence *list; /* in ascending order of rank */
    size_t count, capacity;
    int joining; /* this node joins, and has no edge yet. It records no other node meanwhile */
} p2pi_absences;

/** The node joins a running swarm. It has been absent from round `from` until it has an edge. No other node has. */
void p2pi_absences_join(p2pi_absences *self, const p2pi_node_state *node, uint32_t from);
/** The graph has changed. reached: by rank, not 0 for the reachable nodes. */
void p2pi_absences_update(p2pi_absences *self, const p2pi_node_state *node, const uint32_t *reached);
/** The first round in which the node with this rank was absent, or the current round if it has never been. */
uint32_t p2pi_absences_since(const p2pi_absences *self, const p2pi_node_state *node, uint32_t rank);
/** Returns true if the node with this rank is absent, or has been. */
bool p2pi_absences_has(const p2pi_absences *self, uint32_t rank);
/** Returns true if the node with this rank is absent now. */
bool p2pi_absences_lacks(const p2pi_absences *self, uint32_t rank);
/** Number of nodes that are absent now. */
size_t p2pi_absences_lacking(const p2pi_absences *self);
/** Copy the list of another record. Without memory, the list stays as it is. */
void p2pi_absences_copy(p2pi_absences *self, const p2pi_absences *from);
/** The node itself was cut off from this round until now. */
void p2pi_absences_add_own(p2pi_absences *self, const p2pi_node_state *node, uint32_t from);
/**
 * The run has ended with a result that lacks exactly the sites in the set `missing`, which may be NULL. A later failure
 * does not concern the result, so such a node gets its entry in `earlier` back, or none.
 */
void p2pi_absences_settle(p2pi_absences *self, const p2pi_node_state *node, const p2pi_absences *earlier,
                          const uint8_t *missing);
/** The seat has a new card. Its member counts as absent from round 0, and has no entry after its arrival. */
void p2pi_absences_seat(p2pi_absences *self, const p2pi_node_state *node, uint32_t seat);

#endif
