/*
 * Keeps a node's sockets out of forked children, whose copies would keep its address and connections in use after it
 * has ended. See fork_guard.h.
 */
#include "core/transport/zmq/fork_guard.h"

#include "core/base/fail.h"
#include "core/base/os/os_descriptor.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

typedef union {
    struct sockaddr_un local; /* the longest member comes first, so that { 0 } sets all bytes */
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
} bound_address;

struct p2pi_fork_guard {
    bound_address address;
    p2pi_fork_guard *next;
};

/* The lock protects the list. It is held across fork, so that the child inherits a consistent copy. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static p2pi_fork_guard *guards;

/* ---- addresses */

static bool
parse_tcp(bound_address *out, const char *text)
{
    const char *colon = strrchr(text, ':');
    char host[INET6_ADDRSTRLEN];

    if (text[0] == '[') {
        snprintf(host, sizeof host, "%.*s", (int)strcspn(text + 1, "%]"), text + 1);
        out->v6.sin6_family = AF_INET6;
        out->v6.sin6_port = htons((uint16_t)atoi(colon + 1));
        return inet_pton(AF_INET6, host, &out->v6.sin6_addr) == 1;
    }
    snprintf(host, sizeof host, "%.*s", (int)(colon - text), text);
    out->v4.sin_family = AF_INET;
    out->v4.sin_port = htons((uint16_t)atoi(colon + 1));
    return inet_pton(AF_INET, host, &out->v4.sin_addr) == 1;
}

/* Returns false for an endpoint without a socket. */
static bool
parse_endpoint(bound_address *out, const char *endpoint)
{
    const size_t scheme = strlen("tcp://");

    if (strncmp(endpoint, "tcp://", scheme) == 0)
        return parse_tcp(out, endpoint + scheme);
    if (strncmp(endpoint, "ipc://", scheme) != 0)
        return false;
    out->local.sun_family = AF_UNIX;
    memcpy(out->local.sun_path, endpoint + scheme, strnlen(endpoint + scheme, sizeof out->local.sun_path));
    if (out->local.sun_path[0] == '@') /* ZeroMQ's notation for the abstract namespace of Linux */
        out->local.sun_path[0] = '\0';
    return true;
}

/*
 * Returns true if a socket with the local address `at` belongs to the listener. A listener on the wildcard address
 * accepts connections whose local address is that of an interface.
 */
static bool
covers(const bound_address *listener, const bound_address *at)
{
    if (listener->any.sa_family != at->any.sa_family)
        return false;
    if (at->any.sa_family == AF_UNIX)
        return memcmp(listener->local.sun_path, at->local.sun_path, sizeof at->local.sun_path) == 0;
    if (at->any.sa_family == AF_INET6)
        return listener->v6.sin6_port == at->v6.sin6_port &&
               (IN6_IS_ADDR_UNSPECIFIED(&listener->v6.sin6_addr) ||
                IN6_ARE_ADDR_EQUAL(&listener->v6.sin6_addr, &at->v6.sin6_addr));
    return listener->v4.sin_port == at->v4.sin_port && (listener->v4.sin_addr.s_addr == htonl(INADDR_ANY) ||
                                                        listener->v4.sin_addr.s_addr == at->v4.sin_addr.s_addr);
}

/* ---- the child. The parent has threads, so this code must be async-signal-safe. */

static bool
is_guarded(int fd)
{
    bound_address at = { 0 };
    int type = 0;

    if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){ sizeof type }) != 0 || type != SOCK_STREAM ||
        getsockname(fd, &at.any, &(socklen_t){ sizeof at }) != 0)
        return false;
    for (const p2pi_fork_guard *guard = guards; guard != NULL; guard = guard->next)
        if (covers(&guard->address, &at))
            return true;
    return false;
}

/*
 * Close an inherited socket in the child. An unconnected socket takes over the number, because an inherited object of
 * the application may still close it.
 */
static void
give_up(int fd)
{
    int placeholder;

    close(fd);
    placeholder = p2pi_os_socket(AF_UNIX, SOCK_STREAM);
    if (placeholder >= 0 && placeholder != fd) {
        fcntl(placeholder, F_DUPFD_CLOEXEC, fd);
        close(placeholder);
    }
}

static void
lock_guards(void)
{
    pthread_mutex_lock(&lock);
}

static void
unlock_guards(void)
{
    pthread_mutex_unlock(&lock);
}

/* ZeroMQ does not tell which descriptors it holds at this moment, so the child examines all of them. */
static void
release_in_child(void)
{
    const int end = guards != NULL ? p2pi_os_descriptor_bound() : 0;

    for (int fd = 0; fd < end; fd++)
        if (is_guarded(fd))
            give_up(fd);
    guards = NULL;
    unlock_guards();
}

/* ---- the parent */

static int registration_error;

static void
register_handlers(void)
{
    registration_error = pthread_atfork(lock_guards, unlock_guards, release_in_child);
}

p2p_status
p2pi_fork_guard_new(p2pi_fork_guard **out, const char *endpoint)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    bound_address address = { 0 };

    *out = NULL;
    if (!parse_endpoint(&address, endpoint))
        return P2P_OK;
    pthread_once(&once, register_handlers);
    if (registration_error != 0 || (*out = malloc(sizeof **out)) == NULL)
        return p2pi_fail_memory("fork handler", sizeof **out);
    lock_guards();
    **out = (p2pi_fork_guard){ address, guards };
    guards = *out;
    unlock_guards();
    return P2P_OK;
}

void
p2pi_fork_guard_destroy(p2pi_fork_guard **guard)
{
    p2pi_fork_guard **place = &guards;

    if (*guard == NULL)
        return;
    lock_guards();
    while (*place != NULL && *place != *guard)
        place = &(*place)->next;
    if (*place != NULL)
        *place = (*guard)->next;
    unlock_guards();
    free(*guard);
    *guard = NULL;
}
