/*
 * A bundle coalesces several short messages for one neighbour, so that they share the overhead of framing, encryption
 * and a TCP segment. Every message except the last has this prefix:
 *
 *     1 byte     0x01, with which no header begins
 *     LEB128     length of the message
 *
 * A single message is therefore a bundle, too.
 */
#ifndef P2PI_BUNDLE_H
#define P2PI_BUNDLE_H

#include "core/base/cursor.h"

/**
 * Bytes of a bundle of several messages. A longer one would save less than 3 %, and would delay its first message.
 */
enum { P2PI_BUNDLE_MAX = 4096 };

typedef struct {
    const uint8_t *bytes;
    size_t len;
} p2pi_bundled;

/**
 * Returns the bytes of a bundle, which may be empty, with one more message. last: length of its last message so far.
 */
size_t p2pi_bundle_bytes(p2pi_bundled bundle, size_t last, p2pi_bundled message);
/** Write these bytes. */
void p2pi_bundle_join(uint8_t *out, p2pi_bundled bundle, size_t last, p2pi_bundled message);

/** Returns the next message. If its prefix is invalid, the message is the whole rest, which has no valid header. */
p2pi_bundled p2pi_bundle_next(p2pi_reader *bundle);

#endif
