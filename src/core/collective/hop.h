/* The messages of one hop in sending order, and cumulative counters over all hops. */
#ifndef P2PI_HOP_H
#define P2PI_HOP_H

#include "core/collective/transfer.h"

/** Totals since round 0. */
typedef struct {
    uint64_t bits;       /* of payloads, each message once */
    double bits_nominal; /* as papers count them */
    double vectors;      /* whole vectors that these bits stand for */
    uint64_t overloads;  /* entries outside the range of a P2P_COMPRESSOR_ABSOLUTE compressor */
    double computing;    /* seconds in gradients, if the engine measures them */
} p2pi_counts;

typedef struct {
    p2pi_group *group;
    p2pi_transfer *opened; /* list of all transfers */
    size_t transfers, longest;
    p2pi_transfer **sent; /* message i of every node belongs to sent[i] */
    size_t count;
    size_t number; /* of this hop in its round */
    p2pi_counts counts;
} p2pi_hop;

/** Create a transfer from the first members of `model`. */
p2p_status p2pi_hop_open(p2pi_hop *self, const p2pi_transfer *model, p2pi_arena *arena, p2pi_transfer **out);

void p2pi_hop_begin(p2pi_hop *self);
/** Add the transfer to this hop, with an empty message. P2P_EINVAL: the hop has another direction. */
p2p_status p2pi_hop_use(p2pi_hop *self, p2pi_transfer *transfer, p2pi_direction direction);
/** Add the messages to the totals. They must not change afterwards. */
void p2pi_hop_count(p2pi_hop *self);
/** Check message `number` < count of a neighbour, and borrow it. P2P_EPROTO. */
p2p_status p2pi_hop_hear(p2pi_hop *self, size_t neighbour, size_t number, p2pi_message message);
/** Returns true if all messages of the neighbour have arrived. */
bool p2pi_hop_has_all(const p2pi_hop *self, size_t neighbour);

#endif
