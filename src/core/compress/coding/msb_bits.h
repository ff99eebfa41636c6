/* MSB-first bit streams: bytes are filled, and numbers are written, starting with the most significant bit. */
#ifndef P2PI_MSB_BITS_H
#define P2PI_MSB_BITS_H

#include "core/compress/coding/bits.h"

typedef struct {
    uint8_t *at;
    uint64_t word; /* bits that are not written yet, the last one lowest */
    unsigned fill; /* how many: 0 .. 31 */
} p2pi_msb_writer;

static inline p2pi_msb_writer
p2pi_msb_writer_of(uint8_t *at)
{
    p2pi_msb_writer w = { at, 0, 0 };
    return w;
}

/** The low `bits` bits of v, at most 32; the higher ones are zero. */
static inline void
p2pi_msb_put(p2pi_msb_writer *w, uint64_t v, unsigned bits)
{
    w->word = w->word << bits | v;
    if ((w->fill += bits) >= 32) {
        const uint64_t stored = p2pi_little64(__builtin_bswap64(w->word << (64 - w->fill)));

        memcpy(w->at, &stored, 4);
        w->at += 4;
        w->fill -= 32;
    }
}

/** Pad with zeros to a byte boundary; the end of the stream. */
static inline uint8_t *
p2pi_msb_end(p2pi_msb_writer *w)
{
    for (p2pi_msb_put(w, 0, -w->fill % 8); w->fill > 0; w->fill -= 8)
        *w->at++ = (uint8_t)(w->word >> (w->fill - 8));
    return w->at;
}

typedef struct {
    const uint8_t *at, *end;
    uint64_t word; /* bits that were loaded and not taken, the last one lowest */
    unsigned fill;
    bool failed; /* more was asked for than there is */
} p2pi_msb_reader;

static inline p2pi_msb_reader
p2pi_msb_reader_of(const uint8_t *at, const uint8_t *end)
{
    p2pi_msb_reader r = { .at = at, .end = end, .word = 0, .fill = 0, .failed = false };
    return r;
}

/** The next `bits` bits, at most 32; zeros behind the end. */
static inline uint64_t
p2pi_msb_get(p2pi_msb_reader *r, unsigned bits)
{
    if (r->fill < bits && r->end - r->at >= 4) {
        r->word = r->word << 32 | (uint32_t)r->at[0] << 24 | r->at[1] << 16 | r->at[2] << 8 | r->at[3];
        r->at += 4;
        r->fill += 32;
    }
    while (r->fill < bits) {
        r->failed |= r->at == r->end;
        r->word = r->word << 8 | (r->at < r->end ? *r->at++ : 0);
        r->fill += 8;
    }
    r->fill -= bits;
    return r->word >> r->fill & ((UINT64_C(1) << bits) - 1);
}

/** Whether every bit was there and the padding is zero; *next is the byte behind the stream. */
static inline bool
p2pi_msb_close(p2pi_msb_reader *r, const uint8_t **next)
{
    *next = r->at - r->fill / 8;
    return !r->failed && p2pi_msb_get(r, r->fill % 8) == 0;
}

#endif
