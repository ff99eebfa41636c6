/*
 * A blocking TCP connection for short handshakes. Each call gives up at the deadline, or when another thread cancels
 * it.
 */
#ifndef P2PI_STREAM_H
#define P2PI_STREAM_H

#include "core/transport/dial/address.h"

#include <p2popt/status.h>

typedef struct {
    int fd;             /* does not block; -1: not connected */
    int cancel;         /* all waits end when this descriptor is readable; -1: none */
    double deadline;    /* by p2pi_clock */
    uint32_t source;    /* the IPv4 address to connect from, if this machine has it; 0: any */
    bool is_unresolved; /* p2pi_stream_connect found no address for the host, or none of several that works */
} p2pi_stream;

/* The functions return P2P_OK, P2P_ETIMEDOUT or P2P_EIO. The message is only the reason, such as "no answer". */

/** Connect to the first address of the host that accepts. */
p2p_status p2pi_stream_connect(p2pi_stream *self, const p2pi_address *to);
/** Connect to a local socket, without waiting. A leading @ stands for the abstract namespace of Linux. */
p2p_status p2pi_stream_connect_locally(p2pi_stream *self, const char *path);
void p2pi_stream_close(p2pi_stream *self);

p2p_status p2pi_stream_write(p2pi_stream *self, const void *bytes, size_t len);
/** Read exactly len bytes. */
p2p_status p2pi_stream_read(p2pi_stream *self, void *bytes, size_t len);
/** Read one line and no byte more. The result is printable, has no line end, and is cut to cap bytes. */
p2p_status p2pi_stream_line(p2pi_stream *self, char *line, size_t cap);

#endif
