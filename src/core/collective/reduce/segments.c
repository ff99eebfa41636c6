/*
 * Determines which range of its buffer (*segment*) a node sends in hop t of an all-reduce over n nodes. A *phase* is
 * one reduction or broadcast that the compressor requests.
 */
#include "core/collective/reduce/segments.h"

#include "core/compress/coding/bits.h"
#include "core/compress/frames/stage_fields.h"

#include <string.h>

/*
 * Returns the hops of one phase: up and down a star, a reduce-scatter and an all-gather around a ring, or one
 * exchange on a complete graph.
 */
size_t
p2pi_segment_hops(const p2pi_group *g)
{
    if (g->graph == P2PI_STAR)
        return 2;
    return g->graph == P2PI_RING ? 2 * (g->nodes - 1) : 1;
}

p2pi_segment
p2pi_segment_whole(const p2pi_stage *phase)
{
    return (p2pi_segment){
        .from = 0, .count = phase->count, .at = 0, .bytes = phase->bytes, .width = p2pi_fields_width(phase)
    };
}

/* Segment k of n. It begins at a multiple of 8 elements, and therefore at a whole byte. */
static p2pi_segment
ring_segment(const p2pi_stage *phase, p2p_dtype type, size_t k, size_t n)
{
    const size_t from = phase->count * k / n / 8 * 8;
    const size_t to = k + 1 == n ? phase->count : phase->count * (k + 1) / n / 8 * 8;
    const unsigned width = p2pi_fields_width(phase);
    const size_t bits = width > 0 ? width : 8 * p2p_dtype_size(type);

    return (p2pi_segment){
        .from = from, .count = to - from, .at = from / 8 * bits, .bytes = ((to - from) * bits + 7) / 8, .width = width
    };
}

/*
 * Returns true if `node` sends in hop t of a phase whose buffer travels undivided. The leader rotates with the round.
 */
static bool
sends_whole(const p2pi_group *g, const p2pi_stage *phase, size_t t, uint32_t node)
{
    const size_t n = g->nodes, leader = g->round % n;
    const bool leads = phase->reduction != P2PI_REDUCE_BCAST || node == leader;

    if (g->graph == P2PI_RING)
        return t < n - 1 && node == (leader + t) % n;
    if (g->graph == P2PI_STAR)
        return t == 0 ? node != 0 && leads : node == 0;
    return leads;
}

/*
 * Returns the segment that `node` sends in hop t, which may be empty. Integer fields in the buffer are wide enough
 * for the sum over all nodes, but a message narrows them to fit the nodes summed so far.
 */
p2pi_segment
p2pi_segment_sent(const p2pi_group *g, p2p_dtype type, const p2pi_stage *phase, size_t t, uint32_t node)
{
    const size_t n = g->nodes, summed = g->graph == P2PI_RING || t == 0 ? t + 1 : n;
    p2pi_segment s = { 0 };

    if (g->graph == P2PI_RING && phase->reduction != P2PI_REDUCE_BCAST)
        s = ring_segment(phase, type, (node + 2 * n - t) % n, n);
    else if (sends_whole(g, phase, t, node))
        s = p2pi_segment_whole(phase);
    if (phase->reduction == P2PI_REDUCE_SUM && phase->largest > 0 && summed < n) {
        s.width = p2pi_bit_length(phase->largest / n * summed);
        s.bytes = (s.count * s.width + 7) / 8;
    }
    return s;
}

/* Copy a message to its place in the phase's buffer, widening narrower fields or padding with zeros. */
void
p2pi_segment_unpack(const p2pi_stage *phase, p2pi_segment s, p2pi_message message, uint8_t *buffer)
{
    if (s.width < p2pi_fields_width(phase)) {
        p2pi_fields_repack(s.count, s.width, message.bytes, p2pi_fields_width(phase), buffer + s.at);
        return;
    }
    memcpy(buffer + s.at, message.bytes, message.len);
    memset(buffer + s.at + message.len, 0, s.bytes - message.len);
}

void
p2pi_segment_fill(const p2pi_stage *phase, uint32_t value, uint8_t *buffer)
{
    enum { BLOCK = 256 };
    uint32_t values[BLOCK];

    for (size_t i = 0; i < BLOCK; i++)
        values[i] = value;
    for (size_t at = 0; at < phase->count; at += BLOCK)
        p2pi_fields_put(phase, at, phase->count - at < BLOCK ? phase->count - at : BLOCK, values, buffer);
}
