#include "node/byzantine/transcript.h"

#include "base/cursor.h"

static void
hash_vector(p2pi_transcript *self, const p2pi_header *h, const uint8_t *payload)
{
    uint8_t about[24];
    p2pi_writer w = p2pi_writer_of(about, sizeof about);

    p2pi_write_uint(&w, h->round, 4);
    p2pi_write_uint(&w, h->hop, 1);
    p2pi_write_uint(&w, h->doublings, 1);
    p2pi_write_uint(&w, h->number, 2);
    p2pi_write_uint(&w, h->end_count, 4);
    p2pi_write_uint(&w, h->stop, 4);
    p2pi_write_uint(&w, h->payload, 8);
    crypto_generichash_update(&self->hash, about, sizeof about);
    crypto_generichash_update(&self->hash, payload, h->payload);
}

int
p2pi_transcript_add(p2pi_transcript *self, uint32_t every, const p2pi_header *h, const uint8_t *payload)
{
    const int continues = self->open && h->sequence == self->next && h->round - self->round <= 1;
    const int begins = h->round % every == 0 && (h->round != self->round || h->sequence == 0);

    if (begins)
        crypto_generichash_init(&self->hash, NULL, 0, P2PI_DIGEST);
    self->open = begins || continues;
    self->next = h->sequence + 1;
    self->round = h->round;
    if (self->open)
        hash_vector(self, h, payload);
    return !(begins && continues);
}

int
p2pi_transcript_close(p2pi_transcript *self, uint32_t every, uint32_t round, uint8_t digest[P2PI_DIGEST])
{
    if (!self->open || self->round != round + every - 1)
        return 0;
    crypto_generichash_final(&self->hash, digest, P2PI_DIGEST);
    self->open = 0;
    return 1;
}
