/*
 * A network for tests that need control over every message. A few nodes run in one thread, and all that they send
 * waits in one queue, the "post office", until the test delivers, alters or discards it. The clock advances only in
 * office_wait().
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
    const p2p_identity *identities;           /* by rank; NULL: the nodes have no keys */
    const char *limits;                       /* privacy limits of the nodes that start next, such as "rows=1" */
    bool has_sites;                           /* the nodes count as separate sites, as if they had sockets */
    p2p_data_config tables[OFFICE_NODES_MAX]; /* with the limits at the start of each node */
    p2p_problem *problems[OFFICE_NODES_MAX];  /* borrowed; NULL: the swarm's built-in problem */
    p2pi_pool *pool;
    p2pi_machine *machine[OFFICE_NODES_MAX]; /* NULL: it does not run */
    uint32_t session[OFFICE_NODES_MAX];      /* how often each node has been started */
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

/** Remove message i from the queue, where 0 is the oldest. The caller delivers it, puts it back or discards it. */
message office_take(post_office *self, size_t i);
message office_copy(const message *l);
/** Append a message to the queue, or discard it if the queue is full. */
void office_put(post_office *self, message l);
void office_discard(message *l);
/** Deliver a message, and run its receiver until it has to wait again. */
void office_deliver(post_office *self, message *l);

/** Advance the clock, fire the timers that are due, and run each node until it has to wait again. */
void office_wait(post_office *self, double until);
/** Returns the time of the earliest timer of any node. */
double office_due(const post_office *self);

#endif
