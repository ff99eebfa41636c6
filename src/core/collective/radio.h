/*
 * The channel model for sums over all nodes. awgn simulates over-the-air computation, in which all senders of a hop
 * transmit simultaneously and the receiver observes
 *
 *     sum_i x_i + c / sqrt(P) sigma z,   z ~ N(0, I),
 *
 * Every sender scales its vector by sqrt(P) / c, where c is the largest ||x_i||, so that none exceeds the power
 * budget P. The vectors of a hop are split into blocks, each with its own c and its own fraction of the power.
 *
 * Makkuva et al., ICML 2024, arXiv:2310.13033.
 */
#ifndef P2PI_RADIO_H
#define P2PI_RADIO_H

#include "core/base/arena.h"

#include <p2popt/unstable/method.h>
#include <p2popt/unstable/spec_traits.h>

typedef struct p2pi_radio p2pi_radio;

/** The norms of the summands of one sum. */
typedef struct {
    size_t blocks, size; /* number of blocks, and entries of each */
    size_t senders;
    double *total, *largest; /* a block each: of the senders' norms; space for most blocks */
    double whole;            /* sum of their norms over all blocks */
    double weight, shares;   /* its claim to the power, and those of all of its blocks to that */
    uint32_t first;          /* number of its first block in the round */
} p2pi_loudness;

/** Entry i of the family; NULL past the last. */
const p2p_component_info *p2pi_radio_entry(size_t i);

/** As p2p_spec_parse. */
p2p_status p2pi_radio_spec(const char *text, p2p_spec *out);

/** The channel that a spec names, in an arena; NULL if it adds nothing. seed: the swarm's. */
p2p_status p2pi_radio_open(p2pi_radio **out, const char *spec, uint64_t seed, p2pi_arena *arena);

void p2pi_radio_split(p2pi_radio *self, p2p_power power);
/** Returns the number of blocks of a sum with these columns. */
size_t p2pi_radio_blocks(const p2pi_radio *self, size_t columns);

/* ---- a hop: begin; each sum is heard, sender by sender; then noise is added to each */

void p2pi_radio_begin(p2pi_radio *self, uint32_t round);
/** Returns true if the sums of the hop were measured. */
bool p2pi_radio_has_heard(const p2pi_radio *self);
void p2pi_loudness_begin(p2pi_loudness *l, size_t count, size_t blocks);
void p2pi_loudness_add(p2pi_loudness *l, p2p_view x);
/** All senders were added. */
void p2pi_radio_hear(p2pi_radio *self, p2pi_loudness *l);
/** Standard deviation of the noise in a block of the sum. */
double p2pi_radio_deviation(const p2pi_radio *self, const p2pi_loudness *l, size_t block);
void p2pi_radio_disturb(const p2pi_radio *self, const p2pi_loudness *l, p2p_vec sum);

/**
 * Add noise to the sum of w_ij x_j over the neighbours. Each vector has all of the power.
 *
 * @param loudest largest of the norms that enter.
 * @param number  of the vector in the round.
 */
void p2pi_radio_hiss(const p2pi_radio *self, double loudest, uint32_t receiver, uint32_t number, double factor,
                     p2p_vec sum);
/** Returns the energy of this noise for a vector of dim entries, if `loudest` and `factor` are 1. */
double p2pi_radio_noise(const p2pi_radio *self, size_t dim);

#endif
