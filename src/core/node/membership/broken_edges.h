/*
 * Some methods give another result if an edge fails, although no node is absent. The absences do not show this case.
 * This record therefore lists the edges that have failed while both their ends stayed in reach. Reports name them,
 * and protocol/recovery/self_isolation.h reads them.
 */
#ifndef P2PI_BROKEN_EDGES_H
#define P2PI_BROKEN_EDGES_H

#include "core/node/common/node_state.h"

typedef struct {
    uint32_t low, high;
    uint32_t round; /* of its first failure */
    int is_down;    /* 0: it was restored */
} p2pi_broken_edge;

/** Set all members to 0 at the start, and free `list` at the end. */
typedef struct {
    p2pi_broken_edge *list;
    size_t count, capacity;
} p2pi_broken_edges;

/** The edge has failed, or was restored. */
void p2pi_broken_edges_note(p2pi_broken_edges *self, const p2pi_edge *edge, uint32_t round);
/** Forget the edges that are down because a node has failed. reached: by rank, not 0 for the reachable nodes. */
void p2pi_broken_edges_update(p2pi_broken_edges *self, const uint32_t *reached);
/** Returns true if the node with this rank is an end of a recorded edge. */
bool p2pi_broken_edges_touch(const p2pi_broken_edges *self, uint32_t rank);

#endif
