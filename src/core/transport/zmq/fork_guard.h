/*
 * Keeps the endpoint of a node out of forked children, by a pthread_atfork handler.
 *
 * Close-on-exec does not help against a child that never calls exec, such as the worker of a process pool. Its copy
 * of the listening socket would keep the address in use after the node has closed or was killed. Its copies of the
 * accepted connections would stay open too, so the neighbours would never connect to the restarted node.
 */
#ifndef P2PI_FORK_GUARD_H
#define P2PI_FORK_GUARD_H

#include <p2popt/status.h>

typedef struct p2pi_fork_guard p2pi_fork_guard;

/**
 * From now on, a forked child gives up every stream socket whose local address is this endpoint.
 *
 * @param endpoint as ZMQ_LAST_ENDPOINT reports it, with a numeric host and port. *out is NULL for an inproc endpoint.
 * @return P2P_OK; P2P_ENOMEM.
 */
p2p_status p2pi_fork_guard_new(p2pi_fork_guard **out, const char *endpoint);
/** Call this after the sockets are closed. It accepts a pointer to NULL. */
void p2pi_fork_guard_destroy(p2pi_fork_guard **guard);

#endif
