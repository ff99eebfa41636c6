/*
 * The program, its other threads and the background thread of the library may all call one node, which is not
 * thread-safe. They use it in turns, in the order of their arrival. A turn is a recursive ticket lock.
 */
#ifndef P2PI_NODE_LOCK_H
#define P2PI_NODE_LOCK_H

#include <p2popt/status.h>

#include <stdbool.h>

typedef struct p2pi_node_lock p2pi_node_lock;

p2p_status p2pi_node_lock_new(p2pi_node_lock **out);
/** Ends the background thread, and waits for it. */
void p2pi_node_lock_destroy(p2pi_node_lock **self);

/**
 * Wait for a turn, and keep it until the block is left, also by an exception. The thread cannot be cancelled in this
 * time. It may take a turn within its turn.
 */
#define P2PI_HOLD_NODE_LOCK(node_lock)                                                                               \
    __attribute__((cleanup(p2pi_node_lock_release), unused)) p2pi_node_lock *held_lock_ =                            \
        p2pi_node_lock_acquire(node_lock)
p2pi_node_lock *p2pi_node_lock_acquire(p2pi_node_lock *self);
void p2pi_node_lock_release(p2pi_node_lock **self);
/** Returns true if the calling thread has the turn. */
bool p2pi_node_lock_is_held(p2pi_node_lock *self);

/** The background thread pauses until the block is left. Then it looks for work at once. */
#define P2PI_FOREGROUND(node_lock)                                                                                   \
    __attribute__((cleanup(p2pi_node_lock_resume), unused)) p2pi_node_lock *paused_ = p2pi_node_lock_pause(node_lock)
p2pi_node_lock *p2pi_node_lock_pause(p2pi_node_lock *self);
void p2pi_node_lock_resume(p2pi_node_lock **self);

/** Work of the background thread. Returns the milliseconds until the next call; negative: the work is complete. */
typedef int p2pi_background_fn(void *user);
/** Make the background thread. Its work begins after the first P2PI_FOREGROUND. It wakes if fd is readable. P2P_EIO. */
p2p_status p2pi_node_lock_background(p2pi_node_lock *self, p2pi_background_fn *work, void *user, int fd);

#endif
