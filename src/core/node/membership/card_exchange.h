/*
 * A new card is given to one node, but all nodes must admit the new member, or exclude the removed one. PROTOCOL.md:
 * "A failure and a return".
 *
 * Keeps the signed cards of a swarm with seats (core/swarm/seats.h) equal at all nodes. The node has its own copy of the
 * description, so that a card changes no other node of its process.
 *
 * A CARDS message has the digest of the cards of its sender (8 bytes), and then all these cards or none. A node repeats
 * its cards until the neighbour has named the same digest. If no member changes, there are no messages.
 */
#ifndef P2PI_CARD_EXCHANGE_H
#define P2PI_CARD_EXCHANGE_H

#include "core/node/common/outbox.h"

typedef struct p2pi_card_exchange p2pi_card_exchange;

/** Replace node->swarm by the copy, and test that its cards can be saved. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_card_exchange_new(p2pi_card_exchange **out, p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_card_exchange_free(p2pi_card_exchange *self);
/** Returns the most bytes of a payload. */
size_t p2pi_card_exchange_longest(const p2pi_node_state *node);

/** Process a CARDS message. It may have new cards also if it is P2PI_INVALID. */
p2pi_change p2pi_card_exchange_take(p2pi_card_exchange *self, const p2pi_node_message *message);
/** Take the cards of a description. Errors: as p2pi_seats_take. */
p2p_status p2pi_card_exchange_admit(p2pi_card_exchange *self, const p2p_swarm *swarm);
/** Returns each seat once that has got a new card, then P2PI_NEVER. */
uint32_t p2pi_card_exchange_next(p2pi_card_exchange *self);
/** Send the messages that are due. self may be NULL. */
void p2pi_card_exchange_send(p2pi_card_exchange *self);
/** Returns the number of removals, as far as p2pi_card_exchange_next has returned their cards. */
uint64_t p2pi_card_exchange_removals(const p2pi_card_exchange *self);
/** Returns true if this session of the neighbour may not know of a removal. self may be NULL. */
bool p2pi_card_exchange_lags(p2pi_card_exchange *self, size_t i);
/** This node has a new session. self may be NULL. */
void p2pi_card_exchange_restart(p2pi_card_exchange *self);

#endif
