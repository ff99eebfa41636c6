#include "tables/site/masked_sums.h"

#include "core/base/assertion.h"
#include "core/base/fail.h"
#include "tables/site/pair_masks.h"

#include <math.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

enum { KEY = 1, PIECE = 2, ENTRY_BYTES = P2PI_SUM_WORDS * sizeof(uint64_t) };

struct p2pi_masked_sums {
    p2pi_pair_masks *masks;
    bool has_keys;
    p2pi_bytes32 history; /* hash of the finished sums */

    /* the open sum */
    p2pi_bytes32 tag;
    uint64_t *numbers; /* the sums before `first`, and the masked share of this site from there on. NULL: none */
    size_t count, first;
};

p2p_status
p2pi_masked_sums_new(p2pi_masked_sums **out, size_t sites, size_t rank)
{
    p2p_status st;

    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("masks", sizeof **out);
    st = p2pi_pair_masks_new(&(*out)->masks, sites, rank);
    if (st != P2P_OK)
        p2pi_masked_sums_destroy(out);
    return st;
}

void
p2pi_masked_sums_destroy(p2pi_masked_sums **self)
{
    if (*self == NULL)
        return;
    p2pi_pair_masks_destroy(&(*self)->masks);
    free((*self)->numbers);
    free(*self);
    *self = NULL;
}

bool
p2pi_masked_sums_has_keys(const p2pi_masked_sums *self)
{
    return self->has_keys;
}

/* ---- a sum */

/* A random number in place of an invalid one makes the sum invalid, and reveals nothing about the other shares. */
p2p_status
p2pi_masked_sums_begin(p2pi_masked_sums *self, const double *share, size_t count)
{
    P2PI_ASSERT(self->has_keys && self->numbers == NULL);
    if ((self->numbers = calloc(count, ENTRY_BYTES)) == NULL)
        return p2pi_fail_memory("masks", count * ENTRY_BYTES);
    self->count = count;
    self->first = 0;
    for (size_t k = 0; k < count; k++)
        if (!p2pi_fixed_encode(self->numbers + k * P2PI_SUM_WORDS, share[k]))
            randombytes_buf(self->numbers + k * P2PI_SUM_WORDS, ENTRY_BYTES);
    p2pi_pair_masks_tag(self->masks, &self->history, &self->tag);
    p2pi_pair_masks_apply(self->masks, &self->tag, self->numbers, count);
    return P2P_OK;
}

static void
extend_history(p2pi_masked_sums *self, const double *sums)
{
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, self->history.bytes, sizeof self->history.bytes, sizeof self->history.bytes);
    crypto_generichash_update(&hash, (const uint8_t *)sums, self->count * sizeof *sums);
    crypto_generichash_final(&hash, self->history.bytes, sizeof self->history.bytes);
}

p2p_status
p2pi_masked_sums_finish(p2pi_masked_sums *self, double *sums)
{
    P2PI_ASSERT(self->numbers != NULL && self->first == self->count);
    for (size_t k = 0; k < self->count; k++)
        sums[k] = p2pi_fixed_decode(self->numbers + k * P2PI_SUM_WORDS);
    free(self->numbers);
    self->numbers = NULL;
    extend_history(self, sums);
    for (size_t k = 0; k < self->count; k++)
        if (!isfinite(sums[k]))
            return p2p_fail(
                P2P_EDIVERGED,
                "entry %zu of a sum of the study overflows, because a site has a number that is too large "
                "or not finite",
                k);
    return P2P_OK;
}

/* ---- a hop */

static size_t
piece_entries(const p2pi_masked_sums *self)
{
    return MIN(self->count - self->first, (size_t)P2PI_PIECE_ENTRIES);
}

void
p2pi_masked_sums_write(const p2pi_masked_sums *self, p2pi_writer *out)
{
    if (!self->has_keys) {
        p2pi_write_uint(out, KEY, 1);
        p2pi_write_bytes(out, p2pi_pair_masks_key(self->masks), sizeof(p2pi_bytes32));
        return;
    }
    P2PI_ASSERT(self->numbers != NULL);
    p2pi_write_uint(out, PIECE, 1);
    p2pi_write_bytes(out, &self->tag, sizeof self->tag);
    p2pi_write_uint(out, self->first, 4);
    p2pi_write_bytes(out, self->numbers + self->first * P2PI_SUM_WORDS, piece_entries(self) * ENTRY_BYTES);
}

static p2p_status
refuse_message(size_t sender)
{
    return p2p_fail(P2P_EPROTO, "node %zu sent an invalid study message", sender);
}

static p2p_status
take_piece(p2pi_masked_sums *self, size_t sender, const p2pi_bytes32 *tag, p2pi_reader in, bool *fits)
{
    const size_t first = (size_t)p2pi_read_uint(&in, 4);
    const size_t bytes = piece_entries(self) * ENTRY_BYTES;

    *fits = memcmp(tag, &self->tag, sizeof *tag) == 0 && first == self->first;
    if (!*fits)
        return P2P_OK;
    if (p2pi_reader_left(&in) != bytes)
        return refuse_message(sender);
    p2pi_fixed_add(self->numbers + first * P2PI_SUM_WORDS, p2pi_read_bytes(&in, bytes), piece_entries(self), false);
    return P2P_OK;
}

p2p_status
p2pi_masked_sums_take(p2pi_masked_sums *self, size_t sender, p2pi_reader in, bool *fits)
{
    const uint64_t form = p2pi_read_uint(&in, 1);
    p2pi_bytes32 key_or_tag;

    if ((form != KEY && form != PIECE) || p2pi_reader_left(&in) < sizeof key_or_tag)
        return refuse_message(sender);
    memcpy(&key_or_tag, p2pi_read_bytes(&in, sizeof key_or_tag), sizeof key_or_tag);
    *fits = (form == PIECE) == self->has_keys;
    if (!*fits)
        return P2P_OK;
    if (form == KEY)
        return p2pi_pair_masks_learn(self->masks, sender, &key_or_tag);
    return take_piece(self, sender, &key_or_tag, in, fits);
}

bool
p2pi_masked_sums_close(p2pi_masked_sums *self)
{
    self->has_keys = true;
    self->first += piece_entries(self);
    return self->first == self->count;
}
