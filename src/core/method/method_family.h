/* The method registry: the built-in methods of methods.def, followed by those that the application registers. */
#ifndef P2PI_METHOD_FAMILY_H
#define P2PI_METHOD_FAMILY_H

#include <p2popt/unstable/method.h>

#include <stdbool.h>

/** Return the vtable and the entry of method i, or NULL if there is no such method. */
const p2p_method *p2pi_method_table(size_t i);
const p2p_component_info *p2pi_method_entry(size_t i);
/** Returns false for a custom method. */
bool p2pi_method_is_built_in(const p2p_method *table);

/** The graphs that a method accepts with its default options. */
typedef enum {
    P2PI_GRAPH_ANY,
    P2PI_GRAPH_FLAT, /* any, but an iteration takes two rounds for each level of its spanning tree */
    P2PI_GRAPH_SUMS, /* a ring, a star or a complete graph */
    P2PI_GRAPH_ROOT, /* a star or a complete graph */
    P2PI_GRAPH_STAR,
    P2PI_GRAPH_PAIRS /* each node has one sender in a round */
} p2pi_graph_need;

/** Custom methods declare this in their traits, since their collectives are unknown until they start on a graph. */
p2pi_graph_need p2pi_method_graph_need(const p2p_method *table);

#endif
