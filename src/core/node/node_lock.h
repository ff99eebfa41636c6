/*
 * A recursive ticket lock that serialises access to a node, which the application's threads and the library's
 * background thread may all call. Threads acquire it in order of arrival. This module also runs the background
 * thread.
 */
#ifndef P2PI_NODE_LOCK_H
#define P2PI_NODE_LOCK_H

#include <p2popt/status.h>

typedef struct p2pi_node_lock p2pi_node_lock;

p2p_status p2pi_node_lock_new(p2pi_node_lock **out);
/** Ends the background thread, and waits for it. */
void p2pi_node_lock_destroy(p2pi_node_lock **self);

/**
 * Acquire the lock until the enclosing block is left, even by an exception. Thread cancellation is disabled
 * meanwhile, and the holder may acquire the lock again.
 */
#define P2PI_HOLD_NODE_LOCK(node_lock)                                                                               \
    __attribute__((cleanup(p2pi_node_lock_release), unused)) p2pi_node_lock *held_lock_ =                            \
        p2pi_node_lock_acquire(node_lock)
p2pi_node_lock *p2pi_node_lock_acquire(p2pi_node_lock *self);
void p2pi_node_lock_release(p2pi_node_lock **self);
/** Returns true if the calling thread holds the node lock. */
bool p2pi_node_lock_is_held(p2pi_node_lock *self);

/** Pause the background thread until the enclosing block is left, and then wake it. */
#define P2PI_FOREGROUND(node_lock)                                                                                   \
    __attribute__((cleanup(p2pi_node_lock_resume), unused)) p2pi_node_lock *paused_ = p2pi_node_lock_pause(node_lock)
p2pi_node_lock *p2pi_node_lock_pause(p2pi_node_lock *self);
void p2pi_node_lock_resume(p2pi_node_lock **self);

/** Work of the background thread. Returns the milliseconds until the next call; negative: the work is complete. */
typedef int p2pi_background_fn(void *user);
/**
 * Start the background thread. It idles until the first P2PI_FOREGROUND ends, and then wakes when `fd` is readable.
 * P2P_EIO.
 */
p2p_status p2pi_node_lock_background(p2pi_node_lock *self, p2pi_background_fn *work, void *user, int fd);

#endif
