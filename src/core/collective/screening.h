/*
 * Applies the swarm's aggregator to the vectors of a group. If fewer vectors remain than the aggregator requires, the
 * result is this node's vector.
 */
#ifndef P2PI_SCREENING_H
#define P2PI_SCREENING_H

#include "core/collective/group.h"
#include "core/collective/named_state.h"
#include "core/collective/share_tally.h"

#include <p2popt/aggregator.h>

typedef struct {
    p2pi_group *group;
    const char *spec;                          /* canonical */
    bool robust;                               /* the aggregator is not the mean */
    bool gossip;                               /* it is robust, and replaces the weighted mean of neighbours */
    p2p_aggregator *rule;                      /* NULL: the mean, or only the root needs it */
    const double *sites;                       /* weight of each node at a root; borrowed. NULL: they are equal */
    const struct p2pi_column_precond *precond; /* of the gradients at a root; borrowed. NULL: none */
    size_t few_owners;                         /* as in p2pi_engine_config */
    p2p_view *vectors;                         /* scratch: the arguments of the aggregator, */
    double *weights;
    size_t *members;         /* and their senders */
    p2pi_share_tally *tally; /* NULL without an aggregator */
} p2pi_screening;

/**
 * Open the aggregator for a root. An aggregator with a memory adds it to the states. Errors of p2p_aggregator_new.
 */
p2p_status p2pi_screening_init(p2pi_screening *self, p2pi_group *group, const char *spec, p2p_view shape,
                               p2pi_states *states);
/** Open it for gossip at every node. */
p2p_status p2pi_screening_for_gossip(p2pi_screening *self, p2p_view shape, p2pi_states *states);
/** Returns true if the open aggregator starts from its previous result. */
bool p2pi_screening_has_memory(const p2pi_screening *self);

/*
 * `vectors` are references, which count while their edge is alive, or the decoded messages of this hop.
 */

/** z = R(own; neighbours), with their weights. The weight of a missing neighbour is added to that of this node. */
p2p_status p2pi_screen_neighbours(p2pi_screening *self, const p2pi_state *vectors, p2p_vec z);
/** z = R(all members), with the weights of the sites. With enough vectors, it is bitwise identical at all roots. */
p2p_status p2pi_screen_all(p2pi_screening *self, const p2pi_state *vectors, p2p_vec z);

#endif
