/*
 * A notice that is sent only once stays lost if its message is lost.
 *
 * Delivers notices (notices.h) to the neighbours. A neighbour gets a notice at once, and again twice a second until it
 * acknowledges it. The repetitions end 10 seconds after the last new notice or acknowledgement.
 *
 * A new session of a neighbour gets all notices again.
 */
#ifndef P2PI_NOTICE_QUEUE_H
#define P2PI_NOTICE_QUEUE_H

#include "core/node/common/outbox.h"

#include <stdbool.h>

enum { P2PI_NOTICE_SECONDS = 10 };

typedef struct p2pi_notice_queue p2pi_notice_queue;

/** Returns true if neighbour i needs the notice now. After false, its delivery begins again with the next true. */
typedef bool p2pi_notice_filter(const void *user, const p2pi_notice *notice, size_t i);

p2pi_notice_queue *p2pi_notice_queue_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_notice_filter *filter,
                                         const void *user);

/** Append a notice. It takes memory from the arena for the rest of the run, and is lost without memory. */
void p2pi_notice_queue_add(p2pi_notice_queue *self, p2pi_notice notice);
/** Send the new notices, and the repetitions that are due. */
void p2pi_notice_queue_send(p2pi_notice_queue *self);
/** Acknowledge a notice to its sender. */
void p2pi_notice_queue_acknowledge(p2pi_notice_queue *self, const p2pi_node_message *message, p2pi_notice notice);
/** Neighbour i has acknowledged a notice, or does not need it. */
void p2pi_notice_queue_settle(p2pi_notice_queue *self, size_t i, const p2pi_notice *notice);

typedef enum { P2PI_NOTICE_UNSENT, P2PI_NOTICE_SENT, P2PI_NOTICE_SETTLED } p2pi_notice_delivery;

/** A notice that is not in the queue counts as settled. */
p2pi_notice_delivery p2pi_notice_queue_delivery(const p2pi_notice_queue *self, size_t i, const p2pi_notice *notice);

#endif
