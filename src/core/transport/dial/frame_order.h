/*
 * Checks what CURVE leaves unchecked in an incoming stream (ZeroMQ RFCs 23 and 26). ZeroMQ accepts any nonce above
 * the last one, and obeys the flags in the plain-text header of a frame. A relay could thus delete or merge frames,
 * and so join the pieces of different messages. CURVE authenticates the nonce, so consecutive nonces prove that no
 * frame is missing. Neighbours also number their messages (zmq_lanes.h), but the guests of an invitation do not.
 */
#ifndef P2PI_FRAME_ORDER_H
#define P2PI_FRAME_ORDER_H

#include <stddef.h>
#include <stdint.h>

enum { P2PI_HANDSHAKE_FRAMES = 2 }; /* that each side sends after its greeting */

/** The position in a stream. It is zeroed at first. */
typedef struct {
    uint8_t head[64]; /* the greeting, or the beginning of a frame */
    size_t filled;
    uint64_t skipped; /* bytes until the next frame */
    uint64_t frames;  /* that have begun, counting the greeting */
    bool is_client;   /* the sender has used two nonces in its handshake, where a server uses one */
} p2pi_frame_order;

/** Follow the next bytes. Returns false if a frame is missing or altered. A stream without CURVE always passes. */
bool p2pi_frame_order_follow(p2pi_frame_order *self, const uint8_t *bytes, size_t len);

#endif
