/* A swarm in one process, all engines in step: what golden cases and property tests run on. */
#ifndef LOCKSTEP_H
#define LOCKSTEP_H

#include "core/engine/engine.h"

/** The messages of a node in its last hop. */
typedef struct {
    size_t count;
    p2pi_message *message;
    p2pi_message *told; /* message m for neighbour k is at m * degree + k; no bytes: the hop does not use the edge */
    int listens;        /* the node waits for the messages of this hop */
} lockstep_sent;

typedef struct {
    size_t count;
    lockstep_sent *sent;
    p2pi_engine **engines;
    const p2p_topology *topology;
    p2pi_pool *pool;
    uint64_t seed;
    double bits_encoded, bits_sent; /* nominal bits, counted once per message and once per receiver */
    double bits_up, bits_down;      /* of bits_encoded with a hub: towards it, and from it */
    /** Whether the message from node `from` reaches node `to` in this round; NULL: all do. */
    int (*arrives)(void *user, uint32_t round, size_t from, size_t to);
    /** Replaces what node `from` sends to node `to`, once all have sent; NULL: no attack. */
    p2p_status (*said)(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message);
    void *user;
} lockstep;

/**
 * Create an engine for every node, and let them agree on the maxima of their start-up values.
 *
 * @param common everything but rank, problem, start and pool.
 * @param problems one a node.
 * @param start  x_0 of every node, row by row in the problems' type; NULL: the problems' own.
 */
p2p_status lockstep_new(lockstep *out, const p2pi_engine_config *common, p2p_problem *const *problems,
                        const void *start);
void lockstep_clear(lockstep *self);

/** Begin a round at node i, and run it until it waits for messages. */
p2p_status lockstep_begin(lockstep *self, size_t i, uint32_t round);
/** p2pi_engine_new, with the table that config->method names. */
p2p_status lockstep_engine(p2pi_engine **out, const p2pi_engine_config *config);

typedef struct {
    const char *name;
    void *data;
    size_t bytes;
} lockstep_state;

/** Named state i of the method, without counters and movement; no data: there is none. Or the state with a name. */
lockstep_state lockstep_state_at(const p2pi_engine *engine, size_t i);
void *lockstep_state_named(const p2pi_engine *engine, const char *name);

p2p_status lockstep_round(lockstep *self, uint32_t round);
/** Rounds first .. last - 1. */
p2p_status lockstep_rounds(lockstep *self, uint32_t first, uint32_t last);

/** ||X - 1 x'||_F / ||1 x'||_F. */
double lockstep_error(const lockstep *self, const double *x);

/** Deliver message number `slot` of the current hop, from the neighbour with this index (not its rank). */
p2p_status lockstep_hand(p2pi_engine *to, size_t neighbour, uint32_t slot, const uint8_t *bytes, size_t len);

/** Drop the edge between nodes i and j, or restore it and resynchronise its ends. All nodes learn of the change. */
void lockstep_drop(lockstep *self, size_t i, size_t j);
p2p_status lockstep_restore(lockstep *self, size_t i, size_t j);
/** Returns 1 if node i has dropped the edge to its neighbour with this index. */
int lockstep_dropped(const lockstep *self, size_t i, size_t neighbour);

#endif
