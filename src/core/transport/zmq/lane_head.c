/* Reads and writes the head of a numbered frame. See lane_head.h. */
#include "core/transport/zmq/lane_head.h"

#include "core/base/varint.h"

enum { KIND = 0x03, INTRODUCES = 0x04, SKIPS = 0x08, MARK = 0x10, MARK_MASK = 0xf0 };

static const uint64_t NUMBER_MAX = INT64_MAX; /* so that the next number never wraps around */

bool
p2pi_has_lane_head(const uint8_t *bytes, size_t len)
{
    return len > 0 && len < P2PI_PIECE_BYTES && (bytes[0] & MARK_MASK) == MARK;
}

size_t
p2pi_lane_head_write(uint8_t out[P2PI_LANE_HEAD_MAX], const p2pi_lane_head *head)
{
    p2pi_writer w = p2pi_writer_of(out, P2PI_LANE_HEAD_MAX);

    p2pi_write_uint(&w, MARK | head->kind | (head->introduces ? INTRODUCES : 0) | (head->skips ? SKIPS : 0), 1);
    if (head->introduces) {
        p2pi_write_uint(&w, head->sender, 4);
        p2pi_write_uint(&w, head->addressee, 4);
    }
    p2pi_write_varint(&w, head->number);
    p2pi_write_varint(&w, head->acknowledgement);
    return (size_t)(w.at - out);
}

size_t
p2pi_lane_head_read(p2pi_lane_head *out, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const unsigned first = (unsigned)p2pi_read_uint(&r, 1);

    if (!p2pi_has_lane_head(bytes, len) || (first & KIND) > P2PI_HEAD_EMPTY)
        return 0;
    *out = (p2pi_lane_head){ .kind = (p2pi_head_kind)(first & KIND),
                             .introduces = (first & INTRODUCES) != 0,
                             .skips = (first & SKIPS) != 0 };
    if (out->introduces) {
        out->sender = (uint32_t)p2pi_read_uint(&r, 4);
        out->addressee = (uint32_t)p2pi_read_uint(&r, 4);
    }
    out->number = p2pi_read_varint(&r, NUMBER_MAX);
    out->acknowledgement = p2pi_read_varint(&r, NUMBER_MAX);
    if (r.failed || (out->introduces && out->sender == 0))
        return 0;
    return (p2pi_reader_left(&r) > 0) == (out->kind == P2PI_HEAD_SHORT) ? len - p2pi_reader_left(&r) : 0;
}
