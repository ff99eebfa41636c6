/* A blocking TCP connection for short handshakes. */
#include "core/transport/dial/stream.h"

#include "core/base/clock.h"
#include "core/base/os/os_descriptor.h"
#include "core/base/text.h"
#include "core/transport/dial/lookup.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <netinet/in.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static p2p_status
fail_with(int error)
{
    return p2p_fail(P2P_EIO, "%s", strerror(error));
}

/* Wait for a poll event on the socket. Cancellation is reported as a timeout. */
static p2p_status
await(const p2pi_stream *self, short event, double deadline)
{
    struct pollfd fds[] = { { self->fd, event, 0 }, { self->cancel, POLLIN, 0 } };
    int ready = 0;

    for (double left; ready <= 0 && (left = deadline - p2pi_clock()) > 0;)
        ready = poll(fds, 2, (int)ceil(1000 * left));
    return ready > 0 && fds[1].revents == 0 ? P2P_OK : p2p_fail(P2P_ETIMEDOUT, "no answer");
}

static bool
open_socket(p2pi_stream *self, int family)
{
    return (self->fd = p2pi_os_socket(family, SOCK_STREAM)) >= 0 && fcntl(self->fd, F_SETFL, O_NONBLOCK) == 0;
}

/*
 * If nobody listens at a local port, the kernel may choose it as the source port, and the socket then connects to
 * itself (RFC 9293, simultaneous open). A reset frees the port for its owner at once, without TIME_WAIT.
 * Test: tests/swarm/kernel_errors.sh.
 */
static p2p_status
refuse_self_connection(const p2pi_stream *self)
{
    struct sockaddr_storage here = { 0 }, there = { 0 };

    if (getsockname(self->fd, (struct sockaddr *)&here, &(socklen_t){ sizeof here }) != 0 ||
        getpeername(self->fd, (struct sockaddr *)&there, &(socklen_t){ sizeof there }) != 0 ||
        memcmp(&here, &there, sizeof here) != 0)
        return P2P_OK;
    setsockopt(self->fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
    return fail_with(ECONNREFUSED);
}

static p2p_status
connect_to(p2pi_stream *self, const struct addrinfo *address, double deadline)
{
    const struct sockaddr_in source = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(self->source) };
    int error = 0;

    if (!open_socket(self, address->ai_family))
        return fail_with(errno);
    if (self->source != 0 && bind(self->fd, (const struct sockaddr *)&source, sizeof source) != 0 &&
        errno != EADDRNOTAVAIL)
        return fail_with(errno);
    p2pi_os_limit_retransmission_timeout(self->fd, 0); /* a SYN is too short to flood any line */
    if (connect(self->fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EINPROGRESS)
        return fail_with(errno);
    P2P_TRY(await(self, POLLOUT, deadline));
    getsockopt(self->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof error });
    return error == 0 ? refuse_self_connection(self) : fail_with(error);
}

/* Returns 0 or a getaddrinfo error. The deadline is extended by the wait, since the resolver has its own timeouts. */
static int
await_addresses(p2pi_stream *self, p2pi_lookup *lookup, const struct addrinfo **addresses)
{
    struct pollfd fds[] = { { p2pi_lookup_fd(lookup), POLLIN, 0 }, { self->cancel, POLLIN, 0 } };
    const double began = p2pi_clock();

    while (poll(fds, 2, -1) < 0 && errno == EINTR)
        continue;
    self->deadline += p2pi_clock() - began;
    return p2pi_lookup_result(lookup, addresses);
}

/* Append the addresses to the message of the last failure. */
static p2p_status
fail_at_all(p2p_status st, const char *host, const struct addrinfo *all)
{
    char line[400] = "", address[64];

    p2pi_text_append(line, sizeof line, "%s; no address of %s answers: tried", p2p_last_error(), host);
    for (const struct addrinfo *a = all; a != NULL; a = a->ai_next)
        if (getnameinfo(a->ai_addr, a->ai_addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST) == 0)
            p2pi_text_append(line, sizeof line, "%s %s", a != all ? "," : "", address);
    return p2p_fail(st, "%s", line);
}

static p2p_status
connect_to_number(p2pi_stream *self, const p2pi_address *to)
{
    const struct addrinfo wanted = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
    struct addrinfo *address;
    const int error = getaddrinfo(to->host, strrchr(to->text, ':') + 1, &wanted, &address);

    if (error != 0)
        return p2p_fail(P2P_EIO, "%s", gai_strerror(error));
    const p2p_status st = connect_to(self, address, self->deadline);

    freeaddrinfo(address);
    if (st != P2P_OK)
        p2pi_stream_close(self);
    return st;
}

/* Try the host's addresses in turn, allowing each but the last half of the remaining time. */
static p2p_status
connect_to_name(p2pi_stream *self, const p2pi_address *to)
{
    p2pi_lookup *lookup = p2pi_lookup_start(to->host, to->port);
    const struct addrinfo *all = NULL;
    const int error = lookup != NULL ? await_addresses(self, lookup, &all) : EAI_MEMORY;
    p2p_status st = P2P_EIO;

    self->is_unresolved = error != 0;
    if (self->is_unresolved)
        st = p2p_fail(P2P_EIO, P2PI_LOOKUP_FAILURE, to->host, gai_strerror(error));
    for (const struct addrinfo *a = all; a != NULL && st != P2P_OK; a = a->ai_next) {
        st = connect_to(self, a, a->ai_next != NULL ? (p2pi_clock() + self->deadline) / 2 : self->deadline);
        if (st)
            p2pi_stream_close(self);
    }
    if (st != P2P_OK && all != NULL && all->ai_next != NULL) {
        self->is_unresolved = true;
        st = fail_at_all(st, to->host, all);
    }
    p2pi_lookup_release(&lookup);
    return st;
}

p2p_status
p2pi_stream_connect(p2pi_stream *self, const p2pi_address *to)
{
    uint8_t bytes[16];

    return p2pi_address_bytes(to->host, bytes) > 0 ? connect_to_number(self, to) : connect_to_name(self, to);
}

p2p_status
p2pi_stream_connect_locally(p2pi_stream *self, const char *path)
{
    struct sockaddr_un at = { .sun_family = AF_UNIX };
    const size_t len = strnlen(path, sizeof at.sun_path - 1);

    memcpy(at.sun_path, path, len);
    if (path[0] == '@')
        at.sun_path[0] = '\0';
    if (open_socket(self, AF_UNIX) && connect(self->fd, (const struct sockaddr *)&at,
                                              (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) == 0)
        return P2P_OK;
    const int error = errno;

    p2pi_stream_close(self);
    return fail_with(error);
}

void
p2pi_stream_close(p2pi_stream *self)
{
    if (self->fd >= 0)
        close(self->fd);
    self->fd = -1;
}

p2p_status
p2pi_stream_write(p2pi_stream *self, const void *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t sent;

        P2P_TRY(await(self, POLLOUT, self->deadline));
        if ((sent = send(self->fd, (const char *)bytes + done, len - done, MSG_NOSIGNAL)) >= 0)
            done += (size_t)sent;
        else if (errno != EAGAIN)
            return fail_with(errno);
    }
    return P2P_OK;
}

p2p_status
p2pi_stream_read(p2pi_stream *self, void *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t got;

        P2P_TRY(await(self, POLLIN, self->deadline));
        if ((got = recv(self->fd, (char *)bytes + done, len - done, 0)) > 0)
            done += (size_t)got;
        else if (got == 0)
            return p2p_fail(P2P_EIO, "it closed the connection");
        else if (errno != EAGAIN)
            return fail_with(errno);
    }
    return P2P_OK;
}

/* Read one line and no byte beyond it, truncating it to fit and replacing unprintable bytes. */
p2p_status
p2pi_stream_line(p2pi_stream *self, char *line, size_t cap)
{
    size_t len = 0;
    unsigned char byte;
    p2p_status st = p2pi_stream_read(self, &byte, 1);

    while (st == P2P_OK && byte != '\n') {
        if (byte != '\r' && len + 1 < cap)
            line[len++] = byte >= ' ' && byte <= '~' ? (char)byte : '?';
        st = p2pi_stream_read(self, &byte, 1);
    }
    line[len] = '\0';
    return st;
}
