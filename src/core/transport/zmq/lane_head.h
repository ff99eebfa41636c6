/*
 * The head with which each encrypted frame between neighbours begins, except for the announcement and the pieces of a
 * long message. zmq_lanes.h explains its fields.
 *
 *     1 byte     0x10, plus the kind, plus 4 if it introduces the connection, plus 8 if it skips messages
 *     4 bytes    only in an introduction: the sender's incarnation
 *     4 bytes    likewise: the addressee's incarnation, or 0 if the sender does not know it
 *     LEB128     the number of the message
 *     LEB128     the acknowledgement
 *
 * No message begins with such a byte, so a frame without a head is an unnumbered message, such as a status query.
 */
#ifndef P2PI_LANE_HEAD_H
#define P2PI_LANE_HEAD_H

#include "core/transport/traffic.h"

#include <stdint.h>

typedef enum {
    P2PI_HEAD_SHORT,   /* a message follows in this frame */
    P2PI_HEAD_CLOSING, /* the pieces before it were those of the message with this number */
    P2PI_HEAD_EMPTY    /* there is no message, and the number is 0 */
} p2pi_head_kind;

typedef struct {
    p2pi_head_kind kind;
    bool introduces;
    bool skips; /* the sender has given up the messages before this one */
    uint32_t sender, addressee;
    uint64_t number;
    uint64_t acknowledgement; /* the first number that the sender has not received */
} p2pi_lane_head;

/** Returns true if the frame claims to have a head. */
bool p2pi_has_lane_head(const uint8_t *bytes, size_t len);
/** Returns the bytes written. */
size_t p2pi_lane_head_write(uint8_t out[P2PI_LANE_HEAD_MAX], const p2pi_lane_head *head);
/** Returns the bytes of the head, or 0 if the frame is invalid. */
size_t p2pi_lane_head_read(p2pi_lane_head *out, const uint8_t *bytes, size_t len);

#endif
