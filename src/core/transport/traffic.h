/*
 * The bytes that a message causes on a network. The counters of a node, the simulator and the cost model all use these
 * functions. Sources: ZMTP 3.0 (ZeroMQ RFC 23) and CurveZMQ (RFC 26).
 */
#ifndef P2PI_TRAFFIC_H
#define P2PI_TRAFFIC_H

#include <stddef.h>

/*
 * A message above these bytes travels in several frames, which the receiver copies into one packet. The first frame has
 * the length of the message in 8 bytes, little-endian, and the others have its pieces.
 */
enum {
    /* A chunk fits into one frame. For much longer frames, malloc would take new pages each time. */
    P2PI_PLAIN_FRAME_BYTES = (1 << 22) + (1 << 12),
    /* ZeroMQ has one limit for all frames of a socket, so a stranger can fill a frame of this size in its handshake. */
    P2PI_CURVE_FRAME_BYTES = 1 << 18
};

enum { P2PI_SEGMENT_BYTES = 1448 }; /* of the stream in a packet, with an MTU of 1500 */

/** Returns the bytes of a message in the TCP stream, with its framing and encryption. */
size_t p2pi_stream_bytes(size_t len, int is_encrypted);
/** Returns these bytes with the headers and acknowledgements of TCP/IP. They determine the time of a message. */
size_t p2pi_line_bytes(size_t len, int is_encrypted);
/** Returns the bytes that a node sends to open its connection to a neighbour, and to accept the opposite one. */
size_t p2pi_connection_bytes(int is_encrypted);

#endif
