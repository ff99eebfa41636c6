/* The keys tolerate and rows: the defaults that follow from them, their checks, and the weights of the sites. */
#ifndef P2PI_TOLERATE_H
#define P2PI_TOLERATE_H

#include "core/swarm/description.h"

#include <p2popt/problem.h>
#include <stdbool.h>

/** The default of the key aggregator, if tolerate is not 0. */
p2p_text p2pi_tolerant_aggregator(const p2pi_description *values);

/** Returns true if each node is a neighbour of all others, in each round. */
bool p2pi_graph_is_complete(const p2p_topology *graph);

/** Returns NULL if the description lets the aggregator use the metric of the columns, or else the reason. */
const char *p2pi_column_precond_obstacle(const p2pi_description *values, const p2p_topology *graph);

/** Returns true for a built-in game whose nodes draw their operators independently, or have parts of one operator. */
bool p2pi_has_unrelated_operators(const p2p_problem *problem);
/** P2P_ENOTSUP: tolerate is not 0, and no method is named. Call this for such a game. */
p2p_status p2pi_tolerate_refuse_game(const p2pi_description *values, bool names_method);

/** P2P_EINVAL: the graph is not complete, and a node has too few neighbours for a local rule. */
p2p_status p2pi_tolerate_check_degree(const p2pi_description *values, const p2p_topology *graph);

/**
 * P2P_EINVAL: the graph, the aggregator or the key rows does not fit the key tolerate. *key is then the one to blame.
 * With a named method, the degree is not checked.
 */
p2p_status p2pi_tolerate_check(const p2pi_description *values, const p2p_topology *graph, bool names_method,
                               const char **key);

/** P2P_ENOTSUP: tolerate is not 0, and cannot protect the method on this problem. */
p2p_status p2pi_tolerate_protects(const p2pi_description *values, const p2p_topology *graph,
                                  const p2p_problem *problem);

/**
 * Parse a value of the key rows. P2P_EINVAL.
 *
 * @param rows  gets the first `cap` numbers.
 * @param count gets the number of all.
 */
p2p_status p2pi_site_rows_parse(const char *text, double *rows, size_t cap, size_t *count);

#endif
