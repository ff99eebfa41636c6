/*
 * A message of the start can be lost, or its receiver can restart. It can also be long, so a repetition at each tick
 * would fill a slow line.
 *
 * When a message of the start is due at a neighbour: once for each session, and then after pauses that grow.
 */
#ifndef P2PI_RETRANSMISSION_H
#define P2PI_RETRANSMISSION_H

#include "core/node/common/node_state.h"

#include <math.h>

/* The first and the longest pause, in seconds. */
enum { P2PI_FIRST_REPETITION = 1, P2PI_SLOWEST_REPETITION = 16 };

typedef struct {
    uint32_t session; /* that has got the current message of this node; 0: none */
    double sent_at, pause;
} p2pi_retransmission;

/** Returns true if the message has gone to the present session of neighbour i. */
static inline bool
p2pi_retransmission_repeats(const p2pi_retransmission *self, const p2pi_node_state *node, size_t i)
{
    return self->session == node->sessions[i].number;
}

/** Returns true if the message is due. A pause begins again while a long message travels on the edge. */
static inline bool
p2pi_retransmission_is_due(p2pi_retransmission *self, const p2pi_node_state *node, size_t i)
{
    if (!p2pi_retransmission_repeats(self, node, i))
        return true;
    if (p2pi_is_sending(node, i) || p2pi_is_arriving(node, i))
        self->sent_at = node->now;
    return node->now >= self->sent_at + self->pause;
}

/** Record that the message was sent. */
static inline void
p2pi_retransmission_sent(p2pi_retransmission *self, const p2pi_node_state *node, size_t i)
{
    const bool repeats = p2pi_retransmission_repeats(self, node, i);

    self->pause = repeats ? fmin(2 * self->pause, P2PI_SLOWEST_REPETITION) : P2PI_FIRST_REPETITION;
    self->session = node->sessions[i].number;
    self->sent_at = node->now;
}

#endif
