/*
 * The size of a message on the wire, including protocol overhead. The traffic counters, the simulator and the choice
 * of timeouts all use these functions. Sources: ZMTP 3.0 (ZeroMQ RFC 23) and CurveZMQ (RFC 26).
 */
#ifndef P2PI_TRAFFIC_H
#define P2PI_TRAFFIC_H

#include <stddef.h>

/*
 * A message above P2PI_SHORT_MAX is announced and then sent in pieces (zmq/zmq_pieces.h) the size of a TLS
 * record. Three neighbours that share a 56 kbit/s uplink each receive one piece within the default timeout.
 */
enum { P2PI_PIECE_BYTES = 1 << 14, P2PI_ANNOUNCEMENT_BYTES = 12 };
/* With its head (zmq/lane_head.h), a whole message is still shorter than a piece. */
enum { P2PI_LANE_HEAD_MAX = 27, P2PI_SHORT_MAX = P2PI_PIECE_BYTES - 1 - P2PI_LANE_HEAD_MAX };

/** Returns the number of pieces of a message. 0: it travels whole. */
static inline size_t
p2pi_pieces(size_t len)
{
    return len <= P2PI_SHORT_MAX ? 0 : (len - 1) / P2PI_PIECE_BYTES + 1;
}

/**
 * Returns the bytes of the next frame, if `left` > 0 bytes are missing. Only the first frame has fewer than `most`.
 */
static inline size_t
p2pi_next_frame_bytes(size_t left, size_t most)
{
    return (left - 1) % most + 1;
}

enum { P2PI_SEGMENT_BYTES = 1448 }; /* of the stream in a packet, with an MTU of 1500 */

/** Returns the bytes of one frame in the TCP stream. */
size_t p2pi_frame_bytes(size_t len, bool is_encrypted);
/** Returns the bytes of a message in the TCP stream, with its framing and encryption. */
size_t p2pi_stream_bytes(size_t len, bool is_encrypted);
/** Returns these bytes with the headers and acknowledgements of TCP/IP. They determine the time of a message. */
size_t p2pi_line_bytes(size_t len, bool is_encrypted);
/** Returns the bytes that a node sends to open its connection to a neighbour, and to accept the opposite one. */
size_t p2pi_connection_bytes(bool is_encrypted);

#endif
