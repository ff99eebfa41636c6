/*
 * Each kind of message (core/wire/header.h) needs the same tests: who may send it, how often, and in which phase. A
 * handler that forgot one would let a stranger or an old session change the node. One table therefore has these rules
 * and the handler of each kind, and packet_dispatch.c applies it. PROTOCOL.md: "The kinds of messages".
 */
#ifndef P2PI_MESSAGE_HANDLERS_H
#define P2PI_MESSAGE_HANDLERS_H

#include "core/node/protocol/components.h"

/** The sender that a message needs. Each value includes the conditions before it. */
typedef enum {
    P2PI_FROM_ANYONE,
    P2PI_FROM_NEIGHBOUR,
    P2PI_FROM_SWARM,   /* the message has the fingerprint of this node */
    P2PI_FROM_SESSION, /* it has the session of the last hello of the neighbour */
    P2PI_FROM_CURRENT  /* in a founded service: this session has begun after the last removal (seat_changes.c) */
} p2pi_sender_rule;

/** Returns the change for the sender. A handler may keep the packet of the message. */
typedef p2pi_change p2pi_handler(p2pi_machine *self, p2pi_node_message *message);

typedef struct {
    p2pi_sender_rule sender;
    p2pi_rate_limit limit;
    unsigned phases; /* bit k is set if the message has a use in p2pi_phase k. Otherwise it is unneeded */
    p2pi_handler *take;
} p2pi_kind_rules;

extern const p2pi_kind_rules p2pi_message_kinds[P2PI_KIND_END];

#endif
