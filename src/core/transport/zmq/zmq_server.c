/* A ROUTER with its context. */
#include "core/transport/zmq/zmq_server.h"

#include "core/transport/zmq/zmq_socket.h"

/*
 * With a ZAP domain, ZeroMQ refuses ZMTP 1.0 and 2.0 even without CURVE. It would take most junk for ZMTP 1.0, and
 * abort if the first frame arrived while the socket is closing. Test: bytes_that_are_no_zeromq_do_no_harm.
 */
bool
p2pi_zmq_server_open(p2pi_zmq_server *self, const char *endpoint, size_t bound, double linger)
{
    static const char domain[] = "p2popt";

    self->router = p2pi_zmq_socket(self->context, ZMQ_ROUTER, endpoint, bound, linger);
    return self->router != NULL && zmq_setsockopt(self->router, ZMQ_ZAP_DOMAIN, domain, sizeof domain - 1) == 0;
}

p2p_status
p2pi_zmq_server_secure(p2pi_zmq_server *self, const p2p_identity *identity, bool is_open, uint64_t backlog,
                       size_t clients)
{
    P2P_TRY(p2pi_zmq_check_identity(identity));
    self->budgets = p2pi_budgets_new();
    self->backlogs = p2pi_backlogs_new(backlog);
    if (self->budgets == NULL || self->backlogs == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a CURVE server");
    if (is_open)
        p2pi_budgets_open(self->budgets, clients);
    P2P_TRY(p2pi_zap_open(&self->zap, self->context, self->budgets, is_open));
    if (!p2pi_zmq_set(self->router, ZMQ_CURVE_SERVER, 1) || !p2pi_zmq_set_identity(self->router, identity) ||
        !p2pi_zmq_read_always(self->router))
        return p2p_fail(P2P_EIO, "ZeroMQ cannot be a CURVE server: %s", zmq_strerror(zmq_errno()));
    return p2pi_guard_start(&self->guard, &(p2pi_guard_config){ .context = self->context,
                                                                .router = self->router,
                                                                .zap = self->zap,
                                                                .budgets = self->budgets,
                                                                .backlogs = self->backlogs,
                                                                .neighbours = clients });
}

/* The shutdown ends the guard thread. The context can end only after the sockets of that thread are closed. */
void
p2pi_zmq_server_close(p2pi_zmq_server *self)
{
    p2pi_zmq_socket_close(self->router, NULL);
    if (self->shares_context || self->context == NULL)
        return;
    zmq_ctx_shutdown(self->context);
    p2pi_guard_stop(&self->guard);
    p2pi_backlogs_destroy(&self->backlogs);
    p2pi_zap_close(&self->zap);
    p2pi_budgets_destroy(&self->budgets);
    p2pi_zmq_context_end(self->context);
}
