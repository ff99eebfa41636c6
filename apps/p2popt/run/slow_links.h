/* Collects the links that the nodes have put on standby, and names them in the output. */
#ifndef SLOW_LINKS_H
#define SLOW_LINKS_H

#include <jansson.h>
#include <p2popt/internal/all.h>
#include <stdio.h>

/** All zeros is an empty list. */
typedef struct {
    p2p_slow_link *of; /* sorted by the ranks of their ends */
    size_t count;
} slow_links;

/** Add the links of a final report. Other reports are ignored, as are links for which there is no memory. */
void slow_links_take(slow_links *self, const p2p_report *report, const p2p_report_details *details);
void slow_links_clear(slow_links *self);

/** Add the member standby_links to a summary. */
void slow_links_add_json(const slow_links *self, json_t *object);
/** Print a field Standby for each link, up to a limit. */
void slow_links_print(const slow_links *self, const p2p_swarm *swarm);

/** Add the number of links on standby to a line of metrics, or to a progress line, unless it is 0. */
void slow_links_add_count(size_t count, json_t *line);
void slow_links_print_count(size_t count, FILE *out);

#endif
