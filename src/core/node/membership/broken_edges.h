/*
 * Records broken edges, which are edges that failed while both endpoints remained reachable. Such a failure changes
 * the result of some methods, yet does not appear in absences.h because no node is absent. link_state.c maintains the
 * list; the reports and protocol/recovery/self_isolation.h read it.
 */
#ifndef P2PI_BROKEN_EDGES_H
#define P2PI_BROKEN_EDGES_H

#include "core/node/common/node_state.h"

typedef struct {
    uint32_t low, high; /* ranks of the endpoints */
    uint32_t round;     /* of its first failure */
    bool is_down;       /* false once it has been restored */
} p2pi_broken_edge;

/** The owner zero-initialises this struct and frees `list`. */
typedef struct {
    p2pi_broken_edge *list;
    size_t count, capacity;
} p2pi_broken_edges;

/** Record that an edge failed or was restored. No entry is added if an endpoint left the run voluntarily. */
void p2pi_broken_edges_note(p2pi_broken_edges *self, const p2pi_edge *edge, uint32_t round);
/**
 * Remove the edges that are down and have an unreachable endpoint, because a node failure explains them. reached:
 * indexed by rank, non-zero for reachable nodes.
 */
void p2pi_broken_edges_update(p2pi_broken_edges *self, const uint32_t *reached);
/** Returns true if this rank is an endpoint of a recorded edge. */
bool p2pi_broken_edges_touch(const p2pi_broken_edges *self, uint32_t rank);

#endif
