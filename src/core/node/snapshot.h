/*
 * A thread that reads the model during a round would get a half-updated vector, or would have to wait for the round.
 * The snapshot gives it the iterate after the last complete round. Between two pieces of work, readers use the
 * iterate itself. Before the node changes it, the snapshot takes a copy, but only if the program has ever read.
 */
#ifndef P2PI_SNAPSHOT_H
#define P2PI_SNAPSHOT_H

#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <pthread.h>
#include <stdint.h>

/** Set `lock` and the shape of x. The iterate is copied only after the first read. */
typedef struct {
    pthread_mutex_t lock;
    p2p_view x; /* the iterate itself, its copy, or no data */
    uint32_t round;
    int lent;   /* x is the iterate itself */
    void *copy; /* from malloc */
} p2pi_snapshot;

/** Readers may use the iterate x until p2pi_snapshot_reclaim. */
void p2pi_snapshot_lend(p2pi_snapshot *self, p2p_view x, uint32_t round);
void p2pi_snapshot_reclaim(p2pi_snapshot *self);
/** As p2p_node_read. */
p2p_status p2pi_snapshot_read(p2pi_snapshot *self, p2p_vec x, uint32_t *round);

#endif
