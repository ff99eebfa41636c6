/* Reports each node's number of local steps and the fraction of time spent on them, when `round-duration` is set. */
#ifndef SITE_WORK_H
#define SITE_WORK_H

#include <jansson.h>
#include <p2popt/internal/all.h>

typedef struct {
    uint64_t local_steps; /* 0: the node has reported none */
    double busy;
} site_work;

site_work site_work_of(const p2p_report *report);

/** Add the members local_steps and busy, if the node has done local steps. */
void site_work_add_json(site_work self, json_t *object);
/** Add the member work, a list of the nodes that have done local steps, if there are any. of may be NULL. */
void site_work_add_list(const site_work *of, size_t nodes, json_t *object);

/** Print one line, if the node has done local steps. */
void site_work_print(site_work self, const p2p_swarm *swarm, size_t rank);
/** Print the line of each node. A large swarm shows only its slowest and its fastest node. of may be NULL. */
void site_work_print_all(const site_work *of, const p2p_swarm *swarm);

#endif
