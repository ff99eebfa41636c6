/* Hash of the vectors that one node has sent to another in a period of `every` rounds (signed_digests.h). */
#ifndef P2PI_TRANSCRIPT_H
#define P2PI_TRANSCRIPT_H

#include "wire/header.h"
#include "wire/signed_digest.h"

#include <sodium.h>

/** Set all bytes to 0 first. */
typedef struct {
    crypto_generichash_state hash;
    uint64_t next;  /* sequence number */
    uint32_t round; /* of the last vector */
    int open;       /* the hash has all vectors since the start of the period, and is not finished */
} p2pi_transcript;

/** Add a vector. Returns 0 if it begins a period, and the previous period was complete but not closed. */
int p2pi_transcript_add(p2pi_transcript *self, uint32_t every, const p2pi_header *h, const uint8_t *payload);
/** Finish the hash of the period that begins with `round`. Returns 0 if some of its vectors are missing. */
int p2pi_transcript_close(p2pi_transcript *self, uint32_t every, uint32_t round, uint8_t digest[P2PI_DIGEST]);

#endif
