#include "transport/zmq/accepted.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

/*
 * ZeroMQ does not report which connection has completed its handshake, but the sent bytes show it (ZeroMQ RFCs 23, 26).
 * A stranger gets at most the greeting, WELCOME and ERROR, which have 64, 170 and 12 bytes. READY has more than 50.
 */
enum { SENT_TO_STRANGER = 64 + 170 + 32, HANDSHAKE_BYTES = 2048 };

typedef union {
    struct sockaddr_un local;
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
} address;

static ino_t
socket_of(int fd)
{
    struct stat about;

    return fstat(fd, &about) == 0 && S_ISSOCK(about.st_mode) ? about.st_ino : 0;
}

static int
is_endpoint(const address *at, const char *endpoint)
{
    const char *port = strrchr(endpoint, ':');

    if (at->any.sa_family == AF_UNIX)
        return strncmp(endpoint + strlen("ipc://"), at->local.sun_path, sizeof at->local.sun_path) == 0;
    return port != NULL &&
           atoi(port + 1) == ntohs(at->any.sa_family == AF_INET6 ? at->v6.sin6_port : at->v4.sin_port);
}

static uint64_t
source_of(const address *at)
{
    uint64_t halves[2];

    if (at->any.sa_family != AF_INET6)
        return at->v4.sin_addr.s_addr;
    memcpy(halves, &at->v6.sin6_addr, sizeof halves);
    return halves[IN6_IS_ADDR_V4MAPPED(&at->v6.sin6_addr) ? 1 : 0];
}

int
p2pi_accepted_find(p2pi_accepted *out, int fd, const char *listen)
{
    address here = { 0 }, there = { 0 };

    if (fd < 0 || (out->socket = socket_of(fd)) == 0 ||
        getsockname(fd, &here.any, &(socklen_t){ sizeof here }) != 0 ||
        getpeername(fd, &there.any, &(socklen_t){ sizeof there }) != 0)
        return 0;
    out->fd = fd;
    out->source = source_of(&there);
    return is_endpoint(&here, listen);
}

/* Old kernels and some sandboxes leave the counts at 0, although each connection has received a segment. */
p2pi_accepted_state
p2pi_accepted_look(const p2pi_accepted *self)
{
    struct tcp_info info = { 0 };
    socklen_t size = sizeof info;

    if (socket_of(self->fd) != self->socket)
        return P2PI_ACCEPTED_CLOSED;
    if (getsockopt(self->fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_segs_in == 0 ||
        info.tcpi_bytes_acked > SENT_TO_STRANGER)
        return P2PI_ACCEPTED_READY;
    if (info.tcpi_bytes_received == 0)
        return P2PI_ACCEPTED_SILENT;
    return info.tcpi_bytes_received > HANDSHAKE_BYTES ? P2PI_ACCEPTED_EXCESSIVE : P2PI_ACCEPTED_HALF_OPEN;
}

void
p2pi_accepted_close(const p2pi_accepted *self)
{
    if (socket_of(self->fd) == self->socket)
        shutdown(self->fd, SHUT_RDWR);
}
