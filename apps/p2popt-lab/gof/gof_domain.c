/* Domain compression for the goodness-of-fit test. See gof_domain.h. */
#include "gof/gof_domain.h"

#include <stdlib.h>
#include <string.h>

enum { TABLE_SEED = 0x70327064, PATTERNS = 4 };

unsigned
gof_useful_bits(size_t symbols, unsigned bits)
{
    unsigned log = 0;

    while (symbols >> (log + 1) > 0)
        log++;
    return log + 3 > bits ? log + 3 - bits : 0;
}

/* Words of the table are numbered row by row; beyond those of one round of the stream the next ones go on. */
static p2p_status
draw_row(gof_domain *self, unsigned shared)
{
    const uint64_t first = (uint64_t)self->row * self->width;
    p2p_random r = p2p_random_open(TABLE_SEED, shared, (uint32_t)(first >> 34), P2P_STREAM_SHARED);

    if ((self->bits = malloc(self->width)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a map of %zu symbols", self->width);
    r.next = first & ((UINT64_C(1) << 34) - 1);
    for (size_t c = 0; c < self->width; c++) {
        uint32_t word;

        p2p_random_words(&r, 1, &word);
        self->bits[c] = (unsigned char)(self->width > PATTERNS ? word >> 31 : self->row >> c & 1);
    }
    return P2P_OK;
}

p2p_status
gof_domain_draw(gof_domain *out, size_t symbols, unsigned shared, uint64_t seed, uint32_t round)
{
    p2p_random r = p2p_random_open(seed, 0, round, P2P_STREAM_SHARED);

    *out = (gof_domain){ .symbols = symbols, .images = symbols, .width = shared > 2 ? (size_t)1 << (shared - 2) : 1 };
    if (shared > 0) {
        p2p_random_words(&r, 1, &out->row);
        out->row >>= 32 - shared;
    }
    if (out->width == 1)
        return P2P_OK;
    out->images = 2 * ((symbols + out->width - 1) / out->width);
    return draw_row(out, shared);
}

void
gof_domain_clear(gof_domain *self)
{
    free(self->bits);
    self->bits = NULL;
}

size_t
gof_image(const gof_domain *self, size_t symbol)
{
    return self->width == 1 ? symbol : 2 * (symbol / self->width) + self->bits[symbol % self->width];
}

void
gof_push(const gof_domain *self, const double *p, double *q)
{
    memset(q, 0, self->images * sizeof *q);
    for (size_t x = 0; x < self->symbols; x++)
        q[gof_image(self, x)] += p[x];
}
