/* Resolves a host name on a detached thread, because getaddrinfo is slow and cannot be interrupted. */
#include "core/transport/dial/lookup.h"

#include "core/base/host.h"
#include "core/base/os/os_wait.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

struct p2pi_lookup {
    atomic_int owners; /* the caller and the thread */
    atomic_int error;  /* storing 0 publishes the addresses */
    struct addrinfo *addresses;
    p2pi_os_event ended;
    char host[256], port[16];
};

/* The look-up's thread, which holds one of the two references to it. */
static void *
work(void *lookup)
{
    const struct addrinfo wanted = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
    p2pi_lookup *self = lookup;

    atomic_store(&self->error, getaddrinfo(self->host, self->port, &wanted, &self->addresses));
    p2pi_os_event_set(&self->ended);
    p2pi_lookup_release(&self);
    return NULL;
}

p2pi_lookup *
p2pi_lookup_start(const char *host, unsigned port)
{
    p2pi_lookup *self = calloc(1, sizeof *self);
    pthread_t thread;

    if (self == NULL || p2pi_os_event_open(&self->ended) != 0) {
        free(self);
        return NULL;
    }
    atomic_init(&self->owners, 2);
    atomic_init(&self->error, EAI_AGAIN);
    snprintf(self->host, sizeof self->host, "%s", host);
    snprintf(self->port, sizeof self->port, "%u", port);
    if (p2pi_start_thread(&thread, work, self) == 0)
        pthread_detach(thread);
    else {
        p2pi_os_event_close(&self->ended);
        free(self);
        return NULL;
    }
    return self;
}

int
p2pi_lookup_fd(const p2pi_lookup *self)
{
    return self->ended.fd;
}

int
p2pi_lookup_result(p2pi_lookup *self, const struct addrinfo **addresses)
{
    const int error = atomic_load(&self->error);

    *addresses = error == 0 ? self->addresses : NULL;
    return error;
}

void
p2pi_lookup_release(p2pi_lookup **lookup)
{
    p2pi_lookup *self = *lookup;

    *lookup = NULL;
    if (self == NULL || atomic_fetch_sub(&self->owners, 1) > 1)
        return;
    if (atomic_load(&self->error) == 0)
        freeaddrinfo(self->addresses);
    p2pi_os_event_close(&self->ended);
    free(self);
}
