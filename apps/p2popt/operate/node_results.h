/* The summary of p2popt node, as text or as JSON. */
#ifndef NODE_RESULTS_H
#define NODE_RESULTS_H

#include "operate/node_model.h"

/** Returns false for NULL, and for the tolerance auto: only the verdict shows whether a run has missed it. */
bool node_has_tolerance(const p2p_swarm *swarm);
/** Returns 1 or 0, or -1 if there is no tolerance to miss. Both arguments may be NULL. */
int node_reached(p2p_node *node, const p2p_swarm *swarm);

/** Returns node_outcome.earlier_verdict as a new reference, or NULL. */
json_t *node_earlier_verdict(p2p_node *node, const published_model *published);
void node_print_json(const node_outcome *outcome, uint32_t rank);
void node_print_summary(const node_outcome *outcome, bool has_failed);
/** The fields Status and Verdict of an ended node, for other sites (summary_capture_end). `published` may be NULL. */
json_t *node_public_summary(p2p_node *node, const p2p_report *last, const published_model *published);

#endif
