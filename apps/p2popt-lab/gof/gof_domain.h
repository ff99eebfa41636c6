/*
 * Domain compression for the goodness-of-fit test. s shared random bits select a map from k symbols to about
 * 8 k / 2^s symbols that preserves a fraction of the distance between any two distributions.
 *
 *     m = max(1, 2^s / 4);  x maps to 2 (x div m) + T[r][x mod m], or to itself if m = 1
 *
 * T is a public table with 2^s rows, and is part of the protocol. It contains all m-bit patterns if m <= 4, and is
 * otherwise generated from a fixed seed. The row r is drawn using the swarm's seed.
 *
 * For the technique and its bounds, see Acharya, Canonne, Han, Sun, Tyagi, COLT 2020, arXiv:1907.08743.
 */
#ifndef GOF_DOMAIN_H
#define GOF_DOMAIN_H

#include <p2popt/internal/all.h>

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
