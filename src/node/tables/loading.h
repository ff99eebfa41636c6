/* Reads the data of a node, and makes its problem. Sites with their own files first pool their columns. */
#ifndef P2PI_LOADING_H
#define P2PI_LOADING_H

#include "node/protocol/components.h"

/** The link of such a site is opened before the dimension is known. It starts with these limits. */
enum { P2PI_OPEN_LONGEST = 256 << 20, P2PI_OPEN_BURST = 1024 };

/** Set given.problem. If the columns must be pooled first, set given.scan or given.refusal instead. */
p2p_status p2pi_loading_begin(p2pi_machine *self, const p2p_node_config *config);

/** Log the interpretation of a table, its positive class, and unequal weights of its rows. */
void p2pi_loading_report(const p2pi_machine *self);

/** Continue the pooling, and make the problem when the result is known. Log new differences of the sites. */
p2p_status p2pi_loading_advance(p2pi_machine *self);

/** Before the engine exists: make the problem of the same rows and dimension from another spec. */
p2p_status p2pi_loading_replace_problem(p2pi_machine *self, const char *spec);

/** Returns 1 if the node is Byzantine by wrong labels. */
int p2pi_loading_attacks(const p2pi_machine *self);

/** Read the table with the pooled columns, and make the problem. */
p2p_status p2pi_loading_read(p2pi_machine *self);

#endif
