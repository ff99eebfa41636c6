/* The size of a message on the wire, including protocol overhead. */
#include "core/transport/traffic.h"

#include <stdint.h>

enum {
    CURVE_BOX = 8 + 8 + 16 + 1, /* command, nonce, authenticator and flags */
    FRAME_HEAD = 3,             /* of the first 128 messages. Each number gains a byte per factor of 128 */
    GREETING = 64,
    PLAIN_HANDSHAKE = 43 + 43,              /* READY of both sockets */
    CURVE_HANDSHAKE = 202 + 170 + 301 + 67, /* HELLO, WELCOME, INITIATE and READY */
    SEGMENT_HEADERS = 52 + 52 / 2           /* IPv4 and TCP with timestamps. Every second packet is acknowledged */
};

/* Returns the bytes of one frame in the TCP stream. A frame begins with its flags, and its length in 1 or 8 bytes. */
size_t
p2pi_frame_bytes(size_t len, bool is_encrypted)
{
    const size_t body = len + (is_encrypted ? CURVE_BOX : 0);

    return body + (body <= UINT8_MAX ? 2 : 9);
}

/*
 * Returns the bytes of a message in the TCP stream. A long one takes an announcement, an empty frame and one frame
 * per piece. With encryption, the message has a head, which closes a long one in a further frame.
 */
size_t
p2pi_stream_bytes(size_t len, bool is_encrypted)
{
    const size_t rest = len % P2PI_PIECE_BYTES;
    const size_t closing = is_encrypted ? p2pi_frame_bytes(FRAME_HEAD, true) : 0;

    if (p2pi_pieces(len) == 0)
        return p2pi_frame_bytes(len + (is_encrypted ? FRAME_HEAD : 0), is_encrypted);
    return closing + p2pi_frame_bytes(P2PI_ANNOUNCEMENT_BYTES, is_encrypted) + p2pi_frame_bytes(0, is_encrypted) +
           (rest > 0 ? p2pi_frame_bytes(rest, is_encrypted) : 0) +
           len / P2PI_PIECE_BYTES * p2pi_frame_bytes(P2PI_PIECE_BYTES, is_encrypted);
}

/* Returns the bytes of a message in the stream, plus the TCP/IP overhead of each segment that it needs. */
size_t
p2pi_line_bytes(size_t len, bool is_encrypted)
{
    const size_t stream = p2pi_stream_bytes(len, is_encrypted);

    return stream + (stream + P2PI_SEGMENT_BYTES - 1) / P2PI_SEGMENT_BYTES * SEGMENT_HEADERS;
}

/* Returns the bytes that a node sends to open its connection to a neighbour and to accept the opposite one. */
size_t
p2pi_connection_bytes(bool is_encrypted)
{
    return 2 * GREETING + (is_encrypted ? CURVE_HANDSHAKE : PLAIN_HANDSHAKE);
}
