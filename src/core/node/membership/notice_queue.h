/*
 * Delivers notices (notices.h) to the neighbours despite message loss, using acknowledgements and retransmission.
 *
 * A notice is sent immediately and then twice a second until it is acknowledged. Retransmission to a neighbour stops
 * P2PI_NOTICE_SECONDS after the last new notice or acknowledgement. A neighbour that restarts receives all notices
 * again.
 */
#ifndef P2PI_NOTICE_QUEUE_H
#define P2PI_NOTICE_QUEUE_H

#include "core/node/common/outbox.h"

enum { P2PI_NOTICE_SECONDS = 10 };

typedef struct p2pi_notice_queue p2pi_notice_queue;

/** Returns true if neighbour i needs the notice now. Returning false resets an unacknowledged notice to unsent. */
typedef bool p2pi_notice_filter(const void *user, const p2pi_notice *notice, size_t i);

p2pi_notice_queue *p2pi_notice_queue_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_notice_filter *filter,
                                         const void *user);

/** Append a notice, which occupies arena memory for the rest of the run. It is dropped if allocation fails. */
void p2pi_notice_queue_add(p2pi_notice_queue *self, p2pi_notice notice);
/** Send new notices and any retransmissions that are due. */
void p2pi_notice_queue_send(p2pi_notice_queue *self);
/** Acknowledge a notice to its sender. */
void p2pi_notice_queue_acknowledge(p2pi_notice_queue *self, const p2pi_node_message *message, p2pi_notice notice);
/** Stop sending a notice to neighbour i, which has acknowledged it or does not need it. */
void p2pi_notice_queue_settle(p2pi_notice_queue *self, size_t i, const p2pi_notice *notice);

typedef enum { P2PI_NOTICE_UNSENT, P2PI_NOTICE_SENT, P2PI_NOTICE_SETTLED } p2pi_notice_delivery;

/** Returns the delivery state for neighbour i. A notice that is not in the queue counts as settled. */
p2pi_notice_delivery p2pi_notice_queue_delivery(const p2pi_notice_queue *self, size_t i, const p2pi_notice *notice);

#endif
