/*
 * The header of a short vector omits all fields that its receiver knows. It usually has 6 bytes:
 *
 *     1 byte     0xa0, plus 1, 2, 4 and 8 if the hop, the doublings, the number and the flags are not 0
 *     1 byte     sequence number, modulo 256
 *     1 byte     round, modulo 256
 *     2 bytes    hash of the whole numbers, the session and the length
 *     varints    the sender, and those four fields unless they are 0 (LEB128)
 *
 * The receiver takes the numbers that are nearest to those of the last vector, as in RFC 5795 (ROHC). The hash reveals
 * a wrong guess. Lost, repeated and reordered messages therefore have the same effects as with full headers.
 */
#ifndef P2PI_SHORT_HEADER_H
#define P2PI_SHORT_HEADER_H

#include "wire/header.h"

enum { P2PI_SHORT_HEADER_USUAL = 6, P2PI_SHORT_HEADER_MAX = 18 };
enum { P2PI_SHORT_PAYLOAD_MAX = 4096 }; /* a longer vector gains little, and is sent without a copy */

/** Returns 1 if a DATA message can have a short header. previous: round of the vector before it. */
int p2pi_short_header_fits(const p2pi_header *header, uint32_t previous);
/** Returns the number of bytes. */
size_t p2pi_short_header_write(const p2pi_header *header, uint8_t bytes[P2PI_SHORT_HEADER_MAX]);

static inline int
p2pi_header_is_short(const uint8_t *bytes, size_t len)
{
    return len > 0 && bytes[0] >> 4 == 0xa;
}

/** Read the fields that a message of len bytes contains. The other fields become 0. P2P_EPROTO. */
p2p_status p2pi_short_header_read(p2pi_header *out, const uint8_t *bytes, size_t len);
/**
 * Add the session, and complete the sequence number and the round from those of a recent vector of the sender.
 *
 * @return 0 if the message is damaged, or belongs to another session or to a distant round.
 */
int p2pi_short_header_complete(p2pi_header *self, const uint8_t *bytes, uint32_t session, uint64_t sequence,
                               uint32_t round);

#endif
