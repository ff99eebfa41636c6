/*
 * Models quantised entries with a generalised normal distribution, so that two parameters determine their entropy
 * code:
 *
 *     f(x) = beta/(2 alpha Gamma(1/beta)) exp(-(|x|/alpha)^beta)      beta = 2 normal, 1 Laplace
 *
 * Chen, Hernandez, Huang, Rini, arXiv:2111.07599.
 */
#ifndef P2PI_GENERALISED_NORMAL_H
#define P2PI_GENERALISED_NORMAL_H

#include <stddef.h>
#include <stdint.h>

typedef struct {
    double beta, alpha; /* alpha in units of the quantiser's step */
} p2pi_gennorm;

/** The law of these moments of |x|, beta within 0.05 .. 8; alpha = 0 if the mean is 0. */
p2pi_gennorm p2pi_gennorm_fit(double mean, double mean_square);

/**
 * A law in a message.
 *
 *     shape 0 .. 127     beta = 0.2 * 40^(shape/127)        alpha = 2^(scale/16)
 *     shape 128, 129     beta = 1, 2                        alpha = 2^(scale/16)
 *     shape 130 .. 255   beta = 0.05^((shape - 130)/125)    mean |x| = 2^(scale/8)
 */
enum { P2PI_GENNORM_LAPLACE = 128, P2PI_GENNORM_NORMAL = 129, P2PI_GENNORM_SPIKES = 130 };
typedef struct {
    uint8_t shape;
    int8_t scale;
} p2pi_gennorm_wire;

/** The nearest law that travels; and what it stands for. */
p2pi_gennorm_wire p2pi_gennorm_round(p2pi_gennorm law);
p2pi_gennorm p2pi_gennorm_of(p2pi_gennorm_wire wire);

/** How often, of 2^24, the codes -largest .. largest occur; at least once each. The outer ones take the tails. */
void p2pi_gennorm_counts(p2pi_gennorm law, unsigned largest, uint32_t *count);

#endif
