/*
 * A scaled-down model of a swarm: its method, compressor and graph, applied to a surrogate problem of any dimension.
 */
#ifndef P2PI_MINIATURE_H
#define P2PI_MINIATURE_H

#include "core/search/factors.h"
#include "core/search/surrogate.h"

/** It must not move while it is open. */
typedef struct {
    p2pi_engine_config config; /* for p2pi_dry_run. Its problem is that of the swarm */
    p2pi_surrogate_config shape;
    p2p_layer layer;
    p2pi_surrogate *first; /* has only node 0 */
    double mixing;         /* rounds of a consensus: 1 / spectral gap, or 1 with a root */
    double delay;          /* rounds in which the compressors transmit the norm of a vector; INFINITY: unknown */
    double lag;            /* rounds in which they transmit every entry. Absolute thresholds do not count */
    bool compresses;
} p2pi_miniature;

/** The parameters that a method has computed from its factors. */
typedef struct {
    double value[P2PI_FACTORS_MAX];
    uint64_t hash; /* of all options */
    bool warns;
} p2pi_parameters;

/** diagonal: as in p2pi_search. P2P_ENOMEM. Other errors: the method does not run on a surrogate of dim entries. */
p2p_status p2pi_miniature_open(p2pi_miniature *self, const p2pi_engine_config *swarm, double diagonal, size_t dim);
/** Call this after each p2pi_miniature_open. self may also be zeroed or closed. */
void p2pi_miniature_close(p2pi_miniature *self);

/** Returns true if the compressors of both lose about equally much. */
bool p2pi_miniature_resembles(const p2pi_miniature *self, const p2pi_miniature *other);

/** P2P_ENOMEM. Other errors: the method refuses the factors. */
p2p_status p2pi_miniature_parameters(const p2pi_miniature *self, const p2pi_factors *factors, p2pi_parameters *out);
/** The inverse of p2pi_miniature_parameters, with the same errors. */
p2p_status p2pi_miniature_factors(const p2pi_miniature *self, const p2pi_parameters *wanted, p2pi_factors *out);

#endif
