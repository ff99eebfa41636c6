/*
 * Lets other threads read the iterate of the last complete round without waiting for the current one or seeing a
 * half-updated vector. This is copy-on-write: readers use the iterate itself until the node resumes work, at which
 * point it is copied, but only if the application has ever asked to read it.
 */
#ifndef P2PI_SNAPSHOT_H
#define P2PI_SNAPSHOT_H

#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <pthread.h>
#include <stdint.h>

/** The owner initialises `lock` and the shape of x. */
typedef struct {
    pthread_mutex_t lock;
    p2p_view x; /* the iterate itself, its copy, or no data */
    uint32_t round;
    bool lent;  /* x is the iterate itself */
    void *copy; /* allocated by the first read */
} p2pi_snapshot;

/** Readers may use the iterate x until p2pi_snapshot_reclaim. */
void p2pi_snapshot_lend(p2pi_snapshot *self, p2p_view x, uint32_t round);
void p2pi_snapshot_reclaim(p2pi_snapshot *self);
/** As p2p_node_copy_iterate. */
p2p_status p2pi_snapshot_read(p2pi_snapshot *self, p2p_vec x, uint32_t *round);

#endif
