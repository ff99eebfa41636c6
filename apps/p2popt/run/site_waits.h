/* Reports the fraction of time that a node was idle, and the neighbour that it waited for most. */
#ifndef SITE_WAITS_H
#define SITE_WAITS_H

#include <jansson.h>
#include <p2popt/internal/all.h>

/** Add the members waited, slowest and waited_for_slowest, as far as they are known. */
void site_waits_add_json(p2p_waiting self, json_t *object);
/** Read these members from an object of another machine. */
p2p_waiting site_waits_from_json(const json_t *object);
/** Add the member waits, a list of the nodes with these members. of: one entry for each node, or NULL. */
void site_waits_add_list(const p2p_waiting *of, size_t nodes, json_t *object);

/** Print one line, if the node has waited for at least 1 % of its time. slowest: the label of self.slowest. */
void site_waits_print(p2p_waiting self, const char *node, const char *slowest);
/** Print the line of the node that is nearest to the cause of the waits. of may be NULL. */
void site_waits_print_cause(const p2p_waiting *of, const p2p_swarm *swarm);

#endif
