/*
 * Limits the half-open (not yet authenticated) connections of a CURVE server. The guard runs on its own thread,
 * because the node's thread may compute for a long time, and it also monitors the backlogs (zmq_backlog.h).
 *
 * An unknown address may keep one such connection until the handshake times out. New addresses evict old ones, so
 * that no outsider can occupy every slot. The guard sees a connection only after ZeroMQ has accepted it, so a flood
 * can exceed the limits briefly.
 *
 * ZeroMQ does not show the key of a silent connection. So each key has a right to the connection of its last message,
 * and all other authenticated connections, the spare ones, share a limit.
 *
 * Without Linux's byte counters, a connection counts as half-open until any connection from its address has
 * authenticated.
 */
#ifndef P2PI_ZMQ_GUARD_H
#define P2PI_ZMQ_GUARD_H

#include "core/transport/zmq/zmq_backlog.h"
#include "core/transport/zmq/zmq_zap.h"

typedef struct p2pi_guard p2pi_guard;

/**
 * Call this before the router is bound to `listen`. backlogs may be NULL. Stop the guard before `zap` and `backlogs`,
 * also after P2P_EIO or P2P_ENOMEM.
 */
p2p_status p2pi_guard_start(p2pi_guard **out, void *context, p2pi_zap *zap, p2pi_backlogs *backlogs, void *router,
                            const char *listen, size_t neighbours);
/** Close all accepted connections for which `keeps` returns 0. The others no longer count as spare. */
void p2pi_guard_close(p2pi_guard *self, bool (*keeps)(const void *user, int fd), const void *user);
/** Returns the number of connections that ZeroMQ has accepted so far. */
size_t p2pi_guard_accepted(p2pi_guard *self);
/** Ends the thread. First stop the monitor of the router, and call zmq_ctx_shutdown. */
void p2pi_guard_stop(p2pi_guard **self);

#endif
