/*
 * A tunnel is a thread that dials a remote peer, connects to a local socket and forwards bytes between the two,
 * redialling whenever either connection closes. It sees only what the network sees, so CURVE encryption remains
 * end-to-end.
 *
 * The local socket is in a private folder. The tunnel connects to it only after reaching the peer, so that no
 * handshake starts before it can be answered.
 */
#ifndef P2PI_TUNNEL_H
#define P2PI_TUNNEL_H

#include "core/transport/dial/dial.h"

enum { P2PI_TUNNEL_SPARE_FILES = 8 }; /* a tunnel connects only while this many descriptors are free */

typedef struct p2pi_tunnel p2pi_tunnel;

/** Make the folder. P2P_EIO, P2P_ENOMEM. Close the tunnel also after an error. */
p2p_status p2pi_tunnel_new(p2pi_tunnel **out, const p2pi_dial *dial);
/** Returns ipc://PATH. Bind a socket to it before starting the tunnel. */
const char *p2pi_tunnel_endpoint(const p2pi_tunnel *self);
/** Start the thread. P2P_EIO. */
p2p_status p2pi_tunnel_start(p2pi_tunnel *self);
/** Call this after the local socket is closed. It waits at most `linger` seconds until the last bytes have left. */
void p2pi_tunnel_close(p2pi_tunnel **self, double linger);

/** End the connection, so that the thread dials again. One that is receiving bytes stays. self may be NULL. */
void p2pi_tunnel_redial(p2pi_tunnel *self);
/** End each connection of which the local socket holds more undelivered bytes. 0: no limit. self may be NULL. */
void p2pi_tunnel_limit(p2pi_tunnel *self, uint64_t bytes);
/** The local socket has delivered these bytes of the stream. */
void p2pi_tunnel_delivered(p2pi_tunnel *self, size_t bytes);
/** Returns true once after the limit has ended a connection. self may be NULL. */
bool p2pi_tunnel_has_overflowed(p2pi_tunnel *self);
/** Returns the bytes that the other end of its connection has not acknowledged. self may be NULL. */
size_t p2pi_tunnel_unsent(p2pi_tunnel *self);
/** Returns true and the reason, if the proxy or the relay has failed in the last attempt. self may be NULL. */
bool p2pi_tunnel_trouble(p2pi_tunnel *self, char *line, size_t cap);

#endif
