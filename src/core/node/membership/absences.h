/*
 * Records which nodes were unreachable during the run, so that reports can name the sites whose data the result may
 * be missing. Each such node has one entry, which spans from the start of its first absence to the end of its last
 * one. link_state.c keeps the list up to date.
 */
#ifndef P2PI_ABSENCES_H
#define P2PI_ABSENCES_H

#include "core/node/common/node_state.h"

/** The owner zero-initialises this struct and frees `list`. */
typedef struct {
    p2p_absence *list; /* in ascending order of rank */
    size_t count, capacity;
    bool joining; /* set from p2pi_absences_join until this node has a live edge; suspends p2pi_absences_update */
} p2pi_absences;

/**
 * Reset the list when this node joins a running swarm. Its only entry is then this node, absent since round `from`.
 */
void p2pi_absences_join(p2pi_absences *self, const p2pi_node_state *node, uint32_t from);
/** Open and close absences after a change of the graph. reached: indexed by rank, non-zero for reachable nodes. */
void p2pi_absences_update(p2pi_absences *self, const p2pi_node_state *node, const uint32_t *reached);
/** The first round in which the node with this rank was absent, or the current round if it has never been. */
uint32_t p2pi_absences_since(const p2pi_absences *self, const p2pi_node_state *node, uint32_t rank);
/** Returns true if the node with this rank is absent, or has been. */
bool p2pi_absences_has(const p2pi_absences *self, uint32_t rank);
/** Returns true if the node with this rank is absent now. */
bool p2pi_absences_lacks(const p2pi_absences *self, uint32_t rank);
/** Number of nodes that are absent now. */
size_t p2pi_absences_lacking(const p2pi_absences *self);
/** Copy the list of `from`. Does nothing if that list is empty or allocation fails. */
void p2pi_absences_copy(p2pi_absences *self, const p2pi_absences *from);
/** Record that this node itself was cut off from round `from` until now. */
void p2pi_absences_add_own(p2pi_absences *self, const p2pi_node_state *node, uint32_t from);
/**
 * Make the list match the final result, which excludes exactly the ranks in the bit set `missing` (NULL if none). A
 * node that failed after contributing to the result must not be reported as absent, so its entry reverts to the one
 * in the snapshot `earlier`, or is removed.
 */
void p2pi_absences_settle(p2pi_absences *self, const p2pi_node_state *node, const p2pi_absences *earlier,
                          const uint8_t *missing);
/**
 * Reset the entry of a seat whose peer record has changed. A new member counts as absent from round 0 until it
 * arrives, at which point its entry is removed.
 */
void p2pi_absences_seat(p2pi_absences *self, const p2pi_node_state *node, uint32_t seat);

#endif
