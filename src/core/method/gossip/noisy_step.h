/*
 * The length r of the steps with noisy gradients. It needs no L and no function value. In round k, with H local steps:
 *
 *     wish = max(0.8 r, 4 rms(x - x_0) / sqrt(H (k + 10)))
 *     r <- mix(r);  b <- 0.99 mix(b)                       mix: the mean with the neighbours
 *     r <- min(wish, b > 0 ? 2 r : r)
 *
 * r follows the distance from the start, as in DoG. The method adds terms to b, whose sum over the nodes is that of
 * <gradient, x_0 - x>. So r grows only while the gradients lead away from the start, as in Prodigy.
 *
 * A node that joins does not know x_0, and takes the r of its neighbours. The rule has no proof.
 *
 * Sources: Ivgi, Hinder, Carmon, arXiv:2302.12022; Mishchenko, Defazio, arXiv:2306.06101.
 */
#ifndef P2PI_NOISY_STEP_H
#define P2PI_NOISY_STEP_H

#include <p2popt/unstable/method_details.h>

/** Tags are not negative, so b has two. The first tag belongs to the method. */
enum { P2PI_TAG_LENGTH = 1, P2PI_TAG_OUTWARDS, P2PI_TAG_INWARDS, P2PI_NOISY_TAGS };

typedef struct {
    double r; /* 0: not known yet */
    double b;
    double rounds;  /* that this node has begun */
    double follows; /* 1: the node has joined */
    p2p_vec origin;
} p2pi_noisy_step;

/** Returns the length that this distance from the start asks for. */
double p2pi_noisy_step_wish(double distance, double local, uint32_t round);

p2p_status p2pi_noisy_step_start(p2pi_noisy_step *self, p2p_context *m);
/** In the first `send` of a round. */
void p2pi_noisy_step_begin(p2pi_noisy_step *self, p2p_context *m);
void p2pi_noisy_step_tag(const p2pi_noisy_step *self, float tags[P2PI_NOISY_TAGS]);
/** At the end of a round with this number of local steps. The edges have the tags. */
void p2pi_noisy_step_update(p2pi_noisy_step *self, const p2p_context *m, double local, const p2p_edge *edges,
                            size_t count);

#endif
