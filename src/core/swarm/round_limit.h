/* The round limits that apply when the `rounds` setting is auto. run_plan.c chooses between them. */
#ifndef P2PI_ROUND_LIMIT_H
#define P2PI_ROUND_LIMIT_H

#include "core/swarm/configuration.h"

#include <math.h>
#include <string.h>

enum {
    P2PI_USUAL_ROUNDS = 1000,
    P2PI_PLATEAU_ROUNDS = 20000,  /* a robust run with full gradients, which ends on a plateau */
    P2PI_CHECKED_ROUNDS = 100000, /* an exact method that is stopped by convergence checks */
    P2PI_HOPELESS_ROUNDS = 10000  /* after this, such a run also ends if its optimality measure stalls */
};

/** The maximum of the `rounds` setting, which also represents `never`. */
#define P2PI_ENDLESS_ROUNDS INT64_C(4000000000)

/** Returns true for `rounds: unlimited`. Unlike values.is_continuous, this also holds in a fit of a robust service. */
static inline bool
p2pi_is_endless(const p2p_swarm *swarm)
{
    return strcmp(swarm->text[P2PI_SETTING_rounds], "unlimited") == 0;
}

/** Returns true for the settings that a node of a robust service uses in its fits. */
static inline bool
p2pi_is_service(const p2p_swarm *swarm)
{
    return p2pi_is_endless(swarm) && !swarm->values.is_continuous;
}

/**
 * When stragglers are skipped, the fastest nodes set the round count, and may run hundreds of rounds per exchange
 * with a slow node.
 */
static inline int
p2pi_checked_rounds(const p2pi_configuration *v)
{
    return isinf(v->straggler_seconds) ? P2PI_CHECKED_ROUNDS : 100 * P2PI_CHECKED_ROUNDS;
}

#endif
