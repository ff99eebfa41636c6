/*
 * Limits the half-open connections of a CURVE server: those that have not yet proved a key. The guard has its own
 * thread, because the thread of the node may compute for a long time. This thread also checks the backlogs.
 *
 * The address of a stranger keeps one such connection until the handshake times out. New addresses displace old ones, so
 * no stranger can hold all places. The guard learns of a connection after ZeroMQ has accepted it, so a flood can exceed
 * the limits for a moment.
 *
 * Without the byte counts of Linux, a connection counts as half-open until any connection of its address has proved a key.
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
/** Close all accepted connections for which `keeps` returns 0. */
void p2pi_guard_close(p2pi_guard *self, bool (*keeps)(const void *user, int fd), const void *user);
/** Returns the number of connections that ZeroMQ has accepted so far. */
size_t p2pi_guard_accepted(p2pi_guard *self);
/** Ends the thread. First stop the monitor of the router, and call zmq_ctx_shutdown. */
void p2pi_guard_stop(p2pi_guard **self);

#endif
