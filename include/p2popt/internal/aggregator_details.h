/* Per-round seeding of an aggregator, and diagnostics that show how much each input influenced its result. */
#ifndef P2POPT_AGGREGATOR_DETAILS_H
#define P2POPT_AGGREGATOR_DETAILS_H

#include <p2popt/aggregator.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Set the seed and round for subsequent aggregations; both are initially 0. Bucketing derives its random groups from
 * this pair, so that all nodes draw the same groups.
 */
P2P_API void p2p_aggregator_round(p2p_aggregator *self, uint64_t seed, uint32_t round);

/**
 * Return the number of vectors that the latest aggregation refused. *senders is set to their indices in ascending
 * order. The array is owned by self and overwritten by the next aggregation.
 */
P2P_API size_t p2p_aggregator_refused(const p2p_aggregator *self, const size_t **senders);

/**
 * The influence of one input vector on an aggregate. Members are in [0, 1], or NaN if the aggregator does not report
 * them.
 */
typedef struct {
    double weight;   /* the share that the vector would have in the plain mean */
    double share;    /* mean coefficient in the result (cgc: length of the contribution); the shares sum to 1 */
    double clipped;  /* 1 if the aggregator clipped the vector */
    double rejected; /* fraction of the coordinates that were discarded; 1 for a refused vector */
} p2p_share;

/** The influence of one site, averaged over the rounds of a run. See "SHARES" in p2popt-aggregators(7). */
typedef struct {
    uint32_t rank;
    p2p_share use;
} p2p_site_share;

#ifdef __cplusplus
}
#endif
#endif
