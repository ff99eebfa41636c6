/*
 * Chebyshev mixing. Each hop sends v, and then computes
 *
 *     d <- (w - 1) d + w gain (I - W) v;  v <- v - d
 *
 * The weights w make the result a Chebyshev polynomial of W times the first v. d is stored per edge.
 *
 * Source: Scaman, Bach, Bubeck, Lee, Massoulie, ICML 2017, arXiv:1702.08704, procedure AcceleratedGossip.
 */
#ifndef P2PI_CHEBYSHEV_H
#define P2PI_CHEBYSHEV_H

#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_collective *mix;
    p2p_duals *d;
    double gain, rho; /* I - gain (I - W) contracts by rho. With rho = 0, the hops are plain gossip */
    double root;      /* square root of the condition number of I - W */
    double w;         /* valid within a round */
} p2pi_chebyshev;

/** Start after self->mix was opened. name: of d in checkpoints. P2P_ENOTSUP: the spectral gap is unknown. */
p2p_status p2pi_chebyshev_start(p2pi_chebyshev *self, p2p_method_context *m, const char *name);
/** Returns c. The hops together contract by 2 c / (1 + c^2). */
double p2pi_chebyshev_rate(const p2pi_chebyshev *self, int64_t hops);
/** Update d and v from the messages of a hop. Hop 0 begins a new polynomial. */
p2p_status p2pi_chebyshev_receive(p2pi_chebyshev *self, p2p_method_context *m, size_t hop, p2p_vec v);

/** Start of opapc and msda: mix uncompressed vectors, and choose mu and hops. P2P_EINVAL: mu is unknown. */
p2p_status p2pi_accelerated_start(p2pi_chebyshev *self, p2p_method_context *m, double *mu, int64_t *hops);

#define P2PI_OPTIONS_ACCELERATED(type)                                                                               \
    P2PI_OPTION_STEP("step size, 1/L in the parameters of the paper"),                                               \
        P2PI_POSITIVE("mu", "auto", "strong convexity constant", type, mu),                                          \
        P2PI_INT("hops", "auto", "1", "250", "number of exchanges with the neighbours per round", type, hops)

#endif
