/* The rounds of an aggregator, and its use of each vector. */
#ifndef P2POPT_AGGREGATOR_DETAILS_H
#define P2POPT_AGGREGATOR_DETAILS_H

#include <p2popt/aggregator.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Set the next round. Bucketing draws the same groups at every node from (seed, round). 0, 0 at first. */
P2P_API void p2p_aggregator_round(p2p_aggregator *self, uint64_t seed, uint32_t round);

/** How many vectors the last apply refused; *senders lists their indices in ascending order, owned by self. */
P2P_API size_t p2p_aggregator_refused(const p2p_aggregator *self, const size_t **senders);

/** How a rule has used a vector. All members are from 0 to 1. NaN: the rule does not report its shares. */
typedef struct {
    double weight;   /* the share that the plain mean would give to the vector */
    double share;    /* its mean coefficient in the result; with cgc, the length of its contribution. The sum is 1 */
    double clipped;  /* 1 if the rule has shortened it */
    double rejected; /* fraction of its coordinates that the rule has left out. 1 for a refused vector */
} p2p_share;

/** The means over the rounds of a run, for the vectors of one site. See "SHARES" in p2popt-aggregators(7). */
typedef struct {
    uint32_t rank;
    p2p_share use;
} p2p_site_share;

#ifdef __cplusplus
}
#endif
#endif
