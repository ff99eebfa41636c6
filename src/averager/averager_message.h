/*
 * Wire format of the averager's messages. Page 0 of a message (all_to_all.h) starts with a header whose first byte
 * gives the kind. Numbers are little-endian, and sizes are in bytes:
 *
 *     vote          empty: the sender has received everything that it needs
 *     view change   kind, task, priority, steps (8), history (8), audience (4), then the note
 *     opening       kind (+ 8 for the last step, + 16 with a note), view hash (4), [length (4), note], records
 *     slice         kind, records
 *     state         kind, steps (8), history (8), offset (8), total (8), then a portion of the state
 *
 * All further pages contain only records (slices.h).
 */
#ifndef P2PI_AVERAGER_MESSAGE_H
#define P2PI_AVERAGER_MESSAGE_H

#include "core/base/cursor.h"

#include <p2popt/unstable/averager.h>

enum { P2PI_MESSAGE_HEAD_MAX = 33 }; /* bytes, without a note */

typedef enum {
    P2PI_MESSAGE_VOTE,
    P2PI_MESSAGE_VIEW_CHANGE,
    P2PI_MESSAGE_OPENING,
    P2PI_MESSAGE_SLICE,
    P2PI_MESSAGE_STATE,
    P2PI_MESSAGE_MISSING
} p2pi_message_kind;

/** The right of a state to become that of all nodes. A lower number has the higher priority. */
typedef enum {
    P2PI_PRIORITY_FULL,
    P2PI_PRIORITY_RENOUNCED,
    P2PI_PRIORITY_NONE /* the node has joined a running swarm, and has not got its state */
} p2pi_state_priority;

/** Identifies a version of the application's state. */
typedef struct {
    uint64_t steps;
    uint64_t history; /* hash of the first state, and of the hops and the members of all steps */
} p2pi_state_version;

typedef struct {
    p2pi_message_kind kind;
    p2p_averager_task task;       /* view change. Opening: P2P_TASK_LAST_STEP, or else P2P_TASK_STEP */
    p2pi_state_priority priority; /* view change */
    p2pi_state_version version;   /* view change, state */
    uint32_t audience;      /* view change: hash of the nodes whose messages the sender has got in the last hop */
    uint32_t view_hash;     /* opening: hash of the task, the members and the history */
    uint64_t offset, total; /* state */
    const uint8_t *bytes;   /* the note, or those of the state */
    size_t len;
    p2pi_reader records; /* the rest of page 0 */
} p2pi_averager_message;

void p2pi_message_write(const p2pi_averager_message *message, p2pi_writer *out);
/** The message borrows the bytes. P2P_EPROTO. */
p2p_status p2pi_message_read(p2pi_averager_message *message, p2pi_reader in);

/** Add a number to a hash. It protects against accidents, and not against attacks. */
uint64_t p2pi_message_hash(uint64_t hash, uint64_t number);
/** Add a set of nodes. is_in has `nodes` entries. */
uint64_t p2pi_message_hash_nodes(uint64_t hash, const uint8_t *is_in, size_t nodes);

#endif
