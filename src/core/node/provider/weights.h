/*
 * Sites have different numbers of rows, and an absent site takes its weight with it. Without a correction, the
 * regulariser would then have another strength relative to the data. weights.c has the formulas.
 *
 * The weights of the nodes in the objective.
 */
#ifndef P2PI_WEIGHTS_H
#define P2PI_WEIGHTS_H

#include "core/node/common/node_state.h"
#include "core/node/membership/absences.h"

#include <stdbool.h>

/** The weights of the key tolerate. */
typedef struct {
    double *of;    /* each node; NULL: the key is 0 */
    bool by_rule;  /* the aggregator applies them */
    double factor; /* of the gradients of the problem */
} p2pi_site_weights;

/** Errors of p2p_swarm_weights. */
p2p_status p2pi_weights_find(p2pi_site_weights *out, const p2pi_node_state *node, const p2p_problem *problem);
/** Log the weights of the key tolerate. Warn if the node has other rows than the description states. */
void p2pi_weights_report(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem);
/**
 * Returns the factor of the common regulariser if these nodes are absent.
 *
 * @param mean_weight set to the mean weight of the f_i in reach, if the problem weighs its samples.
 */
double p2pi_weights_in_reach(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem,
                             const p2pi_absences *absences, double *mean_weight);

#endif
