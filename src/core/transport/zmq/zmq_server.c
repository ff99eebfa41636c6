/* A ROUTER with its context. */
#include "core/transport/zmq/zmq_server.h"

#include "core/transport/zmq/zmq_socket.h"

/*
 * Make the router a CURVE server before it is bound. It accepts any key if is_open, and has a guard if `listen` is
 * given.
 */
p2p_status
p2pi_zmq_server_secure(p2pi_zmq_server *self, const p2p_identity *identity, bool is_open, const char *listen,
                       size_t clients)
{
    P2P_TRY(p2pi_zmq_check_identity(identity));
    P2P_TRY(p2pi_zap_start(&self->zap, self->context, is_open));
    if (!p2pi_zmq_set(self->router, ZMQ_CURVE_SERVER, 1) || !p2pi_zmq_set_identity(self->router, identity) ||
        zmq_setsockopt(self->router, ZMQ_ZAP_DOMAIN, "p2popt", 6) != 0 || !p2pi_zmq_read_always(self->router))
        return p2p_fail(P2P_EIO, "ZeroMQ cannot be a CURVE server: %s", zmq_strerror(zmq_errno()));
    return listen != NULL ? p2pi_guard_start(&self->guard, self->context, self->zap, self->backlogs, self->router,
                                             listen, clients)
                          : P2P_OK;
}

/* The shutdown ends both threads. They close their sockets, and only then the context can end. */
void
p2pi_zmq_server_close(p2pi_zmq_server *self)
{
    p2pi_zmq_socket_close(self->router, NULL);
    if (self->shares_context || self->context == NULL)
        return;
    zmq_ctx_shutdown(self->context);
    p2pi_guard_stop(&self->guard);
    p2pi_backlogs_destroy(&self->backlogs);
    p2pi_zap_stop(&self->zap);
    p2pi_zmq_context_end(self->context);
}
