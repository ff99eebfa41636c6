/*
 * A directed or time-varying graph rules out the COLD family, so the default method is slower there, and sometimes
 * only approximate. This advice names the undirected static graph that uses the same connections.
 */
#ifndef P2PI_GRAPH_ADVICE_H
#define P2PI_GRAPH_ADVICE_H

#include <p2popt/swarm.h>
#include <p2popt/topology.h>
#include <stdbool.h>

typedef struct {
    /* the default method would be exact on the undirected static graph, but is not on this one */
    bool loses_exactness;
    char text[1024]; /* for the user; empty if the graph is undirected and static */
} p2pi_graph_advice;

/** Returns the advice for a run with the default method. facts: as in run_plan.h. */
p2pi_graph_advice p2pi_graph_advice_of(const p2p_swarm *swarm, const p2p_topology *graph, unsigned facts);

#endif
