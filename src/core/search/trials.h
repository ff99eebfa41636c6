/* The objective of the search: the speed of a method on the surrogate, as a function of its factors. */
#ifndef P2PI_TRIALS_H
#define P2PI_TRIALS_H

#include "core/search/miniature.h"

enum { P2PI_TRIALS_MAX = 64 };

/** A trial ends below its initial error, near it, or far above it. */
typedef enum { P2PI_CONVERGES, P2PI_STALLS, P2PI_DIVERGES } p2pi_outcome;

typedef struct {
    p2pi_miniature small;            /* runs the trials */
    p2pi_miniature whole;            /* computes their parameters, if these depend on the dimension; else closed */
    double budget;                   /* see p2pi_dry_run */
    size_t count;                    /* of `tried` */
    uint64_t tried[P2PI_TRIALS_MAX]; /* hashes of parameters */
    p2p_status status;               /* the first failure; all later speeds are -INFINITY */
} p2pi_trials;

/** diagonal: as in p2pi_search. Returns false if the surrogate does not suit the method, or costs too much. */
bool p2pi_trials_open(p2pi_trials *self, const p2pi_engine_config *config, double diagonal);
/** Call this after each p2pi_trials_open. Returns P2P_ENOMEM if any call has run out of memory. */
p2p_status p2pi_trials_close(p2pi_trials *self);

/** Returns true if the compressors are predictable, and the budget is enough to compare speeds. */
bool p2pi_trials_can_compare(const p2pi_trials *self);
/**
 * Returns the speed (p2pi_dry_run). It is -INFINITY if the method refuses the parameters or warns of them, if they
 * were tried before, or if the budget has run out.
 */
double p2pi_trials_speed(p2pi_trials *self, const p2pi_factors *factors);
/**
 * Returns true if the method also works with a larger factor i, on a problem that is much flatter than it assumes.
 */
bool p2pi_trials_allow(p2pi_trials *self, const p2pi_factors *factors, size_t i, double speed);
/**
 * Returns true if the method keeps a good part of `speed` in hard trials. They are longer, have their own budget, and
 * use other surrogates, whose L is larger than the method assumes.
 */
bool p2pi_trials_confirm(p2pi_trials *self, const p2pi_factors *factors, double speed);

/** Returns false if a long trial on a flat problem shows that the compressed gossip is unstable. */
bool p2pi_trials_endure(p2pi_trials *self, const p2pi_factors *factors);
/** Returns true if compression can make the step size unstable, and p2pi_trials_outcome can show this. */
bool p2pi_trials_can_guard(p2pi_trials *self);
/** Run a long trial. */
p2pi_outcome p2pi_trials_outcome(p2pi_trials *self, const p2pi_factors *factors);

#endif
