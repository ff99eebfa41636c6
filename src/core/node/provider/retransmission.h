/*
 * Retransmission with exponential backoff for start-up messages. They can be lost or their receiver can restart, but
 * they can also be long enough that resending them at every tick would saturate a slow link. A message is sent
 * immediately to each new session of a neighbour, and then at growing intervals.
 */
#ifndef P2PI_RETRANSMISSION_H
#define P2PI_RETRANSMISSION_H

#include "core/node/common/node_state.h"

#include <math.h>

/* Initial and maximum retransmission interval, in seconds. */
enum { P2PI_FIRST_REPETITION = 1, P2PI_SLOWEST_REPETITION = 16 };

typedef struct {
    uint32_t session; /* neighbour's session to which the message was last sent; 0: none */
    double sent_at, pause;
} p2pi_retransmission;

/** Returns true if the message has gone to the present session of neighbour i. */
static inline bool
p2pi_retransmission_repeats(const p2pi_retransmission *self, const p2pi_node_state *node, size_t i)
{
    return self->session == node->sessions[i].number;
}

/** Returns true if the message is due. The timer is reset while a long message is in transit in either direction. */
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
