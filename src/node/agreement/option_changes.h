/*
 * Options of the method that programs change during the run (p2p_node_set).
 *
 * Each node has a table of the pending changes, and of the last applied change of each option. While a change is
 * pending, the node sends its table before its first vector of each round. The change thus crosses one edge in each
 * round with vectors. It counts these rounds down from the diameter, so all nodes apply it before the same round. The
 * table is also sent at each tick and to neighbours that rejoin, which repairs losses.
 *
 * If two changes set one option, the higher version wins, then the one whose value sorts last. If the
 * aggregator tolerates f Byzantine nodes, a received change counts only if f + 1 neighbours have it in their tables.
 *
 * A SET message has these bytes for each change: remaining rounds (4), version (4), option (24), value (40).
 */
#ifndef P2PI_OPTION_CHANGES_H
#define P2PI_OPTION_CHANGES_H

#include "node/core/outbox.h"

enum { P2PI_OPTION_CHANGES_BYTES = 64 * 72 }; /* maximum size of a table */

typedef struct p2pi_option_changes p2pi_option_changes;

/** Checks a change, and applies it if `apply` is set. */
typedef p2p_status p2pi_set_fn(void *user, const char *option, const char *value, int apply);

p2pi_option_changes *p2pi_option_changes_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_set_fn *set,
                                             void *user);

/** Request a change. It replaces a request for the same option that was not sent yet. P2P_EINVAL, P2P_ENOSPC. */
p2p_status p2pi_option_changes_request(p2pi_option_changes *self, const char *option, const char *value);
/** Before a round: apply the changes that are due. */
void p2pi_option_changes_apply(p2pi_option_changes *self);
/** Before the first vector of a round: schedule the requests, and send the table if it has changed. */
void p2pi_option_changes_send(p2pi_option_changes *self);
/** A round with vectors is complete. */
void p2pi_option_changes_count(p2pi_option_changes *self);
/** Send the table to a neighbour. */
void p2pi_option_changes_repeat(p2pi_option_changes *self, size_t i);

/** Write the table. Returns its length. */
size_t p2pi_option_changes_write(const p2pi_option_changes *self, uint8_t bytes[P2PI_OPTION_CHANGES_BYTES]);
/** Merge the table that a neighbour had in a round. from P2PI_NOBODY: it comes from a checkpoint. P2P_EPROTO. */
p2p_status p2pi_option_changes_read(p2pi_option_changes *self, size_t from, uint32_t round, const uint8_t *bytes,
                                    size_t len);

#endif
