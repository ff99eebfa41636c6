/*
 * Spreads the levels and classes that the sites of a continuous swarm have beyond the pooled columns (added_levels.h).
 *
 * As in a link-state protocol, each site owns one entry of a table, and raises its version when its list changes.
 * Neighbours exchange their tables and keep the later version of each entry, so all nodes reach the same table without
 * a coordinator, whichever are absent meanwhile. A site that finds an entry of its own with another list, as after the
 * loss of its state file, overtakes that version. A level thus lasts only as long as some member's file has it.
 *
 * The message is COLUMNS of type 7: the digest of the columns that the sender's session uses (4 bytes), whether it
 * wants an answer (1), and the table. Each entry has a rank (4), a version (4), a length (4) and the list. A swarm
 * without entries sends nothing.
 */
#ifndef P2PI_LEVEL_EXCHANGE_H
#define P2PI_LEVEL_EXCHANGE_H

#include "core/base/cursor.h"
#include "core/base/span.h"
#include "core/node/common/outbox.h"

typedef struct p2pi_level_exchange p2pi_level_exchange;

/** P2P_ENOMEM. */
p2p_status p2pi_level_exchange_new(p2pi_level_exchange **out, const p2pi_node_state *node, p2pi_outbox *outbox);
void p2pi_level_exchange_free(p2pi_level_exchange *self);

/** Returns the encoded table. */
p2pi_span p2pi_level_exchange_table(const p2pi_level_exchange *self);
/** Merge an untrusted table. P2P_EPROTO, P2P_ENOMEM. */
p2p_status p2pi_level_exchange_merge(p2pi_level_exchange *self, p2pi_span table);
/** Set the list of this site. P2P_EREFUSED: the table would not fit into a message; P2P_ENOMEM. */
p2p_status p2pi_level_exchange_declare(p2pi_level_exchange *self, p2pi_span list, bool *has_changed);

/** Returns a number that changes whenever the lists of the present members may have changed. */
uint64_t p2pi_level_exchange_stamp(const p2pi_level_exchange *self);
/** Concatenate these lists in the arena. P2P_ENOMEM. */
p2p_status p2pi_level_exchange_lists(const p2pi_level_exchange *self, p2pi_arena *arena, p2pi_span *out);

/** A session begins, and uses the columns with this digest. Nothing is sent before the first call. */
void p2pi_level_exchange_use(p2pi_level_exchange *self, uint32_t digest);
/** Send the messages that are due. */
void p2pi_level_exchange_send(p2pi_level_exchange *self);
bool p2pi_level_exchange_owns(const p2pi_node_message *message);
p2pi_change p2pi_level_exchange_take(p2pi_level_exchange *self, const p2pi_node_message *message);
/** As p2pi_provider_differs. */
bool p2pi_level_exchange_differs(const p2pi_level_exchange *self, size_t i);

#endif
