/* The method registry: the built-in methods of methods.def, followed by those that the application registers. */
#ifndef P2PI_METHOD_FAMILY_H
#define P2PI_METHOD_FAMILY_H

#include <p2popt/unstable/method.h>

/** Return the vtable and the entry of method i, or NULL if there is no such method. */
const p2p_method *p2pi_method_table(size_t i);
const p2p_component_info *p2pi_method_entry(size_t i);
/** Returns false for a custom method. */
bool p2pi_method_is_built_in(const p2p_method *table);

/** Returns table->graph for a custom method, and the entry in methods.def for a built-in one. */
p2p_graph_requirement p2pi_method_graph_need(const p2p_method *table);

#endif
