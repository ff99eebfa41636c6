/*
 * Keeps a node visible during long computations. A factorisation or a series of gradients can take minutes, and the
 * neighbours would take that silence for a failure. The driver therefore installs a function that sends heartbeats.
 * Long loops call it between their steps, and indivisible work, such as a LAPACK call, moves to a worker thread.
 *
 * The function belongs to the thread, so that numerical code needs no reference to the node. The rounds wait for the
 * computation, which keeps the result independent of its duration.
 */
#ifndef P2PI_KEEP_ALIVE_H
#define P2PI_KEEP_ALIVE_H

#include <stddef.h>

typedef struct {
    void (*send)(void *user, double now);
    void *user;
    double period, due; /* seconds between two calls of `send`, and the p2pi_clock of the next one */
    bool is_virtual;    /* `send` has a clock of its own, and is called at every opportunity with the time 0 */
} p2pi_keep_alive_timer;

/** Use this timer on this thread until the enclosing block is left. */
#define P2PI_KEEP_ALIVE(timer)                                                                                       \
    __attribute__((cleanup(p2pi_keep_alive_restore), unused)) p2pi_keep_alive_timer *outer_timer_ =                  \
        p2pi_keep_alive_install(timer)
p2pi_keep_alive_timer *p2pi_keep_alive_install(p2pi_keep_alive_timer *timer);
void p2pi_keep_alive_restore(p2pi_keep_alive_timer **outer);

/** Send heartbeats if this thread has a timer and it is due. */
void p2pi_keep_alive(void);
/**
 * Run a job of O(dim^3) operations, and send heartbeats until it has finished. It may run on another thread, so it
 * must neither call the application nor set an error message.
 */
void p2pi_keep_alive_during(void (*job)(void *context), void *context, size_t dim);

#endif
