/* The `max-byzantine` and `site-rows` settings: their implied defaults, their validation, and the site weights. */
#ifndef P2PI_MAX_BYZANTINE_H
#define P2PI_MAX_BYZANTINE_H

#include "core/swarm/configuration.h"

#include <p2popt/problem.h>

/** Returns the default aggregator when max-byzantine is not 0. */
p2p_text p2pi_tolerant_aggregator(const p2pi_configuration *values);

/** Returns true if each node is a neighbour of all others, in each round. */
bool p2pi_graph_is_complete(const p2p_topology *graph);

/**
 * Returns NULL if the configuration lets the aggregator use the column preconditioner, or else the reason why not.
 */
const char *p2pi_column_precond_obstacle(const p2pi_configuration *values, const p2p_topology *graph);
/** Returns true if the settings let the sites agree on a preconditioner from their column moments or Hessians. */
bool p2pi_may_share_moments(const p2pi_configuration *values, const p2p_topology *graph);

/**
 * Returns true for a built-in variational inequality whose nodes draw their operators independently, or have parts of
 * one operator.
 */
bool p2pi_has_unrelated_operators(const p2p_problem *problem);
/** For such a problem, returns P2P_ENOTSUP if max-byzantine is not 0 and no method is named. */
p2p_status p2pi_max_byzantine_refuse_vi(const p2pi_configuration *values, bool names_method);

/** P2P_EINVAL: the graph is not complete, and a node has too few neighbours for local aggregation. */
p2p_status p2pi_max_byzantine_check_degree(const p2pi_configuration *values, const p2p_topology *graph);

/**
 * Returns P2P_EINVAL if the graph, the aggregator or `site-rows` conflicts with max-byzantine, and sets *setting to the
 * offending setting. The degree is not checked if a method is named explicitly.
 */
p2p_status p2pi_max_byzantine_check(const p2pi_configuration *values, const p2p_topology *graph, bool names_method,
                                    const char **setting);

/** P2P_ENOTSUP: max-byzantine is not 0, but cannot protect the method on this problem. */
p2p_status p2pi_max_byzantine_protects(const p2pi_configuration *values, const p2p_topology *graph,
                                       const p2p_problem *problem);

/** For a parameter-server method, returns P2P_EINVAL if max-byzantine is not 0 but the aggregator trusts one node. */
p2p_status p2pi_max_byzantine_check_server(const p2pi_configuration *values);

/**
 * Parse a value of the `site-rows` setting. P2P_EINVAL.
 *
 * @param rows  gets the first `cap` numbers.
 * @param count gets the total count.
 */
p2p_status p2pi_site_rows_parse(const char *text, double *rows, size_t cap, size_t *count);

#endif
