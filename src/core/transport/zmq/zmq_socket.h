/*
 * Wrappers for ZeroMQ contexts and sockets, which apply a link's limits. A signal interrupts even non-blocking ZeroMQ
 * calls, regardless of SA_RESTART. These wrappers never fail because of a signal, so other files must use them
 * instead.
 */
#ifndef P2PI_ZMQ_SOCKET_H
#define P2PI_ZMQ_SOCKET_H

#include <p2popt/node.h>
#include <stddef.h>
#include <zmq.h>

enum { P2PI_HIGH_WATER = 64 };        /* messages that a queue of a new socket holds */
enum { P2PI_JOINED_BYTES = 1 << 17 }; /* of a frame with several pieces (zmq_pieces.h) */
enum { P2PI_SOCKET_LINGER_MAX = 1 };  /* seconds; see p2pi_zmq_set_linger */

/**
 * Make a context for this number of sockets.
 *
 * @param files descriptors that the sockets and their connections need. ZeroMQ aborts if none is left.
 * @return P2P_OK; P2P_EIO: too few descriptors or sockets are available.
 */
p2p_status p2pi_zmq_context(void **out, size_t sockets, size_t files);
/** End a context whose sockets are closed, and wait until their messages have left. context may be NULL. */
void p2pi_zmq_context_end(void *context);

/** Set an option. Returns false after an error. */
bool p2pi_zmq_set(void *socket, int option, int value);

/** P2P_EINVAL unless both keys are Z85. identity may be NULL. */
p2p_status p2pi_zmq_check_identity(const p2p_identity *identity);
/**
 * Set the checked key pair of a socket. ZeroMQ copies it, and never erases its copies. Returns false after an error.
 */
bool p2pi_zmq_set_identity(void *socket, const p2p_identity *identity);

/**
 * Set the seconds for which queued messages can leave after the socket is closed, up to P2PI_SOCKET_LINGER_MAX. If a
 * connection ends just as its socket closes, ZeroMQ waits all this time for messages that can never leave. An owner
 * that needs longer must therefore wait before it closes the socket. Returns false for NULL, or after an error.
 */
bool p2pi_zmq_set_linger(void *socket, double seconds);

/**
 * Make a socket that is neither bound nor connected yet.
 *
 * @param endpoint its future endpoint, which decides whether it uses IPv6.
 * @param bound    maximum bytes of a frame. A longer one ends its connection.
 * @param linger   as in p2pi_zmq_set_linger.
 * @return the socket, or NULL with the reason in zmq_errno().
 */
void *p2pi_zmq_socket(void *context, int type, const char *endpoint, size_t bound, double linger);
/** Returns the bytes of the longest frame. ZeroMQ has one limit for a socket, so it also holds for handshakes. */
size_t p2pi_zmq_frame_limit(const char *endpoint, size_t longest);
/** Close a socket and its monitor. Both may be NULL. */
void p2pi_zmq_socket_close(void *socket, void *monitor);
/** Call zmq_bind, zmq_connect, zmq_unbind or zmq_disconnect. Returns false after an error. */
bool p2pi_zmq_apply(int (*call)(void *, const char *), void *socket, const char *endpoint);

/**
 * Set the limits of a socket that sends to neighbours. Returns false after an error.
 *
 * @param burst   maximum number of messages in one hop.
 * @param longest bytes of a message that travels in pieces.
 * @param timeout seconds without an acknowledgement by TCP after which a connection is closed.
 */
bool p2pi_zmq_limit(void *socket, size_t burst, size_t longest, double timeout);

/**
 * Lift the limit of the incoming queue, so the caller must limit its bytes (zmq_backlog.h). ZeroMQ aborts if a
 * connection fails while that queue is full, and the peer has put a PING command behind its last message.
 */
bool p2pi_zmq_read_always(void *socket);

/** Returns true if two frames have the same bytes. */
bool p2pi_zmq_equal(zmq_msg_t *a, zmq_msg_t *b);

/**
 * Open a socket that receives these events of another one. Returns false after an error. Close *out unless it is
 * NULL.
 */
bool p2pi_zmq_monitor(void **out, void *context, void *socket, int events);
/** An event of a monitor. */
typedef struct {
    int value;          /* such as a descriptor */
    char endpoint[256]; /* the local end of an accepted connection */
} p2pi_zmq_details;
/** Returns the next event of a monitor and sets its details, or returns 0. */
int p2pi_zmq_event(void *monitor, p2pi_zmq_details *details);

/** Returns true if the socket has the event ZMQ_POLLIN or ZMQ_POLLOUT. socket may be NULL. */
bool p2pi_zmq_has(void *socket, int event);
/** As zmq_poll. A signal ends the wait, and the items then have the events of this moment. */
int p2pi_zmq_poll(zmq_pollitem_t *items, int count, int milliseconds);
/** Send a frame without waiting, and close it in any case. Returns false if there is no space. */
bool p2pi_zmq_send(void *socket, zmq_msg_t *message, int flags);
/** As p2pi_zmq_send, but the caller keeps the frame. Its bytes are shared. */
bool p2pi_zmq_share(void *socket, zmq_msg_t *message, int flags);
/** As p2pi_zmq_send, with a copy of these bytes. */
bool p2pi_zmq_send_bytes(void *socket, const void *bytes, size_t len, int flags);
/** Receive a frame without waiting. Returns false if there is none. */
bool p2pi_zmq_take(void *socket, zmq_msg_t *message);
/** As p2pi_zmq_take, but wait for ZMQ_RCVTIMEO. A signal also ends the wait. */
bool p2pi_zmq_await(void *socket, zmq_msg_t *message);
/** Discard the remaining frames of a message. Returns their bytes in an encrypted stream. */
size_t p2pi_zmq_skip(void *socket);

#endif
