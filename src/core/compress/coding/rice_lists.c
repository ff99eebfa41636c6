/* Writes and reads lists of Rice codes (rice_lists.h). Four Rice codes nearly always fit in one word. A group that
 * does not is coded one value at a time. */
#include "core/compress/coding/rice_lists.h"

#include "core/base/numeric/clones.h"
#include "core/compress/coding/integer_codes.h"

enum { FOUR = 4 };

static inline uint64_t
mask_of(unsigned p)
{
    return (UINT64_C(1) << p) - 1;
}

/* The code of v is v >> p zeros, a one, and the low p bits of v. */
void
p2pi_rice_write(p2pi_bit_writer *writer, const uint32_t *value, size_t n, unsigned p)
{
    const uint64_t mask = mask_of(p);
    p2pi_bit_writer w = *writer; /* a copy stays in registers, whereas byte stores may alias *writer */
    size_t i;

    for (i = 0; i + FOUR <= n; i += FOUR) {
        const uint32_t *v = value + i;
        const uint64_t length = ((uint64_t)v[0] >> p) + ((uint64_t)v[1] >> p) + ((uint64_t)v[2] >> p) +
                                ((uint64_t)v[3] >> p) + FOUR * (p + 1);
        uint64_t word = 0;
        unsigned fill = 0;

        if (length > P2PI_BITS_ONCE) {
            for (int j = 0; j < FOUR; j++)
                p2pi_put_rice(&w, v[j], p);
            continue;
        }
        for (int j = 0; j < FOUR; j++) {
            fill += (unsigned)((uint64_t)v[j] >> p);
            word |= (1 | (v[j] & mask) << 1) << fill;
            fill += p + 1;
        }
        p2pi_put_bits(&w, word, fill);
    }
    for (; i < n; i++)
        p2pi_put_rice(&w, value[i], p);
    *writer = w;
}

/* The number of valid bits that p2pi_peek_bits() guarantees. */
enum { VALID = 57 };

/* Decodes four values from one word. Returns 0 without advancing if they do not fit, or a quotient exceeds `most`. */
static inline __attribute__((always_inline)) int
read_four(p2pi_bit_reader *r, unsigned p, uint64_t most, uint32_t *value)
{
    const uint64_t mask = mask_of(p);
    uint64_t word = p2pi_peek_bits(r);
    unsigned used = 0;
    int beyond = 0;

    for (int j = 0; j < FOUR; j++) {
        const unsigned quotient = (unsigned)__builtin_ctzll(word | UINT64_C(1) << 63), length = quotient + 1 + p;

        value[j] = (uint32_t)((uint64_t)quotient << p | (word >> quotient >> 1 & mask));
        word >>= length % 64; /* where this matters, used is too large */
        used += length;
        beyond |= quotient > most;
    }
    if (used > VALID || beyond)
        return 0;
    r->at += used;
    return 1;
}

P2PI_CLONES static bool
read_rice_list(p2pi_bit_reader *reader, size_t n, unsigned p, uint32_t limit, uint32_t *value)
{
    p2pi_bit_reader r = *reader;
    size_t i = 0;

    while (i < n) {
        if (i + FOUR <= n && read_four(&r, p, (uint64_t)limit >> p, value + i)) {
            i += FOUR;
            continue;
        }
        for (size_t end = n - i < FOUR ? n : i + FOUR; i < end; i++) {
            const uint64_t v = p2pi_get_rice(&r, p, limit);

            if (v == P2PI_BAD_CODE)
                return false;
            value[i] = (uint32_t)v;
        }
    }
    *reader = r;
    return true;
}

bool
p2pi_rice_read(p2pi_bit_reader *reader, size_t n, unsigned p, uint32_t limit, uint32_t *value)
{
    return read_rice_list(reader, n, p, limit, value);
}
