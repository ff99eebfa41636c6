#include "wire/short_header.h"

#include "base/cursor.h"

enum { AT_SEQUENCE = 1, AT_ROUND = 2, AT_HASH = 3, FIXED = 5, OPTIONAL = 4 };
enum { ROUNDS_APART = 64 };

static uint16_t
hash_of(const p2pi_header *h)
{
    const uint64_t words[] = { h->sequence, (uint64_t)h->session << 32 | h->round,
                               (uint64_t)h->sender << 32 | h->payload,
                               (uint64_t)h->flags << 32 | (uint64_t)h->number << 16 | h->doublings * 256u | h->hop };
    uint64_t hash = 0;

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        hash = (hash ^ hash >> 32 ^ words[i]) * UINT64_C(0x9e3779b97f4a7c15);
    return (uint16_t)(hash >> 48);
}

int
p2pi_short_header_fits(const p2pi_header *h, uint32_t previous)
{
    return h->payload <= P2PI_SHORT_PAYLOAD_MAX && h->end_count == 0 && h->stop == P2PI_NEVER &&
           h->round >= previous && h->round - previous <= ROUNDS_APART;
}

static uint8_t *
write_varint(uint8_t *at, uint32_t value)
{
    for (; value >= 128; value >>= 7)
        *at++ = (uint8_t)(value | 128);
    *at = (uint8_t)value;
    return at + 1;
}

size_t
p2pi_short_header_write(const p2pi_header *h, uint8_t bytes[P2PI_SHORT_HEADER_MAX])
{
    const uint32_t optional[OPTIONAL] = { h->hop, h->doublings, h->number, h->flags };
    p2pi_writer w = p2pi_writer_of(bytes, FIXED);
    uint8_t *at = write_varint(bytes + FIXED, h->sender);
    unsigned first = 0xa0;

    for (unsigned i = 0; i < OPTIONAL; i++)
        if (optional[i] != 0) {
            first |= 1u << i;
            at = write_varint(at, optional[i]);
        }
    p2pi_write_uint(&w, first, 1);
    p2pi_write_uint(&w, h->sequence & 255, 1);
    p2pi_write_uint(&w, h->round & 255, 1);
    p2pi_write_uint(&w, hash_of(h), 2);
    return (size_t)(at - bytes);
}

static uint32_t
read_varint(p2pi_reader *r, uint32_t maximum)
{
    uint64_t value = 0, byte = 128;

    for (unsigned shift = 0; byte >= 128 && shift < 32; shift += 7) {
        byte = p2pi_read_uint(r, 1);
        value |= (byte & 127) << shift;
    }
    r->failed |= byte >= 128 || value > maximum;
    return (uint32_t)value;
}

p2p_status
p2pi_short_header_read(p2pi_header *out, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);

    p2pi_read_bytes(&r, FIXED);
    *out = (p2pi_header){ .kind = P2PI_DATA, .sender = read_varint(&r, UINT32_MAX), .stop = P2PI_NEVER };
    out->hop = bytes[0] & 1 ? (uint8_t)read_varint(&r, UINT8_MAX) : 0;
    out->doublings = bytes[0] & 2 ? (uint8_t)read_varint(&r, UINT8_MAX) : 0;
    out->number = bytes[0] & 4 ? (uint16_t)read_varint(&r, UINT16_MAX) : 0;
    out->flags = bytes[0] & 8 ? read_varint(&r, P2PI_FLAG_STOP | P2PI_FLAG_ZSTD) : 0;
    out->payload = p2pi_reader_left(&r);
    if (r.failed || out->payload > P2PI_SHORT_PAYLOAD_MAX)
        return p2p_fail(P2P_EPROTO, "message of %zu bytes with an invalid short header", len);
    return P2P_OK;
}

/* Returns the number with this lowest byte that is nearest to `near`. */
static uint64_t
nearest(uint8_t lowest, uint64_t near)
{
    return near - 128 + (uint8_t)(lowest - near + 128);
}

int
p2pi_short_header_complete(p2pi_header *self, const uint8_t *bytes, uint32_t session, uint64_t sequence,
                           uint32_t round)
{
    self->session = session;
    self->sequence = nearest(bytes[AT_SEQUENCE], sequence);
    self->round = (uint32_t)nearest(bytes[AT_ROUND], round);
    return hash_of(self) == (bytes[AT_HASH] | bytes[AT_HASH + 1] << 8);
}
