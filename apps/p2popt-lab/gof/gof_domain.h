/*
 * Fewer symbols for a test of fit: shared random bits pick a map from k symbols to about 8 k / 2^s that keeps a share
 * of the distance between any two distributions.
 *
 *     m = max(1, 2^s / 4);  x goes to 2 (x div m) + T[r][x mod m], and stays as it is if m = 1
 *
 * T is a public table of 2^s rows, a part of the protocol: all patterns of m bits while m <= 4, else drawn from a seed
 * that never changes. r is drawn by the swarm's seed.
 *
 * Acharya, Canonne, Han, Sun, Tyagi, COLT 2020, arXiv:1907.08743, has the idea and its bounds.
 */
#ifndef GOF_DOMAIN_H
#define GOF_DOMAIN_H

#include <p2popt/unstable/all.h>

enum { GOF_SYMBOLS_MAX = 1 << 24, GOF_SHARED_MAX = 24 };

typedef struct {
    size_t symbols, images;
    size_t width;        /* m */
    uint32_t row;        /* r */
    unsigned char *bits; /* of the row; NULL if m = 1 */
} gof_domain;

/** Shared bits beyond which a map costs more distance than it saves in messages of so many bits. */
unsigned gof_useful_bits(size_t symbols, unsigned bits);

/** The map of a round; free with gof_domain_clear. P2P_ENOMEM. */
p2p_status gof_domain_draw(gof_domain *out, size_t symbols, unsigned shared, uint64_t seed, uint32_t round);
void gof_domain_clear(gof_domain *self);

size_t gof_image(const gof_domain *self, size_t symbol);

/** q, images entries, = the distribution of the image of a symbol drawn from p. */
void gof_push(const gof_domain *self, const double *p, double *q);

#endif
