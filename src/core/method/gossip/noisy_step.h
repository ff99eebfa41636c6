/*
 * A parameter-free step length r for stochastic gradients, which needs neither L nor function values. In round k,
 * with H local steps:
 *
 *     target = max(0.8 r, 4 rms(x - x_0) / sqrt(H (k + 10)))
 *     r <- mix(r);  b <- 0.99 mix(b)                       mix: the mean with the neighbours
 *     r <- min(target, b > 0 ? 2 r : r)
 *
 * As in DoG, r follows the distance from the initial point. b acts as a brake: the method accumulates terms in it
 * whose sum over the nodes is that of <gradient, x_0 - x>, so that, as in Prodigy, r grows only while descent leads
 * away from x_0.
 *
 * A node that joins later does not know x_0 and adopts the r of its neighbours. The rule is a heuristic.
 *
 * Sources: Ivgi, Hinder, Carmon, arXiv:2302.12022; Mishchenko, Defazio, arXiv:2306.06101.
 */
#ifndef P2PI_NOISY_STEP_H
#define P2PI_NOISY_STEP_H

#include <p2popt/unstable/method_details.h>

/** Tags must be non-negative, so b is split into its positive and negative parts. Tag 0 belongs to the method. */
enum { P2PI_TAG_LENGTH = 1, P2PI_TAG_OUTWARDS, P2PI_TAG_INWARDS, P2PI_NOISY_TAGS };

typedef struct {
    double r; /* 0: not known yet */
    double b;
    double rounds;  /* rounds begun by this node */
    double follows; /* 1: the node joined late, so it only follows its neighbours' r */
    p2p_vec origin;
} p2pi_noisy_step;

p2p_status p2pi_noisy_step_start(p2pi_noisy_step *self, p2p_method_context *m);
/** Call in the first `send` of each round. Initialises r and `origin` (x_0) if necessary. */
void p2pi_noisy_step_begin(p2pi_noisy_step *self, p2p_method_context *m);
/** Returns factor n^(1/4) r times the schedule: the step size before its division by the size of an entry. */
double p2pi_noisy_step_length(const p2pi_noisy_step *self, const p2p_method_context *m, double factor);
/** Returns <v, x_0 - x>, a term of b. For a gradient v, it is positive if the step leads away from x_0. */
double p2pi_noisy_step_outwards(const p2pi_noisy_step *self, p2p_view v, p2p_view x);
void p2pi_noisy_step_tag(const p2pi_noisy_step *self, float tags[P2PI_NOISY_TAGS]);
/** Update r and b from the tags in `edges`, at the end of a round of `local` local steps. */
void p2pi_noisy_step_update(p2pi_noisy_step *self, const p2p_method_context *m, double local, const p2p_edge *edges,
                            size_t count);
/**
 * The update of a robust run (robust_step.h), in which the caller has already combined r with its neighbours. r grows
 * only with the distance that this round has gained, and only if the gradients lead outwards.
 *
 * @param distance rms(x - x_0) at the previous call, which this call updates.
 */
void p2pi_noisy_step_update_by_gain(p2pi_noisy_step *self, const p2p_method_context *m, bool leads_outwards,
                                    double *distance);

#endif
