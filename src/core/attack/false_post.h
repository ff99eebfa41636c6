/* The false-post attack, which falsifies the final statistics in a node's POST messages (core/wire/stats_input.h). */
#ifndef P2PI_FALSE_POST_H
#define P2PI_FALSE_POST_H

#include "core/wire/header.h"

/**
 * Returns a forged payload from malloc, or NULL, and sets its length in h. kind: a P2PI_FORGE_* of attack.h.
 * signature: the length of each post's signature, which is kept and so exposes the forgery.
 */
uint8_t *p2pi_false_post_new(size_t neighbour, p2pi_header *h, const uint8_t *payload, int kind, uint64_t seed,
                             size_t signature);

#endif
