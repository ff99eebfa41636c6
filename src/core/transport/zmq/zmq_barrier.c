/* Waits until every I/O thread of a context has returned from the event that it is handling. */
#include "core/transport/zmq/zmq_barrier.h"

#include "core/transport/zmq/zmq_socket.h"

#include <limits.h>
#include <stdint.h>

static const char nowhere[] = "ipc:///dev/null/barrier";

/* The interval is so long that each connection reports exactly one failure. */
bool
p2pi_zmq_barrier_open(p2pi_zmq_barrier *self, void *context)
{
    self->threads = zmq_ctx_get(context, ZMQ_IO_THREADS);
    self->socket = p2pi_zmq_socket(context, ZMQ_PUSH, nowhere, 0, 0);
    return self->socket != NULL && p2pi_zmq_set(self->socket, ZMQ_RECONNECT_IVL, INT_MAX / 4) &&
           p2pi_zmq_monitor(&self->monitor, context, self->socket, ZMQ_EVENT_CONNECT_RETRIED);
}

/*
 * Give each I/O thread a dummy connection attempt, and wait for as many monitor events. Returns false if the context
 * is shut down.
 */
bool
p2pi_zmq_barrier_wait(p2pi_zmq_barrier *self)
{
    zmq_pollitem_t item = { .socket = self->monitor, .events = ZMQ_POLLIN };
    p2pi_zmq_details details;

    for (int i = 0; i < self->threads; i++)
        if (zmq_setsockopt(self->socket, ZMQ_AFFINITY, &(uint64_t){ UINT64_C(1) << i }, sizeof(uint64_t)) != 0 ||
            !p2pi_zmq_apply(zmq_connect, self->socket, nowhere))
            return false;
    for (int passed = 0; passed < self->threads; passed += p2pi_zmq_event(self->monitor, &details) != 0)
        if (p2pi_zmq_poll(&item, 1, -1) < 0)
            return false;
    return p2pi_zmq_apply(zmq_disconnect, self->socket, nowhere);
}

void
p2pi_zmq_barrier_close(p2pi_zmq_barrier *self)
{
    p2pi_zmq_socket_close(self->socket, self->monitor);
}
