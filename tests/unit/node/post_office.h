/*
 * A few nodes in one thread, whose messages wait at a post office until the caller delivers or discards each. Time
 * passes as the caller lets it.
 */
#ifndef POST_OFFICE_H
#define POST_OFFICE_H

#include "core/node/protocol/machine.h"

enum { OFFICE_NODES = 3 /* in most tests */, OFFICE_NODES_MAX = 6, OFFICE_MESSAGES = 1024 };

typedef struct {
    uint32_t from, to;
    p2pi_packet *packet;
} message;

typedef struct {
    p2pi_link base;
    struct post_office *office;
    uint32_t rank;
} office_link;

typedef struct post_office {
    p2p_swarm *swarm;
    p2p_log_fn *on_log; /* NULL: no log */
    p2p_ask_fn *on_ask; /* NULL: the nodes do not reply to enquiries */
    void *user;
    const p2p_identity *identities; /* by rank; NULL: the nodes have no keys */
    const char *limits;
    p2p_table_config tables[OFFICE_NODES_MAX]; /* with the limits at the start of each node */
    p2pi_pool *pool;
    p2pi_machine *machine[OFFICE_NODES_MAX]; /* NULL: it does not run */
    uint32_t session[OFFICE_NODES_MAX];
    office_link link[OFFICE_NODES_MAX];
    message messages[OFFICE_MESSAGES]; /* in the order of sending */
    size_t count;
    double now;
} post_office;

/** swarm: of at most OFFICE_NODES_MAX nodes, borrowed. */
p2p_status office_open(post_office *self, p2p_swarm *swarm);
void office_close(post_office *self);

/** Start a node, for the first time or again; its neighbours notice. */
p2p_status office_start(post_office *self, uint32_t rank);
/** End a node without a bye. Its messages in transit still arrive. */
void office_kill(post_office *self, uint32_t rank);

/** Take a message out of the order; the caller delivers it, puts it back or discards it. */
message office_take(post_office *self, size_t i);
message office_copy(const message *l);
/** At the end of the order. */
void office_put(post_office *self, message l);
void office_discard(message *l);
/** Hand it over, and let the receiver do what it then can. */
void office_deliver(post_office *self, message *l);

/** Let a time come, and every node do what is due. */
void office_wait(post_office *self, double until);
/** When the next node has something to do without a message. */
double office_due(const post_office *self);

#endif
