/* Whether a run gets a feature (core/swarm/run_features.h), and if not, why not. */
#ifndef P2PI_GRANT_H
#define P2PI_GRANT_H

#include <stdio.h>

typedef struct {
    /* Ordered by how close the run came. P2PI_TOO_LARGE promises that only the size is at fault, so test it last. */
    enum { P2PI_IRRELEVANT, P2PI_RULED_OUT, P2PI_TOO_LARGE, P2PI_GRANTED } decision;
    char reason[80]; /* P2PI_RULED_OUT: follows "because"; P2PI_TOO_LARGE: follows "exceeds the" */
} p2pi_grant;

static inline bool
p2pi_is_granted(p2pi_grant grant)
{
    return grant.decision == P2PI_GRANTED;
}

static inline p2pi_grant
p2pi_rule_out(const char *reason)
{
    p2pi_grant grant = { .decision = P2PI_RULED_OUT };

    snprintf(grant.reason, sizeof grant.reason, "%s", reason);
    return grant;
}

static inline p2pi_grant
p2pi_grant_up_to(size_t size, size_t size_max, const char *unit)
{
    p2pi_grant grant = { .decision = size <= size_max ? P2PI_GRANTED : P2PI_TOO_LARGE };

    snprintf(grant.reason, sizeof grant.reason, "limit of %zu %s", size_max, unit);
    return grant;
}

static inline p2pi_grant
p2pi_grant_work(bool is_affordable)
{
    return (p2pi_grant){ is_affordable ? P2PI_GRANTED : P2PI_TOO_LARGE, "work limit" };
}

#endif
