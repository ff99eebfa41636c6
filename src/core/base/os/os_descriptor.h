/*
 * Pipes, terminals and sockets. Each new descriptor is closed on exec. A function that fails returns -1 and sets
 * errno.
 */
#ifndef P2PI_OS_DESCRIPTOR_H
#define P2PI_OS_DESCRIPTOR_H

#include <stddef.h>
#include <stdint.h>

/**
 * Returns a number above all open descriptors of this process. It is safe in a forked child of a program with
 * threads.
 */
int p2pi_os_descriptor_bound(void);
/** As pipe. */
int p2pi_os_pipe(int ends[2]);
/** Returns the number of columns of a terminal, or 0 if it is unknown. */
int p2pi_os_terminal_width(int fd);

/** As socket, with the default protocol. */
int p2pi_os_socket(int domain, int type);
/** As accept, without the address. The new socket is blocking. */
int p2pi_os_accept(int listener);
/**
 * Replace the path of a local socket by one that only this process can use, and that outlasts the socket's file.
 * Returns a descriptor that must stay open for this. It fails, and leaves the path as it is, except on Linux.
 */
int p2pi_os_pin_socket(char *path, size_t cap);
/** Returns true for a socket that listens, and for any socket if the system cannot tell. */
bool p2pi_os_is_listening(int fd);
/**
 * Send without delay, and let a TCP connection fail if its other end has not answered for this number of seconds.
 * Without TCP_USER_TIMEOUT, the system decides how long it repeats lost bytes.
 */
void p2pi_os_watch_connection(int fd, double seconds);
/**
 * Let a TCP connection acknowledge only every second short segment. Linux otherwise acknowledges each one, if no data
 * flow back. It returns to that after a pause of the sender, so call this function regularly. Other systems need no
 * request.
 */
void p2pi_os_delay_acknowledgements(int fd);
/** Get the user at the other end of a local socket. Returns 0 or -1. */
int p2pi_os_peer_user(int fd, unsigned long *user);
/**
 * Returns a number that distinguishes a connection from later ones with the same descriptor, or 0 if the descriptor
 * is not a connection.
 */
uint64_t p2pi_os_connection_id(int fd);

/** What the kernel knows about a TCP connection. */
typedef struct {
    uint64_t received, acknowledged;         /* bytes of the two streams */
    uint32_t segments;                       /* received with data, even if they were out of order */
    unsigned timeouts;                       /* consecutive ones of the oldest unacknowledged segment */
    uint32_t retransmissions;                /* segments, since the connection began */
    double round_trip, round_trip_deviation; /* seconds, smoothed as in RFC 6298 */
    double least_round_trip;
} p2pi_os_tcp_state;

/** Returns true if this build can obtain that state. */
bool p2pi_os_has_tcp_state(void);
/** Returns 0, or -1 with a zeroed state if the system cannot tell. */
int p2pi_os_tcp_look(int fd, p2pi_os_tcp_state *out);
/** Limit the time between two retransmissions, if the system can. The limit is at least 1 s. */
void p2pi_os_limit_retransmission_timeout(int fd, double seconds);
/**
 * Replace CUBIC or Reno by BBR. Nothing changes if the system lacks BBR or reserves it for privileged processes, or
 * if the administrator has chosen another algorithm or locked that of the route.
 */
void p2pi_os_request_bbr(int fd);
/** Returns the bytes of a connection that its other end has not taken yet. It returns 0 if the system cannot tell. */
unsigned long p2pi_os_unsent_bytes(int fd);
/** Returns the received bytes of a connection that wait in the kernel. It returns 0 if the system cannot tell. */
unsigned long p2pi_os_unread_bytes(int fd);

#endif
