/*
 * The weights of the sites in the objective. Sites have different numbers of rows, so the mean weight changes when
 * one is absent, and without a correction so would the strength of the regulariser relative to the data. See
 * weights.c for the formulas.
 */
#ifndef P2PI_WEIGHTS_H
#define P2PI_WEIGHTS_H

#include "core/node/common/node_state.h"
#include "core/node/membership/absences.h"

/** The site weights of a run with `max-byzantine`. */
typedef struct {
    double *of;    /* indexed by rank; NULL if `max-byzantine` is 0 */
    bool by_rule;  /* the aggregator applies them */
    double factor; /* multiplier for the local gradients */
} p2pi_site_weights;

/** Errors of p2p_swarm_weights. */
p2p_status p2pi_weights_find(p2pi_site_weights *out, const p2pi_node_state *node, const p2p_problem *problem);
/** Log these weights, and warn if the local row count differs markedly from the configured one. */
void p2pi_weights_report(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem);
/**
 * Returns the multiplier of the common regulariser that compensates for the absent nodes.
 *
 * @param mean_weight set to the mean weight of the reachable f_i, if the problem is weighted by sample count.
 */
double p2pi_weights_in_reach(const p2pi_site_weights *self, const p2pi_node_state *node, const p2p_problem *problem,
                             const p2pi_absences *absences, double *mean_weight);

#endif
