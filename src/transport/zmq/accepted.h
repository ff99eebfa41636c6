/*
 * Connections that ZeroMQ has accepted. ZeroMQ cannot close one on request, but it notices a shutdown. It may close and
 * reuse a descriptor at any time, so each function first checks that the descriptor still has the same socket.
 */
#ifndef P2PI_ACCEPTED_H
#define P2PI_ACCEPTED_H

#include <stdint.h>
#include <sys/types.h>

typedef struct {
    int fd;
    ino_t socket;
    uint64_t source; /* IPv4 address of the other end, or its IPv6 network of 64 bits */
} p2pi_accepted;

/** Progress of the CURVE handshake. */
typedef enum {
    P2PI_ACCEPTED_CLOSED,
    P2PI_ACCEPTED_SILENT, /* half-open, without a received byte */
    P2PI_ACCEPTED_HALF_OPEN,
    P2PI_ACCEPTED_EXCESSIVE, /* half-open, with more received bytes than a handshake has */
    P2PI_ACCEPTED_READY      /* the key was accepted, or the system has no byte counts for this socket */
} p2pi_accepted_state;

/** Returns 0 if fd is not a connection that was accepted at the endpoint `listen`. */
int p2pi_accepted_find(p2pi_accepted *out, int fd, const char *listen);
p2pi_accepted_state p2pi_accepted_look(const p2pi_accepted *self);
void p2pi_accepted_close(const p2pi_accepted *self);

#endif
