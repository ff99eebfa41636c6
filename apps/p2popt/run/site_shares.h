/* Reports each site's share in the aggregator's output, for the summaries of p2popt run and p2popt node. */
#ifndef SITE_SHARES_H
#define SITE_SHARES_H

#include <jansson.h>
#include <p2popt/internal/all.h>

/** All pointers are borrowed. */
typedef struct {
    const char *aggregator;
    const char *attack; /* ATTACK@NODES; NULL: none */
    const p2p_site_share *of;
    size_t count;
    const uint32_t *observer;       /* the single node that has seen them; NULL: they are joined from all nodes */
    const unsigned char *attackers; /* a flag for each node, which then gets no warning; may be NULL */
    const char *const *names;       /* of all sites; may be NULL */
    const p2p_swarm *swarm;         /* the names of its nodes have precedence; may be NULL */
} site_shares;

/**
 * Print the aggregator, the attack, the excluded and influential sites, and advice. The mean without an attack prints
 * nothing.
 */
void site_shares_print(const site_shares *self, const p2p_verdict_record *verdict);
/** Print a warning on standard error for each site that was left out. command: "run" or "node". */
void site_shares_warn(const site_shares *self, const char *command);

/** Add aggregator, attack and shares to an object. */
void site_shares_add_json(const site_shares *self, json_t *object);

/** Fill the members of a training that describe the aggregator. */
void site_shares_describe(const site_shares *self, p2p_training *training);

#endif
