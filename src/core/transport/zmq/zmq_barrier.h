/*
 * Waits until every I/O thread of a context has returned from the event that it is handling. ZeroMQ has no call for
 * this, so each thread is asked to connect to a path that cannot exist, and reports its failure to a monitor.
 */
#ifndef P2PI_ZMQ_BARRIER_H
#define P2PI_ZMQ_BARRIER_H

enum { P2PI_IO_THREADS_MAX = 64 }; /* ZMQ_AFFINITY has one bit for each */

typedef struct {
    void *socket, *monitor;
    int threads;
} p2pi_zmq_barrier;

/** Returns false after an error. Close the barrier in any case. */
bool p2pi_zmq_barrier_open(p2pi_zmq_barrier *self, void *context);
/** Returns false if the context is shut down. */
bool p2pi_zmq_barrier_wait(p2pi_zmq_barrier *self);
void p2pi_zmq_barrier_close(p2pi_zmq_barrier *self);

#endif
