/*
 * P2P_COLLECTIVE_RELAY. The mean of many sparse messages can be longer than all of these messages together. The root
 * then forwards the messages, and every node computes the mean in the same order. A relayed message has this form:
 *
 *     byte 0, then for each node in ascending order: varint length, message. Length 0: the node was not heard.
 *
 * An ordinary sparse message begins with flags that are not 0.
 */
#ifndef P2PI_RELAYED_MEAN_H
#define P2PI_RELAYED_MEAN_H

#include "core/collective/transfer.h"

typedef struct p2pi_relay p2pi_relay;

/** Let the transfer of a broadcast relay the messages of `gathered`. The result is NULL without memory. */
p2pi_relay *p2pi_relay_new(p2pi_transfer *broadcast, const p2pi_transfer *gathered, p2pi_arena *arena);
/** At all nodes, after the hop of the gather: keep its messages. */
void p2pi_relay_keep(p2pi_relay *self, const p2pi_transfer *gathered);
/** At the root: replace the encoded mean by the kept messages, if they are shorter. */
void p2pi_relay_replace(p2pi_transfer *broadcast);
/** As p2pi_transfer_get, for any transfer of a broadcast. */
p2p_status p2pi_relay_get(const p2pi_transfer *broadcast, size_t member, p2p_vec z);

#endif
