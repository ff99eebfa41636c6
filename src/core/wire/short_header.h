/*
 * Header compression. A short header omits every field that the receiver knows from the handshake, and usually takes
 * 6 bytes for a vector:
 *
 *     1 byte     0x80, plus a bit for each optional field that is present
 *     2 bytes    hash of all fields, the session and the length
 *     2 bytes    sequence number and round, each modulo 256
 *     LEB128     the sender
 *     LEB128     optional: hop, doublings, number and end count unless they are 0, and the stop round if there is one
 *
 * The receiver expands the truncated numbers to the values nearest those of the previous vector, as in RFC 5795
 * (ROHC), and the hash detects a wrong guess. Lost, duplicated and reordered messages therefore behave as they do
 * with full headers.
 *
 * Frequent control messages must remain decodable after a loss, so they begin with 0xc0 instead and carry their kind,
 * sequence number and round in LEB128.
 */
#ifndef P2PI_SHORT_HEADER_H
#define P2PI_SHORT_HEADER_H

#include "core/wire/header.h"

enum { P2PI_SHORT_HEADER_USUAL = 6, P2PI_SHORT_HEADER_MAX = 41 };
enum { P2PI_SHORT_PAYLOAD_MAX = 4096 }; /* a longer message gains little, and is sent without a copy */

/** Returns true if a message can have a short header. previous: for DATA, the round of the vector before it. */
bool p2pi_short_header_fits(const p2pi_header *header, uint32_t previous);
/** Returns the number of bytes. */
size_t p2pi_short_header_write(const p2pi_header *header, uint8_t bytes[P2PI_SHORT_HEADER_MAX]);

static inline bool
p2pi_header_is_short(const uint8_t *bytes, size_t len)
{
    return len > 0 && bytes[0] >= 0x80;
}

/** Read the fields that a message of len bytes contains. The other fields become 0. P2P_EPROTO. */
p2p_status p2pi_short_header_read(p2pi_header *out, const uint8_t *bytes, size_t len);
/** Read a short or a full header. */
p2p_status p2pi_any_header_read(p2pi_header *out, const uint8_t *bytes, size_t len);
/**
 * Add the session. For DATA, complete the sequence number and the round from those of a recent vector of the sender.
 *
 * @return false if the message is damaged, or belongs to another session or to a distant round.
 */
bool p2pi_short_header_complete(p2pi_header *self, const uint8_t *bytes, uint32_t session, uint64_t sequence,
                                uint32_t round);

#endif
