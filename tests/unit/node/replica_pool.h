/* Runs the replicas of gossip-lbfgs in one loop, without nodes, so that a test can see and alter every message. */
#ifndef REPLICA_POOL_H
#define REPLICA_POOL_H

#include "core/lbfgs/lbfgs_replica.h"

enum { POOL_NODES = 3 };

typedef struct {
    p2pi_arena *arena;
    p2p_problem *problems[POOL_NODES];
    p2pi_lbfgs_replica replicas[POOL_NODES];
    uint8_t *messages[POOL_NODES];
    size_t lengths[POOL_NODES];
    p2p_vec g;
    uint32_t round;
} replica_pool;

/** Begin at 0, on a built-in problem without data, or on a smooth one with this set if `spec` is NULL. Aborts on errors. */
void pool_open(replica_pool *self, const char *spec, size_t dim, const char *set, double tolerance);
void pool_close(replica_pool *self);
/** Compute all terms, and write all messages. */
void pool_write(replica_pool *self);
/** Let one replica read all messages, and finish the trip unless one is invalid. */
p2p_status pool_read(replica_pool *self, size_t rank);
/** Both, for all replicas. Aborts on errors. */
void pool_trip(replica_pool *self);

#endif
