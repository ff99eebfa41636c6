/*
 * The all-reduce schedule for a ring with failed edges. Each remaining path computes its own sum within the 2 (n - 1)
 * hops of an intact ring: the sum accumulates from the first node to the last during the first half, and the result
 * travels back during the second. A node only needs to know the state of its own edges.
 */
#ifndef P2PI_CUT_RING_H
#define P2PI_CUT_RING_H

#include <stdbool.h>

#include "core/collective/group.h"

typedef struct {
    size_t summands; /* from the first node to this one; 0: their sum has not arrived */
    bool complete;   /* the node has the result */
    bool unsent;
} p2pi_path;

typedef enum {
    P2PI_PATH_WAIT,
    P2PI_PATH_PASS, /* send the buffer */
    P2PI_PATH_TURN  /* this is the last node: make the result from the sum, and send it */
} p2pi_path_action;

p2pi_direction p2pi_path_direction(const p2pi_group *g, size_t hop);
/** Call this at the start of each hop. Hop 0 initialises self. */
p2pi_path_action p2pi_path_send(p2pi_path *self, const p2pi_group *g, size_t hop);
/** A buffer has arrived in this hop. Returns true if the node must use it. */
bool p2pi_path_receive(p2pi_path *self, const p2pi_group *g, size_t hop);

#endif
